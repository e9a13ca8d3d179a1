package sqltype

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// SQLite has no hash join. It builds a temporary index in its place, but only on a column, and in a correlated subquery only on the
// result of another subquery. So a table that would be read again for each outer row becomes such a result:
//
//	NOT EXISTS (SELECT 1 FROM orders o WHERE lower(o.email) = c.email)
//	NOT EXISTS (SELECT 1 FROM (SELECT email, lower(email) AS k FROM orders LIMIT -1 OFFSET 0) o WHERE c.email = o.k AND lower(o.email) = c.email)
//
// The OFFSET keeps SQLite from merging the two queries again. All conditions stay where they are.

// fewRows is the number of rows that are cheap to read for each outer row.
const fewRows = 64

// equation is a term that equates an expression over one table with a value from other tables.
type equation struct {
	term       *expr
	key, value *expr
}

// equationsOf returns the equations by which the rows of a table could be searched.
func (s *survey) equationsOf(a *boundArm, t *rangeTable, terms []*expr) (list []equation) {
	for _, term := range terms {
		for i := 0; term.isOperator("=", "==") && i < 2; i++ {
			key, value := term.args[i], term.args[1-i]
			isScalar := key.kind != rowExpr && value.kind != rowExpr
			if isScalar && a.readsOnly(key, t) && !value.readsTable(t) && s.canCopy(term.span) {
				list = append(list, equation{term, key, value})
			}
		}
	}
	return list
}

// termsFor returns the terms that SQLite can use to search a table.
func (a *boundArm) termsFor(t *rangeTable) []*expr {
	if t.source.outer {
		return conjuncts(t.source.on)
	}
	return a.innerTerms()
}

// indexInnerTable rewrites one table of an arm that needs a temporary index, and reports whether it has edited the query.
func (s *survey) indexInnerTable(a *boundArm) bool {
	if !a.hasKnownColumns() {
		return false
	}
	t, equations := s.unindexedInSubquery(a)
	if t == nil {
		t, equations = s.unindexedInJoin(a)
	}
	if t == nil {
		return false
	}
	if !s.expandStars(a) {
		s.materialize(a, t, equations)
	}
	return true
}

// unindexedInSubquery returns a table that the arm searches by values of an enclosing query, unless any such search has an index.
func (s *survey) unindexedInSubquery(a *boundArm) (found *rangeTable, equations []equation) {
	for _, t := range a.in.tables {
		var probes []equation
		for _, e := range s.equationsOf(a, t, a.innerTerms()) {
			own, outer := a.tablesRead(e.value)
			if len(own) == 0 && slices.ContainsFunc(outer, s.givesManyRows) {
				probes = append(probes, e)
			}
		}
		switch {
		case len(probes) == 0:
		case s.isIndexed(a, t, probes):
			return nil, nil
		case found == nil && !t.source.outer && s.canMaterialize(a, t) && slices.ContainsFunc(probes, s.canIndex):
			found, equations = t, probes
		}
	}
	return found, equations
}

// givesManyRows reports whether a table can give more than one row while the whole query runs.
func (s *survey) givesManyRows(t *rangeTable) bool {
	for _, a := range s.arms {
		if slices.Contains(a.in.tables, t) {
			isOutermost := a == s.arms[len(s.arms)-1]
			return !isOutermost || !s.determined(a.arm, a.in, nil, nil).rows[t]
		}
	}
	return true
}

// unindexedInJoin returns a table that the arm joins only by expressions.
func (s *survey) unindexedInJoin(a *boundArm) (found *rangeTable, equations []equation) {
	for _, t := range a.in.tables {
		if t.source.keepsRight || !s.canMaterialize(a, t) {
			continue
		}
		reachable := s.joinedByColumns(a, t)
		var joins []equation
		for _, e := range s.equationsOf(a, t, a.termsFor(t)) {
			own, _ := a.tablesRead(e.value)
			isNew := slices.ContainsFunc(own, func(other *rangeTable) bool { return !reachable[other] && s.givesManyRows(other) })
			if isNew && (t.source.outer || !slices.ContainsFunc(own, isOuterJoined)) {
				joins = append(joins, e)
			}
		}

		hasSearch := slices.ContainsFunc(joins, func(e equation) bool { return s.isSearchable(e.key, t) })
		if hasSearch || !slices.ContainsFunc(joins, s.canIndex) {
			continue
		}
		if found == nil || s.rowsOf(t) < s.rowsOf(found) {
			found, equations = t, joins
		}
	}
	return found, equations
}

func isOuterJoined(t *rangeTable) bool { return t.source.outer }

// joinedByColumns returns the tables that inner joins connect with a table, so that SQLite can search one side of each join.
func (s *survey) joinedByColumns(a *boundArm, start *rangeTable) map[*rangeTable]bool {
	reached := map[*rangeTable]bool{start: true}
	for size := 0; size < len(reached) && !start.source.outer; {
		size = len(reached)
		for _, t := range a.in.tables {
			for _, e := range s.equationsOf(a, t, a.innerTerms()) {
				own, _ := a.tablesRead(e.value)
				if len(own) == 1 && s.isSearchable(e.key, t) && (reached[t] || reached[own[0]]) {
					reached[t], reached[own[0]] = true, true
				}
			}
		}
	}
	return reached
}

