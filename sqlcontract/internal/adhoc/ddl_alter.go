package adhoc

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An alteration applies the actions of an ALTER TABLE to a source of dialect 2, one after another.
type alteration struct {
	*ddl
	sqltext.Cursor        // the tokens of the action that are left
	text           string // the source so far
}

// actions returns a cursor for the tokens between the name of the object and the semicolon.
func (s *ddl) actions() sqltext.Cursor {
	return sqltext.Cursor{Source: s.Source, Next: s.at + 1, End: s.end - 1}
}

// alter returns the source after an ALTER.
func (s *ddl) alter() (string, error) {
	a := &alteration{ddl: s, text: s.old.Source}
	actions := s.actions()
	for _, action := range actions.List() {
		a.Cursor = action
		if err := a.action(); err != nil {
			return "", err
		}
	}
	return a.text, nil
}

func (a *alteration) action() error {
	switch {
	case a.kind == "index" && a.Take("RENAME", "TO"):
		return a.renameIndex()
	case a.kind == "index":
		return a.expected("RENAME TO")
	case a.Take("ADD"):
		return a.add()
	case a.Take("DROP", "CONSTRAINT"):
		return a.dropConstraint()
	case a.Take("DROP", "PRIMARY", "KEY"):
		return a.dropKey()
	case a.Take("DROP"):
		return a.dropColumn()
	case a.Take("RENAME", "CONSTRAINT"):
		return a.renameConstraint()
	case a.Take("RENAME", "TO"):
		return a.rename("")
	case a.Take("RENAME"):
		a.Take("COLUMN")
		column, err := a.name("the column")
		if err == nil && !a.Take("TO") {
			err = a.expected("TO")
		}
		if err != nil {
			return err
		}
		return a.rename(column)
	case a.Take("ALTER"):
		return a.alterColumn()
	case a.seesNote():
		t := a.table()
		from, to := t.options()
		a.setNote(t, from, to)
		a.text = t.Edited()
		return a.done()
	}
	return a.expected("ADD, DROP, RENAME or ALTER COLUMN")
}

// fail returns an error at an offset of the statement.
func (a *alteration) fail(code string, offset int, next, what string, args ...any) error {
	return locate(a.Source, nil, a.Fail(code, offset, next, what, args...))
}

func (a *alteration) expected(what string) error {
	return a.fail(fault.ContractSyntax, a.Offset(min(a.Next, a.End)), "docs/how-to/evolve-a-contract.md lists the forms of ALTER", "expected %s", what)
}

// name reads a name and returns it as it was written.
func (a *alteration) name(of string) (string, error) {
	name := a.TakeName()
	if name == "" {
		return "", a.expected("the name of " + of)
	}
	return name, nil
}

// lastName is name for the name at the end of an action.
func (a *alteration) lastName(of string) (string, error) {
	name, err := a.name(of)
	if err == nil {
		err = a.done()
	}
	return name, err
}

// dropped reads [IF EXISTS] name [RESTRICT | CASCADE]. Both words mean RESTRICT, as in a DROP TABLE.
func (a *alteration) dropped(of string) (name string, conditional bool, err error) {
	conditional = a.Take("IF", "EXISTS")
	if name, err = a.name(of); err != nil {
		return "", false, err
	}
	a.TakeOne("CASCADE", "RESTRICT")
	return aergosql.NameOf(name), conditional, a.done()
}

func (a *alteration) done() error {
	if !a.AtEnd() {
		return a.expected("a comma or the end of the statement")
	}
	return nil
}

// rest reads the remaining text of the action.
func (a *alteration) rest(what string) (string, error) {
	if a.AtEnd() {
		return "", a.expected(what)
	}
	text := a.Between(a.Next, a.End)
	a.Next = a.End
	return text, nil
}

// compile makes a.old the contract of the source so far.
func (a *alteration) compile() (err error) {
	if a.text == a.old.Source {
		return nil
	}
	if a.old, err = a.state.Compile(a.contract, a.text); err != nil {
		return a.needed(a.text, err)
	}
	return nil
}

func (a *alteration) table() declaredTable { return tableIn(a.contract, a.text, a.object) }

// column finds a column of the table.
func (a *alteration) column(t declaredTable, name string) (sqltext.Definition, error) {
	if d, ok := t.column(name); ok {
		return d, nil
	}
	names := t.columnNames()
	return sqltext.Definition{}, fault.New(fault.UnknownName, a.object+" has "+strings.Join(names, ", "), "no such column: %s.%s%s", a.object, name, aergosql.DidYouMean(name, names))
}

