package compiler

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// CompileMigration prepares the block MIGRATION FROM from of the contract new, with old as that
// version. It gives nil if new has no such block. An error is a *fault.Error that shows the place.
// The block sees the new tables, without triggers, and the tables of old as old.name.
func CompileMigration(old, new *ir.Contract, from int) (*ir.Migration, error) {
	if new.Migration(from) == nil {
		return nil, nil
	}
	return withEnoughMemory(func() (*ir.Migration, error) { return compileMigration(old, new, from) })
}

func compileMigration(old, new *ir.Contract, from int) (*ir.Migration, error) {
	s, err := aergosql.NewSource(new.Name, new.Source)
	if err != nil {
		return nil, err
	}
	p, err := parse(s, options{}) // parse again, because the prepared block belongs to this old version
	if err != nil {
		return nil, err
	}
	m := p.contract.Migration(from)
	p.contract = new
	c := &compiler{parser: p, old: old, auth: NewAuthorizer(new), longest: max(longestLiteral(old), longestLiteral(new))}
	defer c.close()
	if err := c.openMigration(); err != nil {
		return nil, fmt.Errorf("opening a scratch database for the migration of contract %s: %w", new.Name, err)
	}
	if err := c.prepareAll(p.migrations[m], nil); err != nil {
		return nil, err
	}
	ir.AccessOf(m).Reads, ir.AccessOf(m).Fills, ir.AccessOf(m).Writes = slices.Sorted(maps.Keys(c.auth.read)), c.auth.filled, c.auth.written
	return m, nil
}

// openMigration creates the scratch database for preparing a block.
func (c *compiler) openMigration() error {
	if err := c.open(); err != nil {
		return err
	}
	c.conn.SetAuthorizer(nil)
	if err := c.conn.SetForeignKeys(false); err != nil {
		return err
	}
	if err := c.declare(slices.DeleteFunc(slices.Clone(c.contract.Schema), func(o ir.Object) bool { return o.Type == "trigger" })); err != nil {
		return err
	}
	if err := c.declareFunctions(); err != nil {
		return err
	}
	names := tableNames(c.old)
	if err := AttachOld(c.conn, c.old, names); err != nil {
		return err
	}
	c.auth.AllowOldTables(names)
	c.conn.SetAuthorizer(c.auth.Authorize)
	return nil
}

// declare gives the scratch database objects that have compiled before.
func (c *compiler) declare(objects []ir.Object) error {
	if len(objects) > sqlite.ManyObjects {
		return c.conn.Declare(slicesx.Map(objects, schemaRow))
	}
	for _, o := range objects {
		if err := c.conn.Exec(o.SQL); err != nil {
			return err
		}
		if c.contract.Dialect > 1 { // see createObject
			c.steps = 0
		}
	}
	return nil
}

// longestLiteral gives the length of the longest text or blob in a contract's schema.
func longestLiteral(c *ir.Contract) (longest int) {
	for _, o := range c.Schema {
		for _, t := range aergosql.Lex(o.SQL) {
			longest = max(longest, t.LiteralLen())
		}
	}
	return longest
}

func tableNames(c *ir.Contract) []string {
	return slicesx.Map(c.Tables, func(t *ir.Table) string { return t.Name })
}

// AttachOld creates empty tables of the old version in an attached database.
func AttachOld(conn *sqlite.Conn, old *ir.Contract, tables []string) error {
	before := conn.Limit(sqlite.LimitAttached, 1)
	err := conn.Exec("ATTACH '' AS " + ir.OldSchema) // in memory, or in a temporary file if it grows
	conn.Limit(sqlite.LimitAttached, before)
	if err != nil {
		return err
	}
	for _, name := range tables {
		if err := conn.Exec(sqltext.InSchema(ir.FindObject(old, "table", name).SQL, ir.OldSchema)); err != nil {
			return err
		}
	}
	return nil
}
