package workingcopy

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A file falls behind its branch when others commit, and it stays behind while its application runs. Its commits are then merges: the base of
// the file is their base, the branch is ours, and the file is theirs. The base moves on by the file's own changes, so the next commit neither
// repeats these, nor takes the rows that the file lacks for deleted.

// Take has the choices that settle the conflicts of a commit. Zero settles none.
type Take int

const (
	TakeBranch Take = 1 << iota
	TakeFile
	TakeBoth // of two rows with one number or one UNIQUE value; it comes before the other choices
)

// TakeOf combines choices.
func TakeOf(branch, file, both bool) (take Take, err error) {
	if branch && file {
		return 0, fault.New(fault.InvalidChoice, "aergo commit --theirs", "--ours and --theirs cannot be used together")
	}
	for choice, isChosen := range map[Take]bool{TakeBranch: branch, TakeFile: file, TakeBoth: both} {
		if isChosen {
			take |= choice
		}
	}
	return take, nil
}

// choose is plainmerge.Input.Choose.
func (take Take) choose(c plainmerge.Conflict) plainmerge.Choice {
	switch {
	case take&TakeBoth != 0 && c.CanKeepBoth:
		return plainmerge.Choice{Take: plainmerge.TakeBoth}
	case take&TakeBranch != 0:
		return plainmerge.Choice{Take: plainmerge.TakeOurs}
	case take&TakeFile != 0:
		return plainmerge.Choice{Take: plainmerge.TakeTheirs}
	}
	return plainmerge.Choice{}
}

// commitBehind signs the changes of the file, merged with those of the branch.
func (c *Copy) commitBehind(head target, changes *plaindb.Comparison, submit Submit, take Take) error {
	own, err := patchOf(changes)
	switch {
	case err != nil || len(own.Rows)+len(changes.New.ChangesSince(c.base.Schema)) == 0:
		return err
	case !c.fits(head):
		return c.waitingError()
	case head.Source == "":
		return fault.New(fault.WorkingCopyBehind, fmt.Sprintf("To add it: aergo track %s --as %s", c.word(), c.Name), "%s has changes, but this branch lacks %s", c.Path, c.Name)
	}

	in, err := c.mergeInput(head, own)
	if err != nil {
		return err
	}
	merged, settled, err := c.mergeWithChoices(in, take)
	if err != nil {
		return err
	}
	oneSided, err := listConflicts(settled)
	if err != nil {
		return err
	}
	if err := c.checkMerged(merged, in); err != nil {
		return err
	}
	mergedChanges := plaindb.Between(head.Version, merged.Version)
	mergedChanges.Deleted = rowsOfBase{c}
	if err := c.sign(head, mergedChanges, own, submit); err != nil {
		return err
	}
	if len(settled) > 0 { // the branch may have got further conflicts since the user has seen them
		c.set.User.Warn(fmt.Sprintf("the choice of one side has settled %s of %s: %s", human.Plural(len(settled), "conflict"), c.Path, oneSided))
	}
	c.warnOfNewKeys(merged)
	return nil
}

// rowsOfBase is the claims.DeletedRows of a file that is behind. A commit inserts a row of the file's base only if the branch has deleted it.
type rowsOfBase struct{ file *Copy }

func (r rowsOfBase) BlockWith(key []byte) (objectstore.Hash, error) {
	_, isInBase, err := r.file.base.Rows.Get(key)
	if err != nil || !isInBase {
		return objectstore.Hash{}, err
	}
	return objectstore.ParseHash(r.file.Block)
}

// warnOfNewKeys names the tables in which a commit has given rows of the file other keys. Nobody sees a hidden rowid.
func (c *Copy) warnOfNewKeys(merged plainmerge.Result) {
	for _, name := range merged.Renumbered {
		t := merged.Table(name)
		if t.KeyIsRowid() && !t.Columns[t.Key[0]].Hidden {
			c.set.User.Warn(fmt.Sprintf("the branch has used the same numbers in %s.%s, so the new rows of %s have other numbers there", c.Name, name, c.Path))
		}
	}
}

