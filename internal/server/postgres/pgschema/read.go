package pgschema

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxDescribed bounds the bytes of the sources whose schemas are cached.
const maxDescribed = 8 << 20

type version struct {
	name string
	code objectstore.Hash
}

var described struct {
	sync.Mutex
	schemas map[version]*Schema
	latest  *Schema
	bytes   int
}

// Of describes a contract, also one of dialect 1, a system contract or a plain database. It caches its results.
func Of(c *sqlcontract.Contract) (*Schema, error) {
	described.Lock()
	s, latest := described.schemas[version{c.Name, c.Code}], described.latest
	described.Unlock()
	if s != nil {
		return s, nil
	}
	s = read(c, cmp.Or(latest, &Schema{}))
	described.Lock()
	defer described.Unlock()
	if described.bytes += len(c.Source); described.schemas == nil || described.bytes > maxDescribed {
		described.schemas, described.bytes = map[version]*Schema{}, len(c.Source)
	}
	described.schemas[version{c.Name, c.Code}], described.latest = s, s
	return s, nil
}

// object is a CREATE statement of a source, without the notes at its end.
type object struct {
	*sqltext.Editor
	declaration
}

func objectOf(o *sqlcontract.Object) object {
	ed, tail := sqltext.NewEditor("", o.Statement()), sqltext.NewEditor("", o.Tail())
	body := 3
	if ed.Has(1, "UNIQUE") {
		body++
	}
	return object{ed, declaration{o.Name, ed.Text[ed.Offset(body):], sqltext.NotesIn(tail.Source, 0, len(tail.Tokens))}}
}

// list returns the items in the first parentheses from token i on.
func (o object) list(i int) []sqltext.Definition {
	return sqltext.Definitions(o.Source, i, len(o.Tokens))
}

// names returns the first name of each item of list.
func (o object) names(i int) []string {
	return slicesx.Map(o.list(i), func(d sqltext.Definition) string { return unquote(o.Val(d.From)) })
}

// origin says from what a schema was read.
type origin struct {
	enums   []sqlcontract.Object
	objects map[string][]*sqlcontract.Object // by table: itself, and then its indexes
	tables  map[string]*Table                // as objects, by stored name in small letters
}

// sharesTypes reports whether the same declaration describes the same columns in two schemas.
func (s *Schema) sharesTypes(earlier *Schema) bool {
	hasNotes := func(c *sqlcontract.Contract) bool { return c != nil && c.Dialect > 1 && c.Plain() == nil }
	return s.Name == earlier.Name && hasNotes(s.Contract) && hasNotes(earlier.Contract) && slices.Equal(s.origin.enums, earlier.origin.enums)
}

// unchanged returns the description of a table if it also holds for a later version, and otherwise nil.
func (o origin) unchanged(name string, later origin) *Table {
	same := func(a, b *sqlcontract.Object) bool { return *a == *b }
	t := o.tables[name]
	if t == nil || t.choseNames || !slices.EqualFunc(o.objects[name], later.objects[name], same) {
		return nil
	}
	for _, parent := range t.parents {
		was, is := o.objects[parent], later.objects[parent]
		if len(was) == 0 || len(is) == 0 || !same(was[0], is[0]) {
			return nil
		}
	}
	return t
}

