package compiler

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// object is a CREATE TABLE, INDEX, VIEW or TRIGGER.
type object struct {
	ir.Object
	from, to int    // tokens, without the semicolon
	event    string // of a trigger: INSERT, UPDATE or DELETE

	appendOnly bool     // of a table
	files      []string // columns of the type FILE

	definitions []definition // of a table in dialect 2
	storedAs    string
}

func (p *parser) create() error {
	start := p.i
	p.i++
	kind := ""
	switch w := p.Upper(p.i); w {
	case "ACTION":
		p.i++
		return p.action(start)
	case "FUNCTION":
		p.i++
		return p.function(start)
	case "TABLE", "INDEX", "VIEW", "TRIGGER":
		kind = unicode15.ToLower(w)
	case "UNIQUE":
		p.i++
		if !p.is("INDEX") {
			return p.unexpected("expected INDEX")
		}
		kind = "index"
	case "TEMP", "TEMPORARY":
		return p.Fail(fault.NotDeterministic, p.off(), "use a WITH clause for intermediate results", "temporary tables are not part of the state")
	case "VIRTUAL":
		return p.Fail(fault.NotDeterministic, p.off(), "use a table", "virtual tables keep data outside the state")
	case "ERASABLE", "LANGUAGE":
		return p.reserved(w)
	default:
		return p.unexpected("expected TABLE, INDEX, VIEW, TRIGGER, FUNCTION or ACTION")
	}
	p.i++
	if p.is("IF", "NOT", "EXISTS") {
		return p.Fail(fault.InvalidSchema, p.off(), "leave it out", "IF NOT EXISTS has no meaning here, because the source declares the whole schema")
	}
	at := p.i
	name, err := p.schemaName(kind)
	if err != nil {
		return err
	}
	o := &object{Object: ir.Object{Type: kind, Name: name, Table: name}, from: start}
	for _, other := range p.objects {
		if unicode15.EqualFold(other.Name, name) {
			return p.Fail(fault.InvalidSchema, p.Tokens[at].Start, "choose another name", "there is already a %s %s, in line %d", other.Type, name, p.Line(other.from))
		}
	}
	if err := p.objectEnd(o); err != nil {
		return err
	}
	for i := o.from; i < o.to; i++ {
		if p.Tokens[i].Kind == aergosql.Variable {
			return p.Fail(fault.InvalidSchema, p.Tokens[i].Start, "only actions have parameters and values such as @caller", "a CREATE %[2]s cannot use the parameter %[1]s", p.Val(i), unicode15.ToUpper(kind))
		}
	}
	o.SQL = p.rewriteCountAll(o.from, o.to)
	if kind == "table" {
		if err := p.tableSQL(o); err != nil {
			return err
		}
	}
	if kind == "trigger" {
		p.triggerEvent(o, at+1)
	}
	return p.addObject(o)
}

// schemaName parses the name of a table, index, view or trigger.
func (p *parser) schemaName(kind string) (string, error) {
	at := p.off()
	if p.is("ON") && !p.is("ON", "ON") { // CREATE INDEX ON t
		return "", p.unexpected("expected the name of the " + kind)
	}
	if err := p.needsQuotes(p.i, "the "+kind); err != nil {
		return "", err
	}
	spelled, err := p.spelledName("the " + kind)
	if err != nil {
		return "", err
	}
	switch name := aergosql.Fold(spelled); {
	case strings.HasPrefix(name, "sqlite_"):
		return "", p.Fail(fault.InvalidSchema, at, "choose another name", "names that begin with sqlite_ belong to SQLite")
	case kind == "table" && ir.IsFeeTable(name): // a coin declares these tables for the engine
	case strings.HasPrefix(name, "aergo_") && (!p.system || name == "aergo_meta"):
		return "", p.Fail(fault.InvalidSchema, at, "choose another name", "names that begin with aergo_ belong to the system")
	case strings.HasPrefix(name, "json_") || strings.HasPrefix(name, "pragma_"):
		return "", p.Fail(fault.InvalidSchema, at, "choose another name", "names that begin with json_ or pragma_ belong to functions of SQLite")
	}
	return spelled, nil
}

// objectEnd finds the semicolon that ends o and moves past it. As in sqlite3_complete, a trigger
// ends at "; END ;".
func (p *parser) objectEnd(o *object) error {
	if o.Type == "trigger" {
		for j := p.i; j+2 < len(p.Tokens); j++ {
			if p.Op(j, ";") && p.Upper(j+1) == "END" && p.Op(j+2, ";") {
				o.to = j + 2
				p.i = j + 3
				return nil
			}
		}
		return p.Fail(fault.ContractSyntax, p.Tokens[o.from].Start, "", "the trigger is not closed by END;")
	}
	to, err := p.until(false, nil)
	if err != nil {
		return err
	}
	o.to = to
	p.i = to
	return p.expect(";")
}