// add adds a column or a constraint.
func (a *alteration) add() error {
	named := a.Take("COLUMN")
	conditional := a.Take("IF", "NOT", "EXISTS")
	at := a.Offset(a.Next)
	text, err := a.rest("a column, as in ADD COLUMN color TEXT, or a constraint")
	if err != nil {
		return err
	}
	added, t := sqltext.NewEditor("statement", "("+text+")"), tableOnly(a.contract, a.text, a.object)
	definitions := sqltext.Definitions(added.Source, 0, len(added.Tokens))
	if len(definitions) != 1 || definitions[0].To != len(added.Tokens)-1 || definitions[0].Dropped {
		return a.fail(fault.ContractSyntax, at, "", "expected one column or constraint")
	}
	d, name := definitions[0], aergosql.NameOf(added.Val(1))
	if _, exists := t.column(name); exists && conditional {
		return nil
	} else if exists && (named || !d.Constraint) {
		return a.fail(fault.InvalidSchema, at, "choose another name", "%s already has a column %s", a.object, name)
	}
	for _, c := range sqltext.Clauses(added.Source, d) {
		if err := a.mayAdd(t, c.Kind, c.Name(added.Source)); err != nil {
			return err
		}
	}
	if d.Constraint && !named {
		t.addAfter(t.definitions[len(t.definitions)-1], text, true)
	} else {
		convertTypes(added, 0, len(added.Tokens), a.dialect)
		text = added.Edited()
		text = text[1 : len(text)-1]
		if stored := freeName(name, func(n string) bool { return slices.Contains(t.identities(), n) }); stored != name {
			text += " STORED AS " + aergosql.Name(stored)
		}
		t.addAfter(t.lastColumn(), text, true)
	}
	a.text = t.Edited()
	return nil
}

// dropColumn leaves DROPPED COLUMN in the place of a column. The table's constraints and indexes that use it go with it.
func (a *alteration) dropColumn() error {
	a.Take("COLUMN")
	name, conditional, err := a.dropped("the column")
	if err != nil {
		return err
	}
	t := a.table()
	d, err := a.column(t, name)
	if err != nil && conditional {
		return nil
	}
	if err = cmp.Or(err, a.compile()); err != nil {
		return err
	}
	table := a.old.Table(a.object)
	column := ir.FindColumn(table, name)
	if slices.Contains(table.Key, ir.ColumnIndex(table, name)) {
		return fault.New(fault.InvalidSchema, "Give the table another key first: ALTER TABLE "+a.object+" DROP PRIMARY KEY, ADD PRIMARY KEY (…)", "the column %s.%s cannot be dropped, because it is part of the primary key", a.object, name)
	}
	uses := func(from, to int) bool {
		return slices.ContainsFunc(ir.Mentions(a.old, t.Offset(from), t.Tokens[to-1].End), func(m ir.Mention) bool { return m.Column == column })
	}
	needed := func(user string) error {
		return fault.New(fault.InvalidSchema, changeBoth(a.contract), "the column %s.%s cannot be dropped, because %s uses it", a.object, name, user)
	}
	for _, other := range t.Declarations() {
		switch {
		case other == t.Declaration || !uses(other.From, other.To):
		case other.Kind == "index":
			t.Cut(other.From, other.To)
		default:
			return needed(declarationAt(t.Editor, t.Offset(other.From)))
		}
	}
	var gone []sqltext.Constraint
	for _, other := range t.definitions {
		for _, c := range sqltext.Clauses(t.Source, other) {
			switch {
			case other == d || !uses(c.From, c.To):
			case c.Kind == sqltext.Generated || c.Kind == sqltext.ForeignKey && !other.Constraint:
				return needed("the column " + t.Val(other.From))
			default:
				gone = append(gone, sqltext.Constraint{Of: other, Clause: c})
			}
		}
	}
	t.removeUnit(d)
	if column.Generated {
		t.cut(gone, d)
	} else {
		t.cut(gone)
		t.Replace(d.From, d.To, "DROPPED COLUMN "+aergosql.Name(column.StoredAs()))
	}
	a.text = t.Edited()
	return nil
}

