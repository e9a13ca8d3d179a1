package rewind

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A patch names rows by their keys and columns by their names, and in a plain database neither is an identity. merge.Guard.RevertFile follows
// the rows instead. The patch stays the first choice, because it records what it reverts. This file finds out where it would be wrong.

// contractsTable is the system contract that has a row for each contract and plain database.
const contractsTable = "aergo_contract"

// A file is a plain database that the range has changed.
type file struct {
	name        string
	tables      []string // the changed ones
	needsCommit bool     // the range has changed its schema
}

// fileOfRow returns the plain database that a row belongs to, or whose schema it has. It returns nil for any other row, and for the schema of a
// database that the range has created.
func (r *reverter) fileOfRow(contract string, key []any) (*file, error) {
	name, state := contract, r.Last.State
	if contract == contractsTable {
		name, _ = key[0].(string)
		state = r.Since.State
	}
	if sqlcontract.IsSystem(name) {
		return nil, nil
	}
	c, err := r.l.Engine().ContractAt(state, name)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil || c.Plain() == nil {
		return nil, err
	}

	if i := slices.IndexFunc(r.files, func(f *file) bool { return f.name == name }); i >= 0 {
		return r.files[i], nil
	}
	f := &file{name: name}
	r.files = append(r.files, f)
	return f, nil
}

// A fileRevert is the revert of a plain database as a merge makes it.
type fileRevert struct {
	plainmerge.Revert
	conflictRows []merge.Row // a row for each of Conflicts
}

// addFile adds the revert of a plain database to the plan: as a patch, as a commit, or as conflicts.
func (r *reverter) addFile(ctx context.Context, f *file) error {
	p, err := r.patchOf(ctx, f)
	if err != nil {
		return err
	}
	var merged fileRevert
	merged.conflictRows, err = r.guard.RevertFile(f.name, r.Since, r.Last, r.Position, &merged.Revert)
	if errors.Is(err, wire.ErrErased) && p != nil { // nobody can compare an erased row
		return r.addAll(ctx, p.tables)
	}
	if err != nil {
		return err
	}
	if p == nil {
		return r.addMerged(merged)
	}

	for _, t := range p.tables {
		if err := r.checkRedirected(ctx, r.Since, t); err != nil {
			return err
		}
	}
	if p.hasConflicts {
		return r.addConflicting(ctx, p, merged)
	}
	return r.addApplicable(ctx, p, merged)
}

// A patch is the revert of a plain database by keys and names.
type patch struct {
	tables       []*table
	hasConflicts bool
	meetsEdit    bool // a conflict is about more than an index or a hidden rowid
}

// patchOf returns nil if no patch can revert a file.
func (r *reverter) patchOf(ctx context.Context, f *file) (*patch, error) {
	if f.needsCommit {
		return nil, nil
	}
	if isRestated, err := r.hasRestatedCommit(f); err != nil || isRestated {
		return nil, err
	}
	p, err := r.readPatch(ctx, f)
	if fault.Is(err, fault.RevertSchemaChanged) {
		return nil, nil
	}
	return p, err
}

// hasRestatedCommit tells whether a commit of a file has reached the branch only as part of another one. A patch that names it would never
// be merged.
func (r *reverter) hasRestatedCommit(f *file) (bool, error) {
	if isOwn, err := r.l.History().OnLine(r.Last.ID, r.onto.ID); err != nil || isOwn {
		return false, err
	}
	ids, err := r.ids(r.l.History())
	if err != nil {
		return false, err
	}

	past := r.l.PastOf(r.onto.ID)
	for _, id := range ids {
		places, err := r.l.Appearances(id)
		if err != nil {
			return false, err
		}
		if len(places) == 0 { // the id is that of a block
			continue
		}
		t, err := r.l.Find(id)
		if err != nil {
			return false, err
		}
		if name, err := past.RestatedFile(id, t.Header); err != nil || name == f.name {
			return name == f.name, err
		}
	}
	return false, nil
}

