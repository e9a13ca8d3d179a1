package sqlcontract

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A forkTable is a table of a queryFork.
//
// Invariant: unless state is zero, SQLite's rows are those of state, except for the unwritten rows and the unknown columns.
type forkTable struct {
	*statetable.Layout
	state          objectstore.Hash // zero if its rows must be loaded
	unwritten      []unwrittenRow   // in the order of their keys
	stale          columnSet        // the columns in which they differ
	unknown        columnSet        // the columns that may be wrong in any row, because changes were omitted
	missingIndexes []string         // their SQL
	rows           int              // about how many the last goal has
}

// unwrittenRow is a row whose Old value is in SQLite, and whose New value is in the state.
type unwrittenRow struct {
	RowChange
	differs columnSet
}

// A columnSet has a bit for each place in the Values of a table. All places from lastPlace on share one.
type columnSet uint64

const (
	lastPlace = 62
	// wholeRow stands for a row that must be inserted, deleted or replaced.
	wholeRow    columnSet = 1 << 63
	everyColumn           = ^columnSet(0)
)

func columnAt(place int) columnSet { return 1 << min(place, lastPlace) }

// wantedBy returns the columns that must be right for a query.
func (t *forkTable) wantedBy(m *query.Mentions) columnSet {
	readsGenerated := slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Generated && m.HasColumn(c.Name) })
	if readsGenerated || len(t.missingIndexes) > 0 { // an index may be UNIQUE
		return everyColumn
	}

	wanted := wholeRow
	for place, i := range t.Values {
		if m.HasColumn(t.Columns[i].Name) {
			wanted |= columnAt(place)
		}
	}
	return wanted
}

func (t *forkTable) isBehind(goal forkGoal) bool {
	return t.state != goal.root || len(t.missingIndexes) > 0 || t.stale&t.wantedBy(goal.mentions) != 0
}

// omit reports whether a change leaves the wanted columns alone. If so, its columns become unknown, and the caller need not keep it.
func (t *forkTable) omit(c RowChange, wanted columnSet) bool {
	differs := t.differingColumns(c)
	if differs&wanted != 0 {
		return false
	}
	t.unknown |= differs
	return true
}

func (t *forkTable) unwrittenBytes() int {
	return slicesx.Sum(t.unwritten, func(r unwrittenRow) int { return changeBytes + len(r.Key) + len(r.Old) + len(r.New) })
}

// follow adds the sorted changes that lead from the table's state to another one. The rows of a plain database are only written whole.
func (t *forkTable) follow(changes []RowChange, isPlain bool) error {
	if len(changes) == 0 {
		return nil
	}

	earlier, all := t.unwritten, make([]unwrittenRow, 0, len(t.unwritten)+len(changes))
	for _, c := range changes {
		if _, isErased := wire.ErasedHash(c.New); isErased {
			return prolly.ErrErased
		}
		for len(earlier) > 0 && bytes.Compare(earlier[0].Key, c.Key) < 0 {
			all, earlier = append(all, earlier[0]), earlier[1:]
		}
		if len(earlier) > 0 && bytes.Equal(earlier[0].Key, c.Key) {
			c.Old, earlier = earlier[0].Old, earlier[1:]
		}

		row := unwrittenRow{c, wholeRow}
		if !isPlain {
			row.differs = t.differingColumns(c)
		}
		if row.differs != 0 {
			all, t.stale = append(all, row), t.stale|row.differs
		}
	}
	t.unwritten = append(all, earlier...)
	return nil
}

// differingColumns compares the values of a row. The old one may be erased, or of another version of the table. If the new one cannot be
// decoded either, writing it reports that.
func (t *forkTable) differingColumns(c RowChange) columnSet {
	if c.Old == nil || c.New == nil {
		return wholeRow
	}
	old, err := ir.DecodeRowInto(make([]any, 0, 16), t.Table, c.Old)
	if err != nil {
		return wholeRow
	}
	new, err := ir.DecodeRowInto(make([]any, 0, 16), t.Table, c.New)
	if err != nil {
		return wholeRow
	}

	var differs columnSet
	for place := range t.Values {
		if !ir.SameCell(old[place], new[place]) {
			differs |= columnAt(place)
		}
	}
	return differs
}

