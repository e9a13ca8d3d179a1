package sqlcontract

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Migration is a MIGRATION FROM block. It converts the rows of version From if the new version has
// another layout. A Contract has only the parsed block; CompileMigration prepares it.
type Migration struct {
	From int
	Line int // in Source, from 1
	Body []Statement

	reads []string        // tables of the old version, by name
	fills map[string]bool // tables of the new version that the block inserts into
	wrote map[string]bool // tables of the new version that the block inserts into, updates or deletes from
}

// Migration finds the block for a version, or nil.
func (c *Contract) Migration(from int) *Migration {
	return slicesx.Find(c.Migrations, func(m *Migration) bool { return m.From == from })
}

// action gives a stand-in for code that needs the action of a body.
func (m *Migration) action() *Action { return &Action{Name: "migration", Line: m.Line} }

// oldSchema is the schema name of the previous version's tables in a block.
const oldSchema = "old"

// CompileMigration prepares the block MIGRATION FROM from of the contract new, with old as that
// version. It gives nil if new has no such block. An error is a *fault.Error that shows the place.
// The block sees the new tables, without triggers, and the tables of old as old.name.
func CompileMigration(old, new *Contract, from int) (*Migration, error) {
	if new.Migration(from) == nil {
		return nil, nil
	}
	s, err := aergosql.NewSource(new.Name, new.Source)
	if err != nil {
		return nil, err
	}
	p, err := parse(s, false) // parse again, because the prepared block belongs to this old version
	if err != nil {
		return nil, err
	}
	m := p.contract.Migration(from)
	p.contract = new
	c := &compiler{parser: p, old: old, fence: newFence(new), longest: max(longestLiteral(old), longestLiteral(new))}
	defer c.close()
	if err := c.openMigration(); err != nil {
		return nil, fmt.Errorf("opening a scratch database for the migration of contract %s: %w", new.Name, err)
	}
	for _, pend := range p.migrations[m] {
		if err := c.query(pend); err != nil {
			return nil, err
		}
	}
	m.reads, m.fills, m.wrote = slices.Sorted(maps.Keys(c.fence.read)), c.fence.filled, c.fence.written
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
	for _, o := range c.contract.Schema {
		if o.Type != "trigger" {
			if err := c.conn.Exec(o.SQL); err != nil {
				return err
			}
		}
	}
	if err := c.declare(); err != nil {
		return err
	}
	names := tableNames(c.old)
	if err := attachOld(c.conn, c.old, names); err != nil {
		return err
	}
	c.fence.migrate(names)
	c.conn.SetAuthorizer(c.fence.authorize)
	return nil
}

// longestLiteral gives the length of the longest text or blob in a contract's schema.
func longestLiteral(c *Contract) (longest int) {
	for _, o := range c.Schema {
		for _, t := range aergosql.Lex(o.SQL) {
			longest = max(longest, t.LiteralLen())
		}
	}
	return longest
}

func tableNames(c *Contract) []string {
	return slicesx.Map(c.Tables, func(t *Table) string { return t.Name })
}

// attachOld creates empty tables of the old version in an attached database.
func attachOld(conn *sqlite.Conn, old *Contract, tables []string) error {
	before := conn.Limit(sqlite.LimitAttached, 1)
	err := conn.Exec("ATTACH '' AS " + oldSchema) // in memory, or in a temporary file if it grows
	conn.Limit(sqlite.LimitAttached, before)
	if err != nil {
		return err
	}
	for _, name := range tables {
		if err := conn.Exec(inSchema(old.object("table", name).SQL, oldSchema)); err != nil {
			return err
		}
	}
	return nil
}

// migrate runs the block on the new tables, in the transaction that builds them. Triggers and
// foreign keys do not exist yet, so only the block changes rows; the deploy checks the result as a
// whole. Rows of tables that are not copied count as deleted before the block runs.
func (d *deploy) migrate(from *database) error {
	m, db := d.plan.Migration, d.fresh
	for _, l := range from.plain {
		if d.plan.remakes(l.Name) {
			if next := db.layouts[l.Name]; next != nil && !SameLayout(l.Table, next.Table) {
				d.s.capture.relaid = append(d.s.capture.relaid, l.prefix)
			}
			if err := d.removeRows(from, l); err != nil {
				return err
			}
		}
	}
	for _, name := range m.reads {
		if err := d.copyRows(from, from.layouts[name], oldSchema); err != nil {
			return err
		}
	}
	db.fence.migrate(m.reads)
	db.capture = &d.s.capture
	clear(d.vars)
	if _, err := d.statements(m.action(), m.Body); err != nil {
		return err
	}
	db.capture = nil
	db.fence.migrate(nil)
	if err := db.settle(true); err != nil {
		return err
	}
	db.finalize() // the schema changes, so prepare the statements again
	return nil
}