func (r *reverter) readPatch(ctx context.Context, f *file) (*patch, error) {
	var tables []*table
	for _, name := range f.tables {
		t, err := r.table(f.name, name)
		if err != nil {
			return nil, err
		}
		tables = append(tables, t)
	}
	tables, err := r.withStaleIndexes(ctx, tables)
	if err != nil {
		return nil, err
	}

	p := &patch{tables: tables}
	for _, t := range tables {
		stored := t.contract.Plain().Table(t.Name)
		isAboutValue := func(c merge.Conflict) bool { return !stored.Derived && !(stored.HasRowidValue() && c.Column == 0) }
		err := t.each(ctx, func(r row) error {
			p.hasConflicts = p.hasConflicts || len(r.Conflicts) > 0
			p.meetsEdit = p.meetsEdit || slices.ContainsFunc(r.Conflicts, isAboutValue)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return p, nil
}

// addConflicting adds the conflicts of a patch, unless the merge knows better.
func (r *reverter) addConflicting(ctx context.Context, p *patch, merged fileRevert) error {
	knowsBetter := merged.FollowsRows || merged.Combines || !p.meetsEdit
	if !knowsBetter {
		return r.addAll(ctx, p.tables)
	}
	if len(objectionsTo(merged))+len(merged.Conflicts) > 0 {
		return r.addMerged(merged)
	}

	isDone, err := isRevertedAlready(merged)
	if err != nil {
		return err
	}
	if isDone {
		return r.addAll(ctx, p.tables)
	}
	return r.addMerged(merged)
}

// addApplicable adds a patch without conflicts, unless it would change other rows than the merge does, or only the merge gives a sound file.
func (r *reverter) addApplicable(ctx context.Context, p *patch, merged fileRevert) error {
	if merged.Rows == merged.Before.Rows { // the file has not changed since, so it gets an earlier version
		return r.addAll(ctx, p.tables)
	}
	patched, err := versionAfter(ctx, merged.Present, p.tables)
	if err != nil {
		return err
	}
	isSame, err := patched.Equal(merged.Version)
	if err != nil {
		return err
	}
	isClean := len(objectionsTo(merged))+len(merged.Conflicts) == 0
	if merged.FollowsRows && !(isSame && isClean) || len(merged.Obstacles)+len(merged.Problems) > 0 {
		return r.addMerged(merged)
	}

	flaws, err := flawsOf(patched, merged.Present, merged.Before)
	if err != nil {
		return err
	}
	if len(flaws) > 0 && isClean && !isSame {
		return r.addMerged(merged)
	}
	if len(flaws) > 0 {
		r.Flaw = r.refusal(merged, flaws)
	}
	return r.addAll(ctx, p.tables)
}

// objectionsTo returns what the merge has found wrong with its result, apart from conflicts.
func objectionsTo(merged fileRevert) []string {
	return slices.Concat(merged.Obstacles, merged.Problems, merged.Orphans)
}

// isRevertedAlready tells whether a merge would only insert rows without a key that the file has got since. They are those of an earlier revert.
// It is also true if the merge changes nothing.
func isRevertedAlready(merged fileRevert) (bool, error) {
	if merged.Source != merged.Present.Source {
		return false, nil
	}
	for _, t := range merged.Tables {
		if t.Derived {
			continue
		}
		if isDone, err := repeatsRows(merged, t); err != nil || !isDone {
			return false, err
		}
	}
	return true, nil
}

// repeatsRows is isRevertedAlready for one table.
func repeatsRows(merged fileRevert, t *plaindb.Table) (bool, error) {
	end := wire.KeyPrefixEnd(t.Prefix)
	if isSame, err := prolly.Same(merged.Present.Rows, merged.Rows, t.Prefix, end); err != nil || isSame {
		return isSame, err
	}
	if hasKey := !t.Columns[t.Key[0]].Hidden; hasKey {
		return false, nil
	}

	gained := map[string]int{}
	err := prolly.Diff(merged.After.Rows, merged.Present.Rows, t.Prefix, end, func(_, old, new []byte) error {
		gained[string(old)]--
		gained[string(new)]++
		return nil
	})
	if err != nil {
		return false, err
	}

	repeats := true
	err = prolly.Diff(merged.Present.Rows, merged.Rows, t.Prefix, end, func(_, old, new []byte) error {
		gained[string(new)]--
		repeats = repeats && old == nil && gained[string(new)] >= 0
		return nil
	})
	return repeats, err
}

// addMerged adds the conflicts of a merge, or the commit that leads to its result.
func (r *reverter) addMerged(merged fileRevert) error {
	if objections := objectionsTo(merged); len(objections) > 0 {
		return r.refusal(merged, objections)
	}
	if len(merged.Conflicts) > 0 {
		room := min(len(merged.conflictRows), r.listed-len(r.Conflicts))
		r.Conflicts = append(r.Conflicts, merged.conflictRows[:room]...)
		return nil
	}

	isDone, err := isRevertedAlready(merged)
	if err != nil {
		return err
	}
	if isDone {
		return fault.New(fault.NothingToPick, "To list the later commits: aergo log", "there is nothing to revert: %s no longer has the changes of block %s", merged.Name, r.Last.ID.Short())
	}
	flaws, err := flawsOf(merged.Version, merged.Present, merged.Before)
	if err != nil {
		return err
	}
	if len(flaws) > 0 {
		return r.refusal(merged, flaws)
	}
	return r.addCommit(merged.Present, merged.Version, fmt.Sprintf("Revert %s in %s", r.Range, merged.Name))
}

func (r *reverter) refusal(merged fileRevert, causes []string) error {
	return fault.New(fault.RevertSchemaChanged, "Revert the later commits first, or change the file yourself and run: aergo commit",
		"nothing was reverted, because the revert does not fit the later commits of %s: %s", merged.Name, strings.Join(causes, "; "))
}

// String names a range in the message of a commit, or of row changes.
func (of Range) String() string {
	switch {
	case of.Position >= 0:
		return "a transaction of block " + of.Last.ID.Short()
	case of.Since.ID != of.Last.Parents[0]:
		return "blocks " + of.Since.ID.Short() + ".." + of.Last.ID.Short()
	}
	return "block " + of.Last.ID.Short()
}
