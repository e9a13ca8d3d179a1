package plainmerge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// After a cherry-pick or a rebase, both sides can have a migration that the base lacks. If one of them has renamed or dropped its columns since,
// a comparison with the base would take the other side's columns for additions of its own. It would also take the backfill for an edit of each row.
// So the migration is applied to the base first.

// baseWithSharedMigrations returns the base with each commit that has given both sides the same new columns or tables.
func baseWithSharedMigrations(in Input) (plaindb.Version, error) {
	hasOneSchema := in.Ours.Source == in.Base.Source && in.Theirs.Source == in.Base.Source
	if !in.SharesCommits || hasOneSchema {
		return in.Base, nil
	}
	migrations, err := sharedMigrations(in)
	if err != nil {
		return in.Base, err
	}

	version := in.Base
	for _, c := range migrations {
		picked, err := Merge(Input{Base: c.Before, Ours: Side{version, NoHistory{}}, Theirs: Side{c.After, NoHistory{}}, Compile: in.Compile})
		if err != nil {
			return in.Base, err
		}
		if len(picked.Obstacles)+len(picked.Problems) > 0 {
			continue
		}
		before := version
		version = picked.Version // the base keeps its own rows where they conflict
		for _, side := range []Side{in.Ours, in.Theirs} {
			if version, err = withoutMissedRows(before, version, side); err != nil {
				return in.Base, err
			}
		}
	}
	return version, nil
}

// deletesMigratedRow tells whether a side has deleted a row of a table that only the shared migrations have added to the stored base. A merge
// by names and keys takes that row for a new one of the other side.
func deletesMigratedRow(stored plaindb.Version, in Input) (deletes bool, err error) {
	if in.Base.Source == stored.Source {
		return false, nil
	}
	for _, t := range in.Base.Tables {
		if t.Internal || t.Derived || stored.Table(t.Name) != nil {
			continue
		}
		for _, side := range []Side{in.Ours, in.Theirs} {
			err := prolly.Diff(in.Base.Rows, side.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(_, _, new []byte) error {
				deletes = deletes || len(new) == 0
				return nil
			})
			if err != nil {
				return false, err
			}
		}
	}
	return deletes, nil
}

// withoutMissedRows undoes a migration of the base in the rows that a side's copy of it has left as they were, because the target of
// its cherry-pick lacked them. Otherwise that side would seem to have cleared their new cells.
func withoutMissedRows(before, after plaindb.Version, side Side) (plaindb.Version, error) {
	commits, err := side.Commits()
	if err != nil {
		return after, err
	}
	i := slices.IndexFunc(commits, func(c Commit) bool { return c.IsCopy && c.isMigration() && c.After.Source == after.Source })
	if i < 0 {
		return after, nil
	}

	var missed []prolly.Edit
	for _, t := range after.Tables {
		if t.Internal || t.Derived {
			continue
		}
		err := prolly.Diff(before.Rows, after.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, old, new []byte) error {
			copied, wasThere, err := commits[i].After.Rows.Get(key)
			if err != nil {
				return err
			}
			if !wasThere {
				if copied, _, err = side.Rows.Get(key); err != nil {
					return err
				}
			}
			if len(old) > 0 && len(new) > 0 && bytes.Equal(copied, old) {
				missed = append(missed, prolly.Edit{Key: bytes.Clone(key), Value: bytes.Clone(old)})
			}
			return nil
		})
		if err != nil {
			return after, err
		}
	}
	slices.SortFunc(missed, func(a, b prolly.Edit) int { return bytes.Compare(a.Key, b.Key) })
	after.Rows, err = after.Rows.Apply(missed)
	return after, err
}

// sharedMigrations returns the commits that have added columns on one side, and whose columns the other side has got with a shared commit or a copy.
// Of a copy it returns the original, because the copy may stand for more commits.
func sharedMigrations(in Input) (shared []Commit, err error) {
	var commits [3][]Commit
	if commits[ours], err = in.Ours.Commits(); err != nil {
		return nil, err
	}
	if commits[theirs], err = in.Theirs.Commits(); err != nil {
		return nil, err
	}

	var known []columnName
	for _, side := range sides {
		var arrived []columnName
		for _, c := range commits[opposite(side)] {
			if c.IsShared || c.IsCopy {
				arrived = append(arrived, c.addedColumns()...)
			}
		}

		for _, c := range commits[side] {
			if !c.IsShared || c.IsCopy && c.Original == nil {
				continue
			}
			if c.IsCopy {
				c = *c.Original
			}
			added := c.addedColumns()
			if containsAll(arrived, added) && !containsAll(known, added) {
				shared, known = append(shared, c), append(known, added...)
			}
		}
	}
	return shared, nil
}

// addedColumns returns the columns that a commit has added, or given a new name. It includes those of new tables.
func (c Commit) addedColumns() (added []columnName) {
	if c.Before.Source == c.After.Source {
		return nil
	}
	for _, is := range c.After.Tables {
		was := c.Before.Table(is.Name)
		for _, column := range is.Columns {
			if !is.Internal && (was == nil || lacksColumn(was, column.Name)) {
				added = append(added, columnName{is.Name, column.Name})
			}
		}
	}
	return added
}

func containsAll(list, items []columnName) bool {
	return !slices.ContainsFunc(items, func(item columnName) bool { return !slices.Contains(list, item) })
}