// mergeWithChoices merges the file with the branch. settled are the conflicts in which a choice has taken one side.
func (c *Copy) mergeWithChoices(in plainmerge.Input, take Take) (merged plainmerge.Result, settled []plainmerge.Conflict, err error) {
	type place struct {
		row    string
		column int
	}
	isSettled := map[place]bool{}
	var kept []string // tables
	in.Choose = func(conflict plainmerge.Conflict) plainmerge.Choice {
		choice := take.choose(conflict)
		at := place{string(conflict.Key), conflict.Column}
		takesSide := choice.Take == plainmerge.TakeOurs || choice.Take == plainmerge.TakeTheirs
		if takesSide && !isSettled[at] {
			isSettled[at] = true
			settled = append(settled, conflict)
		}
		if choice.Take == plainmerge.TakeBoth && !slices.Contains(kept, conflict.Table) {
			kept = append(kept, conflict.Table)
		}
		return choice
	}
	merged, err = plainmerge.Merge(in)
	if err == nil && len(kept) > 0 && len(merged.Conflicts) == 0 {
		merged, err = c.mergeWithSuspects(in, merged, kept)
	}
	return merged, settled, err
}

// mergeWithSuspects repeats a merge if the user says that the columns which look like references to some tables follow their rows.
func (c *Copy) mergeWithSuspects(in plainmerge.Input, merged plainmerge.Result, kept []string) (plainmerge.Result, error) {
	var suspects []plainrules.Suspect
	for _, suspect := range plainrules.Suspects(merged.Schema, in.Rules) {
		if slices.ContainsFunc(kept, suspect.MayReferTo) {
			suspects = append(suspects, suspect)
		}
	}
	if len(suspects) == 0 {
		return merged, nil
	}
	follows, err := c.set.User.AcceptsSuspects(c.Name, suspects)
	if err != nil || !follows {
		return merged, err
	}
	in.Followed = kept
	return plainmerge.Merge(in)
}

func (c *Copy) mergeInput(head target, own *patch) (in plainmerge.Input, err error) {
	file, err := c.set.patched(c.base, own)
	if err != nil {
		return in, err
	}
	block, err := objectstore.ParseHash(c.Block)
	if err != nil {
		return in, err
	}
	writes, err := head.history.WritesSince(block)
	if err != nil {
		return in, err
	}

	engine := c.set.r.Ledger().Engine()
	rules, err := plainrules.Load(engine, c.Name, head.Rows.Root())
	if err != nil {
		return in, err
	}

	committed := c.Patch
	for _, commit := range c.Signed {
		committed = committed.then(commit.Patch.insertedBy(commit.Transaction))
	}
	var history plainmerge.History = plainmerge.NoHistory{}
	if c.Kind != SQLiteFile {
		history = typedHistory{commit: plainmerge.Commit{Before: c.base, After: file, IsTyped: true}}
	}
	return plainmerge.Input{
		Base:    c.base,
		Ours:    plainmerge.Side{Version: head.Version, History: branchHistory{head: head, base: c.base, committed: committed, writes: writes}},
		Theirs:  plainmerge.Side{Version: file, History: history},
		Compile: engine.CompilePlain,
		Rules:   rules,
	}, nil
}

// checkMerged fails unless a merged version can be signed.
func (c *Copy) checkMerged(merged plainmerge.Result, in plainmerge.Input) error {
	problems := slices.Concat(merged.Obstacles, merged.Problems)
	if len(problems) == 0 && len(merged.Conflicts) > 0 {
		return c.conflictsError(merged)
	}

	problems = append(problems, merged.Orphans...)
	if len(problems) == 0 {
		flaws, err := merged.NewFlaws(in.Ours.Version, in.Theirs.Version)
		if err != nil {
			return err
		}
		for _, flaw := range flaws {
			problems = append(problems, flaw.Text)
		}
	}
	if len(problems) == 0 {
		return nil
	}
	next := c.repairAdvice()
	if len(merged.Joinable) > 0 {
		next = "To make one row of two new rows with one UNIQUE value: aergo commit --both\n" + next
	}
	return fault.New(fault.WorkingCopyBehind, next, "the changes of %s do not fit those on the branch: %s", c.Path, strings.Join(problems, "; "))
}

