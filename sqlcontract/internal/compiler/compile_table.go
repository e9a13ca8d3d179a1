package compiler

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// boundSchema is the step schema for dialect 2. It writes the SQL of each object for SQLite, and creates the objects in
// canonical order.
func (c *compiler) boundSchema() error {
	return run(c.checkSchemaName, c.openForSchema, c.createObjects)
}

func (c *compiler) checkSchemaName() error {
	if name := c.contract.Name; name == "main" || name == "temp" {
		return c.Fail(fault.InvalidSchema, 0, "give the contract another name", "queries could not read the contract: SQLite has a schema %s of its own", name)
	}
	return nil
}

func (c *compiler) openForSchema() error {
	if err := c.open(); err != nil {
		return fmt.Errorf("opening a scratch database for contract %s: %w", c.contract.Name, err)
	}
	return nil
}

// createObjects creates the parsed objects, and adds them to the contract after those that it has.
func (c *compiler) createObjects() error {
	return c.createListed(c.listObjects())
}

// listObjects adds the parsed objects to the contract as they are written, and returns them in canonical order.
func (c *compiler) listObjects() []*object {
	ordered := c.canonicalOrder()
	for _, o := range ordered {
		c.noteDeclared(o)
		c.contract.Schema = append(c.contract.Schema, o.Object)
	}
	for _, o := range c.objects {
		if o.Type == "table" {
			c.contract.Tables = append(c.contract.Tables, tableOf(o, c.Line(o.from)))
		}
	}
	return ordered
}

// createListed creates the last objects of the contract's schema, and completes the schema.
func (c *compiler) createListed(ordered []*object) error {
	first := len(c.contract.Schema) - len(ordered)
	err := c.conn.CreateAll(len(ordered), func(i int) error {
		if err := c.bindAndCreate(ordered[i]); err != nil {
			return err
		}
		c.contract.Schema[first+i] = ordered[i].Object
		return nil
	})
	if err != nil {
		return err
	}
	c.spellForeignKeys()
	c.auth = NewAuthorizer(c.contract)
	c.conn.SetAuthorizer(c.auth.Authorize)
	return c.oneTriggerPerEvent()
}

// noteDeclared records how the source writes an object.
func (c *compiler) noteDeclared(o *object) {
	end := c.Tokens[o.to-1].End
	ir.SetDeclared(&o.Object, c.Text[c.Tokens[o.from].Start:end], c.Text[end:c.Offset(o.to)])
}

// bindAndCreate writes the SQL of an object, and runs it.
func (c *compiler) bindAndCreate(o *object) error {
	c.noteLiterals(o)
	if o.Type == "table" {
		return c.createTable(o, c.contract.Table(o.Name))
	}
	place, err := c.bindObject(o)
	if err != nil {
		return err
	}
	return c.createObject(o, place)
}

// noteLiterals updates the length of the longest literal in the schema.
func (c *compiler) noteLiterals(o *object) {
	for i := o.from; i < o.to; i++ {
		c.longest = max(c.longest, c.Tokens[i].LiteralLen())
	}
}

// tableOf returns a table with the columns of its definition, but still without its key.
func tableOf(o *object, line int) *ir.Table {
	t := &ir.Table{Name: o.Name, Line: line, AppendOnly: o.appendOnly}
	storage := ir.TableStorage(t)
	storage.Name = o.storedAs
	for _, d := range o.definitions {
		if d.column != nil {
			t.Columns = append(t.Columns, *d.column)
		} else if d.dropped != "" {
			storage.Dropped = append(storage.Dropped, ir.Dropped{Name: d.dropped, Field: len(t.Columns) + len(storage.Dropped)})
		}
	}
	return t
}

// bindObject writes the SQL of an index, a view or a trigger. place maps an offset in that SQL to the source.
func (c *compiler) bindObject(o *object) (place func(int) int, err error) {
	start := c.Tokens[o.from].Start
	for i := o.from; o.Type == "view" && i < o.to; i++ {
		if c.Has(i, "INDEXED", "BY") {
			return nil, c.Fail(fault.InvalidSchema, c.Offset(i), "leave INDEXED BY out, because older blocks have no indexes", "queries could not read the view %s", o.Name)
		}
	}
	env := c.env(o.Name)
	env.Fixed = o.Type == "index"
	bound, err := sqltype.Bind(o.SQL, env)
	if err != nil {
		return nil, c.explainBinding(err, func(off int) int { return start + off })
	}
	c.noteUses(bound.Uses, func(off int) int { return start + off })
	if o.SQL = bound.SQL; o.Type != "view" && len(bound.Uses) > 0 {
		o.Table = bound.Uses[0].Table.Name
	}
	if o.Type == "trigger" {
		compiled := ir.CompilationOf(c.contract)
		compiled.TriggersScan, compiled.TriggersSpeculate = compiled.TriggersScan || bound.Scans, compiled.TriggersSpeculate || bound.Speculative
	}
	return func(off int) int { return start + bound.Origin(off) }, nil
}

