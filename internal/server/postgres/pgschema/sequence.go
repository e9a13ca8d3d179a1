package pgschema

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// largest has the types that a sequence can have, with their largest values.
var largest = map[*pgvalue.Type]int64{pgvalue.Int2: math.MaxInt16, pgvalue.Int4: math.MaxInt32, pgvalue.Int8: math.MaxInt64}

func (s *Schema) newSequence(name string, typ *pgvalue.Type) *Sequence {
	return &Sequence{Name: name, Type: typ, Start: 1, Increment: 1, Min: 1, Max: largest[typ], schema: s.Name}
}

// sequenceFor returns a new sequence that a column owns.
func (s *Schema) sequenceFor(t *Table, c *pgsql.Column) *Sequence {
	q := s.newSequence(chooseName(t.Name, []string{c.Name}, "seq", s.hasRelation), pgvalue.Int8)
	q.setType(c.Type.Type)
	q.Table, q.Column = t.Name, c.Name
	return q
}

func (d *ddl) identityFor(s *Schema, t *Table, c *pgsql.Column, n *ast.Constraint) *Sequence {
	q := s.sequenceFor(t, c)
	q.Identity, q.always = true, n.GeneratedWhen == "a"
	refuseIf(d.setOptions(q, n.Options, true) != nil, "RESTART for a new sequence")
	s.claim(q.Name)
	return q
}

func (q *Sequence) setType(typ *pgvalue.Type) {
	if largest[typ] == 0 {
		panic(errorf("22023", "the type of a sequence or identity column must be smallint, integer, or bigint"))
	}
	if q.Max == largest[q.Type] {
		q.Max = largest[typ]
	}
	if q.Min == -largest[q.Type]-1 {
		q.Min = -largest[typ] - 1
	}
	q.Type = typ
}

// number returns the value of an option, which may be nil or lack one.
func number(o *ast.DefElem, otherwise int64) int64 {
	if large := o.GetArg().GetFloat(); large != nil {
		return must(pgvalue.Int8.Plain().Input(large.Fval, "")).(int64)
	} else if n := o.GetArg().GetInteger(); n != nil {
		return int64(n.Ival)
	}
	return otherwise
}

// setOptions applies the options of a sequence or an identity column. It returns the position after RESTART, or nil.
func (d *ddl) setOptions(q *Sequence, list []*ast.Node, isNew bool) *position {
	options := map[string]*ast.DefElem{}
	for _, n := range list {
		o := n.GetDefElem()
		if options[o.Defname] != nil || o.Defname == "sequence_name" && !(isNew && q.Identity) {
			panic(errorf("42601", "conflicting or redundant options"))
		}
		switch options[o.Defname] = o; o.Defname {
		case "as":
			q.setType(must(pgsql.TypeOf(d, o.Arg.GetTypeName())).Type)
		case "cycle":
			q.Cycle = o.Arg.GetBoolean().Boolval
		case "generated":
			q.always = number(o, 0) == 'a'
		case "sequence_name":
			_, q.Name = pgsql.Qualified(o.Arg.GetList().Items)
		case "owned_by":
			d.setOwner(q, o.Arg.GetList().Items)
		}
	}
	q.setRange(options, isNew)
	if options["restart"] == nil {
		return nil
	}
	return &position{last: number(options["restart"], q.Start)}
}

func (q *Sequence) setRange(options map[string]*ast.DefElem, isNew bool) {
	most := largest[q.Type]
	low, high, first := int64(1), most, &q.Min
	if q.Increment = number(options["increment"], q.Increment); q.Increment < 0 {
		low, high, first = -most-1, -1, &q.Max
	}
	set := func(field *int64, name string, usual int64) {
		if isNew || options[name] != nil {
			*field = number(options[name], usual)
		}
	}
	set(&q.Min, "minvalue", low)
	set(&q.Max, "maxvalue", high)
	set(&q.Start, "start", *first)
	switch {
	case q.Increment == 0 || number(options["cache"], 1) < 1:
		panic(errorf("22023", "INCREMENT must not be zero, and CACHE must be greater than zero"))
	case q.Min >= q.Max || q.Min < -most-1 || q.Max > most:
		panic(errorf("22023", "MINVALUE (%d) must be less than MAXVALUE (%d), and both must fit the type %s", q.Min, q.Max, q.Type.SQL))
	}
	q.checkRange("START", q.Start)
}

func (q *Sequence) checkRange(option string, n int64) {
	if n < q.Min || n > q.Max {
		panic(errorf("22023", "%s value (%d) must be between MINVALUE (%d) and MAXVALUE (%d)", option, n, q.Min, q.Max))
	}
}