// take removes the unwritten rows that differ in some columns, and returns them.
func (t *forkTable) take(wanted columnSet) (taken []unwrittenRow) {
	var rest []unwrittenRow
	t.stale = 0
	for _, r := range t.unwritten {
		if r.differs&wanted != 0 {
			taken = append(taken, r)
		} else {
			rest, t.stale = append(rest, r), t.stale|r.differs
		}
	}
	t.unwritten = rest
	return taken
}

// write writes the rows that differ in some columns, in the open transaction.
func (t *forkTable) write(ctx context.Context, db *database, wanted columnSet) error {
	if t.stale&wanted == 0 {
		return nil
	}

	inserts, err := t.updateOrDelete(ctx, db, t.take(wanted))
	if err != nil {
		return err
	}
	insert, err := db.own(t.InsertSQL())
	if err != nil {
		return err
	}

	for len(inserts) > 0 {
		err := t.InsertRow(insert, inserts[0].Key, inserts[0].New)
		if violatesConstraint(err) && len(t.unwritten) > 0 { // a row that differs in other columns still has its UNIQUE value
			more, err := t.updateOrDelete(ctx, db, t.take(everyColumn))
			if err != nil {
				return err
			}
			inserts = append(inserts, more...)
			continue
		} else if violatesConstraint(err) && t.unknown != 0 { // the change of that row may have been omitted
			return errFar
		} else if err != nil {
			return err
		}
		inserts = inserts[1:]
	}
	return ctx.Err()
}

// updateOrDelete updates the rows that it can, which leaves the indexes on other columns alone. It deletes the rest, and returns those that
// must then be inserted.
func (t *forkTable) updateOrDelete(ctx context.Context, db *database, rows []unwrittenRow) (inserts []unwrittenRow, _ error) {
	remove, err := db.own(t.DeleteSQL())
	if err != nil {
		return nil, err
	}

	updates := map[columnSet]*sqlite.Stmt{}
	for _, r := range rows {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if r.differs != wholeRow && updates[r.differs] == nil && len(updates) < maxUpdateStatements {
			if updates[r.differs], err = db.own(t.updateSQL(r.differs)); err != nil {
				return nil, err
			}
		}

		if update := updates[r.differs]; update != nil {
			err := t.updateRow(update, r)
			if err == nil {
				continue
			} else if !violatesConstraint(err) {
				return nil, err
			}
		}
		if r.Old != nil {
			if err := t.DeleteRow(remove, r.Key); err != nil {
				return nil, err
			}
		}
		if r.New != nil {
			inserts = append(inserts, r)
		}
	}
	return inserts, nil
}

// maxUpdateStatements is for how many sets of columns an UPDATE is prepared.
const maxUpdateStatements = 32

// updateSQL returns an UPDATE whose parameters are the key, and then the cells of some columns.
func (t *forkTable) updateSQL(columns columnSet) string {
	var assignments []string
	for place, i := range t.Values {
		if columns&columnAt(place) != 0 {
			assignments = append(assignments, fmt.Sprintf("%s = ?%d", aergosql.Name(t.Columns[i].Name), len(t.Key)+len(assignments)+1))
		}
	}
	return "UPDATE OR ABORT " + aergosql.Name(t.Name) + " SET " + strings.Join(assignments, ", ") + " WHERE " + t.WhereKey()
}

func (t *forkTable) updateRow(update *sqlite.Stmt, r unwrittenRow) error {
	cells, err := t.Cells(r.Key, r.New)
	if err != nil {
		return err
	}

	args := make([]any, 0, 8)
	for _, i := range t.Key {
		args = append(args, cells[i])
	}
	for place, i := range t.Values {
		if r.differs&columnAt(place) != 0 {
			args = append(args, cells[i])
		}
	}
	return update.Run(args...)
}

func (t *forkTable) clearSQL() string { return "DELETE FROM " + aergosql.Name(t.Name) }

func violatesConstraint(err error) bool {
	e, is := errors.AsType[*sqlite.Error](err)
	return is && e.Primary() == sqlite.CodeConstraint
}
