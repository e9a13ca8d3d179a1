package pgcatalog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// model has the objects of some schemas with their OIDs, as they appear under one search path.
type model struct {
	host     Host
	schemas  []*pgschema.Schema
	rules    string      // the fingerprint of the read rules that apply
	setting  []string    // Host.Path
	chosen   []string    // Host.ChosenPath
	style    pgsql.Style // of the constants in definitions
	database string      // empty until a table is filled

	spaces      []*namespace
	path        []*namespace // with pg_catalog
	relations   []*relation
	constraints []*constraint
	procedures  []*procedure
	objects     map[int64]any // all of these, row types, enums and defaults, by OID

	filled map[string]*table // by name
}

type namespace struct {
	*pgschema.Schema
	oid       int64
	relations map[string]*relation
}

// relation is a row of pg_class.
type relation struct {
	oid     int64
	name    string
	kind    string // r, v, i or S
	space   *namespace
	columns []pgsql.Column // without hidden ones; nil for an index
	of      *relation      // the table of an index or of an owned sequence

	table    *pgschema.Table
	index    *pgschema.Index
	sequence *pgschema.Sequence

	// Of a table or view:
	rowType    int64
	defaults   map[string]int64     // by column: the OID in pg_attrdef
	sequences  map[string]*relation // by column
	indexes    []*relation
	referenced bool // a foreign key begins or ends here
}

// rowType is the type of a relation's rows.
type rowType struct{ *relation }

// columnDefault is a row of pg_attrdef.
type columnDefault struct {
	of     *relation
	column string
}

type constraint struct {
	pgschema.Constraint
	oid        int64
	of, parent *relation
	index      *relation // of a foreign key, it belongs to the parent; may be nil
}

// procedure is an action.
type procedure struct {
	oid    int64
	name   string
	space  *namespace
	params []pgsql.Column
}

func newModel(h Host, schemas []*pgschema.Schema, access *sqlcontract.Access, path, chosen []string) *model {
	m := &model{host: h, style: h.Style(), schemas: schemas, rules: access.Fingerprint(), setting: path, chosen: chosen, objects: map[int64]any{}, filled: map[string]*table{}}
	m.addSchema(&pgschema.Schema{Name: catalogSchema})
	m.addSchema(&pgschema.Schema{Name: informationSchema})
	for _, name := range slices.Sorted(maps.Keys(system())) {
		t := system()[name]
		m.addTable(m.space(t.Schema), &t.Table, t.oid)
	}
	for _, s := range schemas {
		m.addSchema(s.SeenBy(access))
	}
	if !slices.Contains(path, catalogSchema) {
		m.path = append(m.path, m.space(catalogSchema))
	}
	for _, name := range path {
		if m.space(name) == nil { // its first table will create it
			m.addSchema(&pgschema.Schema{Name: name})
		}
		m.path = append(m.path, m.space(name))
	}
	return m
}

func oidOf(kind string, names ...string) int64 { return int64(pgschema.OID(kind, names...)) }

// add gives an object the first free OID from the wanted one on.
func (m *model) add(object any, oid int64) int64 {
	for m.objects[oid] != nil {
		oid++
	}
	m.objects[oid] = object
	return oid
}

func (m *model) addSchema(schema *pgschema.Schema) {
	s := &namespace{Schema: schema, oid: schemaOIDs[schema.Name], relations: map[string]*relation{}}
	if s.oid == 0 {
		s.oid = oidOf("schema", s.Name)
	}
	s.oid, m.spaces = m.add(s, s.oid), append(m.spaces, s)
	for _, e := range s.Enums {
		m.add(e, int64(e.OID))
		m.add(e.Array, int64(e.Array.OID))
	}
	tables := slicesx.Map(s.Tables, func(t *pgschema.Table) *relation { return m.addTable(s, t, oidOf("relation", s.Name, t.Name)) })
	for _, q := range s.Sequences {
		r := &relation{name: q.Name, kind: "S", space: s, sequence: q, of: s.relations[q.Table], columns: columnsOf("last_value:int8!", "log_cnt:int8!", "is_called:bool!")}
		if m.addRelation(r, oidOf("relation", s.Name, q.Name)); r.of != nil {
			r.of.sequences[q.Column] = r
		}
	}
	for _, r := range tables {
		m.addParts(r)
	}
	for _, r := range tables {
		m.addConstraints(r)
	}
	if s.Contract != nil {
		m.addProcedures(s)
	}
}