func (c *Copy) repairAdvice() string {
	return fmt.Sprintf("Correct the file, and commit again. To see its changes: aergo diff\nTo discard them: aergo checkout %s %s --force", c.Name, c.word())
}

// maxNamedConflicts is the number of conflicts that a message names.
const maxNamedConflicts = 5

// listConflicts describes the first conflicts of a list.
func listConflicts(conflicts []plainmerge.Conflict) (string, error) {
	var places []string
	for _, conflict := range conflicts[:min(len(conflicts), maxNamedConflicts)] {
		text, err := conflictText(conflict)
		if err != nil {
			return "", err
		}
		places = append(places, text)
	}
	return strings.Join(places, "; "), nil
}

func (c *Copy) conflictsError(merged plainmerge.Result) error {
	places, err := listConflicts(merged.Conflicts)
	if err != nil {
		return err
	}

	next := "To keep the values of the file: aergo commit --theirs\nTo keep those of the branch: aergo commit --ours"
	switch {
	case slices.ContainsFunc(merged.Conflicts, lacksValue):
		next = "Give the file the same column, with a value for each row, and commit again."
	case slices.ContainsFunc(merged.Conflicts, func(x plainmerge.Conflict) bool { return x.CanKeepBoth }):
		next = "To keep both rows, and renumber that of the file: aergo commit --both\n" + next
	}
	return fault.New(fault.WorkingCopyBehind, next, "%s has %s with the branch: %s", c.Path, human.Plural(len(merged.Conflicts), "conflict"), places)
}

// lacksValue reports whether a conflict is about a new column that is NOT NULL, and for which neither side has a value.
func lacksValue(c plainmerge.Conflict) bool {
	return c.Column != plainmerge.WholeRow && c.Ours[c.Column] == nil && c.Theirs[c.Column] == nil
}

func conflictText(c plainmerge.Conflict) (string, error) {
	_, _, key, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return "", err
	}
	row := fmt.Sprintf("%s%.60s", c.Table, fmt.Sprint(key))
	switch {
	case c.TwoRows:
		return row + " is another row on each side", nil
	case c.Column == plainmerge.WholeRow:
		return row + " was changed on one side, and deleted or changed on the other", nil
	}

	cell := row + "." + c.ColumnName
	if lacksValue(c) {
		return cell + " needs a value", nil
	}
	return fmt.Sprintf("%s is %.40s on the branch and %.40s in the file", cell, fmt.Sprint(c.Ours[c.Column]), fmt.Sprint(c.Theirs[c.Column])), nil
}

// typedHistory is the plainmerge.History of table files, which are one commit away from their base.
type typedHistory struct {
	plainmerge.NoHistory
	commit plainmerge.Commit
}

func (h typedHistory) Commits() ([]plainmerge.Commit, error) {
	return []plainmerge.Commit{h.commit}, nil
}

// branchHistory is the plainmerge.History of the branch since the base of a file.
type branchHistory struct {
	plainmerge.NoHistory // the writes do not say which come from merges or migrations, and no commit has the changes of the file

	head      target
	base      plaindb.Version
	committed *patch // from the block of the record to the base
	writes    func(key []byte) ([]merge.Write, error)
}