// createObject runs the statement that creates an object.
func (c *compiler) createObject(o *object, place func(int) int) error {
	defer func(steps uint64) { c.steps = steps }(c.steps) // SQLite reads all earlier objects for each new one
	st, err := c.prepare(o.SQL)
	if err == nil {
		_, err = st.Step()
		st.Finalize()
	}
	if err != nil {
		return c.explain(err, place, o.from, o.to)
	}
	return nil
}

// createTable creates a table, and completes it with what SQLite has read from its constraints.
func (c *compiler) createTable(o *object, t *ir.Table) error {
	if err := c.bindTable(o, t); err != nil {
		return err
	}
	if err := c.createObject(o, nil); err != nil {
		return err
	}
	return c.readConstraints(o, t)
}

// bindTable writes the SQL of a table.
func (c *compiler) bindTable(o *object, t *ir.Table) error {
	row := ir.TableRelation(c.contract, t)
	var list, files []string
	n := 0
	for _, d := range o.definitions {
		var words []string
		if d.dropped != "" {
			words = []string{droppedSQL(t, len(list))}
		}
		if d.column != nil {
			d.column = &t.Columns[n]
			kind := sqlvalue.Of(d.column.Type).Kind
			words = []string{aergosql.Name(d.column.Name), kind.Storage()}
			if kind.Collation() != "" {
				words = append(words, "COLLATE", kind.Collation())
			}
			if d.column.Type == ir.FileType {
				files = append(files, fileCheck(d.column.Name))
			}
		}
		for _, x := range d.clauses {
			sql, err := c.clauseSQL(x, d, row, n)
			if err != nil {
				return err
			}
			words = append(words, sql)
		}
		if d.column != nil {
			if f := ir.FillingOf(d.column); f.Identity != nil {
				f.SQL = fmt.Sprintf("%s('%s', '%s')", ir.NextKeyFunction, t.Name, d.column.Name)
				words = append(words, "NOT NULL DEFAULT ("+f.SQL+")")
			}
			n++
		}
		list = append(list, strings.Join(words, " "))
	}
	o.SQL = "CREATE TABLE " + aergosql.Name(t.Name) + " (" + strings.Join(append(list, files...), ", ") + ") STRICT, WITHOUT ROWID"
	return nil
}

// readConstraints completes a table that the scratch database has.
func (c *compiler) readConstraints(o *object, t *ir.Table) error {
	if err := c.readKey(o, t); err != nil {
		return err
	}
	return c.placeDropped(o, t)
}

// clauseSQL returns a clause for SQLite. If it belongs to a column, that is column n of row.
func (c *compiler) clauseSQL(x clause, d definition, row *sqltype.Table, n int) (string, error) {
	if x.from >= x.to {
		return "", c.Fail(fault.ContractSyntax, c.Offset(x.from), "", "expected an expression")
	}
	start := c.Tokens[x.from].Start
	written := c.Text[start:c.Tokens[x.to-1].End]
	if x.kind == plainClause {
		if c.Has(x.from, "COLLATE") && d.column != nil && sqlvalue.Of(d.column.Type).Kind.Collation() != "" {
			return "", c.Fail(fault.InvalidSchema, start, "leave it out", "%s has no collation", d.column.Type)
		}
		return written, nil
	}
	env, sees := c.env(row.Name), row
	var into *sqltype.Column
	if env.Fixed = x.kind != defaultClause && x.kind != storedClause; !env.Fixed {
		sees = nil
	}
	if !env.Fixed || x.kind == generatedClause {
		into = &row.Columns[n]
	}
	bound, err := sqltype.BindExpression(written, env, row, sees, into)
	if err != nil {
		return "", c.explainBinding(err, func(off int) int { return start + off })
	}
	c.noteUses(bound.Uses, func(off int) int { return start + off })
	switch x.kind {
	case checkClause: // a failure then names the condition as it is written
		return `CONSTRAINT "` + strings.ReplaceAll(written, `"`, `""`) + `" CHECK (` + bound.SQL + ")", nil
	case namedCheck:
		return "CHECK (" + bound.SQL + ")", nil
	case generatedClause:
		t := c.contract.Table(row.Name)
		for _, u := range bound.Uses {
			if input := ir.ColumnIndex(t, u.Column); input >= 0 {
				ir.AddInput(t, n, input)
			}
		}
		return "AS (" + bound.SQL + ")", nil
	case storedClause:
		return c.storedDefaultSQL(d.column, written, bound.SQL, start)
	}
	sql, err := c.defaultSQL(d.column, written, bound.SQL, start)
	if ir.ColumnStorage(d.column).HasDefault {
		return "", err
	}
	return sql, err
}