// alterColumn changes the type, the default or the NOT NULL of a column.
func (a *alteration) alterColumn() error {
	a.Take("COLUMN")
	name, err := a.name("the column")
	if err != nil {
		return err
	}
	t := a.table()
	d, err := a.column(t, aergosql.NameOf(name))
	if err != nil {
		return err
	}
	switch {
	case a.Take("TYPE"), a.Take("SET", "DATA", "TYPE"):
		err = a.changeType(t, d)
	case a.Take("SET", "NOT", "NULL"):
		t.cutClauses(d, sqltext.Null)
		if _, ok := t.clause(d, sqltext.NotNull); !ok {
			t.addClause(d, "NOT NULL")
		}
	case a.Take("DROP", "NOT", "NULL"):
		if table := a.old.Table(a.object); slices.Contains(slicesx.Map(table.KeyNames(), aergosql.Fold), aergosql.NameOf(name)) {
			return fault.New(fault.InvalidSchema, "", "the column %s.%s is part of the primary key, so it cannot be NULL", a.object, name)
		}
		t.cutClauses(d, sqltext.NotNull)
	case a.Take("SET", "DEFAULT"):
		var value string
		if value, err = a.rest("the default"); err == nil {
			a.changeDefault(t, d, value)
		}
	case a.Take("DROP", "DEFAULT"):
		a.changeDefault(t, d, "")
	case a.Sees("ADD", "GENERATED") && a.Take("ADD"):
		err = a.addIdentity(t, d)
	case a.Take("DROP", "IDENTITY"):
		t.dropIdentity(d)
	case a.seesNote():
		a.setNote(t, d.From, d.To)
	default:
		return a.expected("TYPE, SET NOT NULL, DROP NOT NULL, SET DEFAULT or DROP DEFAULT")
	}
	a.text = t.Edited()
	return cmp.Or(err, a.done())
}

// changeDefault gives a column another DEFAULT, or none if value is "". Stored rows leave out cells that equal the old one, so that stays
// as the STORED DEFAULT.
func (a *alteration) changeDefault(t declaredTable, d sqltext.Definition, value string) {
	table, stored := a.old.Table(a.object), "NULL"
	column := ir.FindColumn(table, aergosql.NameOf(t.Val(d.From)))
	t.CutNote(d.From, d.To, sqltext.ValueNote)
	old, had := t.clause(d, sqltext.Default)
	if had && (column != nil && column.Default != nil || column == nil && !slices.Contains(sqltext.Significant(t.Between(old.From, old.To)), "(")) {
		stored = t.Between(old.Body+1, old.To)
	}
	switch {
	case had && value == "":
		t.Cut(old.From, old.To)
	case had:
		t.Replace(old.Body+1, old.To, value)
	case value != "":
		t.addClause(d, "DEFAULT "+value)
	}
	marker, marked := t.clause(d, sqltext.StoredDefault)
	if marked {
		stored = t.Between(marker.From+2, marker.To)
	}
	same := sqltext.Canonical(stored) == sqltext.Canonical(cmp.Or(value, "NULL"))
	f, rewritten := a.draft.fills[table.StoredAs()]
	switch {
	case rewritten && f.values[t.identity(d)] != "":
	case column != nil && slices.Contains(table.Key, ir.ColumnIndex(table, column.Name)):
	case marked && same:
		t.Cut(marker.From, marker.To)
	case !marked && !same:
		t.Append(d.To-1, " STORED DEFAULT "+stored)
	}
}

// addIdentity reads GENERATED … AS IDENTITY.
func (a *alteration) addIdentity(t declaredTable, d sqltext.Definition) error {
	if !a.Has(a.Next+1, "ALWAYS", "AS", "IDENTITY") && !a.Has(a.Next+1, "BY", "DEFAULT", "AS", "IDENTITY") {
		return a.expected("GENERATED ALWAYS AS IDENTITY or GENERATED BY DEFAULT AS IDENTITY")
	}
	clause, err := a.rest("the identity")
	t.cutClauses(d, sqltext.StoredDefault)
	t.addClause(d, clause)
	return err
}

// dropIdentity lets a column generate no more keys. It stays NOT NULL.
func (t declaredTable) dropIdentity(d sqltext.Definition) {
	if _, declared := t.clause(d, sqltext.Identity); declared {
		t.cutClauses(d, sqltext.Identity)
	} else if strings.Contains(t.Upper(d.From+1), "SERIAL") {
		t.Replace(d.From+1, d.From+2, "INTEGER")
	} else {
		return
	}
	t.CutNote(d.From, d.To, sqltext.SerialNote)
	t.CutNote(d.From, d.To, sqltext.SequenceNote)
	if _, ok := t.clause(d, sqltext.NotNull); !ok {
		t.addClause(d, "NOT NULL")
	}
}

func (a *alteration) seesNote() bool { return a.Sees("SET") && sqltext.IsNote(a.Source, a.Next+1) }

// setNote reads SET and a note, which replaces that among the tokens [from, to). An empty one only removes it.
func (a *alteration) setNote(t declaredTable, from, to int) {
	note := a.Next + 1
	a.Next = note + sqltext.NoteTokens
	if t.CutNote(from, to, a.Upper(note+1)); a.Val(note+2) != "''" {
		t.Append(to-1, " "+a.Between(note, a.Next))
	}
}
