package statetable

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A Term compares a stored column with a value of the column's type: an int64, a string or a []byte.
type Term struct {
	Column int
	Op     sqlite.Operator
	Value  any
}

// operators are those of terms, with their SQL and their letters in the plan for a key.
var operators = map[sqlite.Operator]struct {
	sql  string
	plan byte
}{
	sqlite.EQ: {"=", planEqual}, sqlite.GE: {">=", planFrom}, sqlite.GT: {">", planAfter}, sqlite.LE: {"<=", planTo}, sqlite.LT: {"<", planUpTo},
}

// Operator returns the operator in SQL.
func (t Term) Operator() string { return operators[t.Op].sql }

// Holds reports whether the comparison is true for a cell of the column.
func (t Term) Holds(cell any) bool {
	order, ok := compare(cell, t.Value)
	switch {
	case !ok:
		return false
	case order < 0:
		return t.Op == sqlite.LT || t.Op == sqlite.LE
	case order > 0:
		return t.Op == sqlite.GT || t.Op == sqlite.GE
	}
	return t.Op != sqlite.LT && t.Op != sqlite.GT
}

// compare orders two values. ok is false unless both have the same one of the types of terms.
func compare(a, b any) (order int, ok bool) {
	switch a := a.(type) {
	case int64:
		b, ok := b.(int64)
		return cmp.Compare(a, b), ok
	case string:
		b, ok := b.(string)
		return cmp.Compare(a, b), ok
	case []byte:
		b, ok := b.([]byte)
		return bytes.Compare(a, b), ok
	}
	return 0, false
}

// PlanTerms plans a search of a virtual table that yields its rows in the order of their keys, and uses comparisons on all stored columns.
// The plan has two characters for each argument of Filter, its column and its operator, which count from planBase.
func (l *Layout) PlanTerms(info *sqlite.IndexInfo) {
	l.planKey(info)
	var plan []rune
	for i := range info.Constraints {
		k := &info.Constraints[i]
		if _, known := operators[k.Op]; !known || !isBinary(k) || k.Column < 0 || l.Columns[k.Column].Generated {
			continue
		}
		if k.ArgIndex == 0 && k.Op == sqlite.EQ && info.EstimatedRows >= 100 {
			info.EstimatedCost, info.EstimatedRows = info.EstimatedCost/50, info.EstimatedRows/50
		}
		plan = append(plan, planBase+rune(k.Column), planBase+rune(k.Op))
		k.ArgIndex = len(plan) / 2
	}
	info.IdxStr = string(plan)
}

const planBase = 'A'

// AppendTerms appends the terms of a plan of PlanTerms. It leaves out the comparisons that only SQLite can decide.
func (l *Layout) AppendTerms(terms []Term, plan string, args []any) []Term {
	letters := []rune(plan)
	for i, value := range args {
		column := int(letters[2*i] - planBase)
		typ := l.Columns[column].Type
		if text, is := value.(string); is && typ == "INTEGER" { // SQLite converts it, too
			if n, err := strconv.ParseInt(text, 10, 64); err == nil {
				value = n
			}
		}
		if _, ok := compare(value, value); ok && ir.HasType(value, typ) && (l.Types == nil || l.Types[column].Kind.Collation() == "") {
			terms = append(terms, Term{column, sqlite.Operator(letters[2*i+1] - planBase), value})
		}
	}
	return terms
}

// Range returns the keys between which all rows lie that meet some terms. If single is true, only the key from can have such a row,
// and to is nil.
func (l *Layout) Range(terms []Term) (from, to []byte, single bool) {
	plan, args := make([]byte, 0, 8), make([]any, 0, 8)
	use := func(column int, ops ...sqlite.Operator) bool {
		i := slices.IndexFunc(terms, func(t Term) bool { return t.Column == column && slices.Contains(ops, t.Op) })
		if i >= 0 {
			plan, args = append(plan, operators[terms[i].Op].plan), append(args, terms[i].Value)
		}
		return i >= 0
	}
	for _, column := range l.Key {
		if !use(column, sqlite.EQ) {
			use(column, sqlite.GE, sqlite.GT)
			use(column, sqlite.LE, sqlite.LT)
			break
		}
	}
	return l.keyRange(string(plan), args)
}
