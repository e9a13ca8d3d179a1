package importer

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// translation makes the rules of a draft from the definitions in a dump of PostgreSQL. It is the catalog of the port's translator, in which each table
// and column has its name in the dump, and is stored under its name in the draft.
//
// A column whose values mean something else in the draft is not in the catalog. So a definition that uses it fails, and is noted as left out.
type translation struct {
	pgsql.NoSession
	source    *dumpSource
	relations map[string]*pgsql.Relation // by dumpName
	taken     []string                   // the names of the draft's tables, indexes and views
}

// Relation implements [pgsql.Catalog].
func (x *translation) Relation(schema, name, _ string) (*pgsql.Relation, error) {
	return x.relations[dumpName(schema, name)], nil
}

// Enum implements [pgsql.Catalog].
func (x *translation) Enum(schema, name string) *pgvalue.Type {
	return x.source.enums[dumpName(schema, name)]
}

// addRules gives a draft the rules that can be translated, and notes the others as left out.
func (s *dumpSource) addRules(ctx context.Context, d *Draft) error {
	if s.dolt || d.Dialect == 1 {
		return nil
	}
	x := &translation{source: s, relations: map[string]*pgsql.Relation{}}
	for _, t := range d.Tables {
		x.taken = append(x.taken, t.Name)
	}
	for _, o := range d.Objects {
		x.taken = append(x.taken, o.Name)
	}

	var rules []rule
	for _, t := range d.Tables {
		if err := s.takeRenamedIndexes(d, s.dumped[t.From]); err != nil {
			return err
		}
		translated, err := x.tableRules(t)
		if err != nil {
			return err
		}
		obeyed, err := s.obeyedRules(ctx, t, translated)
		if err != nil {
			return err
		}
		rules = append(rules, obeyed...)
	}
	rules = append(rules, x.views()...)

	for _, r := range addFitting(ctx, d, &d.rules, rules) {
		s.omit(r.kind, r.name)
	}
	s.omitPartitionRules()
	return ctx.Err()
}

// takeRenamedIndexes hands the translator those plain indexes that the draft could not copy, because their table or a column has another name there.
func (s *dumpSource) takeRenamedIndexes(d *Draft, t *dumpTable) error {
	for _, index := range t.plainIndexes {
		if slices.ContainsFunc(d.Objects, func(o Object) bool { return o.Name == index.name }) {
			continue
		}
		if err := s.conn.Exec("DROP INDEX " + aergosql.Name(index.name)); err != nil { // or leftOut would list it
			return s.broken(err)
		}
		t.indexes = append(t.indexes, index.IndexStmt)
	}
	return nil
}

// omitPartitionRules notes the checks and defaults of partitions that the partitioned table lacks.
func (s *dumpSource) omitPartitionRules() {
	for _, name := range slices.Sorted(maps.Keys(s.dumped)) {
		t := s.dumped[name]
		if t.parent == nil {
			continue
		}
		root := t.root()
		for _, own := range t.checks {
			if !slices.ContainsFunc(root.checks, func(k dumpCheck) bool { return k.name == own.name }) {
				s.omit(checkRule, t.name)
			}
		}
		for _, own := range t.columns {
			if own.expression != nil && root.column(own.name).expression == nil {
				s.omit(defaultRule, t.name)
			}
		}
	}
}

// claim returns the name that a draft gives an object, which differs from those in taken, and adds it to these.
func claim(taken *[]string, kind, name string) string {
	base := rename(kind, name)[0]
	name = base
	for n := 2; slices.Contains(*taken, name); n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	*taken = append(*taken, name)
	return name
}

// tableRules adds a table to the catalog, and translates its rules.
func (x *translation) tableRules(t *Table) ([]rule, error) {
	dumped := x.source.dumped[t.From]
	r, err := x.describe(t, dumped)
	if err != nil {
		return nil, err
	}
	x.relations[t.From] = r

	rules := x.generatedColumns(t, dumped, r) // the other rules may use them
	rules = append(rules, x.defaults(t, dumped, r)...)
	rules = append(rules, x.checks(t, dumped, r)...)
	return append(rules, x.indexes(t, dumped, r)...), nil
}

// describe returns a table with the columns whose values have the same meaning in the dump and in the draft.
func (x *translation) describe(t *Table, dumped *dumpTable) (*pgsql.Relation, error) {
	r := &pgsql.Relation{Schema: cmp.Or(dumped.relation.Schemaname, "public"), Name: dumped.relation.Relname, Stored: t.Name}
	for i := range t.Columns {
		c := &t.Columns[i]
		if slices.Contains(t.Key, c.Name) {
			r.Key = append(r.Key, c.From)
		}
		if c.field == numberOfRow {
			continue
		}
		typ, err := pgsql.TypeOf(x, dumped.column(c.From).typeName)
		if err != nil || typ.Kind != c.kind() {
			continue
		}
		padded, err := x.isPadded(t, c, typ)
		if err != nil {
			return nil, err
		}
		if !padded {
			r.Columns = append(r.Columns, pgsql.Column{Name: c.From, Stored: c.Name, Type: typ, NotNull: c.NotNull})
		}
	}

	if slices.ContainsFunc(r.Key, func(name string) bool { return r.Column(name) == nil }) {
		r.Key = nil
	}
	return r, nil
}