func (d *ddl) setOwner(q *Sequence, names []*ast.Node) {
	refuseIf(q.Identity, "changing the ownership of an identity sequence")
	if q.Table, q.Column = "", ""; slices.Equal(pgsql.Names(names), []string{"none"}) {
		return
	}
	t, name := d.partOfTable(names)
	if q.Table, q.Column = t.Name, t.column(name).Name; t.Schema != q.schema {
		panic(errorf("55000", "sequence must be in same schema as table it is linked to"))
	}
	other := d.schema(t.Schema).owned(t.Name, name)
	refuseIf(other != nil && other.Name != q.Name, "a second sequence of a column")
}

// nextval returns the default of a column that draws from the sequence.
func (q *Sequence) nextval() string {
	return "nextval(" + pgsql.Literal(q.path()) + "::regclass)"
}

func (q *Sequence) path() string { return pgsql.Quote(q.schema) + "." + pgsql.Quote(q.Name) }

// maxStart is the highest first key of a column that leaves ranges for other branches.
const maxStart = 1 << 29

// countsKeys reports whether the ledger can generate the values of the sequence as keys of a column.
func (q *Sequence) countsKeys(c *pgsql.Column) bool {
	return c.NotNull && largest[c.Type.Type] >= math.MaxInt32 && q.Max >= largest[c.Type.Type] && q.Min == 1 && q.Increment == 1 && !q.Cycle && q.Start <= maxStart
}

func (q *Sequence) identityClause() string {
	clause := "GENERATED BY DEFAULT AS IDENTITY"
	if q.always {
		clause = "GENERATED ALWAYS AS IDENTITY"
	}
	if q.Start != 1 {
		clause += fmt.Sprintf(" (START WITH %d)", q.Start)
	}
	return clause
}

// always is the noted value of a column that is GENERATED ALWAYS AS IDENTITY, if its sequence is a table.
const always = "always"

// ownerNote returns the key of the note with which a column names the sequence.
func (q *Sequence) ownerNote() string {
	if q.Identity {
		return sqltext.SequenceNote
	}
	return sqltext.SerialNote
}

func (d *ddl) createSequence(n *ast.CreateSeqStmt) {
	if s := d.creating(n.Sequence, n.IfNotExists); s != nil {
		q := s.newSequence(n.Sequence.Relname, pgvalue.Int8)
		refuseIf(d.setOptions(q, n.Options, true) != nil, "RESTART for a new sequence")
		d.attach(q, position{last: q.Start})
	}
}

func (d *ddl) addIdentity(t *Table, c *pgsql.Column, n *ast.Constraint) {
	s := d.schema(t.Schema)
	q, other := d.identityFor(s, t, c, n), s.owned(t.Name, c.Name)
	if !c.NotNull || t.Defaults[c.Name] != "" || other != nil && other.Identity {
		panic(errorf("55000", "column %q of relation %q must be NOT NULL, without a default or identity, before identity can be added", c.Name, t.Name))
	}
	refuseIf(other != nil, "a second sequence of a column")
	d.attach(q, position{last: q.Start})
}

func (d *ddl) alterSequence(n *ast.AlterSeqStmt) {
	if s := d.existing(n.Sequence, n.MissingOk); s != nil {
		s.expect(n.Sequence.Relname, ast.ObjectType_OBJECT_SEQUENCE)
		d.changeSequence(s.Sequence(n.Sequence.Relname), n.Options)
	}
}

func (d *ddl) changeSequence(q *Sequence, options []*ast.Node) {
	next := *q
	restart := d.setOptions(&next, options, false)
	at := *cmp.Or(restart, new(must(positionOf(d, q))))
	if next.checkRange("RESTART", at.last); next != *q || at.last < q.Start {
		d.detach(q)
		d.attach(&next, at)
	}
	if restart != nil {
		d.restart(d.schema(q.schema).Sequence(q.Name), at, false)
	}
}

func (d *ddl) renameSequence(q *Sequence, to string) {
	next, at := *q, must(positionOf(d, q))
	next.Name = to
	d.detach(q)
	for t, c := range d.drawingFrom(q) {
		d.alterColumn(t, c, setNote(sqltext.ValueNote, strings.ReplaceAll(t.Defaults[c.Name], q.nextval(), next.nextval())))
	}
	d.attach(&next, at)
}

// withoutSequence runs a change of a column, after which its sequence may need the other form. change gets a copy of that, or nil.
func (d *ddl) withoutSequence(t *Table, c *pgsql.Column, change func(*Sequence)) {
	q := d.schema(t.Schema).owned(t.Name, c.Name)
	if q == nil {
		change(nil)
		return
	}
	next, at := *q, must(positionOf(d, q))
	d.detach(q)
	change(&next)
	d.attach(&next, at)
}

