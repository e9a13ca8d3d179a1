package pgschema

import (
	"cmp"
	"slices"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// renamedKind returns the kind of object that follows ALTER.
func renamedKind(n *ast.RenameStmt) ast.ObjectType {
	switch n.RenameType {
	case ast.ObjectType_OBJECT_COLUMN:
		return n.RelationType
	case ast.ObjectType_OBJECT_TABCONSTRAINT:
		return ast.ObjectType_OBJECT_TABLE
	}
	return n.RenameType
}

func (d *ddl) rename(n *ast.RenameStmt) {
	kind := renamedKind(n)
	if kind == ast.ObjectType_OBJECT_TYPE {
		d.renameEnum(d.enum(n.Object.GetList().Items, false), n.Newname)
		return
	}
	refuseIf(!slices.Contains([]string{"TABLE", "INDEX", "VIEW", "SEQUENCE"}, keyword(kind)), "ALTER "+keyword(kind))
	s, name := d.existing(n.Relation, n.MissingOk), n.Relation.Relname
	if s == nil {
		return
	} else if kind != ast.ObjectType_OBJECT_TABLE && kind != ast.ObjectType_OBJECT_INDEX {
		s.expect(name, kind)
	}
	switch n.RenameType {
	case ast.ObjectType_OBJECT_COLUMN:
		refuseIf(s.kindOf(name) == "view", "renaming a column of a view")
		d.renameColumn(d.table(n.Relation), n.Subname, n.Newname)
	case ast.ObjectType_OBJECT_TABCONSTRAINT:
		d.renameConstraint(d.table(n.Relation), n.Subname, n.Newname)
	default:
		d.renameRelation(s, name, n.Newname)
	}
}

func (d *ddl) renameRelation(s *Schema, from, to string) {
	s.claim(to)
	switch t, as := s.Table(from), s.declare(to); s.kindOf(from) {
	case "sequence":
		d.renameSequence(s.Sequence(from), to)
	case "index":
		if t, x := s.index(from); x.stored == "" {
			d.renameConstraint(t, from, to)
		} else { // a foreign key may need one of the two at any time
			d.alter(s.Name, x.create(s.Name, x.renamed(as)))
			d.removeIndex(t, *x)
		}
	case "view":
		s.claimType(to)
		refuseIf(s.viewsOn(t, nil) != nil, "renaming a view that another one uses")
		d.replaceView(t, t.renamed(as))
	default:
		s.claimType(to)
		d.alterTable(t, "RENAME TO "+quote(as.stored), setNote(sqltext.NameNote, as.notes[sqltext.NameNote]))
		d.editQueries(s.viewsOn(t, nil), func(query *ast.Node) {
			each(query, func(n *ast.RangeVar) {
				if n.Schemaname == s.Name && n.Relname == from {
					n.Relname, n.Alias = to, cmp.Or(n.Alias, &ast.Alias{Aliasname: from})
				}
			})
		})
	}
}

func (d *ddl) renameColumn(t *Table, from, to string) {
	c, as := t.column(from), t.declareColumn(to)
	views := d.schema(t.Schema).viewsOn(t, c)
	d.alterTable(t, "RENAME COLUMN "+columnSQL(c)+" TO "+quote(as.stored), "ALTER COLUMN "+quote(as.stored)+" "+setNote(sqltext.NameNote, as.notes[sqltext.NameNote]))
	d.editQueries(views, func(query *ast.Node) {
		aliases := map[string]bool{"": true}
		each(query, func(n *ast.RangeVar) {
			if n.Relname == t.Name {
				aliases[cmp.Or(n.Alias.GetAliasname(), t.Name)] = true
			}
		})
		each(query, func(n *ast.ResTarget) {
			if n.Name == "" && pgsql.NameOf(n.Val) == from {
				n.Name = from
			}
		})
		each(query, func(n *ast.ColumnRef) {
			if table, name := pgsql.Qualified(n.Fields); name == from && aliases[table] {
				n.Fields[len(n.Fields)-1] = oliphant.MakeStrNode(to)
			}
		})
	})
}

func (d *ddl) renameConstraint(t *Table, from, to string) {
	k := t.mustConstraint(from)
	if k.Kind == 'p' || k.Kind == 'u' {
		d.schema(t.Schema).claim(to)
	}
	if as := t.declareConstraint(to); as.stored == to {
		d.alterTable(t, "RENAME CONSTRAINT "+quote(k.stored)+" TO "+quote(to))
	} else {
		d.redeclare(t, k, k.renamed(as))
	}
}
