package pgcatalog

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// Host is the session that a catalog describes.
type Host interface {
	pgschema.Host
	User() string
	// ChosenPath returns the schemas that the setting search_path names. Path may go on with the other contracts.
	ChosenPath() []string
	// Databases returns the session's database first, and then the other branches.
	Databases() ([]string, error)
	Settings() map[string]string
	// Activity returns the rows of pg_stat_activity, without their OIDs.
	Activity() ([]map[string]any, error)
	Sequences() *pgschema.Sequences
}

// Catalog is the session's own database. It fills a table when a statement first reads it, and again after the schemas have changed.
// Only one goroutine at a time may use it and its results.
type Catalog struct {
	host  Host
	model *model // the last one, or nil
	idle  *connection
	open  map[*result]bool
}

// New returns a catalog, which opens nothing until it is used.
func New(h Host) *Catalog { return &Catalog{host: h, open: map[*result]bool{}} }

// current returns the model of what the session sees now.
func (c *Catalog) current() (*model, error) {
	schemas, err := c.host.Schemas()
	if err != nil {
		return nil, err
	}
	r, _, _ := c.host.Branch()
	access, err := r.Ledger().Access()
	if err != nil {
		return nil, err
	}
	path, chosen := c.host.Path(), c.host.ChosenPath()
	m := c.model
	isForSession := m != nil && m.style == c.host.Style() && m.rules == access.Fingerprint() && slices.Equal(m.setting, path)
	isCurrent := isForSession && slices.Equal(m.schemas, schemas) && slices.Equal(m.chosen, chosen)
	if !isCurrent {
		c.model = newModel(c.host, schemas, access, path, chosen)
	}
	return c.model, nil
}

// Relation returns a table of pg_catalog, also for an empty schema, one of information_schema, or a sequence. It returns nil if PostgreSQL has no such relation.
func (c *Catalog) Relation(schema, name string) (*pgsql.Relation, error) {
	m, err := c.current()
	if err != nil {
		return nil, err
	}
	switch r := m.relation(schema, name); {
	case r == nil:
	case r.sequence != nil:
		return &pgsql.Relation{Schema: r.space.Name, Name: name, Stored: fmt.Sprint("pg_sequence_", r.oid), Columns: r.columns, Local: true}, nil
	case r.isSystem() && !system()[name].known():
		return nil, pgvalue.Unsupported("the relation %s.%s", r.space.Name, name)
	case r.isSystem():
		return &r.table.Relation, nil
	}
	return nil, nil
}

// ShowsExpression reports whether pg_attrdef has the expression of a column. If not, a dump copies the values even of a generated one.
func (c *Catalog) ShowsExpression(table *pgsql.Relation, column pgsql.Column) bool {
	m, err := c.current()
	if err != nil {
		return false
	}
	r := m.relation(table.Schema, table.Name)
	return r != nil && m.hasDefault(r, column)
}

// Lookup returns the OID for the text of a type such as regclass.
func (c *Catalog) Lookup(alias *pgvalue.Type, name string) (int64, error) {
	m, err := c.current()
	if err != nil {
		return 0, err
	}
	return m.lookup(alias, name)
}

// NameOf is the inverse of Lookup.
func (c *Catalog) NameOf(alias *pgvalue.Type, oid int64) (string, error) {
	m, err := c.current()
	if err != nil {
		return "", err
	}
	return m.nameOf(alias, oid), nil
}

// ColumnNumbers returns the attrelid and attnum for a column of a table or view, or zeros if there is none. It builds no model, since every query
// with a result needs it.
func ColumnNumbers(schemas []*pgschema.Schema, o pgsql.Origin) (table uint32, column uint16) {
	var t *pgschema.Table
	if o.Schema == catalogSchema || o.Schema == informationSchema {
		own := system()[o.Table]
		t, table = &own.Table, uint32(own.oid)
	} else if s := slicesx.Find(schemas, func(s *pgschema.Schema) bool { return s.Name == o.Schema }); s != nil {
		t, table = s.Table(o.Table), uint32(oidOf("relation", o.Schema, o.Table))
	}
	if t == nil {
		return 0, 0
	}

	for _, c := range t.Columns {
		if !c.Hidden {
			column++
		}
		if c.Name == o.Column {
			return table, column
		}
	}
	return 0, 0
}
