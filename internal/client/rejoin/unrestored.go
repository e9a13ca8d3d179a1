package rejoin

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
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
			j.result.HasNamedGaps = true
			j.warn("An earlier aergo rejoin could not restore all changes of %s up to block %s.", human.Clean(note.Branch), note.Head.Short())
			j.warn("  If they were made again or are not needed, nothing is left to do.")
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
	for _, text := range h.idle {
		j.warn("Warning: this lost change of %s finds nothing to change there now: %s", human.Clean(h.Branch), human.Clean(text))
	}
	if isRestored {
		return nil
	}
	if err := j.warnOfBranchesOn(h); err != nil || isCopied {
		return err
	}

	if h.noCopy != nil {
		j.warn("The lost changes of %s could not be copied to a branch: %s", human.Clean(h.Branch), human.CleanLines(h.noCopy.Error()))
	}
	if h.isOwn {
		start := cmp.Or(h.base.ID, h.fork)
		j.result.waysOut = append(j.result.waysOut, fmt.Sprintf("To bring the changes of %[1]s again, after any rebase above: aergo cherry-pick %[2]s..%[3]s --into %[1]s",
			human.ShellWord(h.Branch), start.Short(), h.Head.Short()))
	}
	j.result.waysOut = append(j.result.waysOut, fmt.Sprintf("To read the lost blocks of %s, until aergo gc removes them: aergo log %s", h.Branch, h.Head.Short()))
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

	h, err := readLostOrCopy(l, target, note, copied)
	if errors.Is(err, objectstore.ErrNotFound) { // neither the lost blocks nor their copy are left
		return false, false, nil
	}
	if err != nil {
		return false, false, err
	}
	missing, err := h.lacking(l, target, h.changes)
	if err != nil {
		return false, false, err
	}
	if len(missing) == 0 {
		return true, false, note.remove(l)
	}
	if !hasCopy {
		return false, false, nil
	}

	uncopied, err := h.lacking(l, copied, missing)
	if err != nil {
		return false, false, err
	}
	n := len(missing) - len(uncopied)
	if n == 0 {
		return false, false, nil
	}
	j.result.Lost = append(j.result.Lost, fmt.Sprintf("%s lacks %s that branch %s of this clone has", target.Name, human.Plural(n, "change"), copied.Name))
	j.result.waysOut = append(j.result.waysOut, mergeAdvice(copied.Name, target),
		"If you repeat a lost merge too, keep the original order of the two, because an older statement would also change the merged rows.")
	return false, true, nil
}

// readLostOrCopy reads the lost history of a branch. If aergo gc has removed the lost blocks, it reads their copy, which may be zero.
func readLostOrCopy(l *ledger.Ledger, target ledger.Branch, note lossNote, copied ledger.Branch) (*lostHistory, error) {
	h, err := readLostHistory(l, target, note)
	if errors.Is(err, objectstore.ErrNotFound) && !copied.Head.IsZero() {
		return readLostHistory(l, copied, lossNote{Head: copied.Head, From: note.From})
	}
	return h, err
}

// mergeAdvice says how to merge the copy of a lost history, and how to give it up.
func mergeAdvice(source string, target ledger.Branch) string {
	into := human.ShellWord(target.Name)
	command := fmt.Sprintf("aergo merge %s --into %s", source, into)
	if target.Registered {
		command = fmt.Sprintf("aergo request open %s --into %s --title restored\nThen an admin runs: aergo request merge NUMBER", source, into)
	}
	return fmt.Sprintf("To have %[1]s merged: %[2]s\nTo give it up: aergo branch -D %[1]s", source, command)
}

// warnOfBranchesOn names the user's branches that build on the blocks of a lost history, because their merge brings these along.
func (j *rejoining) warnOfBranchesOn(h *lostHistory) error {
	l := j.repo.Ledger()
	branches, err := l.Branches()
	if err != nil {
		return err
	}
	for _, b := range branches {
		if !j.isOwnDraft(b) {
			continue
		}
		bases, err := l.History().MergeBases(b.Head, h.Head)
		if err != nil {
			return err
		}
		if len(bases) == 0 || bases[0] == b.Head {
			continue
		}
		isKept, err := ledger.Before(l.History(), bases[0], h.fork)
		if err != nil {
			return err
		}
		if !isKept {
			j.warn("Warning: branch %s builds on lost changes of %s, and its merge brings them, even if you give them up. "+
				"To go on without them: aergo switch -c NAME %[2]s, then: aergo cherry-pick %s..%[1]s",
				human.ShellWord(b.Name), human.ShellWord(h.Branch), bases[0].Short())
		}
	}
	return nil
}

// noteMissingBranches names the user's unmerged branches that the host lacks in whole or in part, except for those of open merge requests.
func (j *rejoining) noteMissingBranches(host repo.Fetched, open []mergerequest.Request) error {
	l := j.repo.Ledger()
	branches, err := l.Branches()
	if err != nil {
		return err
	}
	for _, b := range branches {
		isOnHost := slices.ContainsFunc(host.Branches, func(other repo.FetchedBranch) bool { return other.Name == b.Name })
		isRequested := slices.ContainsFunc(open, func(q mergerequest.Request) bool { return q.From == b.Name })
		if isRequested || !j.isOwnDraft(b) {
			continue
		}
		isMerged, err := isBelowAny(l, b.Head, host.Branches)
		if err != nil {
			return err
		}
		if isMerged {
			continue
		}

		what := "your branch"
		if isOnHost {
			what = "the newest block of your branch"
		}
		j.result.HasNamedGaps = true
		j.tell("  The host does not have %s %s. If you had pushed it: aergo push origin %s", what, human.Clean(b.Name), human.ShellWord(b.Name))
	}
	return nil
}

// isOwnDraft tells whether the user makes the blocks of an unregistered branch that is no copy of a lost history.
func (j *rejoining) isOwnDraft(b ledger.Branch) bool {
	return !b.Deleted && !b.Registered && !strings.HasPrefix(b.Name, copyPrefix) && client.Produces(j.repo, j.account, b.Name)
}

// isBelowAny tells whether one of some branches has a block at its source.
func isBelowAny(l *ledger.Ledger, block objectstore.Hash, branches []repo.FetchedBranch) (bool, error) {
	for _, b := range branches {
		if b.Head.IsZero() { // it is deleted here
			continue
		}
		isAncestor, err := ledger.Before(l.History(), block, b.SourceHead())
		if err != nil || isAncestor {
			return isAncestor, err
		}
	}
	return false, nil
}
