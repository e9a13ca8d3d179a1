package adhoc

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A Draft is a contract after some CREATE, ALTER and DROP statements, which one deploy applies together. The zero value has no
// statements. A draft is never modified.
type Draft struct {
	Contract string // "" if the statements have had nothing to do, as after DROP … IF EXISTS
	Source   string
	Replaces int64 // the number of the active version, or 0
	HasRows  bool  // a statement has altered or indexed a table with rows, which the deploy may refuse

	base      *ir.Contract    // the active version; nil for a new contract
	edited    *ir.Contract    // Source without the MIGRATION that the statements need
	fills     map[string]fill // by the identity of a table
	stale     []staleReferences
	dropsRows bool
	extended  bool // edited was not compiled as a whole, see extend
}

// Described returns the contract of a draft with statements. Use it only to look at its declarations.
func (d Draft) Described() *ir.Contract { return d.edited }

// ApplyDDL returns a draft after one more CREATE, DROP or ALTER. A new contract has dialect 2, and a contract of
// dialect 1 moves to it if the statement needs that.
func ApplyDDL(state Catalog, d Draft, sql string) (Draft, error) {
	s, err := readDDL(state, d, sql)
	if err != nil || s.contract == "" || s.old == nil && s.conditional && s.command != "CREATE" {
		return d, err
	}
	err = s.apply()
	if fault.Of(err) == nil || s.dialect > 1 || s.command == "DROP" {
		return s.draft, err
	}
	moved, e := readDDL(state, d, sql)
	if e != nil {
		return d, e
	}
	if e := moved.move(); e != nil {
		if s.needsDialect2 {
			return d, e
		}
		return d, err
	}
	err = moved.apply()
	return moved.draft, err
}

func readDDL(state Catalog, d Draft, sql string) (*ddl, error) {
	s := &ddl{Editor: sqltext.NewEditor("statement", terminated(sql)), state: drafted{state, d}, draft: d}
	if err := s.read(); err != nil {
		return nil, locate(s.Source, nil, err)
	}
	if d.Contract != "" && s.contract != "" && s.contract != d.Contract {
		return nil, fault.New(fault.NotInTransaction, "Commit first.", "a transaction changes the tables of one contract, and this one has changed %s", d.Contract)
	}
	if d.Contract == "" {
		s.draft = Draft{Contract: s.contract, base: s.old, Replaces: s.version}
	}
	s.draft.fills = maps.Clone(d.fills)
	if s.dialect = 2; s.old != nil {
		s.dialect = s.old.Dialect
	}
	return s, nil
}

// drafted shows a state as if a draft were deployed.
type drafted struct {
	Catalog
	draft Draft
}

func (c drafted) Contract(name string) (*ir.Contract, int64, error) {
	if name == c.draft.Contract {
		return c.draft.edited, c.draft.Replaces, nil
	}
	return c.Catalog.Contract(name)
}

func (c drafted) Names() ([]string, error) {
	names, err := c.Catalog.Names()
	if c.draft.Contract != "" && !slices.Contains(names, c.draft.Contract) {
		names = append(names, c.draft.Contract)
	}
	return names, err
}

// move gives the contract dialect 2.
func (s *ddl) move() (err error) {
	if s.old, err = s.state.Compile(s.contract, sqltext.InDialect2(s.old.Source)); fault.Of(err) != nil {
		return fault.New(fault.Of(err).ID, "Write DIALECT 2 in the source that aergo contract show "+s.contract+" prints, correct this place, and deploy it.",
			"the statement needs DIALECT 2, to which contract %s cannot move as it is: %w", s.contract, err)
	}
	s.dialect = 2
	return err
}

