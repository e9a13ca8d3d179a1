package pgschema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// enum returns a type that must exist, unless the statement has IF EXISTS.
func (d *ddl) enum(names []*ast.Node, conditional bool) *pgvalue.Type {
	schema, name := pgsql.Qualified(names)
	e := d.Enum(schema, name)
	if e != nil && d.lock(e.Schema) {
		return d.enum(names, conditional)
	} else if e == nil {
		refuseIf(pgvalue.HasType(name) || d.find(rangeVar(names)) != nil, "changing a type that is no enum")
		d.skip(conditional, errorf("42704", "type %q does not exist", name))
	}
	return e
}

func (d *ddl) createEnum(n *ast.CreateEnumStmt) {
	schema, name := pgsql.Qualified(n.TypeName)
	s, labels := d.schema(schema), pgsql.Names(n.Vals)
	if s.claimType(name); len(slicesx.Set(labels)) < len(labels) {
		panic(errorf("23505", "an enum label is used more than once"))
	}
	d.addLabels(s.Name, s.declare(name).stored, name, labels, firstPositions(len(labels)))
}

// addLabels creates the view of an enum.
func (d *ddl) addLabels(schema, view, name string, labels []string, positions []float32) {
	query := "VALUES " + commas(slicesx.Map(labels, func(label string) string {
		if len(label) > aergosql.MaxName {
			panic(errorf("42602", "invalid enum label %q", label))
		}
		return "(" + pgsql.Literal(label) + ")"
	}))
	if len(labels) == 0 {
		query = "SELECT NULL WHERE FALSE"
	}
	notes := sqltext.Notes{sqltext.TypeNote: name}
	if !slices.Equal(positions, firstPositions(len(labels))) {
		notes[sqltext.ValueNote] = string(must(json.Marshal(positions)))
	}
	d.addView(schema, declaration{view, "(label) AS " + query, notes})
}

// firstPositions returns the sort positions of the labels of a new enum.
func firstPositions(n int) (list []float32) {
	for i := range n {
		list = append(list, float32(i+1))
	}
	return list
}

// parsePositions returns nil unless the note is an ascending list of numbers.
func parsePositions(note string) (list []float32) {
	if json.Unmarshal([]byte(note), &list) != nil || !slices.IsSorted(list) {
		return nil
	}
	return list
}

// insertPosition numbers a new label as PostgreSQL does: halfway between its neighbours, which are renumbered if no float lies between them.
func insertPosition(list []float32, at int) []float32 {
	position := float32(1)
	switch {
	case len(list) == 0:
	case at == 0:
		position = list[0] - 1
	case at == len(list):
		position = list[at-1] + 1
	default:
		if position = (list[at-1] + list[at]) / 2; position == list[at-1] || position == list[at] {
			return insertPosition(firstPositions(len(list)), at)
		}
	}
	return slices.Insert(slices.Clone(list), at, position)
}

// removeLabels drops the view of an enum, and returns its name.
func (d *ddl) removeLabels(e *pgvalue.Type) string {
	view := d.schema(e.Schema).labels[e.Name]
	d.alter(e.Schema, "DROP VIEW "+qualified(e.Schema, view))
	return view
}

// columnsOf returns the columns of tables that have an enum or its array.
func (s *Schema) columnsOf(e *pgvalue.Type) iter.Seq2[*Table, *pgsql.Column] {
	return func(yield func(*Table, *pgsql.Column) bool) {
		for _, t := range s.Tables {
			for i, c := range t.Columns {
				if !t.View && cmp.Or(c.Type.Elem, c.Type.Type).Is(e) && !yield(t, &t.Columns[i]) {
					return
				}
			}
		}
	}
}

// viewsWith returns the views of the port that name an enum, or a column of its type.
func (s *Schema) viewsWith(e *pgvalue.Type) []*Table {
	uses := map[*Table]bool{}
	for _, t := range s.Tables {
		for _, c := range t.Columns {
			if cmp.Or(c.Type.Elem, c.Type.Type).Is(e) {
				maps.Copy(uses, slicesx.Set(s.viewsOn(t, &c)))
			}
		}
		if t.notes[sqltext.QueryNote] != "" && t.View {
			eachCastTo(e, must(parseQuery(t.Query)).Node, func(*ast.TypeName) { uses[t] = true })
		}
	}
	return slices.DeleteFunc(slices.Clone(s.Tables), func(v *Table) bool { return !uses[v] || v.notes[sqltext.QueryNote] == "" })
}

func eachCastTo(e *pgvalue.Type, tree *ast.Node, visit func(*ast.TypeName)) {
	each(tree, func(n *ast.TypeName) {
		if schema, name := pgsql.Qualified(n.Names); schema == e.Schema && name == e.Name {
			visit(n)
		}
	})
}

