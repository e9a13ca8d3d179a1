package sqltype

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// SQLite builds no temporary index on the right side of a RIGHT or FULL JOIN. So such a join becomes a subquery of two parts, each
// of which can have one:
//
//	a FULL JOIN b ON a.x = b.x
//	(SELECT a.x, b.x FROM a LEFT JOIN b ON a.x = b.x UNION ALL SELECT NULL, b.x FROM b WHERE NOT EXISTS (SELECT 1 FROM a WHERE a.x = b.x))

// splitRightJoin rewrites the first such join of an arm that lacks an index, and reports whether it has edited the query.
func (s *survey) splitRightJoin(a *boundArm) bool {
	for i, right := range a.from {
		if !right.keepsRight || right.on == nil || !a.hasKnownColumns() || !s.needsSplit(a, right) {
			continue
		}
		if !s.canCopy(span{a.from[0].start, right.end}) || !s.canCopy(right.on.span) {
			return false
		}
		if !s.expandStars(a) {
			s.split(a, a.from[:i], right)
		}
		return true
	}
	return false
}

// needsSplit reports whether the right side of a join is matched by equations for which it has no index.
func (s *survey) needsSplit(a *boundArm, right *source) bool {
	for _, t := range a.in.tables {
		equations := s.equationsOf(a, t, conjuncts(right.on))
		if !right.contains(t.source.span) || len(equations) == 0 {
			continue
		}
		if !t.hasOwnSearch() || right.nested != nil {
			return !s.isRecursiveUse(t)
		}

		statistics := s.statisticsOf(t)
		columns := map[string]bool{}
		for _, e := range equations {
			if column := e.key.withoutCollation(); s.isColumn(column) {
				columns[aergosql.Fold(column.reads[0].column)] = true
			}
		}
		isSearched := func(x sqlite.IndexStatistics) bool { return boundPrefix(x, columns) > 0 }
		return statistics != nil && statistics.Rows > fewRows && !slices.ContainsFunc(statistics.Indexes, isSearched)
	}
	return false
}

// split replaces the entries of FROM up to the right side of a join by one subquery.
func (s *survey) split(a *boundArm, left []*source, right *source) {
	name := s.newName("join")
	whole := span{left[0].start, right.joinEnd}
	columns := s.redirectColumns(a, whole, name)

	matched, unmatched := []string{"1"}, []string{"1"}
	for i, c := range columns {
		value := quoted(c.table.name) + "." + quoted(c.column)
		matched = append(matched, value+" AS "+joinedColumn(name, i))
		if !right.contains(c.table.source.span) {
			value = "NULL"
		}
		unmatched = append(unmatched, value)
	}

	// Both parts read each subquery, which must run only once.
	var shared []string
	textOf := func(entries ...*source) string {
		text, at := "", entries[0].start
		for _, entry := range entries {
			if entry.query != nil {
				table := name + "_table_" + strconv.Itoa(len(shared))
				shared = append(shared, table+" AS MATERIALIZED "+s.text(entry.span))
				text, at = text+s.sql[at:entry.start]+" "+table+" ", entry.end
			}
		}
		if last := entries[len(entries)-1]; last != right {
			return text + s.sql[at:last.joinEnd]
		}
		return text + s.sql[at:right.entry.end]
	}
	leftText, rightText, on := textOf(left...), textOf(right), s.operandText(right.on)

	with, join := "", " JOIN "
	if len(shared) > 0 {
		with = "WITH " + strings.Join(shared, ", ") + " "
	}
	if right.keepsLeft {
		join = " LEFT JOIN "
	}
	s.substitute(whole, " ("+with+"SELECT "+strings.Join(matched, ", ")+" FROM "+leftText+join+rightText+" ON "+on+
		" UNION ALL SELECT "+strings.Join(unmatched, ", ")+" FROM "+rightText+" WHERE NOT EXISTS (SELECT 1 FROM "+leftText+" WHERE "+on+")"+
		" LIMIT -1 OFFSET 0) AS "+name+" ")
}

// redirectColumns makes the rest of the query read the tables in a part of FROM from a subquery. It returns the columns of that.
func (s *survey) redirectColumns(a *boundArm, part span, subquery string) (columns []columnRead) {
	for _, e := range s.columns {
		c := e.reads[0]
		if part.contains(e.span) || !slices.Contains(a.in.tables, c.table) || !part.contains(c.table.source.span) {
			continue
		}
		if !slices.Contains(columns, c) {
			columns = append(columns, c)
		}
		s.substitute(e.span, " "+subquery+"."+joinedColumn(subquery, slices.Index(columns, c))+" ")
	}
	return columns
}

func joinedColumn(subquery string, i int) string { return subquery + "_column_" + strconv.Itoa(i) }
