package compiler

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// schema creates the contract's objects in canonical order and reads the layout of its tables back from
// SQLite, so that both agree.
func (c *compiler) schema() error {
	ordered := c.canonicalOrder()
	if err := c.createAll(ordered); err != nil {
		return err
	}
	upper, err := c.upperCaseNames()
	if err != nil {
		return err
	}
	if len(upper) > 0 {
		for _, o := range ordered {
			c.lowerNames(o, upper)
		}
		if err := c.createAll(ordered); err != nil {
			return err
		}
	}
	for _, o := range c.objects {
		if o.Type == "table" {
			if err := c.layout(o); err != nil {
				return err
			}
		}
	}
	for _, t := range c.contract.Tables {
		for i := range ir.ForeignKeys(t) {
			if k := &ir.ForeignKeys(t)[i]; k.To == nil { // REFERENCES t means its primary key
				k.To = c.contract.Table(k.Parent).KeyNames()
			}
		}
	}
	for _, o := range ordered {
		if err := c.readBack(o); err != nil {
			return err
		}
		c.contract.Schema = append(c.contract.Schema, o.Object)
		c.noteLiterals(o)
	}
	c.auth = NewAuthorizer(c.contract)
	c.conn.SetAuthorizer(c.auth.Authorize)
	return c.oneTriggerPerEvent()
}

// canonicalOrder returns the objects in the order in which they are created.
func (c *compiler) canonicalOrder() []*object {
	return slices.SortedStableFunc(slices.Values(c.objects), func(a, b *object) int {
		return ir.CompareObjects(a.Object, b.Object)
	})
}

// createAll runs the CREATE statements in a new scratch database.
func (c *compiler) createAll(ordered []*object) error {
	if err := c.open(); err != nil {
		return fmt.Errorf("opening a scratch database for contract %s: %w", c.contract.Name, err)
	}
	for _, o := range ordered {
		st, err := c.prepare(o.SQL)
		if err == nil {
			_, err = st.Step()
			st.Finalize()
		}
		if err != nil {
			return c.explainObject(err, o)
		}
	}
	return nil
}

func (c *compiler) explainObject(err error, o *object) error {
	start := c.Tokens[o.from].Start
	end := c.Tokens[o.to-1].End
	return c.explain(err, func(off int) int { return min(start+off, end) }, o.from, o.to)
}

// rows runs a read-only query of the compiler itself, without the authorizer.
func (c *compiler) rows(sql string, columns ...int) ([][]any, error) {
	c.conn.SetAuthorizer(nil)
	defer c.conn.SetAuthorizer(c.auth.Authorize)
	st, _, err := c.conn.Prepare(sql)
	if err != nil {
		return nil, err
	}
	defer st.Finalize()
	var rows [][]any
	for {
		ok, err := st.Step()
		if err != nil || !ok {
			return rows, err
		}
		rows = append(rows, slicesx.Map(columns, st.Column))
	}
}

// upperCaseNames gives the declared names that have capital letters, in lower case.
func (c *compiler) upperCaseNames() (map[string]bool, error) {
	upper := map[string]bool{}
	rows, err := c.rows("SELECT name FROM sqlite_schema UNION SELECT i.name FROM sqlite_schema t, pragma_table_xinfo(t.name) i WHERE t.type = 'table'", 0)
	for _, r := range rows {
		if n, _ := r[0].(string); n != aergosql.Fold(n) && !strings.HasPrefix(n, "sqlite_") {
			upper[aergosql.Fold(n)] = true
		}
	}
	return upper, err
}

// lowerNames changes the given names in o to lower case, because a contract's tables have only
// names in lower case.
func (c *compiler) lowerNames(o *object, names map[string]bool) {
	start := c.Tokens[o.from].Start
	sql := []byte(o.SQL)
	for i := o.from; i < o.to; i++ {
		t := c.Tokens[i]
		if t.End-start > len(sql) { // the rest are table options
			break
		}
		name := sql[t.Start-start : t.End-start]
		if (t.Kind == aergosql.Word || t.Kind == aergosql.Quoted) && names[aergosql.NameOf(c.Val(i))] && string(name) == c.Val(i) { // skip replaced types
			copy(name, aergosql.Fold(c.Val(i)))
		}
	}
	o.SQL = string(sql)
}

