package pgschema

import (
	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

func (d *ddl) comment(n *ast.CommentStmt) {
	names := n.Object.GetList().GetItems()
	commented := func(x declaration) declaration {
		x.notes = x.notes.With(sqltext.CommentNote, n.Comment)
		return x
	}
	switch n.Objtype {
	case ast.ObjectType_OBJECT_TABLE:
		d.alterTable(d.table(rangeVar(names)), setNote(sqltext.CommentNote, n.Comment))
	case ast.ObjectType_OBJECT_COLUMN:
		t, name := d.partOfTable(names)
		d.alterColumn(t, t.column(name), setNote(sqltext.CommentNote, n.Comment))
	case ast.ObjectType_OBJECT_TABCONSTRAINT:
		t, name := d.partOfTable(names)
		k := t.mustConstraint(name)
		d.redeclare(t, k, commented(k.declaration))
	case ast.ObjectType_OBJECT_VIEW, ast.ObjectType_OBJECT_INDEX:
		s, name := d.relation(rangeVar(names)), rangeVar(names).Relname
		if s.expect(name, n.Objtype); n.Objtype == ast.ObjectType_OBJECT_VIEW {
			d.replaceView(s.Table(name), commented(s.Table(name).declaration))
			return
		}
		t, x := s.index(name)
		refuseIf(x.OfConstraint(), "a comment on the index of a constraint")
		d.removeIndex(t, *x)
		d.alter(s.Name, x.create(s.Name, commented(x.declaration)))
	case ast.ObjectType_OBJECT_EXTENSION:
		refuseIf(n.Comment == "" || n.Comment != extensionComments[n.Object.GetString_().Sval], "COMMENT ON EXTENSION")
	default: // a dump repeats the comment that the schema public has from the start
		refuseIf(n.Object.GetString_().GetSval() != "public" || n.Comment != "standard public schema", "COMMENT ON "+keyword(n.Objtype))
	}
}

// partOfTable splits the name of a column or constraint.
func (d *ddl) partOfTable(names []*ast.Node) (*Table, string) {
	if len(names) < 2 {
		panic(errorf("42601", "column name must be qualified"))
	}
	table := rangeVar(names[:len(names)-1])
	refuseIf(d.relation(table).kindOf(table.Relname) == "view", "a comment on a column of a view")
	return d.table(table), rangeVar(names).Relname
}
