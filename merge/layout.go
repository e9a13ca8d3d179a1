package merge

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell needs to know of each table its merged columns, and the merge rule of each. This file reads that once for each table. It
// also refuses a row whose value would be lost, as when the source has written to a column that the target has dropped.

// A layout is a table of a merge by cell, with its rules.
type layout struct {
	*tablerow.Layout
	rules rowRules
	plain bool
}

// table gives the layout of a key's table, or nil if the table is not merged by cell.
func (m *threeWay) table(key []byte) (*layout, error) {
	contract, table, _, err := sqlcontract.RowKey(key)
	if err != nil || sqlcontract.IsSystem(contract) || sqlcontract.IsFeeTable(table) {
		return nil, err
	}
	if plain := m.Plain[contract]; plain != nil && !plain.byCell(table) {
		return nil, nil
	}
	name := contract + "." + table
	if l, ok := m.layouts[name]; ok {
		return l, nil
	}
	c, err := m.Contract(contract)
	if f := fault.Of(err); f != nil && f.ID == fault.NotDeployed {
		return nil, fault.New(fault.NotMergeableByCell, "Merge automatically: aergo merge SRC --automatic",
			"the source has rows of contract %s, but the target lacks the contract: its deploy is not permitted here, or was excluded", contract)
	}
	if err != nil {
		return nil, err
	}
	t := c.TableStoredAs(table)
	if t == nil {
		return nil, fault.New(fault.NotMergeableByCell, tablerow.JoinNext,
			"the source has rows in table %[2]s of contract %[1]s, but the target's version has no such table", contract, table)
	}
	l := &layout{Layout: &tablerow.Layout{Contract: contract, Table: t, TableIn: m.TableIn}, plain: m.Plain[contract] != nil}
	l.rules.fits = func(cell int, v any) bool { return t.Columns[t.Values[cell]].Takes(v) }
	ours, err := l.In(m.Ours.Root())
	if err != nil {
		return nil, err
	}
	whole, _, err := m.Rules(contract, ours.Name, "")
	if err != nil {
		return nil, err
	}
	l.rules.whole = whole
	for cell, i := range t.Values {
		rule, ok, err := m.Rules(contract, ours.Name, ours.NameOf(cell, t.Columns[i].Name))
		if err != nil {
			return nil, err
		}
		if !ok {
			rule = whole
		}
		rule.typ = sqlvalue.Of(t.Columns[i].Type)
		l.rules.column = append(l.rules.column, rule)
	}
	if m.layouts == nil {
		m.layouts = map[string]*layout{}
	}
	m.layouts[name] = l
	return l, nil
}

// checkValuesFit fails if the source has changed a cell of a row to a value for which the table has no place.
func (l *layout) checkValuesFit(base, theirs *prolly.Map, was, is []byte) error {
	source, err := l.In(theirs.Root())
	if err != nil || is == nil || len(source.Unlike) == 0 || sqlcontract.SameValue(was, is) {
		return err
	}
	earlier, err := l.In(base.Root())
	if err != nil {
		return err
	}
	before := tablerow.StoredDefaults(source.Table)
	if _, erased := wire.ErasedHash(was); was != nil && !erased {
		if before, err = tablerow.NewVersion(earlier.Table, source.Table).Row(was); err != nil {
			return err
		}
	}
	after, err := source.DecodeRow(is)
	if column := source.Lost(before, after); column != "" && l.plain {
		return fault.New(fault.NotMergeableByCell, samePlainNext, "one branch has written to column %s.%s.%s, which the other one has dropped, renamed or given another type", l.Contract, source.Name, column)
	} else if column != "" {
		return fault.New(fault.NotMergeableByCell, "Merge automatically: aergo merge SRC --automatic. It brings a column that the source has added. "+
			"If the target has dropped the column, it excludes the calls that use it, or asks about them.",
			"the source has written a value to column %s.%s.%s, but the target's version of the contract has no place for it", l.Contract, source.Name, column)
	}
	return err
}

// withoutRules returns the layouts that a function gives, for readers of the history.
func withoutRules(table func(key []byte) (*layout, error)) func(key []byte) (*tablerow.Layout, error) {
	return func(key []byte) (*tablerow.Layout, error) {
		l, err := table(key)
		if l == nil {
			return nil, err
		}
		return l.Layout, err
	}
}