// layout reads the columns of a table.
func (c *compiler) layout(o *object) error {
	t := &ir.Table{Name: o.Name, Line: c.Line(o.from), AppendOnly: o.appendOnly}
	rows, err := c.rows("PRAGMA table_xinfo("+aergosql.Name(o.Name)+")", 1, 2, 3, 4, 5, 6)
	if err != nil {
		return c.explainObject(err, o)
	}
	key := map[int64]int{}
	for i, r := range rows {
		name, _ := r[0].(string)
		declared, _ := r[1].(string)
		notNull, _ := r[2].(int64)
		pk, _ := r[4].(int64)
		hidden, _ := r[5].(int64)
		at := c.find(o, name)
		col := ir.Column{Name: name, Type: unicode15.ToUpper(declared), NotNull: notNull != 0, Generated: hidden != 0}
		if n, ok := aergosql.PlainName(name); !ok || n != name {
			return c.Fail(fault.InvalidSchema, at, "use a-z, 0-9 and _, at most 63 characters", "%s cannot be the name of a column", name)
		} else if n == "rowid" || n == "oid" || n == "_rowid_" {
			return c.Fail(fault.InvalidSchema, at, "choose another name", "%s is the engine's name for the rowid", n)
		}
		col.Type = strings.TrimSpace(strings.TrimSuffix(strings.TrimSuffix(col.Type, "GENERATED ALWAYS"), "ALWAYS"))
		switch col.Type {
		case "TEXT":
			if slices.Contains(o.files, name) {
				col.Type = ir.FileType
			}
		case "INTEGER", "BLOB":
		default:
			return c.Fail(fault.InvalidSchema, at, "use INTEGER, TEXT, BLOB or FILE", "the column %s has the type %s", name, col.Type)
		}
		if d, ok := r[3].(string); ok && !col.Generated {
			if err := c.columnDefault(&col, d, at); err != nil {
				return err
			}
		}
		if pk > 0 {
			key[pk-1] = i
		} else if !col.Generated {
			t.Values = append(t.Values, i)
		}
		t.Columns = append(t.Columns, col)
	}
	for k := range len(key) {
		i := key[int64(k)]
		t.Key = append(t.Key, i)
		if !t.Columns[i].NotNull {
			return c.Fail(fault.InvalidSchema, c.find(o, t.Columns[i].Name), "add NOT NULL", "the key column %s may be NULL", t.Columns[i].Name)
		}
	}
	if len(t.Key) == 0 {
		return c.Fail(fault.InvalidSchema, c.Tokens[o.from].Start, "add PRIMARY KEY to a column, or PRIMARY KEY (a, b) at the end", "the table %s has no primary key", o.Name)
	}
	c.contract.Tables = append(c.contract.Tables, t)
	return c.readForeignKeys(o, t)
}

// columnDefault parses the text of a DEFAULT. It must be one literal of the column's type, because
// stored rows omit trailing cells that equal their default.
func (c *compiler) columnDefault(col *ir.Column, text string, at int) error {
	toks := aergosql.Split(text)
	minus := false
	if len(toks) == 2 && (text[toks[0].Start:toks[0].End] == "-" || text[toks[0].Start:toks[0].End] == "+") && toks[1].Kind == aergosql.Integer {
		minus = text[toks[0].Start] == '-'
		toks = toks[1:]
	}
	if len(toks) == 1 {
		if v, ok := sqltext.Literal(text[toks[0].Start:toks[0].End], toks[0].Kind, minus); ok {
			if v != nil && ir.TypeOf(v) != col.Type {
				return c.Fail(fault.InvalidSchema, at, "write the default as "+col.Type, "the default of %s is %s, but the column is %s", col.Name, ir.TypeOf(v), col.Type)
			}
			col.Default = v
			return nil
		}
	}
	return c.Fail(fault.InvalidSchema, at, "write a number, 'text', x'blob' or NULL, or compute the value in the action", "the default of %s is not a constant: %s", col.Name, text)
}

// readForeignKeys reads the FOREIGN KEYs of a table. Each must point into the contract.
func (c *compiler) readForeignKeys(o *object, t *ir.Table) error {
	rows, err := c.rows("PRAGMA foreign_key_list("+aergosql.Name(o.Name)+")", 0, 2, 3, 4, 5, 6)
	if err != nil {
		return c.explainObject(err, o)
	}
	var id any
	for _, r := range rows { // pragma_foreign_key_list has a row for each column; rows of one key are together
		text := func(i int) string { s, _ := r[i].(string); return s }
		parent := aergosql.Fold(text(1))
		if !c.isPart && !slices.ContainsFunc(c.objects, func(x *object) bool { return x.Type == "table" && unicode15.EqualFold(x.Name, parent) }) {
			return c.Fail(fault.UnknownName, c.find(o, parent), "a FOREIGN KEY can refer only to tables of the same contract", "no such table: %s%s", parent, aergosql.DidYouMean(parent, c.tableNames()))
		}
		if r[0] != id {
			id = r[0]
			ir.AddForeignKey(t, ir.ForeignKey{Parent: parent, OnDelete: text(5)})
		}
		k := &ir.ForeignKeys(t)[len(ir.ForeignKeys(t))-1]
		k.From = append(k.From, aergosql.Fold(text(2)))
		if to := text(3); to != "" {
			k.To = append(k.To, aergosql.Fold(to))
		}
	}
	return nil
}