// read describes a contract. It takes the tables that have not changed from an earlier schema.
func read(c *sqlcontract.Contract, earlier *Schema) *Schema {
	s := &Schema{Name: c.Name, Contract: c, Positions: map[string][]float32{}, labels: map[string]string{}}
	var views []object
	objects, tables := make(map[string][]*sqlcontract.Object, len(c.Tables)), make(map[string]*Table, len(c.Tables))
	s.origin = origin{objects: objects, tables: tables}
	for i, o := range c.Schema {
		switch table := aergosql.Fold(o.Table); o.Type {
		case "table":
			objects[table] = slices.Insert(objects[table], 0, &c.Schema[i])
		case "index":
			objects[table] = append(objects[table], &c.Schema[i])
		case "view":
			if x := objectOf(&c.Schema[i]); s.readEnum(x) {
				s.origin.enums = append(s.origin.enums, o)
			} else {
				views = append(views, x)
			}
		}
	}

	var known origin
	if s.sharesTypes(earlier) {
		known, s.Enums = earlier.origin, earlier.Enums
	}
	unread := map[*Table][]object{}
	for _, stored := range c.Tables {
		name := aergosql.Fold(stored.Name)
		t := known.unchanged(name, s.origin)
		if t == nil {
			own := slicesx.Map(objects[name], objectOf)
			if len(own) == 0 || s.readSequence(own[0], stored) {
				continue
			}
			t = s.readTable(own[0], stored)
			unread[t] = own
		}
		s.Tables, s.Sequences, tables[name] = append(s.Tables, t), append(s.Sequences, t.sequences...), t
	}
	for t, own := range unread {
		t.readConstraints(own[0], tables)
		for _, o := range own[1:] {
			t.readIndex(o)
		}
	}
	s.readOwners()
	s.Tables = append(s.Tables, slicesx.Map(views, s.readView)...)
	return s
}

func (s *Schema) newTable(d declaration) *Table {
	t := &Table{
		Relation: pgsql.Relation{Schema: s.Name, Name: d.name(), Stored: unless(d.stored, d.name()), Unique: map[string][]string{}},
		Defaults: map[string]string{}, Comments: map[string]string{},
		declaration: d, columnNotes: map[string]sqltext.Notes{}, typeChecks: map[string]Constraint{}, generators: map[string][]string{},
	}
	t.readComment("", d.notes)
	return t
}

func (t *Table) readComment(column string, notes sqltext.Notes) {
	if text := notes[sqltext.CommentNote]; text != "" {
		t.Comments[column] = text
	}
}

// hiddenKey is the name of the key of a table that was declared without one. It is longer than any name in a statement.
const hiddenKey = "the number of the row in a table that was declared without a primary key"

func (s *Schema) readTable(o object, stored *sqlcontract.Table) *Table {
	t, definitions := s.newTable(o.declaration), o.list(0)
	clauses := map[string][]sqltext.Clause{}
	for i, x := range (ownTables{s.Contract}).Table("", stored.Name, "").Columns {
		d, _ := sqltext.Column(o.Source, definitions, x.Name)
		c, notes := pgsql.ColumnOf(x), sqltext.NotesIn(o.Source, d.From, d.To)
		if exact, ok := s.notedType(notes[sqltext.TypeNote]); ok && exact.Kind == c.Type.Kind {
			c.Type = exact
		}
		keys, generates := sqlcontract.SequenceOf(s.Contract, stored, i)
		if c.Name, c.Hidden = (declaration{stored: x.Name, notes: notes}).name(), generates && notes[sqltext.HiddenNote] != ""; c.Hidden {
			c.Name = hiddenKey
		}
		c.Stored, c.NotNull, c.Generated = unless(x.Name, c.Name), stored.Columns[i].NotNull, x.Generated
		c.Collation = notedCollation(notes[collationNote])
		if c.Identity = generates; generates {
			s.readKeys(t, c, notes, keys)
		}
		t.readComment(c.Name, notes)
		t.Columns, t.columnNotes[c.Name], clauses[c.Name] = append(t.Columns, c), notes, sqltext.Clauses(o.Source, d)
	}
	for i, c := range t.Columns {
		t.readFilling(o, &t.Columns[i], clauses[c.Name], stored.Columns[i].Default)
	}
	for _, q := range t.sequences {
		q.always = t.Column(q.Column).Always
	}
	t.Key = t.named(stored.KeyNames())
	for i := range o.Tokens {
		if o.Has(i, "REFERENCES") {
			t.parents = append(t.parents, aergosql.NameOf(o.Val(i+1)))
		}
	}
	return t
}

