package pgschema

import (
	"cmp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// Wording writes the definitions of one table as PostgreSQL does, because clients parse them.
type Wording struct {
	Catalog pgsql.Catalog
	Row     *pgsql.Relation
	Qualify func(expression string) string // gives the names of enums and sequences the schemas that the reader needs
	Pretty  bool                           // write only the parentheses that are needed
}

// Expression writes an expression whose value goes into a column, which may be nil. One for which the wording is not known stays as its author wrote it.
func (w Wording) Expression(sql string, into *pgsql.Column) string {
	sql = w.Qualify(sql)
	if n, err := parseExpression(sql); err == nil {
		if text, err := pgsql.Deparse(w.Catalog, n, w.Row, into, w.Pretty); err == nil {
			return text
		}
	}
	if w.Pretty {
		return sql
	}
	return "(" + sql + ")"
}

// IsPortable reports whether PostgreSQL takes an expression. One in a contract's source may need SQLite's functions or its loose types.
func (w Wording) IsPortable(sql string, into *pgsql.Column) bool {
	n, err := parseExpression(w.Qualify(sql))
	if err != nil {
		return false
	}
	x, err := pgsql.TranslateExpression(w.Catalog, n, "definitions", w.Row, into)
	return err == nil && !x.Extension
}

// Constraint writes what follows the name of a constraint. parent is the SQL for the table to which a foreign key refers.
func (w Wording) Constraint(k Constraint, parent string) string {
	var text string
	switch k.Kind {
	case 'c':
		text = "CHECK (" + w.Expression(k.Check, nil) + ")"
	case 'p':
		text = "PRIMARY KEY " + columnList(k.Columns)
	case 'u':
		text = "UNIQUE " + columnList(k.Columns)
	case 'f':
		text = "FOREIGN KEY " + columnList(k.Columns) + " REFERENCES " + parent + columnList(k.ParentColumns) + k.referenceOptions()
	}
	if k.NotValid {
		text += " NOT VALID"
	}
	return text
}

func columnList(names []string) string {
	return "(" + commas(slicesx.Map(names, pgvalue.QuoteIdentifier)) + ")"
}

// IndexKey writes the column or expression of a key, without its options.
func (w Wording) IndexKey(k IndexKey) string {
	if k.Column != "" {
		return pgvalue.QuoteIdentifier(k.Column)
	}

	text := w.Expression(k.Expression, nil)
	n, err := parseExpression(text)
	if err != nil {
		return "(" + text + ")"
	}
	isCall := n.GetFuncCall() != nil && !strings.Contains(text, " AT TIME ZONE ")
	if isCall || n.GetCoalesceExpr() != nil {
		return text
	}
	return "(" + text + ")"
}

// ownCollation returns the collation that a key names, unless its value has that anyway.
func (w Wording) ownCollation(k IndexKey) string {
	inherited := ""
	if c := w.Row.Column(k.Column); c != nil {
		inherited = c.Collation
	}
	return unless(k.Collation, cmp.Or(inherited, defaultCollation))
}

// Index writes the statement that creates an index. table is the SQL for its table.
func (w Wording) Index(x Index, table string) string {
	keys := slicesx.Map(x.Keys, func(k IndexKey) string {
		text := strings.TrimSpace(w.IndexKey(k) + CollateClause(w.ownCollation(k)) + " " + k.Class)
		if k.Descending {
			text += " DESC"
		}
		return text
	})

	text := "CREATE INDEX "
	if x.Unique {
		text = "CREATE UNIQUE INDEX "
	}
	text += pgvalue.QuoteIdentifier(x.Name) + " ON " + table + " USING " + cmp.Or(x.Method, "btree") + " (" + commas(keys) + ")"
	if x.Where != "" {
		text += " WHERE " + w.Expression(x.Where, nil)
	}
	return text
}
