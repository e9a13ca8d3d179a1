package merge

import (
	"errors"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Row is how this package shows a merged row to its callers, with the versions of the merge base, both sides and the result. A merge by
// cell makes rows directly (threeway.go). The stages of a plan use tablerow.Row, and this file converts between the two.

// A Row is a row that a consistent merge touches: a side changed it since the merge base, or
// it is in conflict.
type Row struct {
	Key                        []byte // key in the state map
	Contract                   string
	Table                      *sqlcontract.Table
	Base, Ours, Theirs, Merged []any  // value cells, in the order of Table.Values; nil if the row does not exist
	Unknown                    []bool // cells of Base in which the merge bases differ; all cells if they differ about whether the row exists; nil if none
	Conflicts                  []Conflict
	Renumbered                 bool // Theirs has a new rowid, which is not its key, because ours has taken the old one

	stored      []byte       // Ours in the state map, if encoding Ours gives other bytes
	isPlain     bool         // it is in a plain database
	canKeepBoth bool         // see tablerow.Row
	joins       bool         // see HasRival
	collided    bool         // it had a conflict of KindKey
	settled     map[int]Side // the choices for its conflicts, by column

	independence tablerow.Independence // see IsIndependent
}

// IsTwoRows tells whether each side has inserted its own row under this generated key. No choice may mix their cells.
func (r Row) IsTwoRows() bool { return r.collided }

// Change gives the change of the row on our side. ok is false if the row stays as it is.
func (r Row) Change() (c sqlcontract.RowChange, ok bool, err error) {
	if tablerow.Same(r.Ours, r.Merged) {
		return c, false, nil
	}
	l := tablerow.Layout{Table: r.Table}
	old, err1 := l.Value(r.Ours)
	new, err2 := l.Value(r.Merged)
	if r.stored != nil {
		old = r.stored
	}
	return sqlcontract.RowChange{Key: r.Key, Old: old, New: new}, true, errors.Join(err1, err2)
}

// IsIndependent tells whether the planner knows that a choice of this kind for a conflict of the row ends only that conflict, and opens no
// other one. That holds while another conflict of the contract stays open, and only for a value that fits the type of its column.
func (r Row) IsIndependent(take Side) bool {
	if take == Value {
		return r.independence.OfValues
	}
	return r.independence.OfSides && (take == Ours || take == Theirs)
}

// HasRival tells whether the row is a new one of the source, and a new row of the target has one of its UNIQUE values. The choice [Both]
// makes one row of the two.
func (r Row) HasRival() bool { return r.joins }

// CanRenumber tells whether each side has inserted the row into a contract, and the choice [Both] can give the source's row another number.
func (r Row) CanRenumber() bool { return !r.isPlain && r.canKeepBoth && !r.joins }

// of returns the cells of the row on a side, or for Value the merged ones.
func (r *Row) of(side Side) []any {
	switch side {
	case Ours:
		return r.Ours
	case Theirs:
		return r.Theirs
	}
	return r.Merged
}

// planned returns the row as the stages of a plan take it.
func (r *Row) planned() tablerow.Row {
	return tablerow.Row{Key: r.Key, Contract: r.Contract, Table: r.Table, Base: r.Base, Ours: r.Ours, Theirs: r.Theirs, Merged: r.Merged, Conflicts: r.Conflicts}
}

// rowOf returns a row of a plan for the callers of this package.
func rowOf(r tablerow.Row) Row {
	return Row{
		Key: r.Key, Contract: r.Contract, Table: r.Table, Base: r.Base, Ours: r.Ours, Theirs: r.Theirs, Merged: r.Merged, Conflicts: r.Conflicts,
		stored: r.Stored, isPlain: r.IsPlain, canKeepBoth: r.CanKeepBoth, joins: r.Joins, independence: r.Independence,
	}
}