// readFilling reads how a column gets the value that an INSERT leaves out. constant is its DEFAULT, if that is one.
func (t *Table) readFilling(o object, c *pgsql.Column, clauses []sqltext.Clause, constant any) {
	for _, x := range clauses {
		switch {
		case x.Kind == sqltext.Identity:
			c.Always = o.Has(x.Body+1, "ALWAYS")
		case x.Kind == sqltext.Generated && c.Generated:
			t.Defaults[c.Name], t.generators[c.Name] = t.enclosed(o, o.generatedValue(x.Body, c.Type))
		case x.Kind != sqltext.Default || o.Has(x.Body+1, "NULL"):
		case constant != nil:
			t.Defaults[c.Name] = constantText(constant, c.Type)
		default:
			t.Defaults[c.Name], _ = new(Table).original(o, x.Body+1, x.To)
		}
	}
	notes := t.columnNotes[c.Name]
	if name := notes[sqltext.SequenceNote]; name != "" && !c.Identity {
		c.Always = notes[sqltext.ValueNote] == always
		c.Default, _ = parseExpression((&Sequence{schema: t.Schema, Name: name}).nextval()) // it is valid for every name of the port
	} else if text := notes[sqltext.ValueNote]; text != "" {
		if n, err := parseExpression(text); err == nil {
			if t.Defaults[c.Name] = text; constant == nil {
				c.Default = n
			}
		}
	}
}

// named returns the names of the visible columns among some of the source.
func (t *Table) named(stored []string) (names []string) {
	for _, name := range stored {
		if c := t.storedColumn(name); c != nil && !c.Hidden {
			names = append(names, c.Name)
		}
	}
	return names
}

var constraintKinds = map[string]byte{sqltext.PrimaryKey: 'p', sqltext.Unique: 'u', sqltext.ForeignKey: 'f', sqltext.Check: 'c'}

// readConstraints takes all tables by their stored names in small letters.
func (t *Table) readConstraints(o object, tables map[string]*Table) {
	names, byName := sqltext.Constraints(o.Source, aergosql.Fold(t.stored), o.list(0))
	for _, name := range names {
		x := byName[name]
		k := Constraint{Kind: constraintKinds[x.Kind], declaration: declaration{stored: name, notes: sqltext.NotesIn(o.Source, x.From, x.To)}}
		if x.Body > x.From {
			k.stored = unquote(o.Val(x.From + 1))
		}
		switch k.Name, k.Comment = k.name(), k.notes[sqltext.CommentNote]; {
		case k.Kind == 'c':
			k.Check, k.Columns = t.enclosed(o, x.Body)
		case x.Of.Constraint:
			k.Columns = t.named(o.names(x.Body))
		default:
			k.Columns = t.named([]string{unquote(o.Val(x.Of.From))})
		}
		if x.Of.Constraint && k.Kind == 'c' && k.notes[sqltext.TypeNote] != "" && len(k.Columns) == 1 {
			t.typeChecks[k.Columns[0]] = k
			continue
		}
		if k.Kind == 0 || k.Kind != 'c' && k.Columns == nil || k.Kind == 'f' && !k.readReference(o, x.Clause, tables) {
			continue
		}
		if x.Of.Constraint || k.Kind == 'c' {
			k.body = o.Between(x.Body, x.To-sqltext.NoteTokens*len(k.notes))
		}
		t.addConstraint(k)
	}
}

func (t *Table) addConstraint(k Constraint) {
	t.OnlyUTC = t.OnlyUTC || k.notes[sqltext.ZoneNote] != ""
	if k.Kind == 'f' {
		cascades := changesRows(k.OnDelete) || changesRows(k.OnUpdate)
		t.References = append(t.References, pgsql.Reference{Parent: k.Parent, ParentColumns: k.ParentColumns, Cascades: cascades})
	}
	if t.Constraints = append(t.Constraints, k); k.Kind == 'p' || k.Kind == 'u' {
		keys := slicesx.Map(k.Columns, func(name string) IndexKey { return IndexKey{Column: name} })
		t.Unique[k.Name], t.Indexes = k.Columns, append(t.Indexes, Index{Name: k.Name, Unique: true, Primary: k.Kind == 'p', Keys: keys, columns: k.Columns})
	}
}