// isPadded reports whether a column of the type char(n) has a value with blanks at its end. The draft keeps these, and PostgreSQL ignores them.
func (x *translation) isPadded(t *Table, c *Column, typ pgvalue.Sized) (bool, error) {
	if typ.Type != pgvalue.Bpchar {
		return false, nil
	}
	rows, err := x.source.query("SELECT 1 FROM " + aergosql.Name(t.From) + " WHERE " + aergosql.Name(c.From) + " GLOB '* ' LIMIT 1")
	return len(rows) > 0, err
}

// generatedColumns also adds the columns to r. They come last in their table.
func (x *translation) generatedColumns(t *Table, dumped *dumpTable, r *pgsql.Relation) (rules []rule) {
	taken := names(t.Columns)
	for _, c := range dumped.generated {
		name := dumped.name + "." + c.name
		typ, err := pgsql.TypeOf(x, c.typeName)
		if err != nil {
			x.source.omit(generatedRule, name)
			continue
		}
		column := pgsql.Column{Name: c.name, Stored: claim(&taken, "column", c.name), Type: typ, Generated: true}
		clause, err := pgschema.TranslateGenerated(x, r, &column, c.expression)
		if err != nil {
			x.source.omit(generatedRule, name)
			continue
		}

		if c.notNull {
			clause += " NOT NULL"
		}
		r.Columns = append(r.Columns, column)
		sql := aergosql.Name(column.Stored) + " " + typ.Stored().String() + " " + clause + typeNote(typ)
		rules = append(rules, rule{kind: generatedRule, name: name, table: t, sql: sql})
	}
	return rules
}

func (x *translation) defaults(t *Table, dumped *dumpTable, r *pgsql.Relation) (rules []rule) {
	for _, c := range dumped.columns {
		if c.expression == nil {
			continue
		}
		column := r.Column(c.name)
		if column == nil {
			x.source.omit(defaultRule, dumped.name)
			continue
		}
		sql, err := pgschema.TranslateDefault(x, column, c.expression)
		if err != nil {
			x.source.omit(defaultRule, dumped.name)
		} else if sql != "" {
			rules = append(rules, rule{kind: defaultRule, name: dumped.name, table: t, column: column.Stored, sql: sql})
		}
	}
	return rules
}

func (x *translation) checks(t *Table, dumped *dumpTable, r *pgsql.Relation) (rules []rule) {
	var taken []string
	for _, k := range dumped.checks {
		name, row := dumped.name, r
		if k.domain != "" {
			name, row = k.domain, valueRow(r, k.column)
		}
		sql, err := pgschema.TranslateCheck(x, row, k.condition)
		if err != nil {
			x.source.omit(checkRule, name)
			continue
		}

		if k.name != "" {
			sql = "CONSTRAINT " + aergosql.Name(claim(&taken, "check", k.name)) + " " + sql
		}
		rules = append(rules, rule{kind: checkRule, name: name, table: t, sql: sql})
	}
	return rules
}

// valueRow returns a table as the check of a domain sees it: one column is VALUE, and there is no other.
func valueRow(table *pgsql.Relation, column string) *pgsql.Relation {
	row := &pgsql.Relation{Schema: table.Schema, Name: table.Name, Stored: table.Stored}
	if c := table.Column(column); c != nil {
		row.Columns = []pgsql.Column{{Name: "value", Stored: c.Stored, Type: c.Type}}
	}
	return row
}

func (x *translation) indexes(t *Table, dumped *dumpTable, r *pgsql.Relation) (rules []rule) {
	for _, n := range dumped.indexes {
		body, err := pgschema.TranslateIndex(x, r, n)
		if err != nil {
			x.source.omit(indexRule, n.Idxname)
			continue
		}

		create := "CREATE INDEX "
		if n.Unique {
			create = "CREATE UNIQUE INDEX "
		}
		sql := create + aergosql.Name(claim(&x.taken, "index", n.Idxname)) + " " + body
		rules = append(rules, rule{kind: indexRule, name: n.Idxname, table: t, sql: sql})
	}
	return rules
}

// views translates each view after those that it reads.
func (x *translation) views() (rules []rule) {
	translated := func(n *ast.ViewStmt) bool {
		r, err := x.view(n)
		if err == nil {
			rules = append(rules, r)
		}
		return err == nil
	}

	waiting := slices.Clone(x.source.views)
	for before := 0; len(waiting) != before; {
		before = len(waiting)
		waiting = slices.DeleteFunc(waiting, translated)
	}
	for _, n := range waiting {
		x.source.omit(viewRule, relationName(n.View))
	}
	return rules
}

// view translates a view, and adds it to the catalog.
func (x *translation) view(n *ast.ViewStmt) (rule, error) {
	query, columns, err := pgschema.TranslateView(x, n)
	if err != nil {
		return rule{}, err
	}

	stored := rename("column", slicesx.Map(columns, func(c pgsql.Column) string { return c.Name })...)
	for i := range columns {
		columns[i].Stored = stored[i]
	}
	name := relationName(n.View)
	view := &pgsql.Relation{Schema: cmp.Or(n.View.Schemaname, "public"), Name: n.View.Relname, Stored: claim(&x.taken, "view", name), Columns: columns, View: true}
	x.relations[name] = view

	sql := "CREATE VIEW " + aergosql.Name(view.Stored) + " (" + aergosql.Names(stored...) + ") AS " + query
	return rule{kind: viewRule, name: name, sql: sql}, nil
}
