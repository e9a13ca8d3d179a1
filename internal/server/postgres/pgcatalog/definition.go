package pgcatalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// This file writes definitions in PostgreSQL's wording, because clients parse them. With pretty, they have only the parentheses that they need.

const treeFormat = "{EXPRESSION :of %d :keys %t }"

// tree returns a value in the place of a pg_node_tree. It stands for the expression of an object, or for those among the keys of an index.
func tree(oid int64, keys bool) string { return fmt.Sprintf(treeFormat, oid, keys) }

// treeText is pg_get_expr.
func (m *model) treeText(tree string, pretty bool) (any, error) {
	var oid int64
	var keys bool
	if _, err := fmt.Sscanf(tree, treeFormat, &oid, &keys); err != nil {
		return nil, pgvalue.Unsupported("a constant of the type pg_node_tree")
	}
	return m.expressionOf(oid, keys, pretty), nil
}

// expressionOf returns the text of a tree, or NULL.
func (m *model) expressionOf(oid int64, keys, pretty bool) any {
	switch x := m.objects[oid].(type) {
	case columnDefault:
		return m.expression(x.of, x.of.table.Defaults[x.column], x.of.table.Column(x.column), pretty)
	case *constraint:
		return m.expression(x.of, x.Check, nil, pretty)
	case *relation:
		if x.index != nil && keys {
			computed := slices.DeleteFunc(slices.Clone(x.index.Keys), func(k pgschema.IndexKey) bool { return k.Column != "" })
			return join(computed, ", ", func(k pgschema.IndexKey) string { return m.expression(x.of, k.Expression, nil, pretty) })
		} else if x.index != nil {
			return m.expression(x.of, x.index.Where, nil, pretty)
		}
	}
	return nil
}

// expression writes an expression of a table. One for which the wording is not known stays as its author wrote it.
func (m *model) expression(r *relation, sql string, into *pgsql.Column, pretty bool) string {
	sql = m.qualifyExpression(r, sql)
	if n := parseExpression(sql); n != nil {
		if text, err := pgsql.Deparse(m.host, n, &r.table.Relation, into, pretty); err == nil {
			return text
		}
	}
	return choose(pretty, sql, "("+sql+")")
}

func (m *model) qualifyExpression(r *relation, sql string) string {
	return m.qualify(r.space, selectWord+sql)[len(selectWord):]
}

// portable reports whether PostgreSQL takes an expression of a table. One in a contract's source may need SQLite's functions or its loose types.
func (m *model) portable(r *relation, sql string, into *pgsql.Column) bool {
	n := parseExpression(m.qualifyExpression(r, sql))
	if n == nil {
		return false
	}
	x, err := pgsql.TranslateExpression(m.host, n, "definitions", &r.table.Relation, into)
	return err == nil && !x.Extension
}

// keyExpression describes the column that an index has for an expression.
func (m *model) keyExpression(of *relation, sql string) pgsql.Column {
	c := pgsql.Column{Name: "expr", Type: pgvalue.Text.Plain()}
	n := parseExpression(m.expression(of, sql, nil, true))
	if n == nil {
		return c
	} else if call := n.GetFuncCall(); call != nil {
		_, c.Name = pgsql.Qualified(call.Funcname)
	}
	if x, err := pgsql.TranslateExpression(m.host, n, "index expressions", &of.table.Relation, nil); err == nil {
		c.Type = x.Type
	}
	return c
}

var constraintWords = map[byte]string{'p': "PRIMARY KEY", 'u': "UNIQUE", 'f': "FOREIGN KEY", 'c': "CHECK"}

func (m *model) constraintDefinition(c *constraint, pretty bool) string {
	validity := choose(c.NotValid, " NOT VALID", "")
	if c.Kind == 'c' {
		return "CHECK (" + m.expression(c.of, c.Check, nil, pretty) + ")" + validity
	}
	text := constraintWords[c.Kind] + " (" + join(c.Columns, ", ", quote) + ")"
	if c.parent != nil {
		on := func(event, action string) string {
			return choose(action == "" || action == noAction, "", " ON "+event+" "+action)
		}
		text += " REFERENCES " + m.relationName(c.parent) + "(" + join(c.ParentColumns, ", ", quote) + ")" + on("UPDATE", c.OnUpdate) + on("DELETE", c.OnDelete)
	}
	return text + choose(c.Deferrable, " DEFERRABLE", "") + choose(c.Deferred, " INITIALLY DEFERRED", "") + validity
}

// indexDefinition writes one key of an index by its number, or for 0 the whole statement.
func (m *model) indexDefinition(r *relation, number int64, pretty bool) any {
	x := r.index
	key := func(k pgschema.IndexKey) string {
		if k.Column != "" {
			return quote(k.Column)
		}
		text := m.expression(r.of, k.Expression, nil, pretty)
		n := parseExpression(text)
		return choose(n.GetFuncCall().GetFuncname() != nil && !strings.Contains(text, " AT TIME ZONE ") || n.GetCoalesceExpr() != nil, text, "("+text+")")
	}
	switch {
	case x == nil:
		return nil
	case number < 0 || number > int64(len(x.Keys)):
		return ""
	case number > 0:
		return key(x.Keys[number-1])
	}
	text := fmt.Sprintf("CREATE %sINDEX %s ON %s USING %s (%s)", choose(x.Unique, "UNIQUE ", ""), quote(r.name),
		choose(pretty, m.relationName(r.of), qualified(r.space.Name, r.of.name)), r.method(),
		join(x.Keys, ", ", func(k pgschema.IndexKey) string {
			return strings.TrimSpace(key(k)+" "+k.Class) + choose(k.Descending, " DESC", "")
		}))
	if x.Where != "" {
		text += " WHERE " + m.expression(r.of, x.Where, nil, pretty)
	}
	return text
}

// viewDefinition returns the query of a view in its author's layout, or NULL.
func (m *model) viewDefinition(r *relation) any {
	if r.kind != "v" || r.isSystem() {
		return nil
	}
	return " " + m.qualify(r.space, strings.TrimSpace(r.table.Query)) + ";"
}

func (p *procedure) arguments() string {
	return join(p.params, ", ", func(c pgsql.Column) string { return "IN " + quote(c.Name) + " " + c.Type.SQL })
}

func (p *procedure) definition() string {
	return fmt.Sprintf("CREATE OR REPLACE PROCEDURE %s(%s)\n LANGUAGE plpgsql\nAS $procedure$%s$procedure$\n", qualified(p.space.Name, p.name), p.arguments(), procedureBody)
}
