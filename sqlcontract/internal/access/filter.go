package access

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A filter has a policy's rules for one version of a table. Its sets of columns are indexed like the columns of that version.
type filter struct {
	*statetable.Layout
	always []bool  // the columns that are visible in all rows; nil if rows can be hidden
	grants []grant // show more of some rows

	main   *ir.Contract // nil for a system contract, and if main lacks the table
	inputs []int        // for each column of main's table, the stored column of this version with the same kind of values, or -1
}

// A grant shows some columns of the rows that pass a test.
type grant struct {
	columns []bool
	test    test
	column  int // that the test reads, unless it is byCondition
	rule    int // index into the ReadRules of filter.main
}

type test int

const (
	byCondition test = iota // SQLite evaluates the rule's WHERE
	byCaller                // the column has the reader's account
	byContract              // the column names a contract of which nothing is hidden
)

// openSystemContracts have only sources, and what the ledger knows of other ledgers.
var openSystemContracts = []string{"aergo_contract", "aergo_link", "aergo_merge"}

// systemTests has, for each table of the other system contracts, the columns that can make a row visible. Any other system table is hidden.
var systemTests = map[string]map[string]test{
	"aergo_role.role":   {"account": byCaller, "contract": byContract},
	"aergo_seen.seen":   {"account": byCaller},
	"aergo_taken.taken": {"taker": byContract},
	"aergo_total.total": {"contract": byContract},
}

type tableVersion struct {
	contract string
	table    *ir.Table
}

// filter returns the filter for a table of a contract that a restricts.
func (a *Access) filter(contract string, t *ir.Table) *filter {
	key := tableVersion{contract, t}
	if f, known := opaque.MemoOf(&a.policy.filters).Get(key); known {
		return f
	}
	f := &filter{Layout: statetable.NewLayout(contract, t)}
	if x := a.policy.restricted[contract]; x != nil {
		f.addRules(x)
	}
	for column, test := range systemTests[contract+"."+t.Name] {
		f.grants = append(f.grants, grant{columns: allColumns(t), test: test, column: ir.ColumnIndex(t, column)})
	}
	opaque.MemoOf(&a.policy.filters).Put(key, f)
	return f
}

// addRules translates main's rules to the filter's version of the table.
func (f *filter) addRules(x *restriction) {
	now := x.TableStoredAs(f.StoredAs())
	if now == nil {
		return
	}
	f.main = x.Contract
	for _, c := range now.Columns {
		f.inputs = append(f.inputs, ir.ConditionInput(f.Table, c))
	}
	if len(x.ReadRulesOn(now)) == 0 && !isEngineTable(x.Contract, now) {
		f.always = f.covered(now, &ir.ReadRule{})
	}
	for _, i := range x.applying {
		rule := &x.ReadRules[i]
		if x.Table(rule.Table) != now {
			continue
		}
		columns, condition := f.covered(now, rule), ir.FilterOf(rule)
		switch {
		case columns == nil, slices.ContainsFunc(condition.Columns, func(c int) bool { return f.inputs[c] < 0 }):
		case rule.Where == "":
			f.always = union(f.always, columns)
		case condition.CallerColumn >= 0:
			f.grants = append(f.grants, grant{columns: columns, test: byCaller, column: f.inputs[condition.CallerColumn], rule: i})
		default:
			f.grants = append(f.grants, grant{columns: columns, test: byCondition, rule: i})
		}
	}
}

// isEngineTable reports whether the engine or the EVM writes a table. Its rows tell who has called, so only a rule shows them.
func isEngineTable(c *ir.Contract, t *ir.Table) bool {
	return ir.IsFeeTable(t.Name) || c.EVM != nil && t.Name == "storage"
}

// covered returns the columns that a rule on main's table covers, or nil if the key of this version has a hidden column.
func (f *filter) covered(now *ir.Table, rule *ir.ReadRule) []bool {
	columns := make([]bool, len(f.Columns))
	for i, c := range f.Columns {
		match := storedIndex(now, c)
		columns[i] = match >= 0 && rule.Covers(now, match)
	}
	if !hasAll(columns, f.Key) {
		return nil
	}
	for i, c := range f.Columns {
		if !c.Generated {
			continue
		}
		inputs := ir.InputsOf(f.Table, i) // this version may have another expression than main's
		if len(inputs) == 0 {             // dialect 1 does not record them
			inputs = f.Values
		}
		columns[i] = columns[i] && hasAll(columns, inputs)
	}
	return columns
}

// hidesAll reports whether no row is visible.
func (f *filter) hidesAll() bool { return f.always == nil && len(f.grants) == 0 }

// hides is Access.HidesColumn.
func (f *filter) hides(column int) bool {
	if f.always != nil {
		return !f.always[column]
	}
	return f.hidesAll() || slices.ContainsFunc(f.grants, func(g grant) bool { return !g.columns[column] })
}

// visible returns the visible columns of a row, or nil if the row is hidden. The caller must not change the result.
func (f *filter) visible(q Query, r row) ([]bool, error) {
	columns := f.always
	for _, g := range f.grants {
		passes, err := f.passes(q, g, r)
		if err != nil {
			return nil, err
		}
		if passes {
			columns = union(columns, g.columns)
		}
	}
	return columns, nil
}

func (f *filter) passes(q Query, g grant, r row) (bool, error) {
	if g.test == byCondition {
		return q.Access.pool.holds(q, f, g.rule, r)
	}
	cell, _ := f.cell(r, g.column)
	text, _ := cell.(string)
	if g.test == byContract {
		return !q.Access.Restricts(text), nil
	}
	return text != "" && text == string(q.Access.account), nil
}

// A row is a decoded entry of a state map.
type row struct {
	cells  []any // by column
	erased bool  // the cells outside the key are placeholders
}

// decodeRow decodes an entry into cells. The value of an erased row is nil, or what a change list has for it.
func decodeRow(cells []any, l *statetable.Layout, key, value []byte) (r row, err error) {
	if _, hashOnly := wire.ErasedHash(value); hashOnly || value == nil {
		r.erased = true
		if value, err = l.ErasedValue(); err != nil {
			return r, err
		}
	}
	r.cells, err = l.CellsInto(cells, key, value)
	return r, err
}

// cell returns a cell for a test. ok is false if the row lacks it.
func (f *filter) cell(r row, column int) (cell any, ok bool) {
	if column < 0 || r.erased && !slices.Contains(f.Key, column) {
		return nil, false
	}
	return r.cells[column], true
}

// storedIndex finds the column of another version in a table, or returns -1.
func storedIndex(t *ir.Table, other ir.Column) int {
	name := other.StoredAs()
	return slices.IndexFunc(t.Columns, func(c ir.Column) bool { return c.StoredAs() == name })
}

func allColumns(t *ir.Table) []bool { return slices.Repeat([]bool{true}, len(t.Columns)) }

func hasAll(set []bool, columns []int) bool {
	return !slices.ContainsFunc(columns, func(i int) bool { return !set[i] })
}

// union changes neither set. a may be nil.
func union(a, b []bool) []bool {
	if a == nil {
		return b
	}
	both := make([]bool, len(a))
	for i := range both {
		both[i] = a[i] || b[i]
	}
	return both
}
