package sqltype

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// SQLite does not consider that a LIMIT ends the walk along an index that has the order of the query, so it may prefer to read and
// sort all rows. If no other index is selective, the query gets an INDEXED BY for the ordered one.

// assumedLimit stands for a LIMIT or OFFSET that is a parameter.
const assumedLimit = 50

func (s *survey) walkOrderedIndexes() {
	for _, a := range s.arms {
		column := s.firstSortColumn(a)
		wanted := wantedRows(a.query)
		if column == nil || wanted <= 0 || a.mergesColumns() {
			continue
		}
		t := column.reads[0].table
		if !a.canBeginWith(t) || s.statisticsOf(t) == nil {
			continue
		}
		if index := s.orderedIndex(a, t, column.text, wanted); index != "" && s.joinsKeepRows(a, t) {
			s.surround(t.source.entry, "", " INDEXED BY "+quoted(index)+" ")
		}
	}
}

// firstSortColumn returns the column by which an arm sorts the rows of its tables, or nil.
func (s *survey) firstSortColumn(a *boundArm) *expr {
	q := a.query
	hasWindow := slices.ContainsFunc(s.windows, func(e *expr) bool { return q.contains(e.span) })
	if len(q.arms) > 1 || q.order == nil || a.distinct || a.groups != nil || a.in.aggregated || hasWindow {
		return nil
	}

	e := q.order[0]
	if n, err := strconv.Atoi(e.text); err == nil && e.kind == constantExpr && n >= 1 && n <= len(a.result.fields) {
		e = a.result.fields[n-1].at
	} else if f, isAlias := s.find(a.in.aliases, e.text); isAlias && e.kind == columnExpr && e.table.text == "" {
		e = f.at
	}
	if e == nil || !s.isColumn(e) {
		return nil
	}
	return e
}

// wantedRows returns the sum of LIMIT and OFFSET, or 0 if the query has no limit.
func wantedRows(q *query) (sum float64) {
	for _, e := range q.limits {
		n, err := strconv.ParseFloat(e.text, 64)
		switch {
		case e.kind != constantExpr || err != nil:
			sum += assumedLimit
		case n < 0:
			return 0
		default:
			sum += n
		}
	}
	return sum
}

// canBeginWith reports whether SQLite may read a table in the outermost loop of an arm.
func (a *boundArm) canBeginWith(t *rangeTable) bool {
	position := slices.Index(a.from, t.source)
	if position < 0 || t.source.indexed || a.hasRightJoin() {
		return false
	}
	return position == 0 || !slices.ContainsFunc(a.from[:position+1], func(s *source) bool { return s.outer || s.cross })
}

// orderedIndex returns the index that gives the rows of a table in the order of a column, unless another one may be better.
func (s *survey) orderedIndex(a *boundArm, t *rangeTable, column string, wanted float64) string {
	equated, filtered := s.filteredColumns(a, t)
	statistics := s.statisticsOf(t)

	best, bestPrefix := "", -1
	for _, x := range statistics.Indexes {
		n := boundPrefix(x, equated)
		isOrdered := n < len(x.Columns) && aergosql.Fold(x.Columns[n]) == column
		switch {
		case x.Partial || x.Columns[0] == "":
			if len(filtered) > 0 {
				return ""
			}
		case isOrdered && x.Primary: // SQLite reads a table in this order anyway
			return ""
		case isOrdered && !x.Folded:
			if n > bestPrefix {
				best, bestPrefix = x.Name, n
			}
		case n < len(x.Columns) && filtered[aergosql.Fold(x.Columns[n])]:
			return ""
		case n > 0:
			// The walk meets one of these rows in every Rows/matches entries.
			if matches := float64(x.RowsPerKey[n-1]); matches < wanted*float64(statistics.Rows)/matches {
				return ""
			}
		}
	}
	if wanted*4 > float64(statistics.Rows) {
		return ""
	}
	return best
}

// filteredColumns returns the columns of a table that the arm equates with one value, and all that it filters by.
func (s *survey) filteredColumns(a *boundArm, t *rangeTable) (equated, filtered map[string]bool) {
	equated, filtered = map[string]bool{}, map[string]bool{}
	for _, term := range a.innerTerms() {
		if own, _ := a.tablesRead(term); len(own) != 1 || own[0] != t {
			continue
		}
		for _, r := range term.reads {
			if r.table == t {
				filtered[aergosql.Fold(r.column)] = true
			}
		}
		for _, e := range s.equationsOf(a, t, []*expr{term}) {
			if s.isColumn(e.key) {
				equated[e.key.text] = true
			}
		}
	}
	return equated, filtered
}

// joinsKeepRows reports whether each inner join of an arm finds a row by its key for most rows of a table.
func (s *survey) joinsKeepRows(a *boundArm, first *rangeTable) bool {
	var joins []*expr
	for _, t := range a.in.tables {
		if t == first || t.source.outer {
			continue
		}
		equations := s.equationsOf(a, t, a.innerTerms())
		i := slices.IndexFunc(equations, func(e equation) bool { return s.isReference(e, t) })
		if i < 0 {
			return false
		}
		joins = append(joins, equations[i].term)
	}

	return !slices.ContainsFunc(a.innerTerms(), func(term *expr) bool {
		own, _ := a.tablesRead(term)
		readsOthers := slices.ContainsFunc(own, func(t *rangeTable) bool { return t != first })
		return readsOthers && !slices.Contains(joins, term)
	})
}

// isReference reports whether an equation matches the primary key of a table with a column that has no more values than the table has rows.
func (s *survey) isReference(e equation, t *rangeTable) bool {
	target := s.statisticsOf(t)
	if target == nil || !s.isColumn(e.key) || !s.isColumn(e.value) || !slices.EqualFunc(keyOf(t), []string{e.key.text}, isNamed) {
		return false
	}
	referring := s.statisticsOf(e.value.reads[0].table)
	return referring != nil && !slices.ContainsFunc(referring.Indexes, func(x sqlite.IndexStatistics) bool {
		return isNamed(x.Columns[0], e.value.text) && x.Rows/x.RowsPerKey[0] > 4*target.Rows
	})
}

func isNamed(written, folded string) bool { return aergosql.Fold(written) == folded }