// changesRows reports whether an action of a foreign key writes the rows that refer to the parent.
func changesRows(action string) bool { return action != noAction && action != "RESTRICT" }

// readReference reads the rest of a foreign key. It reports whether the parent exists, which a plain database does not require.
func (k *Constraint) readReference(o object, x sqltext.Clause, tables map[string]*Table) bool {
	action := func(i int) string {
		if o.Has(i, "SET") || o.Has(i, "NO") {
			return o.Upper(i) + " " + o.Upper(i+1)
		}
		return o.Upper(i)
	}
	k.OnUpdate, k.OnDelete = noAction, noAction
	for i := x.Body; i < x.To; i++ {
		switch {
		case o.Has(i, "REFERENCES"):
			parent := tables[aergosql.NameOf(o.Val(i+1))]
			if parent == nil {
				return false
			} else if k.Parent, k.ParentColumns = parent.Name, parent.Key; o.Op(i+2, "(") {
				k.ParentColumns = parent.named(o.names(i))
			}
		case o.Has(i, "ON", "UPDATE"):
			k.OnUpdate = action(i + 2)
		case o.Has(i, "ON", "DELETE"):
			k.OnDelete = action(i + 2)
		case o.Has(i, "DEFERRABLE") && !o.Has(i-1, "NOT"):
			k.Deferrable, k.Deferred = true, o.Has(i+1, "INITIALLY", "DEFERRED")
		}
	}
	return len(k.Columns) == len(k.ParentColumns)
}

func (t *Table) readIndex(o object) {
	x := Index{Name: o.name(), Unique: o.Has(1, "UNIQUE"), Comment: o.notes[sqltext.CommentNote], declaration: o.declaration}
	if method := o.notes[sqltext.MethodNote]; slices.Contains(indexMethods, method) {
		x.Method = method
	}
	end := 0
	for i, d := range o.list(0) {
		key := IndexKey{Descending: o.Has(d.To-1, "DESC")}
		if end = d.To; key.Descending || o.Has(d.To-1, "ASC") {
			d.To--
		}
		if o.Has(d.To-2, "COLLATE") {
			d.To -= 2
		}
		text, columns := t.original(o, d.From, d.To)
		if d.To == d.From+1 && columns != nil {
			key.Column = columns[0]
		} else {
			key.Expression = text
		}
		if class := noteEntry(o.notes[sqltext.ColumnsNote], i); operatorClasses[class] != nil {
			key.Class = class
		}
		if name := noteEntry(o.notes[keyCollationsNote], i); name == defaultCollation || notedCollation(name) != "" {
			key.Collation = name
		}
		x.Keys, x.columns = append(x.Keys, key), append(x.columns, columns...)
	}
	if o.Has(end+1, "WHERE") {
		text, columns := t.original(o, end+2, len(o.Tokens))
		x.Where, x.columns = text, append(x.columns, columns...)
	}
	t.Indexes = append(t.Indexes, x)
}

// ownTables shows the binder of dialect 2 one contract.
type ownTables struct{ contract *sqlcontract.Contract }

func (o ownTables) Table(_, name, _ string) *sqltype.Table {
	return sqlsession.TableOf(o.contract, name)
}

func (ownTables) Routine(_, _ string) *sqltype.Routine { return nil }

var notedColumn = lazyregexp.New(`("(?:[^"]|"")+"|\w+) (\S+?)(?:, |$)`)