// detach removes a sequence from its column, but leaves the defaults that name it. If the sequence is a table, that stays.
func (d *ddl) detach(q *Sequence) {
	if t := d.schema(q.schema).Table(q.Table); q.keys != nil {
		d.alterColumn(t, t.column(q.Column), "DROP IDENTITY", setNote(sqltext.ValueNote, t.Defaults[q.Column]))
	} else if q.Identity {
		d.alterColumn(t, t.column(q.Column), setNote(q.ownerNote(), ""), setNote(sqltext.ValueNote, ""))
	} else if t != nil {
		d.alterColumn(t, t.column(q.Column), setNote(q.ownerNote(), ""))
	}
}

// attach adds a sequence to the source, in the form that fits it.
func (d *ddl) attach(q *Sequence, at position) {
	keepsTable := q.row != nil
	if t := d.schema(q.schema).Table(q.Table); t != nil {
		c, actions := t.column(q.Column), []string{setNote(q.ownerNote(), q.Name)}
		if q.countsKeys(c) && at.last >= q.Start && (q.Identity || t.Defaults[c.Name] == q.nextval()) {
			actions, keepsTable = append(actions, setNote(sqltext.ValueNote, ""), "ADD "+q.identityClause()), false
			d.dropRow(q)
		} else if q.always {
			actions = append(actions, setNote(sqltext.ValueNote, always))
		}
		d.alterColumn(t, c, actions...)
	}
	if keepsTable {
		d.alterRow(q)
	} else {
		d.startSequence(q, at)
	}
}

// options returns the note of a sequence's table.
func (q *Sequence) options() string {
	return fmt.Sprintf(sequenceFormat, q.Type.Name, q.Start, q.Increment, q.Min, q.Max, q.Cycle)
}

// alterRow gives the table of a sequence its present name and options. The row stays, so a merge does not reset the target's position.
func (d *ddl) alterRow(q *Sequence) {
	actions := []string{setNote(sqltext.SequenceNote, q.options())}
	if s := d.schema(q.schema); s.Sequence(q.Name) == nil {
		as := s.declare(q.Name)
		actions = append(actions, "RENAME TO "+quote(as.stored), setNote(sqltext.NameNote, as.notes[sqltext.NameNote]))
	}
	d.alter(q.schema, "ALTER TABLE "+qualified(q.schema, q.row.Name)+" "+commas(actions))
}

// dropRow drops the table of a sequence, if it is one.
func (d *ddl) dropRow(q *Sequence) {
	if q.row != nil {
		d.alter(q.schema, "DROP TABLE "+qualified(q.schema, q.row.Name))
	}
}

// startSequence completes a sequence after its column, if it has one, was declared.
func (d *ddl) startSequence(q *Sequence, at position) {
	if s := d.schema(q.schema); s.Sequence(q.Name) == nil {
		row := s.declare(q.Name)
		row.body, row.notes[sqltext.SequenceNote] = positionColumns, q.options()
		d.alter(s.Name, "CREATE TABLE "+quote(s.Name)+"."+row.sql())
	}
	if now := d.schema(q.schema).Sequence(q.Name); q.keys == nil || now.keys == nil { // a column that still generates keys keeps its counter
		d.restart(now, at, true)
	}
}

// restart moves a sequence. Unlike setval, it is undone with its transaction.
func (d *ddl) restart(q *Sequence, at position, isNew bool) {
	check(mayMove(d, q))
	if q.row != nil && !isNew && !must(newUse(d, d.schema(q.schema), q)).countsInRow {
		staysInRange(d, q)
		return
	}
	d.OnRollback(must(move(d, q, at, isNew)))
	if q.row != nil && (!isNew || at != position{last: q.Start}) {
		check(store(d, q, at, false))
	}
}

// drawingFrom returns the columns whose defaults name a sequence.
func (d *ddl) drawingFrom(q *Sequence) iter.Seq2[*Table, *pgsql.Column] {
	return func(yield func(*Table, *pgsql.Column) bool) {
		for _, s := range must(d.Schemas()) {
			for _, t := range s.Tables {
				for i, c := range t.Columns {
					if c.Default != nil && strings.Contains(t.Defaults[c.Name], q.nextval()) && !yield(t, &t.Columns[i]) {
						return
					}
				}
			}
		}
	}
}

func (d *ddl) dropSequence(q *Sequence) {
	d.detach(q)
	d.dropRow(q)
	d.dropDefaults(q, nil)
}

// dropOrphan drops what is left of a sequence after its column. named has the tables that the statement drops.
func (d *ddl) dropOrphan(q *Sequence, named []*Table) {
	d.dropRow(q)
	d.dropDefaults(q, named)
}

func (d *ddl) dropDefaults(q *Sequence, named []*Table) {
	for t, c := range d.drawingFrom(q) {
		if !slices.ContainsFunc(named, t.is) {
			d.cascadeTo("default value for column "+c.Name+" of table "+t.Name, "sequence "+q.Name)
			d.alterColumn(t, c, "DROP DEFAULT")
		}
	}
}