// apply changes the draft.
func (s *ddl) apply() (err error) {
	if s.extend() {
		return s.noteRows()
	}
	if s.draft.extended && s.command == "ALTER" {
		if s.old, err = s.state.Compile(s.contract, s.old.Source); err != nil {
			return err
		}
	}
	text, err := s.source()
	if err != nil {
		return locate(s.Source, nil, err)
	}
	var altered *ir.Table
	if s.command == "ALTER" && s.dialect > 1 && s.exists {
		altered = s.old.Table(s.object)
		if text, err = s.alterWithActions(); err != nil {
			return err
		}
	}
	d := &s.draft
	if d.edited, err = s.state.Compile(s.contract, text); err != nil {
		return s.needed(text, err)
	}
	d.Source, d.extended = text, false
	if d.base == nil || text == d.base.Source && len(d.fills) == 0 {
		return nil
	}
	if altered != nil {
		if err := s.tryKey(altered); err != nil {
			return err
		}
	}
	if s.dialect > 1 {
		d.Source = sqltext.WithoutUnfitMigrations(withoutMigrations(s.contract, text, d.Replaces), d.keyOf)
	}
	if body := d.migration(); body != "" || d.dropsRows {
		d.Source = strings.TrimRight(d.Source, " \n") + fmt.Sprintf("\nMIGRATION FROM %d AS BEGIN%sEND;\n", d.Replaces, cmp.Or(body, " "))
	}
	return s.noteRows()
}

// keyOf returns the columns that an INSERT into a table of the draft has to name.
func (d Draft) keyOf(table string) (names []string) {
	t := d.edited.Table(table)
	for i := 0; t != nil && i < len(t.Key); i++ {
		if c := t.Columns[t.Key[i]]; c.Default == nil && !isComputed(c) {
			names = append(names, c.Name)
		}
	}
	return names
}

// noteRows sets Draft.HasRows.
func (s *ddl) noteRows() error {
	d := &s.draft
	o := ir.FindObject(d.edited, s.kind, s.object)
	if d.HasRows || o == nil || d.edited.Table(o.Table) == nil {
		return nil
	}
	n, err := s.state.CountRows(s.contract, d.edited.Table(o.Table).StoredAs(), 1)
	d.HasRows = n > 0
	return err
}

// needed explains the error of a new source that does not compile.
func (s *ddl) needed(source string, err error) error {
	f := fault.Of(err)
	if f != nil && s.command == "DROP" {
		return fault.New(f.ID, "Drop what uses it first, or deploy a version of the contract without both.",
			"%s %s cannot be dropped, because the rest of contract %s needs it: %w", s.kind, s.object, s.contract, err)
	}
	if f != nil && s.command == "ALTER" && s.dialect > 1 {
		if user := userAt(source, err); user != "" && user != s.kind+" "+s.object {
			return fault.New(f.ID, changeBoth(s.contract), "%s %s cannot be changed like this, because %s would no longer compile: %w", s.kind, s.object, user, err)
		}
	}
	return err
}

func changeBoth(contract string) string {
	return "Change or drop that first. Or change both in the source that aergo contract show " + contract + " prints, and deploy it."
}

// userAt names the declaration of a source in which an error of the compiler lies, or returns "".
func userAt(source string, err error) string {
	place, ok := errors.AsType[*aergosql.Place](err)
	if !ok {
		return ""
	}
	return declarationAt(sqltext.NewEditor("", source), place.Off)
}

// declarationAt names the declaration around an offset, or returns "".
func declarationAt(m *sqltext.Editor, offset int) string {
	for _, d := range m.Declarations() {
		switch {
		case offset < m.Offset(d.From) || offset >= m.Offset(d.To):
		case d.Kind == "rule":
			return "a merge rule"
		case d.Kind == sqltext.ReadRule:
			return "a read rule"
		default:
			return d.Kind + " " + d.Name
		}
	}
	return ""
}

// keptMigrations is how many MIGRATION blocks of earlier versions a statement leaves in the source. The compiler takes 256.
const keptMigrations = 200

// withoutMigrations removes the oldest MIGRATION blocks if there are many, and the block for the active version: that was written for
// another change.
func withoutMigrations(contract, source string, version int64) string {
	m := sqltext.NewPartialEditor(contract, source, func(s sqltext.Section) bool { return s.Kind == "" })
	blocks := slices.DeleteFunc(m.Declarations(), func(d sqltext.Declaration) bool { return d.Kind != "migration" })
	for i, d := range blocks {
		if i < len(blocks)-keptMigrations || m.Val(d.From+2) == fmt.Sprint(version) {
			m.Cut(d.From, d.To)
		}
	}
	return m.Edited()
}

// freeName returns name, or name_2, name_3, … if that is taken.
func freeName(name string, taken func(string) bool) string {
	free := name
	for n := 2; taken(free); n++ {
		suffix := fmt.Sprint("_", n)
		free = name[:min(len(name), aergosql.MaxName-len(suffix))] + suffix
	}
	return free
}
