package compiler

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// LoadsFaster reports whether Load is faster than Compile for a deployed source. That is so for a large source of dialect 2, unless
// Compile can assemble it from the parts of another version.
func LoadsFaster(name, source string) bool {
	if plaindb.Is(source) || aergosql.DialectOf(source) < 2 || recentParts.knows(name) {
		return false
	}
	return len(sqltext.Sections(source)) >= manyParts
}

// Load returns what Compile returned when a source of dialect 2 was deployed, except for the Work. It does not prove the tables and
// indexes valid again: SQLite only parses them, and prepares no write for each. So the result must never decide a deploy.
func Load(name, source string) (*ir.Contract, error) {
	return withEnoughMemory(func() (*ir.Contract, error) { return load(name, source) })
}

func load(name, source string) (*ir.Contract, error) {
	s, err := aergosql.NewSourceIn(2, name, source)
	if err != nil {
		return nil, err
	}
	p, err := parse(s, options{dialect: 2})
	if err != nil {
		return nil, err
	}
	p.contract.Code = objectstore.Sum(objectstore.KindCode, []byte(source))

	c := &compiler{parser: p, auth: &Authorizer{creatingSchema: true, dialect: 2}}
	defer c.close()
	if err := run(c.openForSchema, c.loadObjects, c.code); err != nil {
		return nil, err
	}
	ir.CompilationOf(p.contract).Mentions = c.mentions()
	return p.contract, nil
}

// loadObjects is createObjects for a schema that is known to be valid.
func (c *compiler) loadObjects() error {
	ordered := c.listObjects()
	tables := ordered[:countOfType(ordered, "table")]
	indexes := ordered[len(tables):][:countOfType(ordered, "index")]
	others := ordered[len(tables)+len(indexes):]

	if err := c.loadTables(tables); err != nil {
		return err
	}
	for _, o := range indexes {
		if _, err := c.bindObject(o); err != nil {
			return err
		}
	}
	loaded := slices.Concat(tables, indexes)
	for i, o := range loaded {
		c.noteLiterals(o)
		c.contract.Schema[i] = o.Object
	}

	if len(others) > 0 || c.hasCode() {
		if err := c.openForSchema(); err != nil {
			return err
		}
		if err := c.conn.Declare(schemaRows(loaded)); err != nil {
			return err
		}
	}
	return c.createListed(others)
}

func countOfType(objects []*object, typ string) int {
	count := 0
	for _, o := range objects {
		if o.Type == typ {
			count++
		}
	}
	return count
}

// loadTables writes the SQL of the tables, and completes them with what SQLite has read from their constraints.
func (c *compiler) loadTables(tables []*object) error {
	for _, o := range tables {
		if err := c.bindTable(o, c.contract.Table(o.Name)); err != nil {
			return err
		}
	}
	if err := c.conn.Declare(schemaRows(tables)); err != nil {
		return err
	}
	for _, o := range tables {
		if err := c.readConstraints(o, c.contract.Table(o.Name)); err != nil {
			return err
		}
	}
	return nil
}

func schemaRows(objects []*object) []sqlite.SchemaRow {
	return slicesx.Map(objects, func(o *object) sqlite.SchemaRow { return schemaRow(o.Object) })
}