// isSearchable reports whether SQLite can search a joined table by an expression, if need be with a temporary index.
func (s *survey) isSearchable(key *expr, t *rangeTable) bool {
	column := key.withoutCollation()
	if !s.isColumn(column) {
		return s.hasExpressionIndex(t)
	}
	origin, _ := originOf(column.reads[0])
	return origin != nil || isMaterialized(t)
}

func (s *survey) hasExpressionIndex(t *rangeTable) bool {
	statistics := s.statisticsOf(t)
	return statistics != nil && slices.ContainsFunc(statistics.Indexes, func(x sqlite.IndexStatistics) bool { return x.Columns[0] == "" })
}

// isIndexed reports whether SQLite searches a table by some equations without reading many other rows. In doubt it reports true.
func (s *survey) isIndexed(a *boundArm, t *rangeTable, equations []equation) bool {
	searched := t
	wanted, known := map[string]bool{}, map[string]bool{}
	for _, e := range s.equationsOf(a, t, a.termsFor(t)) {
		column, isWanted := e.key.withoutCollation(), slices.Contains(equations, e)
		if !s.isColumn(column) {
			if isWanted && s.hasExpressionIndex(t) {
				return true
			}
			continue
		}
		if isWanted && isMaterialized(t) {
			return true
		}
		if origin, name := originOf(column.reads[0]); origin != nil && (isWanted || origin == searched) {
			searched, known[name], wanted[name] = origin, true, wanted[name] || isWanted
		}
	}

	statistics := s.statisticsOf(searched)
	if statistics == nil {
		return searched.hasOwnSearch()
	}
	return statistics.Rows <= fewRows || slices.ContainsFunc(statistics.Indexes, func(x sqlite.IndexStatistics) bool {
		n, used := boundPrefix(x, known), 0
		for _, name := range x.Columns[:n] {
			if wanted[aergosql.Fold(name)] {
				used++
			}
		}
		return used >= len(equations) || n > 0 && x.RowsPerKey[n-1] <= fewRows
	})
}

// hasOwnSearch reports whether a table is stored, or is a function that may find rows by some columns, as those of the history do.
func (t *rangeTable) hasOwnSearch() bool {
	if t.source.called {
		return tableFunctions[t.source.name.text] == nil || len(t.source.args) == 0
	}
	return t.table != nil && t.table.View == ""
}

// originOf follows a column through views and subqueries to such a table. It returns nil if the column is computed.
func originOf(r columnRead) (table *rangeTable, column string) {
	for range maxDepth {
		if r.table.hasOwnSearch() {
			return r.table, aergosql.Fold(r.column)
		}
		i := slices.IndexFunc(r.table.fields, func(f field) bool { return f.name == r.column })
		if i < 0 {
			break
		}
		f := r.table.fields[i].value
		if len(f.arms) > 0 {
			f = f.arms[0]
		}
		if f.at == nil {
			break
		}
		e := f.at.withoutCollation()
		if e.kind != columnExpr && e.kind != starExpr || len(e.reads) != 1 {
			break
		}
		r = e.reads[0]
	}
	return nil, ""
}

// isMaterialized reports whether SQLite computes a table's rows before it joins them.
func isMaterialized(t *rangeTable) bool {
	q := t.definition
	return q != nil && (len(q.limits) > 0 || q.distinct || len(q.arms) == 1 && (q.arms[0].distinct || q.arms[0].groups != nil))
}

// canMaterialize reports whether a table can become a subquery, and is large enough for that to pay.
func (s *survey) canMaterialize(a *boundArm, t *rangeTable) bool {
	isLateral := slices.ContainsFunc(t.source.args, func(e *expr) bool { return len(e.reads) > 0 })
	if t.name == "" || isLateral || t.source.indexed || !slices.Contains(a.from, t.source) {
		return false
	}
	if !t.hasOwnSearch() {
		return !s.isRecursiveUse(t)
	}
	statistics := s.statisticsOf(t)
	return statistics != nil && statistics.Rows > fewRows
}

// isRecursiveUse reports whether a table of WITH is read by its own definition.
func (s *survey) isRecursiveUse(t *rangeTable) bool {
	return t.definition != nil && t.definition.contains(t.source.span)
}

// rowsOf estimates the size of a table. The result of a subquery counts as small, since it is often computed anyway.
func (s *survey) rowsOf(t *rangeTable) int64 {
	if statistics := s.statisticsOf(t); statistics != nil {
		return statistics.Rows
	}
	return 0
}

