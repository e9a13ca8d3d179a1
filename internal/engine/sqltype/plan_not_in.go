package sqltype

import (
	"slices"
	"strconv"
	"strings"
)

// If a row of several values is not in a subquery, SQLite reads the whole subquery to tell FALSE from NULL. Only a NULL on either side
// can make the result NULL. So under NOT, where the difference matters, the query first looks for one:
//
//	CASE WHEN (a, b) IN q THEN 1 WHEN a NOTNULL AND b NOTNULL AND NOT EXISTS (a row of q with a NULL) THEN 0 ELSE (a, b) IN q END

func (s *survey) shortenRowMisses() {
	for _, a := range s.arms {
		for _, condition := range a.conditions {
			for _, e := range s.negatedRowSearches(condition, false) {
				overlaps := slices.ContainsFunc(s.edits, func(x edit) bool { return e.contains(x.span) || x.contains(e.span) })
				if !overlaps {
					s.substitute(e.span, s.withShortMiss(e))
				}
			}
		}
	}
}

// negatedRowSearches returns the tests of a row by IN that a condition negates.
func (s *survey) negatedRowSearches(e *expr, underNot bool) (found []*expr) {
	if e.isOperator("AND", "OR", "NOT") {
		for _, arg := range e.args {
			found = append(found, s.negatedRowSearches(arg, underNot || e.text == "NOT")...)
		}
		return found
	}
	isRowSearch := e.kind == inQueryExpr && e.args[0].kind == rowExpr && e.query.end > 0
	if isRowSearch && (underNot || s.isNegated(e)) && s.canCopy(e.span) {
		return []*expr{e}
	}
	return nil
}

func (s *survey) withShortMiss(e *expr) string {
	row, query := e.args[0], "("+s.text(e.query.span)+")"
	table := s.newName("rows")
	var columns, known, unknown []string
	for i, value := range row.args {
		column := table + "_" + strconv.Itoa(i)
		columns = append(columns, column)
		known, unknown = append(known, s.operandText(value)+" NOTNULL"), append(unknown, column+" ISNULL")
	}

	search := s.text(row.span) + " IN " + query
	nulls := "WITH " + table + "(" + strings.Join(columns, ", ") + ") AS " + query + " SELECT 1 FROM " + table + " WHERE " + strings.Join(unknown, " OR ")
	result := "CASE WHEN " + search + " THEN 1 WHEN " + strings.Join(known, " AND ") + " AND NOT EXISTS (" + nulls + ") THEN 0 ELSE " + search + " END"
	if s.isNegated(e) {
		return " (NOT " + result + ") "
	}
	return " (" + result + ") "
}