// tableSQL reads the columns and options of a table. SQLite gets every table as STRICT, WITHOUT ROWID.
func (p *parser) tableSQL(o *object) error {
	end := o.to - 1
	for end > o.from && !p.Op(end, ")") {
		end--
	}
	if end == o.from {
		return p.Fail(fault.InvalidSchema, p.Tokens[o.from].Start, "name the columns with their types", "CREATE TABLE needs a list of columns (CREATE TABLE … AS SELECT is none)")
	}
	if p.Dialect > 1 {
		return cmp.Or(p.definitions(o), p.tableOptions(o, end))
	}
	for _, d := range sqltext.Definitions(p.Source, o.from, o.to) {
		if d.Constraint {
			continue
		}
		if p.Upper(d.From+1) == ir.FileType {
			o.files = append(o.files, aergosql.NameOf(p.Val(d.From)))
		}
		if err := p.needsQuotes(d.From, "a column"); err != nil {
			return err
		}
		if _, next := sqltext.ReplacementType(p.Upper(d.From + 1)); next != "" {
			return p.Fail(fault.InvalidSchema, p.Tokens[d.From].Start, next, "the column %s has the type %s", p.Val(d.From), p.Val(d.From+1))
		}
	}
	o.SQL = p.fileColumns(o, end) + " STRICT, WITHOUT ROWID"
	return p.tableOptions(o, end)
}

// tableOptions reads the options after the parenthesis at token end.
func (p *parser) tableOptions(o *object, end int) error {
	at := p.i
	defer func() { p.i = at }()
	for p.i = end + 1; p.i < o.to; {
		switch {
		case p.take("STRICT"), p.take("WITHOUT", "ROWID"):
		case p.take("APPEND", "ONLY"):
			o.appendOnly = true
		case p.Dialect > 1 && p.take("STORED", "AS"):
			var err error
			if o.storedAs, err = p.storedName(o.storedAs); err != nil {
				return err
			}
		default:
			return p.unexpected("a table's options are STRICT, WITHOUT ROWID and APPEND ONLY")
		}
		if p.i < o.to {
			if !p.takeOp(",") {
				return p.unexpected("expected a comma between the table's options")
			}
		}
	}
	return nil
}

// triggerEvent finds the event of the trigger whose name ends before token i.
func (p *parser) triggerEvent(o *object, i int) {
	switch p.Upper(i) {
	case "BEFORE", "AFTER":
		i++
	case "INSTEAD":
		i += 2
	}
	o.event = p.Upper(i)
}

func (p *parser) addObject(o *object) error {
	tables, others := 0, 0
	for _, x := range p.objects {
		if x.Type == "table" {
			tables++
		} else {
			others++
		}
	}
	if o.Type == "table" && tables >= p.limit(maxTables) {
		return p.Fail(fault.ContractTooLarge, p.Tokens[o.from].Start, "split the contract", "more than %d tables", p.limit(maxTables))
	}
	if o.Type != "table" && others >= p.limit(maxObjects) {
		return p.Fail(fault.ContractTooLarge, p.Tokens[o.from].Start, "split the contract", "more than %d indexes, views and triggers", p.limit(maxObjects))
	}
	p.objects = append(p.objects, o)
	return nil
}

// fileColumns returns the SQL of a table with TEXT in place of FILE, and a CHECK for each such column. end is the token of the
// table's closing parenthesis. Offsets in the source stay valid.
func (p *parser) fileColumns(o *object, end int) string {
	sql, start := []byte(p.rewriteCountAll(o.from, end+1)), p.Tokens[o.from].Start
	for _, d := range sqltext.Definitions(p.Source, o.from, o.to) {
		if t := p.Tokens[d.From+1]; !d.Constraint && p.Upper(d.From+1) == ir.FileType {
			copy(sql[t.Start-start:], "TEXT")
		}
	}
	sql = sql[:len(sql)-1]
	for _, name := range o.files {
		sql = append(sql, ", "+fileCheck(name)...)
	}
	return string(sql) + ")"
}

// fileCheck returns the constraint on a column of the type FILE. Other programs read exported tables, so it calls no function of ours.
func fileCheck(column string) string {
	return fmt.Sprintf(`CONSTRAINT "%s is a file" CHECK (%s GLOB '[0-9]*-*' AND length(unhex(substr(%[2]s, instr(%[2]s, '-') + 1, 64))) = 32)`, column, aergosql.Name(column))
}