func (m *model) addRelation(r *relation, oid int64) *relation {
	if r.oid, m.relations = m.add(r, oid), append(m.relations, r); r.space.relations[r.name] == nil {
		r.space.relations[r.name] = r
	}
	return r
}

func (m *model) addTable(s *namespace, t *pgschema.Table, oid int64) *relation {
	columns := t.Columns
	if hidden := func(c pgsql.Column) bool { return c.Hidden }; slices.ContainsFunc(columns, hidden) {
		columns = slices.DeleteFunc(slices.Clone(columns), hidden)
	}
	return m.addRelation(&relation{name: t.Name, kind: choose(t.View, "v", "r"), space: s, table: t, columns: columns, sequences: map[string]*relation{}}, oid)
}

// addParts adds the type, the defaults and the indexes of a table.
func (m *model) addParts(r *relation) {
	s := r.space
	r.rowType, r.defaults = m.add(rowType{r}, oidOf("type", s.Name, r.name)), map[string]int64{}
	for _, c := range r.columns {
		if r.table.Defaults[c.Name] != "" && r.identity(c.Name) == nil {
			r.defaults[c.Name] = m.add(columnDefault{r, c.Name}, oidOf("default", s.Name, r.name, c.Name))
		}
	}
	for _, x := range r.table.Indexes {
		r.indexes = append(r.indexes, m.addRelation(&relation{name: x.Name, kind: "i", space: s, index: &x, of: r}, oidOf("relation", s.Name, x.Name)))
	}
}

func (m *model) addConstraints(r *relation) {
	for _, declared := range r.table.Constraints {
		c := &constraint{Constraint: declared.Declared(), of: r}
		switch c.Kind {
		case 'p', 'u':
			c.index = slicesx.Find(r.indexes, func(x *relation) bool { return x.name == c.Name })
		case 'f':
			c.parent = r.space.relations[c.Parent]
			r.referenced, c.parent.referenced = true, true
			c.index = slicesx.Find(c.parent.indexes, func(x *relation) bool {
				return x.index.Unique && x.index.Where == "" && maps.Equal(slicesx.Set(x.keyColumns()), slicesx.Set(c.ParentColumns))
			})
		}
		c.oid, m.constraints = m.add(c, oidOf("constraint", r.space.Name, r.name, c.Name)), append(m.constraints, c)
	}
}

func (m *model) addProcedures(s *namespace) {
	for _, a := range s.Contract.Actions {
		if a.Visibility == sqlcontract.Private || a.Constructor {
			continue
		}
		p := &procedure{name: a.Name, space: s}
		for _, x := range a.Params {
			p.params = append(p.params, pgsql.ColumnOf(sqltype.Column{Name: x.Name, Type: sqltype.Named(x.Type)}))
		}
		p.oid, m.procedures = m.add(p, oidOf("procedure", s.Name, a.Name)), append(m.procedures, p)
	}
}

// ofKind returns the relations of some kinds.
func (m *model) ofKind(kinds ...string) []*relation {
	return slices.DeleteFunc(slices.Clone(m.relations), func(r *relation) bool { return !slices.Contains(kinds, r.kind) })
}

func (m *model) enums() (list []*pgvalue.Type) {
	for _, s := range m.spaces {
		list = append(list, s.Enums...)
	}
	return list
}

func (r *relation) isSystem() bool { return r.table != nil && r.table.Local }

// id returns the OID, or 0 for nil.
func (r *relation) id() int64 {
	if r == nil {
		return 0
	}
	return r.oid
}

// number returns the attnum of a column, or 0.
func (r *relation) number(column string) int {
	return 1 + slices.IndexFunc(r.columns, func(c pgsql.Column) bool { return c.Name == column })
}

// identity returns the sequence of a column that is GENERATED AS IDENTITY, or nil.
func (r *relation) identity(column string) *pgschema.Sequence {
	if q := r.sequences[column]; q != nil && q.sequence.Identity {
		return q.sequence
	}
	return nil
}

// keyColumns returns the columns of an index, with "" for an expression.
func (r *relation) keyColumns() []string {
	return slicesx.Map(r.index.Keys, func(k pgschema.IndexKey) string { return k.Column })
}

// method returns the access method of an index or table, or "".
func (r *relation) method() string {
	if r.index != nil {
		return cmp.Or(r.index.Method, "btree")
	}
	return choose(r.kind == "r", "heap", "")
}

func choose[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}

// when returns a value, or NULL.
func when(condition bool, v any) any { return choose(condition, v, nil) }

// orNull returns NULL for an empty text.
func orNull(text string) any { return when(text != "", text) }
