package pgsql

import (
	"cmp"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"
)

// columnName returns the name of a result column without an alias.
func (t *translator) columnName(n *ast.Node) string {
	name, _ := t.nameOf(n)
	return cmp.Or(name, "?column?")
}

// nameOf returns "" if an expression suggests no name. A weak name yields to that of a cast or CASE around it.
func (t *translator) nameOf(node *ast.Node) (name string, strong bool) {
	inner := func(n *ast.Node, weak string) (string, bool) {
		if name, strong := t.nameOf(n); strong {
			return name, true
		}
		return weak, false
	}
	last := func(list []*ast.Node) (name string) {
		for _, x := range Names(list) {
			name = cmp.Or(x, name)
		}
		return name
	}
	switch n := node.GetNode().(type) {
	case *ast.Node_ColumnRef:
		name = last(n.ColumnRef.Fields)
	case *ast.Node_AIndirection:
		if name = last(n.AIndirection.Indirection); name == "" {
			return t.nameOf(n.AIndirection.Arg)
		}
	case *ast.Node_FuncCall:
		name = last(n.FuncCall.Funcname)
	case *ast.Node_TypeCast:
		return inner(n.TypeCast.Arg, last(n.TypeCast.TypeName.Names))
	case *ast.Node_CaseExpr:
		return inner(n.CaseExpr.Defresult, "case")
	case *ast.Node_CollateClause:
		return t.nameOf(n.CollateClause.Arg)
	case *ast.Node_AExpr:
		name = map[ast.A_Expr_Kind]string{ast.A_Expr_Kind_AEXPR_NULLIF: "nullif"}[n.AExpr.Kind]
	case *ast.Node_SubLink:
		name = map[ast.SubLinkType]string{
			ast.SubLinkType_EXISTS_SUBLINK: "exists", ast.SubLinkType_ARRAY_SUBLINK: "array", ast.SubLinkType_EXPR_SUBLINK: t.subqueries[n.SubLink],
		}[n.SubLink.SubLinkType]
	case *ast.Node_AArrayExpr:
		name = "array"
	case *ast.Node_CoalesceExpr:
		name = "coalesce"
	case *ast.Node_MinMaxExpr:
		name = strings.ToLower(strings.TrimPrefix(n.MinMaxExpr.Op.String(), "IS_"))
	case *ast.Node_SqlvalueFunction:
		name = keywordName(n.SqlvalueFunction)
	}
	return name, name != ""
}

// NameOf returns the name that an expression suggests for its column, or "".
func NameOf(n *ast.Node) string {
	name, _ := new(translator).nameOf(n)
	return name
}
