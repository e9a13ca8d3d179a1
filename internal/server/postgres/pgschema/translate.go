package pgschema

import (
	"cmp"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// This file translates single definitions as Apply does, for a caller that declares its tables and chooses the names itself. The results are SQL of
// dialect 2, which names each table and column as it is stored.

func tableOf(r *pgsql.Relation) *Table {
	return &Table{Relation: *r, declaration: declaration{stored: cmp.Or(r.Stored, r.Name)}}
}

// TranslateCheck returns the CHECK clause for a condition.
func TranslateCheck(c pgsql.Catalog, table *pgsql.Relation, condition *ast.Node) (sql string, err error) {
	defer catch(&err)
	k := newCheck(c, tableOf(table), condition)
	return k.body + k.notes.String(), nil
}

// TranslateDefault returns the DEFAULT clause for a value, or "" if that is NULL.
func TranslateDefault(c pgsql.Catalog, column *pgsql.Column, value *ast.Node) (sql string, err error) {
	defer catch(&err)
	x := translate(c, value, "DEFAULT expressions", nil, column)
	if x.Constant && x.Value == nil {
		return "", nil
	}
	refuseIf(x.needsPort(), "a default that only a session can compute")
	return "DEFAULT " + x.SQL, nil
}

// TranslateGenerated returns the GENERATED clause of a column.
func TranslateGenerated(c pgsql.Catalog, table *pgsql.Relation, column *pgsql.Column, value *ast.Node) (sql string, err error) {
	defer catch(&err)
	return generatedClause(c, tableOf(table), column, value), nil
}

// TranslateIndex returns what follows the name in a CREATE INDEX.
func TranslateIndex(c pgsql.Catalog, table *pgsql.Relation, n *ast.IndexStmt) (sql string, err error) {
	defer catch(&err)
	x, _ := newIndex(c, tableOf(table), n)
	return x.body + x.notes.String(), nil
}

// TranslateView returns what follows AS in a CREATE VIEW, and the columns of the view.
func TranslateView(c pgsql.Catalog, n *ast.ViewStmt) (sql string, columns []pgsql.Column, err error) {
	defer catch(&err)
	checkViewOptions(n)
	st, zoneMatters := translateQuery(c, n.Query)
	checkResult(st, n.Aliases)

	for i, result := range st.Columns {
		if i < len(n.Aliases) {
			result.Name = n.Aliases[i].GetString_().GetSval()
		}
		columns = append(columns, pgsql.Column{Name: result.Name, Type: result.Type})
	}
	notes := sqltext.Notes{sqltext.ZoneNote: zoneNote(zoneMatters)}
	return withoutSchemas(st.SQL) + notes.String(), columns, nil
}
