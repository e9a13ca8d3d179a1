package cli

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A clone that follows its host no longer differs from it, even if changes are still missing there. So it keeps a note of each lost history
// until the branch has all of it again, and every aergo rejoin reads these notes.

const lossNotePrefix = "unrestored/"

// A lossNote names the blocks that a branch has dropped.
type lossNote struct {
	Branch string           `cbor:"1,keyasint"`
	Head   objectstore.Hash `cbor:"2,keyasint"` // the last of the blocks
	From   uint64           `cbor:"3,keyasint"` // the number of the first
	Copy   string           `cbor:"4,keyasint"` // the branch that has their transactions, if there is one
}

func (n lossNote) store(l *ledger.Ledger) error {
	data, err := wire.Marshal(n)
	if err != nil {
		return err
	}
	return n.replace(l, data)
}

func (n lossNote) remove(l *ledger.Ledger) error { return n.replace(l, nil) }

func (n lossNote) replace(l *ledger.Ledger, data []byte) error {
	name := lossNotePrefix + n.Head.String() + "/" + n.Branch
	return l.Store().Update(func(b objectstore.Batch) error { return objectstore.ReplaceRef(b, l.Store(), name, data) })
}

func lossNotes(l *ledger.Ledger) (notes []lossNote, err error) {
	err = l.Store().Refs(lossNotePrefix, func(_ string, data []byte) error {
		var note lossNote
		if err := wire.Unmarshal(data, &note); err != nil {
			return err
		}
		notes = append(notes, note)
		return nil
	})
	return notes, err
}

// reportEarlierLosses names the changes that earlier runs have left to a merge, and that are still missing.
func (j *rejoining) reportEarlierLosses(notes []lossNote) error {
	for _, note := range notes {
		isRestored, isCopied, err := j.reportCopy(note)
		if err != nil {
			return err
		}
		if !isRestored && !isCopied {
			j.hasNamedGaps = true
			j.Note("An earlier aergo rejoin could not restore all changes of %s up to block %s.", human.Clean(note.Branch), note.Head.Short())
		}
	}
	return nil
}

// concludeLoss deletes the copy of a history that this run has restored. Otherwise it says where the missing changes are.
func (j *rejoining) concludeLoss(h *lostHistory) error {
	isRestored, isCopied, err := j.reportCopy(h.lossNote)
	if err != nil {
		return err
	}
	if h.Copy != "" && !isCopied {
		if err := j.repo.DeleteBranch(h.Copy, true); err != nil {
			return err
		}
	}
	if isRestored || isCopied {
		return nil
	}

	if h.noCopy != nil {
		j.Note("The lost changes of %s could not be copied to a branch: %s", human.Clean(h.Branch), human.CleanLines(h.noCopy.Error()))
	}
	j.waysOut = append(j.waysOut, fmt.Sprintf("To read the lost blocks of %s, until aergo gc removes them: aergo log %s", h.Branch, h.Head.Short()))
	return nil
}

// reportCopy names the copy of a lost history if that has changes which the branch lacks. It removes the note if none are missing.
func (j *rejoining) reportCopy(note lossNote) (isRestored, isCopied bool, err error) {
	l := j.repo.Ledger()
	branches, err := l.Branches()
	if err != nil {
		return false, false, err
	}
	byName := map[string]ledger.Branch{}
	for _, b := range branches {
		byName[b.Name] = b
	}
	target, exists := byName[note.Branch]
	if !exists {
		return false, false, nil
	}
	copied, hasCopy := byName[note.Copy]

	missing, err := missingChanges(l, target, note, copied)
	if errors.Is(err, objectstore.ErrNotFound) { // neither the lost blocks nor their copy are left
		return false, false, nil
	}
	if err != nil {
		return false, false, err
	}
	if len(missing) == 0 {
		return true, false, note.remove(l)
	}
	if !hasCopy {
		return false, false, nil
	}

	n, err := countSucceededOn(l, missing, copied)
	if err != nil || n == 0 {
		return false, false, err
	}
	j.result.Lost = append(j.result.Lost, fmt.Sprintf("%s lacks %s that branch %s of this clone has", target.Name, human.Plural(n, "change"), copied.Name))
	advice, err := copyAdvice(l, note, copied, target)
	if err != nil {
		return false, false, err
	}
	j.waysOut = append(j.waysOut, advice)
	return false, true, nil
}

// copyAdvice says what to do with the copy of a lost history. No replica accepts a copy of blocks whose rights the host has replaced.
func copyAdvice(l *ledger.Ledger, note lossNote, copied, target ledger.Branch) (string, error) {
	err := l.MayMerge(note.Head)
	if fault.Is(err, fault.DirectoryBlockDropped) {
		return fmt.Sprintf("%[1]s cannot be merged, because the host has replaced the rights that its changes rely on. To read them: aergo diff %[2]s...%[1]s\n"+
			"When you have made them again, delete it: aergo branch -D %[1]s", copied.Name, human.ShellWord(target.Name)), nil
	}
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) { // aergo gc may have removed the lost blocks
		return "", err
	}
	return mergeAdvice(copied.Name, target), nil
}

// missingChanges returns the lost changes that a branch lacks. If aergo gc has removed the lost blocks, it reads their copy, which may be zero.
func missingChanges(l *ledger.Ledger, target ledger.Branch, note lossNote, copied ledger.Branch) ([]objectstore.Hash, error) {
	h, err := readLostHistory(l, target, note)
	if errors.Is(err, objectstore.ErrNotFound) && !copied.Head.IsZero() {
		h, err = readLostHistory(l, copied, lossNote{Head: copied.Head, From: note.From})
	}
	if err != nil {
		return nil, err
	}
	return h.missing(l, target)
}

func countSucceededOn(l *ledger.Ledger, ids []objectstore.Hash, b ledger.Branch) (n int, err error) {
	for _, id := range ids {
		hasSucceeded, err := hasSucceededOn(l, id, b, ledger.Before)
		if err != nil {
			return 0, err
		}
		if hasSucceeded {
			n++
		}
	}
	return n, nil
}

// mergeAdvice says how to merge the copy of a lost history, and how to give it up.
func mergeAdvice(source string, target ledger.Branch) string {
	into := human.ShellWord(target.Name)
	command := fmt.Sprintf("aergo merge %s --into %s", source, into)
	if target.Registered {
		command = fmt.Sprintf("aergo request open %s --into %s --title restored", source, into)
	}
	return fmt.Sprintf("To have %[1]s merged: %[2]s\nTo give it up: aergo branch -D %[1]s", source, command)
}
