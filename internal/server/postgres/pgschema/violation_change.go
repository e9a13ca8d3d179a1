package pgschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// change describes rows that a statement writes, as queries in PostgreSQL's SQL. These have the statement's parameters, and the table's columns.
type change struct {
	after   string   // the rows that it stores; empty for a DELETE
	before  string   // the rows that it replaces or deletes; empty for an INSERT
	unknown []string // the columns for which after has NULL, because only the statement itself could compute them
	skipped string   // a condition on a row of after, under the name w, that ON CONFLICT keeps from being stored; may be empty
}

func (c change) knows(columns []string) bool {
	return !slices.ContainsFunc(columns, func(name string) bool { return slices.Contains(c.unknown, name) })
}

// cascade returns the deletion that follows from this one through a foreign key.
func (c change) cascade(child *Table, k Constraint) change {
	return change{before: fmt.Sprintf("SELECT * FROM %s WHERE (%s) IN (SELECT %s FROM (%s) AS p)", child.sqlName(), columnsIn("", k.Columns), columnsIn("", k.ParentColumns), c.before)}
}

// sqlName writes the name of the table for PostgreSQL's SQL.
func (t *Table) sqlName() string { return qualified(t.Schema, t.Name) }

// columnsIn writes columns with a prefix such as "w.".
func columnsIn(prefix string, columns []string) string {
	return commas(slicesx.Map(columns, func(name string) string { return prefix + quote(name) }))
}

// describeWrite describes an INSERT, UPDATE or DELETE on a table. It fails if a query cannot compute its rows.
func describeWrite(t *Table, p pgsql.Parsed) (_ []change, err error) {
	defer catch(&err)
	each(p.Node, func(n *ast.CommonTableExpr) { refuseIf(n.Ctequery.GetSelectStmt() == nil, "a write in WITH") })

	switch n := p.GetNode().(type) {
	case *ast.Node_InsertStmt:
		return t.insertion(n.InsertStmt), nil
	case *ast.Node_UpdateStmt:
		u := n.UpdateStmt
		from := matchedRows(u.Relation, u.FromClause, u.WhereClause)
		return []change{t.update(u.WithClause, u.Relation, u.TargetList, from)}, nil
	case *ast.Node_DeleteStmt:
		d := n.DeleteStmt
		query := "SELECT " + aliasOf(d.Relation) + ".*" + matchedRows(d.Relation, d.UsingClause, d.WhereClause)
		return []change{{before: withText(d.WithClause) + query}}, nil
	}
	return nil, nil
}

func aliasOf(table *ast.RangeVar) string {
	return quote(cmp.Or(table.GetAlias().GetAliasname(), table.Relname))
}

// withText writes a WITH clause, which may be nil.
func withText(with *ast.WithClause) string {
	return strings.TrimSuffix(strings.TrimSpace(statementText(selectNode(&ast.SelectStmt{WithClause: with, Op: ast.SetOperation_SETOP_NONE}))), "SELECT")
}

// matchedRows writes the FROM and WHERE clauses for the rows of an UPDATE or DELETE.
func matchedRows(table *ast.RangeVar, others []*ast.Node, where *ast.Node) string {
	from := append([]*ast.Node{{Node: &ast.Node_RangeVar{RangeVar: table}}}, others...)
	query := &ast.SelectStmt{FromClause: from, WhereClause: where, Op: ast.SetOperation_SETOP_NONE}
	return strings.TrimPrefix(statementText(selectNode(query)), "SELECT")
}

// valueOf writes the value that a column gets from an expression, or for nil its default. It notes a column whose value cannot be computed again.
func (c *change) valueOf(t *Table, column pgsql.Column, n *ast.Node) string {
	known := true
	if n == nil || n.GetSetToDefault() != nil {
		n = optionalExpression(t.Defaults[column.Name])
		known = !column.Identity && (n != nil || column.Default == nil)
	}
	if n == nil {
		n = must(parseExpression("NULL"))
	}
	each(n, func(call *ast.FuncCall) { known = known && !pgsql.IsVolatile(call) })

	if known && n.GetMultiAssignRef() == nil {
		return castTo(column, expressionText(n))
	}
	if !slices.Contains(c.unknown, column.Name) {
		c.unknown = append(c.unknown, column.Name)
	}
	return castTo(column, "NULL")
}

func castTo(column pgsql.Column, sql string) string {
	if column.Type.Schema != "" {
		return "CAST(" + sql + " AS " + typeName(column.Type.Type) + ")"
	}
	return "CAST(" + sql + " AS " + column.Type.String() + ")"
}

// complete sets after. given has the values of some columns, and from the clauses that follow them. The other columns get their defaults.
func (c *change) complete(t *Table, with *ast.WithClause, given map[string]string, from string) {
	var stored, generated []string
	for _, column := range t.visible() {
		value := given[column.Name]
		switch {
		case column.Generated:
			generated = append(generated, ", "+castTo(column, cmp.Or(t.Defaults[column.Name], "NULL"))+" AS "+quote(column.Name))
			continue
		case value == "":
			value = c.valueOf(t, column, nil)
		}
		stored = append(stored, value+" AS "+quote(column.Name))
	}
	for name, used := range t.generators {
		if !c.knows(used) {
			c.unknown = append(c.unknown, name)
		}
	}
	c.after = "SELECT *" + strings.Join(generated, "") + " FROM (" + withText(with) + "SELECT " + commas(stored) + from + ") AS n"
}

