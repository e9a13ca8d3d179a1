package sqltype

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// To lock the rows of a SELECT, a transaction asks for their keys with a query of its own. Then it restricts the SELECT to the rows that it
// has got, so that the statement cannot choose other ones.

// An Excerpt is a query that is made of parts of a statement. Its parameters are ?1, ?2 and so on.
type Excerpt struct {
	SQL    string
	Params []Parameter // of the statement, for each of its own
}

// A Parameter is a parameter of a statement, with the number that SQLite gives it. Its name has no sigil, and may be empty.
type Parameter struct {
	Number int
	Name   string
}

// copyTo appends a part of the statement to an excerpt.
func (l Locking) copyTo(x *Excerpt, part span) {
	numbers := &parser{numbers: map[string]int{}}
	copied := part.start
	for _, t := range l.tokens[:l.tokenAt(part.end)] {
		if t.Kind != aergosql.Variable {
			continue
		}
		text := l.SQL[t.Start:t.End]
		param := Parameter{numbers.variable(text).number, text[1:]}
		if t.Start < part.start {
			continue
		}

		if !slices.Contains(x.Params, param) {
			x.Params = append(x.Params, param)
		}
		x.SQL += l.SQL[copied:t.Start] + "?" + strconv.Itoa(1+slices.Index(x.Params, param))
		copied = t.End
	}
	x.SQL += l.SQL[copied:part.end]
}

// IsLimited reports whether the SELECT has a LIMIT.
func (s *LockingSelect) IsLimited() bool { return s.query.limits != nil }

// LimitQuery returns a query for the LIMIT of a SELECT and for its OFFSET, if it has one.
func (l Locking) LimitQuery(s *LockingSelect) Excerpt {
	x := Excerpt{SQL: "SELECT "}
	limit := l.tokens[l.tokenAt(s.query.orderEnd)]
	part := span{limit.End, s.query.end}
	depth := 0
	for i := l.tokenAt(part.start); i < l.tokenAt(part.end); i++ {
		t := l.tokens[i]
		depth += l.nesting(i)
		if depth == 0 && unicode15.EqualFold(l.SQL[t.Start:t.End], "OFFSET") {
			l.copyTo(&x, span{part.start, t.Start})
			x.SQL, part.start = x.SQL+",", t.End
		}
	}
	l.copyTo(&x, part)
	return x
}

// KeyQuery returns the first rows of a SELECT, in its order and without its LIMIT and OFFSET. Each ends with some columns. A negative
// limit means all rows.
func (l Locking) KeyQuery(s *LockingSelect, columns []string, limit int64) Excerpt {
	var x Excerpt
	l.copyTo(&x, s.with)

	a := s.query.arms[0]
	from := l.tokens[l.tokenAt(a.from[0].entry.start)-1].Start
	if s.query.order == nil {
		x.SQL += " SELECT "
	} else { // ORDER BY may refer to the select list
		x.SQL += " "
		l.copyTo(&x, span{a.start, from})
		x.SQL += ", "
	}
	x.SQL += strings.Join(columns, ", ") + " "
	l.copyTo(&x, span{from, s.query.orderEnd})

	if limit >= 0 {
		x.SQL += " LIMIT " + strconv.FormatInt(limit, 10)
	}
	return x
}

// Restrict keeps only the rows of a SELECT whose columns have one of some values. With except it keeps only the other rows.
func (s *LockingSelect) Restrict(columns []string, values [][]any, except bool) {
	if s.only = oneOf(columns, values); except {
		s.only = "NOT " + s.only
	}
}

// Empty keeps no row of a SELECT.
func (s *LockingSelect) Empty() { s.Restrict(nil, nil, false) }

func oneOf(columns []string, values [][]any) string {
	switch {
	case len(values) == 0:
		return "(0 = 1)"
	case len(columns) == 1:
		list := slicesx.Map(values, func(row []any) string { return keyLiteral(row[0]) })
		return "(" + columns[0] + " IN (" + strings.Join(list, ", ") + "))"
	case len(values) > 1: // a chain of ORs would be nested too deeply
		half := len(values) / 2
		return "(" + oneOf(columns, values[:half]) + " OR " + oneOf(columns, values[half:]) + ")"
	}

	var terms []string
	for i, column := range columns {
		terms = append(terms, column+" = "+keyLiteral(values[0][i]))
	}
	return "(" + strings.Join(terms, " AND ") + ")"
}

// keyLiteral returns a cell as SQL that the binder can compare with the cell's column.
func keyLiteral(cell any) string {
	switch v := cell.(type) {
	case int64, bool:
		return fmt.Sprint(v)
	case float64:
		return textLiteral(strconv.FormatFloat(v, 'g', -1, 64))
	}
	return Literal(cell)
}

// Restricted returns the statement without locking clauses, and with the restrictions of its SELECTs.
func (l Locking) Restricted() string {
	type insertion struct {
		at   int
		text string
	}
	var list []insertion
	for _, s := range l.Selects {
		if s.only == "" {
			continue
		}
		a := s.query.arms[0]
		end := a.from[len(a.from)-1].joinEnd
		if a.where == nil {
			list = append(list, insertion{end, " WHERE " + s.only})
			continue
		}
		where := l.tokens[l.tokenAt(end)]
		list = append(list, insertion{where.End, " " + s.only + " AND ("}, insertion{a.end, ")"})
	}

	slices.SortStableFunc(list, func(a, b insertion) int { return cmp.Compare(b.at, a.at) })
	sql := l.SQL
	for _, x := range list {
		sql = sql[:x.at] + x.text + sql[x.at:]
	}
	return sql
}
