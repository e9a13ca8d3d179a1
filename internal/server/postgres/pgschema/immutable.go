package pgschema

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// PostgreSQL stores only the values of immutable expressions, in an index or in a generated column. A contract has more such expressions, because no
// setting changes how it writes a date.

// CanGenerate reports whether PostgreSQL takes an expression for a generated column.
func (w Wording) CanGenerate(sql string, column *pgsql.Column) bool {
	return w.IsPortable(sql, column) && w.checkGenerated(sql, column) == nil
}

func (w Wording) checkGenerated(sql string, column *pgsql.Column) (err error) {
	defer catch(&err)
	n := must(parseExpression(w.Qualify(sql)))
	generatedClause(w.Catalog, tableOf(w.Row), column, n)
	w.checkConversion(n, column.Type)
	w.checkConversions(n)
	return nil
}

// CanIndex reports whether PostgreSQL takes an index.
func (w Wording) CanIndex(x Index) bool { return w.checkIndex(x) == nil }

func (w Wording) checkIndex(x Index) (err error) {
	defer catch(&err)
	table := tableOf(w.Row)
	stored := func(sql string, into *pgsql.Column) pgvalue.Sized {
		n := must(parseExpression(w.Qualify(sql)))
		result := immutable(w.Catalog, n, "index expressions", table, into)
		refuseIf(result.Extension, "a function of the ledger in an exported index")
		w.checkConversions(n)
		return result.Type
	}

	refuseIf(len(x.Keys) > maxIndexKeys, "an index with so many keys")
	for _, k := range x.Keys {
		if k.Column == "" {
			checkKeyType(stored(k.Expression, nil), false)
		} else if c := table.Column(k.Column); c != nil {
			checkKeyType(c.Type, false)
		}
	}
	if x.Where != "" {
		stored(x.Where, condition())
	}
	return nil
}

// checkConversions applies checkConversion to the casts and concatenations in an expression.
func (w Wording) checkConversions(tree *ast.Node) {
	each(tree, func(n *ast.TypeCast) {
		if n.Arg.GetAArrayExpr() == nil { // an empty one has no type of its own
			w.checkConversion(n.Arg, must(pgsql.TypeOf(w.Catalog, n.TypeName)))
		}
	})
	each(tree, func(n *ast.A_Expr) {
		if !slices.Equal(pgsql.Names(n.Name), []string{"||"}) || n.Lexpr == nil {
			return
		}
		whole := w.part(&ast.Node{Node: &ast.Node_AExpr{AExpr: n}})
		w.checkConversion(n.Lexpr, whole.Type)
		w.checkConversion(n.Rexpr, whole.Type)
	})
}

// checkConversion refuses a conversion between a text and a type whose text PostgreSQL does not count as immutable.
func (w Wording) checkConversion(value *ast.Node, to pgvalue.Sized) {
	from := w.part(value)
	if from.Constant {
		return
	}
	mutable := []pgvalue.Category{pgvalue.Moments, pgvalue.Timespans, pgvalue.Enums, pgvalue.Arrays}
	writes := to.Category == pgvalue.Strings && slices.Contains(mutable, from.Type.Category)
	reads := from.Type.Category == pgvalue.Strings && slices.Contains(mutable, to.Category)
	refuseIf(writes || reads, "a stored conversion from "+from.Type.SQL+" to "+to.SQL)
}

func (w Wording) part(n *ast.Node) pgsql.Expression {
	return must(pgsql.TranslateExpression(w.Catalog, n, "definitions", w.Row, nil))
}
