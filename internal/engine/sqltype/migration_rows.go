package sqltype

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// This file turns a migration into queries on single rows, so that a merge can convert the rows that the migration has not seen.

// A RowStep is what one statement of a migration does with each row of a table. Its expressions read only that row, and are written for a query.
type RowStep struct {
	ReadsOld bool          // the expressions read the previous version of the table
	Sets     []ColumnValue // empty for a REQUIRE
	Refuses  string        // the condition under which a REQUIRE fails, or ""
}

// A ColumnValue gives a column the value of an expression.
type ColumnValue struct {
	Column string
	SQL    string
	Inputs []string // the columns that the expression reads, in small letters
	Keeps  bool     // the expression is the column itself, at most with casts
}

// RowSteps returns what the migration does with each row of a table. ok is false if that depends on more than the row itself, or if the
// row has an effect on another table. columns are those of an INSERT that names none.
func (m *Migration) RowSteps(table string, columns []string) (steps []RowStep, ok bool) {
	if m.isOpaque {
		return nil, false
	}
	table = aergosql.Fold(table)
	isEmptied := false // and not filled again
	for _, s := range m.steps {
		if !usesTable(s.statement, table) {
			continue
		}
		if deletesAll(s.statement) && len(steps) == 0 {
			isEmptied = true
			continue
		}

		step, ok := m.rowStep(s, table, columns)
		if !ok {
			return nil, false
		}
		steps = append(steps, step)
		isEmptied = isEmptied && !s.insert
	}
	return steps, !isEmptied
}

func usesTable(s *statement, table string) (uses bool) {
	visitor{onSource: func(from *source) { uses = uses || from.name.text == table }}.statement(s)
	return uses
}

func deletesAll(s *statement) bool {
	isDelete := s.target != nil && !s.insert && s.set == nil
	return isDelete && s.body.where == nil && s.returning == nil
}

func (m *Migration) rowStep(s migrationStep, table string, columns []string) (step RowStep, ok bool) {
	switch {
	case s.required != nil:
		return m.requireStep(s.required, table)
	case s.target.name.text != table:
		return step, false
	case s.insert:
		return m.insertStep(s.statement, columns)
	}
	return m.updateStep(s.statement)
}

// requireStep reads NOT EXISTS (SELECT 1 FROM old.t WHERE condition).
func (m *Migration) requireStep(required *expr, table string) (step RowStep, ok bool) {
	isNegation := required.kind == operatorExpr && required.text == "NOT"
	if !isNegation || required.args[0].kind != existsExpr {
		return step, false
	}
	scan := scanOf(required.args[0].query)
	if scan == nil || scan.where == nil {
		return step, false
	}
	if !scansOld(scan, table) || !readsOneRow(scan.items[0].expr, scan.where) {
		return step, false
	}
	return RowStep{ReadsOld: true, Refuses: m.inQuery(scan.where)}, true
}

// insertStep reads INSERT INTO t [(columns)] SELECT values FROM old.t.
func (m *Migration) insertStep(s *statement, columns []string) (step RowStep, ok bool) {
	if s.columns != nil {
		columns = nil
		for _, column := range s.columns {
			columns = append(columns, column.text)
		}
	}
	scan := insertedScan(s)
	if scan == nil || !scansOld(scan, s.target.name.text) || len(scan.items) != len(columns) {
		return step, false
	}

	step.ReadsOld = true
	for i, x := range scan.items {
		if !readsOneRow(x.expr) {
			return step, false
		}
		step.Sets = append(step.Sets, m.columnValue(columns[i], x.expr))
	}
	return step, true
}

// updateStep reads UPDATE t SET column = value [WHERE condition].
func (m *Migration) updateStep(s *statement) (step RowStep, ok bool) {
	isPlainUpdate := s.set != nil && !s.resolvesConflicts && !s.target.aliased && s.body.from == nil && s.returning == nil
	where := s.body.where
	if !isPlainUpdate || !readsOneRow(where) {
		return step, false
	}

	for _, set := range s.set {
		if len(set.columns) != 1 || !readsOneRow(set.value) {
			return step, false
		}
		v := m.columnValue(set.columns[0].text, set.value)
		if where != nil {
			v.SQL = "CASE WHEN " + m.inQuery(where) + " THEN " + v.SQL + " ELSE " + aergosql.Name(v.Column) + " END"
			v.Inputs = append(v.Inputs, columnsIn(where)...)
		}
		step.Sets = append(step.Sets, v)
	}
	return step, true
}

func scansOld(scan *arm, table string) bool {
	return scan.from[0].schema.text == "old" && scan.from[0].name.text == table
}

func (m *Migration) columnValue(column string, value *expr) ColumnValue {
	return ColumnValue{Column: column, SQL: m.inQuery(value), Inputs: columnsIn(value), Keeps: isCastOf(value, column)}
}

func columnsIn(e *expr) (columns []string) {
	note := func(part *expr) {
		if part.kind == columnExpr {
			columns = append(columns, part.text)
		}
	}
	visitor{onExpr: note}.exprs(e)
	return columns
}

// changingValues has the functions and keywords whose value is the time or a new key.
var changingValues = []string{"now", "localtime", "localtimestamp", "gen_random_uuid", "nextval"}

// readsOneRow tells whether the values of expressions, which may be nil, depend only on the cells of one row.
func readsOneRow(list ...*expr) bool {
	readsMore := func(e *expr) bool {
		switch e.kind {
		case clockExpr, paramExpr:
			return true
		case callExpr, columnExpr:
			isSummary := e.kind == callExpr && (e.window != nil || isAggregate(e))
			return isSummary || slices.Contains(changingValues, e.text)
		}
		return e.query != nil
	}
	return !containsExpr(readsMore, list...)
}

// inQuery returns an expression for a query, in which a number with a fraction would be a float and no DECIMAL, and CAST would turn any
// text into a REAL.
func (m *Migration) inQuery(e *expr) string {
	prefixes, suffixes := map[int]string{}, map[int]string{} // by offset
	surround := func(s span, prefix, suffix string) {        // a part comes before the parts inside it
		prefixes[s.start] += prefix
		suffixes[s.end] = suffix + suffixes[s.end]
	}
	rewrite := func(part *expr) {
		switch {
		case isFraction(part):
			digits := strings.TrimPrefix(part.text, "-")
			surround(span{part.end - len(digits), part.end}, " CAST('", "' AS DECIMAL) ")
		case part.kind == castExpr && part.standard && part.to.Kind == sqlvalue.Real:
			surround(part.args[0].span, "(", ")::REAL")
		}
	}
	visitor{onExpr: rewrite}.exprs(e)

	var sql strings.Builder
	for at := e.start; at < e.end; at++ {
		sql.WriteString(prefixes[at])
		sql.WriteByte(m.SQL[at])
		sql.WriteString(suffixes[at+1])
	}
	return sql.String()
}

func isFraction(e *expr) bool {
	return e.kind == constantExpr && e.typ == Real && strings.ContainsAny(e.text, ".eE")
}