// canIndex reports whether the collation of an equation is certain to stay the same when its key becomes a column.
func (s *survey) canIndex(e equation) bool {
	return e.key.isOperator("COLLATE") || !mentionsCollation(s.text(e.key.span)) || s.isNumeric(e.value)
}

func mentionsCollation(sql string) bool { return strings.Contains(unicode15.ToUpper(sql), "COLLATE") }

// materialize replaces a table by a subquery that has the keys of the equations as columns.
func (s *survey) materialize(a *boundArm, t *rangeTable, equations []equation) {
	var list []string
	for _, e := range s.columns {
		if column := quoted(e.reads[0].column); e.reads[0].table == t && !slices.Contains(list, column) {
			list = append(list, column)
		}
	}

	name := s.newName("key")
	for _, e := range equations {
		if s.canIndex(e) {
			name += "k"
			list = append(list, s.addKey(e, t, name)+" AS "+name)
		}
	}

	filters := s.filtersOf(a, t)
	where := ""
	if len(filters) > 0 {
		where = " WHERE " + strings.Join(filters, " AND ")
	}
	s.surround(t.source.entry, " (SELECT "+strings.Join(list, ", ")+" FROM ", where+" LIMIT -1 OFFSET 0) AS "+quoted(t.name)+" ")

	// SQLite expects a subquery after GROUP BY to run once, and builds no index for a single search. So the search goes into a loop
	// that seems to have two rows.
	if t.source == a.from[0] && s.followsGrouping(a) {
		loop := s.newName("loop")
		s.surround(t.source.entry, " (SELECT 1 AS "+loop+" UNION ALL SELECT 1 WHERE 0 LIMIT -1 OFFSET 0) AS "+loop+" CROSS JOIN ", "")
	}
}

// addKey puts a condition on a new column before an equation, and returns the value of that column. The condition holds wherever the
// equation does. A cast gives both sides the same affinity, without which SQLite builds no index.
func (s *survey) addKey(e equation, t *rangeTable, name string) (key string) {
	key, value := s.operandText(e.key), s.operandText(e.value)
	switch {
	case s.isNumeric(e.value):
		key, value = "CAST("+key+" AS NUMERIC)", "CAST("+value+" AS NUMERIC)"
	case s.isText(e.value) && !s.hasAffinity(e.key):
		key, value = "CAST("+key+" AS TEXT)", "CAST("+value+" AS TEXT)"
	}

	column := quoted(t.name) + "." + name
	if e.key.isOperator("COLLATE") {
		column += " " + s.text(span{e.key.head.start, e.key.end})
	}
	condition := value + " = " + column
	if e.key == e.term.args[0] && s.hasCollation(e.key) { // the collation of the left side has priority
		condition = column + " = " + value
	}
	s.surround(e.term.span, " ("+condition+" AND (", ")) ")
	return key
}

// isNumeric reports whether an expression is a column of numbers.
func (s *survey) isNumeric(e *expr) bool {
	t := s.types[e.withoutCollation()]
	return t == Integer || t == Double || t == Boolean
}

// isText reports whether an expression is a column of texts.
func (s *survey) isText(e *expr) bool {
	t := s.types[e.withoutCollation()]
	return t == Text || t >= Decimal
}

func (s *survey) hasAffinity(e *expr) bool {
	e = e.withoutCollation()
	return e.kind == columnExpr || e.kind == castExpr || e.kind == queryExpr
}

// hasCollation reports whether an expression brings a collation into a comparison: https://sqlite.org/datatype3.html#collation
func (s *survey) hasCollation(e *expr) bool {
	for e.kind == castExpr || e.isOperator("+") && len(e.args) == 1 {
		e = e.args[0]
	}
	return e.kind == columnExpr || e.isOperator("COLLATE")
}

// filtersOf returns the conditions that can remove rows of a table before it is joined. They also keep its keys from being computed
// for rows on which that would fail.
func (s *survey) filtersOf(a *boundArm, t *rangeTable) (filters []string) {
	if a.hasRightJoin() {
		return nil
	}
	terms := a.termsFor(t)
	for _, term := range conjuncts(a.where) {
		rejectsNull := term.isOperator("=", "==", "<>", "!=", "<", "<=", ">", ">=") && s.isColumn(term.args[0])
		if t.source.outer && rejectsNull {
			terms = append(terms, term)
		}
	}
	for _, term := range terms {
		if a.readsOnly(term, t) && s.canCopy(term.span) {
			filters = append(filters, s.operandText(term))
		}
	}
	return filters
}

// followsGrouping reports whether an arm is a subquery of the select list, HAVING or ORDER BY of a query with GROUP BY.
func (s *survey) followsGrouping(inner *boundArm) bool {
	return slices.ContainsFunc(s.arms, func(a *boundArm) bool {
		if a == inner || a.groups == nil || len(a.from) == 0 || !a.query.contains(inner.span) {
			return false
		}
		beforeGrouping := span{a.from[0].start, a.groups[0].start}
		return inner.start > a.start && !beforeGrouping.contains(inner.span)
	})
}