func (d *ddl) alterEnum(n *ast.AlterEnumStmt) {
	e := d.enum(n.TypeName, false)
	s, labels, at := d.schema(e.Schema), slices.Clone(e.Labels), len(e.Labels)
	if slices.Contains(labels, n.NewVal) {
		d.skip(n.SkipIfNewValExists, errorf("42710", "enum label %q already exists", n.NewVal))
		return
	}
	if named := n.OldVal + n.NewValNeighbor; named != "" {
		if at = slices.Index(labels, named); at < 0 {
			panic(errorf("22023", "%q is not an existing enum label", named))
		} else if n.NewValIsAfter {
			at++
		}
	}
	positions := s.Positions[e.Name]
	if n.OldVal == "" {
		labels, positions = slices.Insert(labels, at, n.NewVal), insertPosition(positions, at)
		d.AddLabel(e, n.NewVal)
	} else {
		labels[at] = n.NewVal
	}
	d.addLabels(s.Name, d.removeLabels(e), e.Name, labels, positions)
	// A translation has the labels where it orders or checks them.
	for t, c := range s.columnsOf(e) {
		refuseIf(c.Generated || t.generatedFrom(c.Name) != nil, "changing an enum that a generated column uses")
		restoreTypeCheck := d.detachTypeCheck(d.fresh(t), c.Name)
		if n.OldVal != "" {
			d.renameLabel(d.fresh(t), c, n.OldVal, n.NewVal)
		}
		restoreTypeCheck()
		restore := d.detachExpressions(d.fresh(t), c.Name)
		restore()
	}
	for _, v := range s.viewsWith(e) {
		refuseIf(n.OldVal != "" && strings.Contains(v.Query, pgsql.Literal(n.OldVal)), "renaming an enum label that a view names")
		d.replaceView(v, d.newView(s, v.declaration, must(parseQuery(v.Query)).Node, nil).declaration)
	}
}

// renameLabel changes the rows and the default of a column.
func (d *ddl) renameLabel(t *Table, c *pgsql.Column, from, to string) {
	names := func(columns []string, x declaration) bool {
		return slices.Contains(columns, c.Name) && strings.Contains(x.body, from)
	}
	refuseIf(c.Type.Elem != nil || slices.ContainsFunc(t.Indexes, func(x Index) bool { return x.hasExpressions() && names(x.columns, x.declaration) }) ||
		slices.ContainsFunc(t.Constraints, func(k Constraint) bool { return k.Kind == 'c' && names(k.Columns, k.declaration) }),
		"renaming an enum label that an array, a check or an index uses")
	if t.Defaults[c.Name] == constantText(from, c.Type) {
		d.alterColumn(t, c, "SET DEFAULT "+pgsql.Literal(to))
	}
	_, _, err := d.Run(fmt.Sprintf("UPDATE %s SET %s = ?2 WHERE %[2]s = ?1", t.path(), columnSQL(c)), from, to)
	refuseIf(fault.Is(err, fault.ForeignKeyViolation), "renaming an enum label to which a foreign key refers")
	check(err)
}

func (d *ddl) renameEnum(e *pgvalue.Type, to string) {
	s := d.schema(e.Schema)
	s.claimType(to)
	for t := range s.columnsOf(e) {
		texts := slices.Concat(slicesx.Map(t.Constraints, func(k Constraint) string { return k.body }), slicesx.Map(t.Indexes, func(x Index) string { return x.body }))
		refuseIf(strings.Contains(commas(texts), pgvalue.Signature([]pgvalue.Sized{e.Plain()})), "renaming an enum that a check or an index converts or orders")
	}
	d.addLabels(s.Name, d.removeLabels(e), to, e.Labels, s.Positions[e.Name])
	edit := func(tree *ast.Node) {
		eachCastTo(e, tree, func(n *ast.TypeName) { n.Names[1] = oliphant.MakeStrNode(to) })
	}
	d.editQueries(s.viewsWith(e), edit)
	for t, c := range s.columnsOf(e) {
		if value := optionalExpression(t.columnNotes[c.Name][sqltext.ValueNote]); value != nil {
			edit(value)
			d.alterColumn(t, c, setNote(sqltext.ValueNote, expressionText(value)))
		}
	}
}

func (d *ddl) dropEnum(e *pgvalue.Type) {
	s := d.schema(e.Schema)
	d.dropViews(s.viewsWith(e), "type "+e.Name, nil)
	for t, c := range s.columnsOf(e) {
		if t = d.fresh(t); t.Column(c.Name) != nil {
			d.cascadeTo("column "+c.Name+" of table "+t.Name, "type "+e.Name)
			d.dropColumn(t, c.Name)
		}
	}
	d.removeLabels(e)
}
