package rewind

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A plain database has no storage names that outlast a rename. This file finds its renames in the blocks that have changed its schema.

// renamesOf returns the renames of a plain database since the restored block.
func (r *restorer) renamesOf(name string) (plainmerge.Renames, error) {
	head, err := r.l.History().Read(r.onto)
	if err != nil {
		return plainmerge.Renames{}, err
	}
	commits, err := r.schemaChanges(name, r.to, head)
	if err != nil {
		return plainmerge.Renames{}, err
	}
	renames, err := plainmerge.RenamesIn(commits)
	if errors.Is(err, wire.ErrErased) {
		r.note("Tables and columns of %s are matched by their names, because erased rows hide whether they were renamed.", name)
		return plainmerge.Renames{}, nil
	}
	return renames, err
}

// schemaChanges finds by bisection the blocks after since, up to last, that have changed the schema of a plain database.
func (r *restorer) schemaChanges(name string, since, last branch.Block) ([]plainmerge.Commit, error) {
	before, err := r.l.Engine().Plain(since.State, name)
	if err != nil {
		return nil, err
	}
	after, err := r.l.Engine().Plain(last.State, name)
	if err != nil || before.Source == after.Source {
		return nil, err
	}
	if last.Number == since.Number+1 {
		return []plainmerge.Commit{{Before: before, After: after}}, nil
	}

	id, err := r.l.History().AtNumber(last.ID, (since.Number+last.Number)/2)
	if err != nil {
		return nil, err
	}
	middle, err := r.l.History().Read(id)
	if err != nil {
		return nil, err
	}
	earlier, err := r.schemaChanges(name, since, middle)
	if err != nil {
		return nil, err
	}
	later, err := r.schemaChanges(name, middle, last)
	return append(earlier, later...), err
}

// hasGivenName reports whether another table of a plain database was renamed to the name of an earlier one, and still has it.
func (v versions) hasGivenName(t *sqlcontract.Table) bool {
	return slices.ContainsFunc(v.was.Tables, func(other *sqlcontract.Table) bool {
		return aergosql.Fold(v.renames.Table(other.Name)) == aergosql.Fold(t.Name)
	})
}

// withPresentNames returns an earlier table of a plain database, with the present names of its renamed columns.
func (v versions) withPresentNames(t *sqlcontract.Table) *sqlcontract.Table {
	renamed := *t
	renamed.Columns = slices.Clone(t.Columns)
	for i, c := range t.Columns {
		if name := v.renames.Column(t.Name, c.Name); name != "" {
			renamed.Columns[i].Name = name
		}
	}
	return &renamed
}