// SameLayout reports whether equal bytes are equal rows in both versions of a table. One version may
// have more columns at the end.
func SameLayout(a, b *Table) bool {
	if !slices.Equal(a.KeyNames(), b.KeyNames()) {
		return false
	}
	for i := range min(len(a.Values), len(b.Values)) {
		x, y := a.Columns[a.Values[i]], b.Columns[b.Values[i]]
		if x.Name != y.Name || x.Type != y.Type || !SameCell(x.Default, y.Default) {
			return false
		}
	}
	return true
}

// removeRows records the deletion of all rows of a table.
func (d *deploy) removeRows(from *database, l *layout) error {
	at := map[int]int{} // column of the table -> column of the result
	for i, c := range l.stored() {
		at[c] = i
	}
	c := &d.s.capture
	return from.each(l.selectSQL(), func(row *sqlite.Stmt) error {
		if d.meter.add(gasRowWritten); d.meter.over() {
			return fail(fault.OutOfGas, "")
		}
		key, value, ok := c.encode(from, l, func(i int) any { return row.Column(at[i]) })
		if !ok {
			return c.refused
		}
		if c.record(l.Name, key, value, nil); c.full() {
			return d.tooLarge()
		}
		return nil
	})
}

// migration parses MIGRATION FROM n AS BEGIN … END;
//
// The meaning of its queries depends on version n, which only a deploy knows. So the parser keeps
// them apart, and CompileMigration prepares them.
func (p *parser) migration() error {
	m := &Migration{Line: p.Line(p.i)}
	p.i++
	if err := p.expect("FROM"); err != nil {
		return err
	}
	at := p.off()
	if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Integer {
		return p.unexpected("expected the number of a version, as in MIGRATION FROM 1")
	}
	n, err := aergosql.ParseInteger(p.Val(p.i))
	if err != nil || n < 1 || n > maxVersion {
		return p.Fail(codeSchema, at, "aergo contract list shows the version in force", "versions are counted from 1")
	}
	p.i++
	m.From = int(n)
	if old := p.contract.Migration(m.From); old != nil {
		return p.Fail(codeSchema, at, "put both into one", "there is already a MIGRATION FROM %d, in line %d", m.From, old.Line)
	}
	if len(p.contract.Migrations) >= maxMigrations {
		return p.Fail(codeLimit, at, "remove the blocks for versions that are no longer in force anywhere", "more than %d MIGRATION blocks", maxMigrations)
	}
	if err := p.expect("AS", "BEGIN"); err != nil {
		return err
	}
	before := len(p.pending)
	p.current, p.migrating = m.action(), true
	p.scope, p.count, p.depth = &scope{}, 0, 0
	if m.Body, err = p.block("END"); err != nil {
		return err
	}
	p.current, p.migrating, p.scope = nil, false, nil
	p.migrations[m] = slices.Clone(p.pending[before:])
	p.pending = p.pending[:before]
	p.contract.Migrations = append(p.contract.Migrations, m)
	return p.expect("END", ";")
}

// notInMigration refuses the statements that only an action may have.
func (p *parser) notInMigration() error {
	call := p.is("CALL") || p.is("LET") && p.Op(p.i+2, "=") && p.Upper(p.i+3) == "CALL" || p.is("RETURN", "CALL")
	switch {
	case call:
		return p.Fail(codeSyntax, p.off(), "let the owner call the other contract after the deploy", "a MIGRATION can change only its own contract, so it cannot CALL")
	case p.is("RETURN") && !p.Op(p.i+1, ";"):
		return p.Fail(codeSyntax, p.off(), "write RETURN; alone to end it early, or EMIT an event", "a MIGRATION cannot return a value, because it has no caller")
	}
	return nil
}