// defaultSQL records the DEFAULT of a column, and returns its clause. If the value is always the same, it is computed now, because
// stored rows omit trailing cells that equal their default.
func (c *compiler) defaultSQL(col *ir.Column, written, sql string, at int) (string, error) {
	filling := ir.FillingOf(col)
	if filling.Identity != nil || col.Generated {
		return "", c.Fail(fault.InvalidSchema, at, "leave DEFAULT out", "the column %s generates its values, so it cannot have a DEFAULT", col.Name)
	}
	if slices.ContainsFunc(aergosql.Split(sql), func(t aergosql.Token) bool {
		word := sql[t.Start:t.End]
		return word == sqltype.NowFunction || word == sqltype.UUIDFunction
	}) {
		filling.SQL, filling.Computed = sql, written
		if _, err := c.constantValue(sql, false); err != nil {
			return "", c.explain(err, func(int) int { return at }, 0, 0)
		}
		return "DEFAULT (" + sql + ")", nil
	}
	v, err := c.constantValue(sql, true)
	if err != nil {
		return "", c.Fail(fault.InvalidSchema, at, "write a constant, now() or gen_random_uuid(), or compute the value in the action", "the default of %s cannot be computed: %s", col.Name, cmp.Or(c.auth.reason, message(err)))
	}
	if ir.IsBasicType(col.Type) && v != nil { // released tables have such defaults as '0' for an INTEGER
		if converted, err := sqlvalue.Assign(v, sqlvalue.Any, sqlvalue.Of(col.Type)); err == nil {
			v = converted
		}
	}
	cell, stored := sqlvalue.Of(col.Type).Cell(v)
	if !stored || cell != nil && !ir.HasType(cell, col.Type) {
		return "", c.Fail(fault.InvalidSchema, at, "write the default as "+col.Type, "the default of %s is %s, but the column is %s", col.Name, ir.TypeOf(v), col.Type)
	}
	if col.Default = cell; cell != nil {
		filling.SQL = sqltype.Literal(cell)
	}
	return "DEFAULT (" + defaultLiteral(cell) + ")", nil
}

// constantValue prepares an expression that reads no table, and with run returns its value.
func (c *compiler) constantValue(sql string, run bool) (any, error) {
	defer func(creating bool) { c.auth.creatingSchema = creating }(c.auth.creatingSchema)
	c.auth.creatingSchema = false // so it can read no table
	st, err := c.prepare("SELECT " + sql)
	if err != nil {
		return nil, err
	}
	defer st.Finalize()
	if !run {
		return nil, nil
	}
	if _, err := st.Step(); err != nil {
		return nil, err
	}
	return st.Column(0), nil
}

// readKey reads the primary key of a table, its NOT NULL constraints and its foreign keys from SQLite.
func (c *compiler) readKey(o *object, t *ir.Table) error {
	rows, err := c.rows("PRAGMA table_xinfo("+aergosql.Name(o.Name)+")", 3, 5)
	if err != nil {
		return c.explain(err, nil, o.from, o.to)
	}
	key := map[int64]int{}
	for i := range t.Columns {
		col, r := &t.Columns[i], rows[ir.Field(t, i)]
		if name := aergosql.Fold(col.Name); name == "rowid" || name == "oid" || name == "_rowid_" || strings.HasPrefix(name, ir.SystemPrefix) {
			return c.Fail(fault.InvalidSchema, c.find(o, name), "choose another name", "%s is a name of the engine", col.Name)
		}
		col.NotNull = r[0] != int64(0)
		if place, _ := r[1].(int64); place > 0 {
			key[place] = i
		} else if !col.Generated {
			t.Values = append(t.Values, i)
		}
	}
	for place := range len(key) {
		t.Key = append(t.Key, key[int64(place+1)])
	}
	return c.readForeignKeys(o, t)
}

// spellForeignKeys writes the names in the foreign keys as their tables declare them.
func (c *compiler) spellForeignKeys() {
	for _, t := range c.contract.Tables {
		for i := range ir.ForeignKeys(t) {
			k := &ir.ForeignKeys(t)[i]
			parent := c.contract.Table(k.Parent)
			if k.Parent = parent.Name; k.To == nil {
				k.To = parent.KeyNames()
			}
			spell(t, k.From)
			spell(parent, k.To)
		}
	}
}

// spell writes names as a table declares its columns. It leaves other names as they are.
func spell(t *ir.Table, names []string) {
	for i, name := range names {
		if col := ir.FindColumn(t, name); col != nil {
			names[i] = col.Name
		}
	}
}

// checkForeignKeyTypes refuses a foreign key whose columns hold the same value in another form than those that they refer to.
func (c *compiler) checkForeignKeyTypes() error {
	for _, t := range c.contract.Tables {
		for _, k := range ir.ForeignKeys(t) {
			for i := range min(len(k.From), len(k.To)) {
				from, to := ir.FindColumn(t, k.From[i]), ir.FindColumn(c.contract.Table(k.Parent), k.To[i])
				if from == nil || to == nil {
					continue
				}
				if a, b := sqltype.Named(from.Type), sqltype.Named(to.Type); a != b && (a.Extended() || b.Extended()) {
					return c.Fail(fault.InvalidSchema, c.LineStart(t.Line), "give both columns the same type", "%s.%s is %s, but it refers to %s.%s, which is %s", t.Name, from.Name, from.Type, k.Parent, to.Name, to.Type)
				}
			}
		}
	}
	return nil
}
