package pgsql

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sqlc-dev/oliphant/ast"
)

// The ledger has no writes inside WITH. So the translator takes such a statement apart, and a planner turns the parts into the steps of a [Plan].

// topWith is a WITH clause that has writes.
type topWith struct {
	clause *ast.WithClause
	scope  *scope // has its tables
	part   *part  // that is being translated
}

// part is a table of that clause, or the main statement.
type part struct {
	Statement        // its Reads include those of the queries in WITH that it names
	alias     string // empty for the main statement
	number    int
	write     *write // nil for a query, which is in SQL
	locks     bool
	names     []*part // the tables of WITH that it reads

	isShared bool // it is named twice, or by a query that may be part of several steps
	isNamed  bool
}

// isStep reports whether the part runs by itself. Any other is a query that each step repeats which needs it.
func (p *part) isStep() bool {
	return p.write != nil || p.alias == "" || p.isShared && (p.Effects || p.locks)
}

// withOf returns the WITH clause of a statement, or nil.
func withOf(n *ast.Node) *ast.WithClause {
	return cmp.Or(n.GetSelectStmt().GetWithClause(), n.GetInsertStmt().GetWithClause(), n.GetUpdateStmt().GetWithClause(), n.GetDeleteStmt().GetWithClause())
}

func hasWrites(n *ast.WithClause) bool {
	return slices.ContainsFunc(n.GetCtes(), func(n *ast.Node) bool { return n.GetCommonTableExpr().Ctequery.GetSelectStmt() == nil })
}

// maxParts is the number of tables in a WITH that has writes. The planner compares each with all others.
const maxParts = 100

// statementWithWrites translates a statement whose WITH clause has writes.
func (t *translator) statementWithWrites(n *ast.Node, with *ast.WithClause) Statement {
	refuseIf(len(with.Ctes) > maxParts, fmt.Sprintf("a write in a WITH of more than %d tables", maxParts))
	tables, in := t.commonTables(with, nil)
	t.top = topWith{clause: with, scope: in}

	var parts []*part
	for i, c := range tables {
		c.alias = fmt.Sprint("pg_part_", i+1)
		p := &part{alias: c.alias, number: i}
		t.translatePart(p, func() { t.defineTable(c, p) })
		c.part, in.with[c.Ctename], parts = p, c, append(parts, p)
	}

	main := &part{number: len(parts)}
	t.translatePart(main, func() {
		if main.write = t.write(n); main.write == nil {
			t.SQL = t.statement(n)
		}
	})

	plan := t.plan(append(parts, main))
	return Statement{Verb: main.Verb, Params: t.Params, Columns: main.Columns, Reads: main.Reads, Plan: plan, calls: t.calls}
}

// translatePart runs the translation of a part as that of a statement. All parts share their parameters and their calls.
func (t *translator) translatePart(p *part, translate func()) {
	t.Statement = Statement{Params: t.Params, required: t.required, calls: t.calls}
	t.top.part, t.aliases, t.ledger, t.locks = p, map[string]int{}, false, false
	effects := t.effects

	translate()
	p.Statement, p.locks = t.Statement, t.locks
	p.Local, p.Effects = t.isLocal(), t.effects > effects
}

// defineTable translates the query or the write of a table.
func (t *translator) defineTable(c *commonTable, p *part) {
	if c.Ctequery.GetSelectStmt() != nil {
		t.SQL = t.define(c, t.top.clause.Recursive, t.top.scope)
		t.Verb, t.Columns = "SELECT", c.columns
		return
	}

	p.write = t.write(c.Ctequery)
	refuseIf(p.write == nil, Feature(c.Ctequery)+" in WITH")
	if t.Columns != nil {
		c.setColumns(t.Columns)
	}
}

// readPart notes that the current part names a table of the WITH.
func (t *translator) readPart(c *commonTable) {
	named, reader := c.part, t.top.part
	if c.columns == nil {
		panic(errorf("0A000", "WITH query %q does not have a RETURNING clause", c.Ctename))
	}

	readerIsQuery := reader.alias != "" && (t.Verb == "" || t.Verb == "SELECT")
	named.isShared, named.isNamed = named.isNamed || readerIsQuery, true
	if !slices.Contains(reader.names, named) {
		reader.names = append(reader.names, named)
	}
	if named.write == nil {
		t.Reads, t.ledger = append(t.Reads, distinctRelations(named.Reads)...), t.ledger || !named.Local
	}
}

func distinctRelations(list []*Relation) (distinct []*Relation) {
	for _, r := range list {
		if !slices.ContainsFunc(distinct, r.is) {
			distinct = append(distinct, r)
		}
	}
	return distinct
}

func (r *Relation) is(other *Relation) bool { return r.Schema == other.Schema && r.Name == other.Name }