// find returns the offset of a name in o after the header, or the beginning of o.
func (c *compiler) find(o *object, name string) int {
	i := c.findWord(o.from+3, o.to, aergosql.Fold(name))
	return c.Tokens[max(i, o.from)].Start
}

// readBack compares the object in SQLite with the parsed statement.
func (c *compiler) readBack(o *object) error {
	rows, err := c.rows("SELECT type, tbl_name, sql FROM sqlite_schema WHERE name = '"+o.Name+"'", 0, 1, 2)
	if err != nil {
		return c.explainObject(err, o)
	}
	if len(rows) != 1 || rows[0][0] != o.Type {
		return c.Fail(fault.ContractSyntax, c.Tokens[o.from].Start, "", "this does not create the %s %s", o.Type, o.Name)
	}
	o.Table, _ = rows[0][1].(string)
	return nil
}

// oneTriggerPerEvent refuses a second trigger for the same table and event. The order of two
// triggers would depend on how the database was built.
func (c *compiler) oneTriggerPerEvent() error {
	seen := map[string]*object{}
	for _, o := range c.objects {
		if o.Type != "trigger" {
			continue
		}
		k := o.Table + " " + o.event
		if old := seen[k]; old != nil {
			return c.Fail(fault.InvalidSchema, c.Tokens[o.from].Start, "put both bodies into one trigger",
				"%s can have only one trigger for %s, whether BEFORE, AFTER or INSTEAD OF, and has %s in line %d", o.Table, o.event, old.Name, c.Line(old.from))
		}
		seen[k] = o
	}
	return nil
}

// checkDML prepares a statement of every kind on every table and view, so that
// CHECKs, generated columns, indexes, views, foreign keys and trigger bodies
// meet the authorizer now and not in the first transaction that runs them.
func (c *compiler) checkDML() error {
	try := func(o *object, sql string) error {
		st, err := c.prepare(sql)
		if err != nil {
			return c.explain(err, nil, o.from, o.to)
		}
		return st.Finalize()
	}
	for _, o := range c.objects {
		var err error
		switch o.Type {
		case "table":
			for _, sql := range c.tableDML(o.Name) {
				if err = try(o, sql); err != nil && c.triggerOf(o, sql) == nil {
					return err
				}
			}
		case "view":
			if err = try(o, "SELECT * FROM "+aergosql.Name(o.Name)); err != nil {
				return err
			}
		}
	}
	for _, o := range c.objects {
		if o.Type != "trigger" {
			continue
		}
		if err := try(o, c.triggerDML(o)); err != nil {
			return err
		}
	}
	return nil
}

// tableDML returns an INSERT, an UPDATE of all columns and a DELETE, if the table allows them.
func (c *compiler) tableDML(table string) []string {
	t := c.contract.Table(table)
	table = aergosql.Name(table)
	if t.AppendOnly {
		return []string{"INSERT INTO " + table + " DEFAULT VALUES"}
	}
	var set []string
	for _, col := range t.Columns {
		if !col.Generated {
			name := aergosql.Name(col.Name)
			set = append(set, name+" = "+name)
		}
	}
	return []string{
		"INSERT INTO " + table + " DEFAULT VALUES",
		"UPDATE " + table + " SET " + strings.Join(set, ", "),
		"DELETE FROM " + table,
	}
}

// triggerOf is the trigger that the statement fires on o, or nil.
func (c *compiler) triggerOf(o *object, sql string) *object {
	event, _, _ := strings.Cut(sql, " ")
	return slicesx.Find(c.objects, func(t *object) bool { return t.Type == "trigger" && t.Table == o.Name && t.event == event })
}

// triggerDML is a statement that fires trigger o.
func (c *compiler) triggerDML(o *object) string {
	if c.contract.Table(o.Table) != nil {
		for _, sql := range c.tableDML(o.Table) {
			if strings.HasPrefix(sql, o.event) {
				return sql
			}
		}
	}
	switch o.event { // on a view
	case "INSERT":
		return "INSERT INTO " + aergosql.Name(o.Table) + " DEFAULT VALUES"
	case "DELETE":
		return "DELETE FROM " + aergosql.Name(o.Table)
	}
	rows, _ := c.rows("PRAGMA table_xinfo("+aergosql.Name(o.Table)+")", 1) // no rows: SQLite's own error follows
	var set []string
	for _, r := range rows {
		name := aergosql.Name(fmt.Sprint(r[0]))
		set = append(set, name+" = "+name)
	}
	return "UPDATE " + aergosql.Name(o.Table) + " SET " + strings.Join(set, ", ")
}
