package merge

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A layout reads and writes the rows of one table. Branches that have each added a column have their cells in different places,
// so it also reads the rows of the table's other versions.
type layout struct {
	contract string
	*sqlcontract.Table
	rules rowRules
	plain bool

	tableIn  func(state objectstore.Hash, contract, table string) (*sqlcontract.Table, error) // see threeWay.TableIn
	versions map[objectstore.Hash]*version                                                    // cache of in
}

// tableIn gives a table of a state by its storage name, or nil.
func (p *Past) tableIn(state objectstore.Hash, contract, table string) (*sqlcontract.Table, error) {
	return tableIn(p.Engine, state, contract, table)
}

func tableIn(e *sqlcontract.Engine, state objectstore.Hash, contract, table string) (*sqlcontract.Table, error) {
	c, err := e.ContractAt(state, contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return c.TableStoredAs(table), nil
}

// in gives the version of the table in a state.
func (l *layout) in(state objectstore.Hash) (*version, error) {
	if v := l.versions[state]; v != nil {
		return v, nil
	}
	v := &version{Table: l.Table, target: l.Table}
	if l.tableIn != nil {
		t, err := l.tableIn(state, l.contract, l.StoredAs())
		if err != nil {
			return nil, err
		}
		if t != nil && t != l.Table {
			v = newVersion(t, l.Table)
		}
	}
	if l.versions == nil {
		l.versions = map[objectstore.Hash]*version{}
	}
	l.versions[state] = v
	return v, nil
}

// row decodes the value cells of a row and fills in trailing defaults. nil stays nil.
func (l *layout) row(value []byte) ([]any, error) { return l.decode(l.DecodeRow, value) }

// rowIn is row for a value that the version of another state has written.
func (l *layout) rowIn(state *prolly.Map, value []byte) ([]any, error) {
	if l.tableIn == nil || value == nil {
		return l.row(value)
	}
	v, err := l.in(state.Root())
	if err != nil {
		return nil, err
	}
	return l.decode(v.row, value)
}

func (l *layout) decode(decode func([]byte) ([]any, error), value []byte) ([]any, error) {
	if value == nil {
		return nil, nil
	}
	row, err := decode(value)
	if errors.Is(err, sqlcontract.ErrColumns) {
		return nil, fault.New(fault.NotMergeableByCell, joinNext,
			"a row of %s.%s has more columns than the target's version of the contract, so the row cannot be merged by cell", l.contract, l.Name)
	}
	if err != nil {
		return nil, fmt.Errorf("contract %s: %w", l.contract, err)
	}
	return row, nil
}

// value encodes a row for the state map. nil stays nil.
func (l *layout) value(row []any) ([]byte, error) {
	if row == nil {
		return nil, nil
	}
	return l.AppendRow(nil, row)
}

// keepsValues fails if the source has changed a cell of a row to a value for which the table has no place.
func (l *layout) keepsValues(base, theirs *prolly.Map, was, is []byte) error {
	source, err := l.in(theirs.Root())
	if err != nil || is == nil || len(source.unlike) == 0 || sqlcontract.SameValue(was, is) {
		return err
	}
	earlier, err := l.in(base.Root())
	if err != nil {
		return err
	}
	before := storedDefaults(source.Table)
	if _, erased := wire.ErasedHash(was); was != nil && !erased {
		if before, err = newVersion(earlier.Table, source.Table).row(was); err != nil {
			return err
		}
	}
	after, err := source.DecodeRow(is)
	if column := source.lost(before, after); column != "" && l.plain {
		return fault.New(fault.NotMergeableByCell, samePlainNext, "one branch has written to column %s.%s.%s, which the other one has dropped, renamed or given another type", l.contract, source.Name, column)
	} else if column != "" {
		return fault.New(fault.NotMergeableByCell, "Merge automatically: aergo merge SRC --automatic. It brings a column that the source has added. "+
			"If the target has dropped the column, it excludes the calls that use it, or asks about them.",
			"the source has written a value to column %s.%s.%s, but the target's version of the contract has no place for it", l.contract, source.Name, column)
	}
	return err
}

// A version is a table whose rows are read as rows of target, another version of it. Columns are matched by their storage names.
type version struct {
	*sqlcontract.Table
	target   *sqlcontract.Table
	cells    []int // for each value cell of target, the cell here or -1; nil if the table is target
	defaults []any // of target, for the cells that are missing here
	unlike   []int // the cells here that target lacks, or has with another type

	convertsNumbers bool // see sourceRows.comparesNumbers
}

func newVersion(t, target *sqlcontract.Table) *version {
	v := &version{Table: t, target: target, cells: []int{}, defaults: storedDefaults(target)}
	for _, at := range target.Values {
		v.cells = append(v.cells, cellOf(t, target.Columns[at]))
	}
	for cell, at := range t.Values {
		if i := slices.Index(v.cells, cell); i < 0 || target.Columns[target.Values[i]].Type != t.Columns[at].Type {
			v.unlike = append(v.unlike, cell)
		}
	}
	return v
}

// cellOf returns the value cell of a table that has a column of another version, or -1.
func cellOf(t *sqlcontract.Table, column sqlcontract.Column) int {
	name := column.StoredAs()
	return slices.IndexFunc(t.Values, func(at int) bool { return t.Columns[at].StoredAs() == name })
}

// storedDefaults returns the cells of a row that was stored before any of the table's value columns existed.
func storedDefaults(t *sqlcontract.Table) []any {
	return slicesx.Map(t.Values, func(at int) any { return t.Columns[at].StoredDefault() })
}

// row decodes a value of this version to the cells of target.
func (v *version) row(value []byte) ([]any, error) {
	cells, err := v.DecodeRow(value)
	if err != nil || v.cells == nil {
		return cells, err
	}
	row := v.inTarget(cells)
	if v.convertsNumbers {
		v.convertNumbers(row)
	}
	return row, nil
}

// inTarget returns the cells of a row of this version in the places that they have in target.
func (v *version) inTarget(cells []any) []any {
	row := append([]any{}, v.defaults...)
	for i, cell := range v.cells {
		if cell >= 0 {
			row[i] = cells[cell]
		}
	}
	return row
}

// lost names a column in which two rows of this version differ, if target cannot hold the value of the second row.
func (v *version) lost(before, after []any) string {
	for _, cell := range v.unlike {
		if after == nil || before != nil && equalCell(before[cell], after[cell]) {
			continue
		}
		if i := slices.Index(v.cells, cell); i < 0 || !v.target.Columns[v.target.Values[i]].Takes(after[cell]) {
			return v.Columns[v.Values[cell]].Name
		}
	}
	return ""
}

// nameOf returns the name that a value cell of target has here, or else name.
func (v *version) nameOf(cell int, name string) string {
	if v.cells == nil || v.cells[cell] < 0 {
		return name
	}
	return v.Columns[v.Values[v.cells[cell]]].Name
}

// matches reports whether two versions of a table have the same key, and whether the columns that both have mean the same. Their
// types may differ in length or precision.
func matches(a, b *sqlcontract.Table) bool {
	kind := func(c sqlcontract.Column) string { name, _, _ := strings.Cut(c.Type, "("); return name }
	if !slices.EqualFunc(a.Key, b.Key, func(i, j int) bool {
		return a.Columns[i].StoredAs() == b.Columns[j].StoredAs() && kind(a.Columns[i]) == kind(b.Columns[j])
	}) {
		return false
	}
	mine, yours := storedDefaults(a), storedDefaults(b)
	for i, at := range a.Values {
		if j := cellOf(b, a.Columns[at]); j >= 0 && (kind(a.Columns[at]) != kind(b.Columns[b.Values[j]]) || !equalCell(mine[i], yours[j])) {
			return false
		}
	}
	return true
}
