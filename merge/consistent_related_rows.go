package merge

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A choice about one row often concerns others. Main deletes customer 7, and the branch adds an order for that customer: neither row is in
// conflict, but together they break a foreign key. Involved finds the rows that such a violation is about. Cascades finds the children that
// must come back if a choice keeps a deleted parent. Both search only the rows of the plan.

// Involved returns the state keys of the rows that break a declaration together: the violating row, and the rows of the plan that it
// refers to or that have its unique values. Taking all of them from one side ends the violation.
func (p *Plan) Involved(v sqlcontract.Violation) [][]byte {
	row := p.Row(v.Key)
	if row == nil {
		return nil
	}
	var others [][]byte
	switch v.Code {
	case fault.ForeignKeyViolation:
		for _, k := range sqlcontract.ForeignKeys(row.Table) {
			values := row.planned().TextOf(row.Merged, k.From)
			if len(p.having(row.Contract, k.Parent, k.To, values, Value)) == 0 { // this reference is the broken one
				others = slices.Concat(others, p.having(row.Contract, k.Parent, k.To, values, Ours), p.having(row.Contract, k.Parent, k.To, values, Theirs))
			}
		}
	case fault.UniqueViolation:
		if p.Row(v.Other) != nil {
			others = [][]byte{v.Other}
		}
	}
	others = slices.DeleteFunc(slices.Clone(others), func(key []byte) bool { return bytes.Equal(key, v.Key) })
	return append([][]byte{v.Key}, others...)
}

// Rival returns the state key of the source's row if a violation is about two new rows with one UNIQUE value, of which the choice [Both] can
// make one row. Otherwise it returns nil. s is the session of the plan.
func (p *Plan) Rival(s *sqlcontract.Session, v sqlcontract.Violation) ([]byte, error) {
	if v.Code != fault.UniqueViolation {
		return nil, nil
	}
	theirs, ours := p.Row(v.Key), p.Row(v.Other)
	if theirs == nil || ours == nil || !theirs.isInsertedBy(Theirs) || !ours.isInsertedBy(Ours) {
		return nil, nil
	}

	taken, err := p.uniqueValuesOf(s, ours)
	if err != nil {
		return nil, err
	}
	wanted, err := p.uniqueValuesOf(s, theirs)
	if err != nil || !slices.ContainsFunc(wanted, func(value string) bool { return slices.Contains(taken, value) }) {
		return nil, err
	}
	return theirs.Key, nil
}

// uniqueValuesOf returns those UNIQUE values of a merged row by which a choice can join it with another one.
func (p *Plan) uniqueValuesOf(s *sqlcontract.Session, row *Row) ([]string, error) {
	if file := p.plain[row.Contract]; file != nil {
		_, key, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return nil, err
		}
		return file.merged.Table(row.Table.Name).UniqueValues(slices.Concat(key, row.Merged))
	}
	contract, err := tablerow.ContractIn(s, row.Contract)
	if contract == nil {
		return nil, err
	}
	return tablerow.UniqueColumnsOf(contract, row.Table).ValuesOf(row.planned(), row.Merged), nil
}

// isInsertedBy tells whether only one side has ever had the row, and the result has it.
func (r *Row) isInsertedBy(side Side) bool {
	isOfOneSide := r.Base == nil && (r.Ours == nil || r.Theirs == nil)
	return isOfOneSide && r.of(side) != nil && r.Merged != nil
}

// Cascades returns the choices that bring back the rows which ON DELETE CASCADE has deleted together with a row that one of the given
// choices keeps.
func (p *Plan) Cascades(choices []Choice) (more []Choice) {
	var tables []*Row // one row of each table
	for i := range p.Rows {
		if i == 0 || p.Rows[i].Table != p.Rows[i-1].Table {
			tables = append(tables, &p.Rows[i])
		}
	}
	seen := map[string]bool{}
	for todo := slices.Clone(choices); len(todo) > 0; todo = todo[1:] {
		parent, side := p.Row(todo[0].Key), todo[0].Take.Unforced()
		if parent == nil || todo[0].Column != "" || parent.Base == nil || parent.Ours != nil && parent.Theirs != nil {
			continue
		}
		for _, t := range tables {
			for _, key := range p.children(t, parent, side) {
				if child := p.Row(key); !seen[string(key)] && child.Merged == nil && len(child.Conflicts) == 0 {
					seen[string(key)] = true
					c := Choice{Key: key, Take: side.Forced()}
					more, todo = append(more, c), append(todo, c)
				}
			}
		}
	}
	return more
}

// children returns the keys of the rows in the table of t that a deletion of parent deletes on a side.
func (p *Plan) children(t, parent *Row, side Side) (keys [][]byte) {
	for i, k := range sqlcontract.ForeignKeys(t.Table) {
		cascades := k.OnDelete == tablerow.CascadeAction
		if m := p.plain[t.Contract]; m != nil { // the engine runs no action of a plain database, so only its schema has them
			cascades = m.merged.Table(t.Table.Name).Parents[i].Cascades
		}
		if cascades && t.Contract == parent.Contract && strings.EqualFold(k.Parent, parent.Table.Name) {
			keys = append(keys, p.having(t.Contract, t.Table.Name, k.From, parent.planned().TextOf(parent.of(side), k.To), side)...)
		}
	}
	return keys
}

// having returns the keys of the rows of a table that have values in some columns, on a side or, for Value, as merged.
func (p *Plan) having(contract, table string, columns []string, values string, side Side) [][]byte {
	name := fmt.Sprint(contract, ".", table, columns, side)
	if p.indexes[name] == nil {
		index := map[string][][]byte{}
		for i := range p.Rows {
			if r := &p.Rows[i]; r.Contract == contract && strings.EqualFold(r.Table.Name, table) {
				text := r.planned().TextOf(r.of(side), columns)
				index[text] = append(index[text], r.Key)
			}
		}
		delete(index, "")
		if p.indexes == nil {
			p.indexes = map[string]map[string][][]byte{}
		}
		p.indexes[name] = index
	}
	return p.indexes[name][values]
}

// Row returns the row of the plan with a state key, or nil.
func (p *Plan) Row(key []byte) *Row {
	if i, ok := slices.BinarySearchFunc(p.Rows, key, func(r Row, key []byte) int { return bytes.Compare(r.Key, key) }); ok {
		return &p.Rows[i]
	}
	return nil
}
