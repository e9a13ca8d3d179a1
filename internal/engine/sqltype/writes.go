package sqltype

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Manner is a set of ways in which assignments give a column its value.
type Manner uint8

const (
	Sets     Manner = 1 << iota // the value depends on no stored cell; NEW, OLD and excluded count as arguments
	Derives                     // it depends on other columns only
	Adds                        // it is the old value plus or minus something that does not depend on the column
	Computes                    // it depends on the column in another way, or on the time of the block
)

// Writes has the tables that some statements write, each with the columns that they assign with SET. Names are in lower case.
type Writes map[string]map[string]Manner

// WritesOf binds the statements that OutlineOf accepts, or a CREATE TRIGGER. The error is an [*Error].
func WritesOf(sql string, schema Schema) (Writes, error) {
	p := newOutlineParser(sql)
	var t *trigger
	var list []*statement
	if p.sees("CREATE") {
		t = p.trigger()
	} else {
		list, _ = p.steps()
	}
	if p.failed {
		return nil, p.failure
	}

	b := newBinder(p, Env{Schema: schema}, &fractions{})
	for _, s := range list {
		b.statement(s, nil)
	}
	if t != nil {
		b.trigger(t)
		list = t.body
	}
	if b.exhausted {
		return nil, errTooComplex
	}

	writes := Writes{}
	for _, s := range list {
		if s.target != nil {
			writes.add(s)
		}
	}
	return writes, nil
}

// add adds a bound INSERT, UPDATE or DELETE.
func (w Writes) add(s *statement) {
	table := s.target.name.text
	if w[table] == nil {
		w[table] = map[string]Manner{}
	}
	for _, set := range s.set {
		for i, column := range set.columns {
			value := set.value
			if value.kind == rowExpr && i < len(value.args) {
				value = value.args[i]
			}
			w[table][column.text] |= assignedCell{s.target, column.text}.mannerOf(value)
		}
	}
}

// An assignedCell is a column in the row that a statement writes.
type assignedCell struct {
	target *source
	column string
}

func (c assignedCell) mannerOf(value *expr) Manner {
	isStored := func(r columnRead) bool { return !r.table.qualified }
	switch {
	case value.kind == operatorExpr && c.isSummandOf(value):
		return Adds
	case c.isReadBy(value), readsBlockTime(value):
		return Computes
	case slices.ContainsFunc(value.reads, isStored), value.query != nil:
		return Derives
	}
	return Sets
}

// isReadBy tells whether an expression reads the column, in any row of its table.
func (c assignedCell) isReadBy(e *expr) bool {
	return slices.ContainsFunc(e.reads, func(r columnRead) bool {
		return r.table.source.name.text == c.target.name.text && aergosql.Fold(r.column) == c.column
	})
}

// isSummandOf tells whether an expression is the cell, or a sum in which the cell counts once.
func (c assignedCell) isSummandOf(e *expr) bool {
	if e.kind == columnExpr {
		return c.isReadBy(e) && e.reads[0].table.source == c.target
	}
	if !isSum(e) {
		return false
	}
	left, right := e.args[0], e.args[1]
	if !c.isReadBy(right) {
		return c.isSummandOf(left)
	}
	return e.text == "+" && !c.isReadBy(left) && c.isSummandOf(right)
}

func readsBlockTime(e *expr) bool {
	return e.kind == paramExpr && unicode15.EqualFold(e.text, "@time") || slices.ContainsFunc(e.args, readsBlockTime)
}
