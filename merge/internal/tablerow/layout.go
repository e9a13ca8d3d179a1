package tablerow

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Layout reads and writes the rows of one table. Branches that have each added a column have their cells in different places,
// so it also reads the rows of the table's other versions.
type Layout struct {
	Contract string
	*sqlcontract.Table

	TableIn  func(state objectstore.Hash, contract, table string) (*sqlcontract.Table, error) // nil if all states have Table, or its first columns
	versions map[objectstore.Hash]*Version                                                    // cache of in
}

// In gives the version of the table in a state.
func (l *Layout) In(state objectstore.Hash) (*Version, error) {
	if v := l.versions[state]; v != nil {
		return v, nil
	}
	v := &Version{Table: l.Table, Target: l.Table}
	if l.TableIn != nil {
		t, err := l.TableIn(state, l.Contract, l.StoredAs())
		if err != nil {
			return nil, err
		}
		if t != nil && t != l.Table {
			v = NewVersion(t, l.Table)
		}
	}
	if l.versions == nil {
		l.versions = map[objectstore.Hash]*Version{}
	}
	l.versions[state] = v
	return v, nil
}

// Row decodes the value cells of a row and fills in trailing defaults. nil stays nil.
func (l *Layout) Row(value []byte) ([]any, error) { return l.decode(l.DecodeRow, value) }

// RowIn is row for a value that the version of another state has written.
func (l *Layout) RowIn(state *prolly.Map, value []byte) ([]any, error) {
	if l.TableIn == nil || value == nil {
		return l.Row(value)
	}
	v, err := l.In(state.Root())
	if err != nil {
		return nil, err
	}
	return l.decode(v.Row, value)
}

func (l *Layout) decode(decode func([]byte) ([]any, error), value []byte) ([]any, error) {
	if value == nil {
		return nil, nil
	}
	row, err := decode(value)
	if errors.Is(err, sqlcontract.ErrColumns) {
		return nil, fault.New(fault.NotMergeableByCell, JoinNext,
			"a row of %s.%s has more columns than the target's version of the contract, so the row cannot be merged by cell", l.Contract, l.Name)
	}
	if err != nil {
		return nil, fmt.Errorf("contract %s: %w", l.Contract, err)
	}
	return row, nil
}

// Value encodes a row for the state map. nil stays nil.
func (l *Layout) Value(row []any) ([]byte, error) {
	if row == nil {
		return nil, nil
	}
	return l.AppendRow(nil, row)
}

// A Version is a table whose rows are read as rows of target, another version of it. Columns are matched by their storage names.
type Version struct {
	*sqlcontract.Table
	Target   *sqlcontract.Table
	cells    []int // for each value cell of target, the cell here or -1; nil if the table is target
	defaults []any // of target, for the cells that are missing here
	Unlike   []int // the cells here that target lacks, or has with another type

	ConvertsNumbers bool // see sourceRows.comparesNumbers
}

// NewVersion returns a table as a version of target.
func NewVersion(t, target *sqlcontract.Table) *Version {
	v := &Version{Table: t, Target: target, cells: []int{}, defaults: StoredDefaults(target)}
	for _, at := range target.Values {
		v.cells = append(v.cells, CellOf(t, target.Columns[at]))
	}
	for cell, at := range t.Values {
		if i := slices.Index(v.cells, cell); i < 0 || target.Columns[target.Values[i]].Type != t.Columns[at].Type {
			v.Unlike = append(v.Unlike, cell)
		}
	}
	return v
}

// Row decodes a value of this version to the cells of target.
func (v *Version) Row(value []byte) ([]any, error) {
	cells, err := v.DecodeRow(value)
	if err != nil || v.cells == nil {
		return cells, err
	}
	row := v.InTarget(cells)
	if v.ConvertsNumbers {
		v.convertNumbers(row)
	}
	return row, nil
}

// InTarget returns the cells of a row of this version in the places that they have in target.
func (v *Version) InTarget(cells []any) []any {
	row := append([]any{}, v.defaults...)
	for i, cell := range v.cells {
		if cell >= 0 {
			row[i] = cells[cell]
		}
	}
	return row
}

// Lost names a column in which two rows of this version differ, if target cannot hold the value of the second row.
func (v *Version) Lost(before, after []any) string {
	for _, cell := range v.Unlike {
		if after == nil || before != nil && sqlcontract.SameCell(before[cell], after[cell]) {
			continue
		}
		if i := slices.Index(v.cells, cell); i < 0 || !v.Target.Columns[v.Target.Values[i]].Takes(after[cell]) {
			return v.Columns[v.Values[cell]].Name
		}
	}
	return ""
}

// NameOf returns the name that a value cell of target has here, or else name.
func (v *Version) NameOf(cell int, name string) string {
	if v.cells == nil || v.cells[cell] < 0 {
		return name
	}
	return v.Columns[v.Values[v.cells[cell]]].Name
}

// JoinNext tells people how to reconcile two versions of a contract.
const JoinNext = "aergo merge SRC --automatic keeps the target's version, and writes a version with both changes to a file. Deploy that version on the target. After a rebase of the source, consistent merges work again."