// HasInserted compares who has inserted the row of the branch and that of the base.
func (h branchHistory) HasInserted(key []byte) (bool, error) {
	writes, err := h.writes(key)
	if err != nil {
		return false, err
	}
	own, _ := h.committed.row(key)
	i := slices.IndexFunc(writes, func(w merge.Write) bool { return w.Inserts && !w.IsKnown })
	if i < 0 {
		return own.Inserts, nil
	}

	lineage, err := lineageOf(h.head.Plain, own.By)
	if err != nil || slices.Contains(lineage, writes[i].Transaction) {
		return false, err
	}
	value, _, err := h.base.Rows.Get(key)
	if err != nil {
		return false, err
	}
	if !bytes.Equal(value, writes[i].Value) {
		return true, nil
	}
	if !own.Inserts { // a revert has brought the row back
		return false, nil
	}
	return h.hasRenumbered(key, value, lineage) // otherwise a merge has joined the equal rows
}

// hasRenumbered tells whether one of some transactions has inserted the value of a row into its table, under a key that the base lacks.
func (h branchHistory) hasRenumbered(key, value []byte, transactions []objectstore.Hash) (found bool, err error) {
	name, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return false, err
	}
	prefix, err := wire.AppendKey(nil, name, table)
	if err != nil {
		return false, err
	}

	isCopy := func(w merge.Write) bool {
		return w.Inserts && bytes.Equal(w.Value, value) && slices.Contains(transactions, w.Transaction)
	}
	err = prolly.Diff(h.base.Rows, h.head.Rows, prefix, wire.KeyPrefixEnd(prefix), func(other, old, _ []byte) error {
		if old != nil || found {
			return nil
		}
		writes, err := h.writes(other)
		found = slices.ContainsFunc(writes, isCopy)
		return err
	})
	return found, err
}

// HasRestatedInsertion tells whether a commit of the file has inserted the row, and the branch has not got it under that key.
func (h branchHistory) HasRestatedInsertion(key []byte) (bool, error) {
	own, _ := h.committed.row(key)
	if !own.Inserts {
		return false, nil
	}
	isReceived, err := h.isInsertedWith(key, own.By)
	return !isReceived, err
}

// HadRowBefore tells whether the branch's row comes from another commit than the file's row.
func (h branchHistory) HadRowBefore(own, key []byte) (bool, error) {
	ofFile, _ := h.committed.row(key)
	isCopy, err := h.isInsertedWith(own, ofFile.By)
	return !isCopy, err
}

// isInsertedWith tells whether a commit of the file has inserted a row under a key of the branch.
func (h branchHistory) isInsertedWith(key []byte, commit string) (bool, error) {
	writes, err := h.writes(key)
	if err != nil {
		return false, err
	}
	lineage, err := lineageOf(h.head.Plain, commit)
	return slices.ContainsFunc(writes, func(w merge.Write) bool { return w.Inserts && slices.Contains(lineage, w.Transaction) }), err
}

// Restated returns all values of the row since its insertion, because the blocks do not say which of them a push or a commit has merged.
func (h branchHistory) Restated(key []byte) ([][]byte, error) {
	writes, err := h.writes(key)
	if err != nil {
		return nil, err
	}
	values, insertion := valuesSinceInsertion(writes)

	for insertion.MovedFrom != nil {
		move := insertion
		if writes, err = h.writes(move.MovedFrom); err != nil {
			return nil, err
		}
		departure := slices.IndexFunc(writes, func(w merge.Write) bool { return w.Transaction == move.Transaction && len(w.Value) == 0 })
		var earlier [][]byte
		earlier, insertion = valuesSinceInsertion(writes[departure+1:])
		values = append(values, earlier...)

		if isOfBase := !insertion.Inserts; isOfBase {
			value, _, err := h.base.Rows.Get(move.MovedFrom)
			return append(values, value), err
		}
	}
	return values, nil
}

// valuesSinceInsertion returns the values that some writes, which are newest first, have given to the last row under their key. insertion
// is zero if that row is older than the writes.
func valuesSinceInsertion(writes []merge.Write) (values [][]byte, insertion merge.Write) {
	for _, w := range writes {
		if len(w.Value) > 0 {
			values = append(values, w.Value)
		}
		if w.Inserts {
			return values, w
		}
	}
	return values, merge.Write{}
}