// update describes a SET clause on the rows of a FROM clause.
func (t *Table) update(with *ast.WithClause, table *ast.RangeVar, assignments []*ast.Node, from string) change {
	c := change{before: withText(with) + "SELECT " + aliasOf(table) + ".*" + from}
	given := map[string]string{}
	for _, column := range t.visible() {
		given[column.Name] = aliasOf(table) + "." + quote(column.Name)
	}
	for _, n := range assignments {
		name, value := n.GetResTarget().Name, n.GetResTarget().Val
		if several := value.GetMultiAssignRef(); several.GetSource().GetRowExpr() != nil {
			value = several.Source.GetRowExpr().Args[several.Colno-1]
		}
		if column := t.column(name); !column.Generated {
			given[name] = c.valueOf(t, *column, value)
		}
	}
	c.complete(t, with, given, from)
	return c
}

// insertion describes an INSERT. ON CONFLICT DO UPDATE makes a second change.
func (t *Table) insertion(n *ast.InsertStmt) []change {
	var c change
	columns, from := c.insertedRows(t, n)
	given := map[string]string{}
	for _, column := range columns {
		given[column.Name] = castTo(column, "v."+quote(column.Name))
	}
	c.complete(t, n.WithClause, given, from)

	conflict := n.OnConflictClause
	arbiter := t.arbiter(conflict.GetInfer())
	switch {
	case conflict == nil, !c.knows(arbiter): // a new key conflicts with no row
		return []change{c}
	case conflict.Infer == nil:
		c.skipped = t.conflictsWithAnyKey()
		return []change{c}
	}
	refuseIf(arbiter == nil, "an expression in ON CONFLICT")
	c.skipped = t.hasRow(arbiter, arbiter)
	if conflict.TargetList == nil {
		return []change{c}
	}

	from = fmt.Sprintf(" FROM %s AS %s JOIN (%s) AS excluded ON (%s) = (%s)",
		t.sqlName(), aliasOf(n.Relation), c.after, columnsIn(aliasOf(n.Relation)+".", arbiter), columnsIn("excluded.", arbiter))
	if conflict.WhereClause != nil {
		from += " WHERE " + expressionText(conflict.WhereClause)
	}
	updated := t.update(nil, n.Relation, conflict.TargetList, from)
	for _, assignment := range conflict.TargetList {
		each(assignment, func(column *ast.ColumnRef) {
			if table, name := pgsql.Qualified(column.Fields); table == "excluded" && !c.knows([]string{name}) {
				updated.unknown = append(updated.unknown, assignment.GetResTarget().Name)
			}
		})
	}
	return []change{c, updated}
}

// insertedRows returns the columns for which an INSERT has values, and a FROM clause that has them in the table v.
func (c *change) insertedRows(t *Table, n *ast.InsertStmt) (columns []pgsql.Column, from string) {
	if n.SelectStmt == nil {
		return nil, ""
	}
	columns = t.visible()
	if n.Cols != nil {
		columns = slicesx.Map(n.Cols, func(n *ast.Node) pgsql.Column { return *t.column(n.GetResTarget().Name) })
	}

	var query string
	if rows := n.SelectStmt.GetSelectStmt(); rows.ValuesLists != nil && rows.LimitCount == nil && rows.LimitOffset == nil {
		columns = columns[:len(rows.ValuesLists[0].GetList().Items)]
		query = "VALUES " + commas(slicesx.Map(rows.ValuesLists, func(row *ast.Node) string { return c.rowOf(t, columns, row.GetList().Items) }))
	} else {
		columns = columns[:cmp.Or(resultCount(rows), len(columns))]
		query = statementText(n.SelectStmt)
	}
	names := slicesx.Map(columns, func(c pgsql.Column) string { return c.Name })
	return columns, " FROM (" + query + ") AS v(" + columnsIn("", names) + ")"
}

// resultCount returns the number of columns of a query, or 0 if its syntax does not tell.
func resultCount(query *ast.SelectStmt) int {
	for _, target := range query.TargetList {
		path := target.GetResTarget().Val.GetColumnRef().GetFields()
		if len(path) > 0 && path[len(path)-1].GetAStar() != nil {
			return 0
		}
	}
	return len(query.TargetList)
}

// rowOf writes one row of VALUES.
func (c *change) rowOf(t *Table, columns []pgsql.Column, items []*ast.Node) string {
	values := make([]string, len(items))
	for i, item := range items {
		if columns[i].Generated { // complete computes it
			values[i] = "NULL"
		} else {
			values[i] = c.valueOf(t, columns[i], item)
		}
	}
	return "(" + commas(values) + ")"
}

// arbiter returns the columns that ON CONFLICT names, or nil if it has an expression or no target.
func (t *Table) arbiter(n *ast.InferClause) []string {
	columns := t.Unique[n.GetConname()]
	for _, item := range n.GetIndexElems() {
		if item.GetIndexElem().Expr != nil {
			return nil
		}
		columns = append(columns, item.GetIndexElem().Name)
	}
	return columns
}

// conflictsWithAnyKey writes the condition that a unique key of the row w is taken.
func (t *Table) conflictsWithAnyKey() string {
	conditions := []string{"false"}
	for _, x := range t.Indexes {
		if x.Unique && !x.hasExpressions() {
			conditions = append(conditions, t.hasRow(x.columns, x.columns))
		}
	}
	return strings.Join(conditions, " OR ")
}

// hasRow writes the condition that some columns of a stored row equal those of the row w.
func (t *Table) hasRow(columns, ofRow []string) string {
	return fmt.Sprintf("EXISTS (SELECT 1 FROM %s AS s WHERE (%s) = (%s))", t.sqlName(), columnsIn("s.", columns), columnsIn("w.", ofRow))
}
