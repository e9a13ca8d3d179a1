package apply

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the input of the package, edits and logs, and its output, statements. It also decides how a statement writes one cell. If the
// transaction has run stock = stock - 1, and the merged stock goes from 9 to 8, the statement adds -1 instead of setting 8. A later merge then sees
// a difference, which does not collide with another sale.

// An Edit is the merged change under one state key of the target. Its slices are in the order of Table.Values.
type Edit struct {
	Key      []byte
	Table    *sqlcontract.Table
	Old, New []any // nil if no row has the key
	Roles    []Role
}

// Role is a set of properties of a cell.
type Role uint8

const (
	Added Role = 1 << iota // the transaction only adds to it, so its statement adds too
	Held                   // it must end with its new value, whatever triggers do
)

// changes tells whether the edit gives the i-th cell a new value. An insertion does so for all cells.
func (e Edit) changes(i int) bool { return e.Old == nil || !sqlcontract.SameCell(e.Old[i], e.New[i]) }

// assign returns the assignment that gives the i-th cell a value. It is an addition if the cell is Added and not Held. row has the cells before,
// and is nil for an insertion.
func (e Edit) assign(i int, row []any, value any) Assignment {
	if row != nil && e.Roles[i]&(Added|Held) == Added {
		if difference, ok := summandOf(row[i], value); ok {
			return Assignment{Column: i, Value: difference, Adds: true}
		}
	}
	return Assignment{Column: i, Value: value}
}

// summandOf returns new - old. ok is false unless they are exact numbers, whose difference has their type.
func summandOf(old, new any) (difference any, ok bool) {
	from, isOldExact := sqlvalue.Exact(old)
	to, isNewExact := sqlvalue.Exact(new)
	if !isOldExact || !isNewExact {
		return nil, false
	}
	d := to.Sub(from)
	if _, isInteger := new.(int64); isInteger {
		return d.Int64()
	}
	return d, true
}

// Correction returns the statement that gives the held cells of a present row their values. ok is false if they have them.
func (e Edit) Correction(present []any) (s Statement, ok bool) {
	s = Statement{Table: e.Table, From: e.Key, To: e.Key}
	for i, cell := range e.New {
		if e.Roles[i]&Held != 0 && !sqlcontract.SameCell(present[i], cell) {
			s.Values = append(s.Values, Assignment{Column: i, Value: cell})
		}
	}
	return s, !s.isIdle()
}

// A Log has the writes of one run of the transaction.
type Log struct {
	*facts.Change
	Tables map[*facts.Row]*sqlcontract.Table // as they were in that run
	Keys   map[string][]byte                 // the state keys that are different on the target
}

func (l Log) keyOnTarget(key []byte) []byte {
	if other := l.Keys[string(key)]; other != nil {
		return other
	}
	return key
}

// A Statement inserts, updates or deletes one row.
type Statement struct {
	Table    *sqlcontract.Table
	From, To []byte       // the state keys before and afterwards; nil if the row does not exist then
	Values   []Assignment // of all columns for an insertion

	position int // of its write among those of all logs, from 1; 0 if it has none
}

// underKey returns the statement for a row that has only one key.
func (s Statement) underKey(key []byte) Statement {
	if s.From != nil {
		s.From = key
	}
	s.To = key
	return s
}

// isIdle tells whether the statement neither assigns a cell nor changes a key.
func (s Statement) isIdle() bool { return len(s.Values) == 0 && bytes.Equal(s.From, s.To) }

// Adds tells whether the statement adds to a cell.
func (s Statement) Adds() bool {
	return slices.ContainsFunc(s.Values, func(a Assignment) bool { return a.Adds })
}

// An Assignment gives a cell a value, or adds that to it.
type Assignment struct {
	Column int // among Table.Values
	Value  any
	Adds   bool
}