func (s *Schema) readView(o object) *Table {
	t, as := s.newTable(o.declaration), 3
	if o.Op(as, "(") {
		as = sqltext.Closing(o.Source, as) + 1
	}
	t.View, t.Query, t.OnlyUTC = true, o.notes[sqltext.QueryNote], o.notes[sqltext.ZoneNote] != ""
	stored, noted := o.names(0), notedColumn().FindAllStringSubmatch(o.notes[sqltext.ColumnsNote], -1)
	for i, m := range noted[:min(len(noted), len(stored))] {
		if typ, ok := s.notedType(m[2]); ok {
			collation := notedCollation(noteEntry(o.notes[collationNote], i))
			t.Columns = append(t.Columns, pgsql.Column{Name: unquote(m[1]), Stored: unless(stored[i], unquote(m[1])), Type: typ, Collation: collation})
		}
	}
	if _, err := parseQuery(t.Query); err == nil && t.Columns != nil && len(t.Columns) == len(stored) {
		return t
	}
	d, _ := sqltype.Describe("SELECT * FROM "+quote(o.stored), nil, ownTables{s.Contract}) // it has what could be inferred
	t.Query, t.Columns = pgvalue.Original(o.Text[o.Offset(as+1):]), slicesx.Map(d.Columns, pgsql.ColumnOf)
	t.notes = t.notes.With(sqltext.QueryNote, "")
	return t
}

// readEnum adds the enum whose labels a view has, and reports whether there is one.
func (s *Schema) readEnum(o object) bool {
	name := o.notes[sqltext.TypeNote]
	if name == "" {
		return false
	}
	labels := sqltext.Labels(o.Source)
	if s.Positions[name] = parsePositions(o.notes[sqltext.ValueNote]); len(s.Positions[name]) != len(labels) {
		s.Positions[name] = firstPositions(len(labels))
	}
	s.Enums, s.labels[name] = append(s.Enums, pgvalue.NewEnum(OID("type", s.Name, name), OID("type", s.Name, "_"+name), s.Name, name, labels)), o.stored
	return true
}

// readKeys adds the sequence of a column whose keys the ledger generates.
func (s *Schema) readKeys(t *Table, c pgsql.Column, notes sqltext.Notes, keys sqlcontract.Sequence) {
	if c.Hidden {
		return
	}
	q := s.newSequence(cmp.Or(notes[sqltext.SerialNote], notes[sqltext.SequenceNote]), c.Type.Type)
	if q.Name == "" {
		q.Name = chooseName(t.Name, []string{c.Name}, "seq", s.hasRelation)
		t.choseNames = true
	}
	if q.Table, q.Column, q.Start, q.keys, q.Identity = t.Name, c.Name, keys.Start, &keys, notes[sqltext.SerialNote] == ""; !q.Identity {
		t.Defaults[c.Name] = q.nextval()
	}
	t.sequences = append(t.sequences, q)
}

// sequenceFormat is the note of a sequence's table.
const sequenceFormat = "%s start %d increment %d min %d max %d cycle %t"

// readSequence adds the sequence whose position a table has, and reports whether there is one.
func (s *Schema) readSequence(o object, row *sqlcontract.Table) bool {
	q, typ := &Sequence{Name: o.name(), schema: s.Name, row: row}, ""
	_, err := fmt.Sscanf(o.notes[sqltext.SequenceNote], sequenceFormat, &typ, &q.Start, &q.Increment, &q.Min, &q.Max, &q.Cycle)
	if q.Type = pgvalue.Named(typ); err != nil || largest[q.Type] == 0 {
		return false
	}
	s.Sequences = append(s.Sequences, q)
	return true
}

// readOwners connects the sequences that are tables with their columns.
func (s *Schema) readOwners() {
	if !slices.ContainsFunc(s.Sequences, func(q *Sequence) bool { return q.row != nil }) {
		return
	}
	for _, t := range s.Tables {
		for i := range t.Columns {
			c := &t.Columns[i]
			serial, identity := t.columnNotes[c.Name][sqltext.SerialNote], t.columnNotes[c.Name][sqltext.SequenceNote]
			if c.Identity || serial+identity == "" {
				continue
			} else if q := s.Sequence(serial + identity); q != nil && q.row != nil {
				q.Table, q.Column, q.Identity, q.always = t.Name, c.Name, identity != "", c.Always
			}
		}
	}
}
