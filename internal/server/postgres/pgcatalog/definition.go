package pgcatalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// This file gives the catalog's functions their definitions, in the wording of [pgschema.Wording] and with the names that the search path needs.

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

func (m *model) wording(r *relation, pretty bool) pgschema.Wording {
	qualify := func(sql string) string { return m.qualify(r.space, selectWord+sql)[len(selectWord):] }
	return pgschema.Wording{Catalog: m.host, Row: &r.table.Relation, Qualify: qualify, Pretty: pretty}
}

func (m *model) expression(r *relation, sql string, into *pgsql.Column, pretty bool) string {
	return m.wording(r, pretty).Expression(sql, into)
}

func (m *model) portable(r *relation, sql string, into *pgsql.Column) bool {
	return m.wording(r, false).IsPortable(sql, into)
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
		c.Type, c.Collation = x.Type, x.Collation
	}
	return c
}

// constraintWords has the constraint_type of the information schema, by the kind of a constraint.
var constraintWords = map[byte]string{'p': "PRIMARY KEY", 'u': "UNIQUE", 'f': "FOREIGN KEY", 'c': "CHECK"}

func (m *model) constraintDefinition(c *constraint, pretty bool) string {
	parent := ""
	if c.parent != nil {
		parent = m.relationName(c.parent)
	}
	return m.wording(c.of, pretty).Constraint(c.Constraint, parent)
}

// indexDefinition writes one key of an index by its number, or for 0 the whole statement.
func (m *model) indexDefinition(r *relation, number int64, pretty bool) any {
	switch x := r.index; {
	case x == nil:
		return nil
	case number < 0 || number > int64(len(x.Keys)):
		return ""
	case number > 0:
		return m.wording(r.of, pretty).IndexKey(x.Keys[number-1])
	}
	table := choose(pretty, m.relationName(r.of), qualified(r.space.Name, r.of.name))
	return m.wording(r.of, pretty).Index(*r.index, table)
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
