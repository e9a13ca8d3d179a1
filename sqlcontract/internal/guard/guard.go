package guard

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// The comments around inserted text.
const (
	opening = "/*[*/"
	closing = "/*]*/"
)

// maxInserted bounds the bytes that Apply inserts, since each mention of a table repeats its conditions.
const maxInserted = 1 << 20

// Rules are the read rules of a contract for one restricted account.
type Rules struct {
	Contract *ir.Contract
	// Hidden has the tables of which the account does not see everything, each with the rules that hold for the account.
	Hidden map[*ir.Table][]ir.ReadRule
}

// Apply returns statements that see and change only what the rules show. If the text has had rules applied already, they must be the
// same. All errors have the code AG0574.
func (r Rules) Apply(text string) (string, error) {
	if len(r.Hidden) == 0 && len(r.Contract.Uses) == 0 {
		return text, nil
	}
	var guarded strings.Builder
	bare, start, room := Strip(text), 0, maxInserted
	for t := range aergosql.Scan(bare) {
		if bare[t.Start:t.End] != ";" {
			continue
		}
		s := statement{Rules: r, Source: sqltext.NewEditor("", bare[start:t.End]).Source, room: room}
		if err := s.guard(); err != nil {
			return "", err
		}
		s.writeTo(&guarded)
		start, room = t.End, s.room
	}
	if start < len(bare) {
		return "", refuse("", "sign statements that do not end with a semicolon")
	}
	if bare != text && guarded.String() != text {
		return "", fault.New(fault.Restricted, "Run the statements again.", "the statements were prepared for other read rules or roles than hold now")
	}
	return guarded.String(), nil
}

// Strip returns a text without what Apply has inserted. Anybody can write those comments, so never show the result as what was signed.
func Strip(text string) string {
	if !strings.Contains(text, "/*") {
		return text
	}
	var bare strings.Builder
	inserted := false
	for _, t := range aergosql.Lex(text) {
		if word := text[t.Start:t.End]; word == opening || word == closing {
			inserted = word == opening
		} else if !inserted {
			bare.WriteString(word)
		}
	}
	return bare.String()
}

// Deciding returns the names of the tables that the subqueries of the rules read, sorted.
func (r Rules) Deciding() []string {
	var names []string
	for _, rules := range r.Hidden {
		for _, rule := range rules {
			names = append(names, ir.FilterOf(&rule).Tables...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (r Rules) hides(t *ir.Table) bool {
	_, hidden := r.Hidden[t]
	return hidden
}

// The conditions of columns that are visible in all rows, and in none.
const (
	always = "1 = 1"
	never  = "1 = 0"
)

// visible returns the condition for the rows in which the account sees a column of a hidden table.
func (r Rules) visible(t *ir.Table, column int) string {
	var conditions []string
	for _, rule := range r.Hidden[t] {
		if !rule.Covers(t, column) {
			continue
		}
		if rule.Where == "" {
			return always
		}
		conditions = append(conditions, "("+ir.OneLine(rule.Where)+")")
	}
	if len(conditions) > 1 {
		return "(" + strings.Join(conditions, " OR ") + ")"
	}
	return cmp.Or(strings.Join(conditions, ""), never)
}

// refuse returns the error for something that the account cannot do.
func refuse(next, what string, args ...any) error {
	return fault.New(fault.Restricted, cmp.Or(next, "Call an action of the contract instead."), "read rules restrict this account, so it cannot "+what, args...)
}

// statement is one statement, with the insertions so far.
type statement struct {
	Rules
	*aergosql.Source
	sites      sqltype.Sites
	insertions []insertion
	room       int // bytes that may still be inserted
}

type insertion struct {
	offset int
	text   string
}

func (s *statement) guard() (err error) {
	if s.sites, err = sqltype.SitesOf(s.Text); err != nil {
		return refuse("", "sign anything but SELECT, INSERT, UPDATE and DELETE: %v", err)
	}
	if err := cmp.Or(s.checkWords(), s.checkNames()); err != nil {
		return err
	}
	for _, site := range s.sites.Reads {
		if err := s.guardRead(site); err != nil {
			return err
		}
	}
	if s.sites.Target.Name == "" {
		return nil
	}
	return s.guardWrite()
}

// checkWords refuses the clauses that would get around the rules.
func (s *statement) checkWords() error {
	if s.Has(0, "CALL") { // it could run a PRIVATE action, or read what an action has granted and then roll back
		return refuse("Send the CALL by itself, outside a transaction.", "call an action among other statements")
	}
	for i := range s.Tokens {
		switch {
		case s.Has(i, "INDEXED", "BY"), s.Has(i, "NOT", "INDEXED"):
			return refuse("Leave INDEXED out.", "choose an index")
		case s.Op(i, ".") && s.Op(i+2, "."): // it would name the stored table, and not the subquery of its visible cells
			return refuse("Leave the schema out.", "qualify a column with a schema")
		case s.Has(i, "REPLACE", "INTO"), s.Has(i, "UPDATE", "OR", "REPLACE"):
			return refuse("Write INSERT … ON CONFLICT DO UPDATE.", "use REPLACE, which could delete a hidden row")
		}
	}
	return nil
}

// checkNames refuses names that would change the meaning of an inserted condition.
func (s *statement) checkNames() error {
	for _, name := range s.sites.Defined {
		if ir.HasRelation(s.Contract, name) || strings.HasPrefix(name, "json_") {
			return refuse("Choose another name.", "redefine %s in a WITH", name)
		}
	}
	for _, name := range s.sites.Aliases {
		if name == "true" || name == "false" { // SQLite prefers an alias to these constants
			return refuse("Choose another name.", "use %s as an alias", name)
		}
	}
	return nil
}

// wrap inserts texts around a part of the statement. An outer part must be wrapped after the inner ones that end where it ends.
func (s *statement) wrap(start, end int, before, after string) error {
	if s.room -= len(before) + len(after); s.room < 0 {
		return refuse("Split the statements.", "sign statements to which the rules add more than %d bytes", maxInserted)
	}
	s.insertions = append(s.insertions, insertion{start, before}, insertion{end, after})
	return nil
}

func (s *statement) writeTo(b *strings.Builder) {
	slices.SortStableFunc(s.insertions, func(a, b insertion) int { return cmp.Compare(a.offset, b.offset) })
	at := 0
	for _, x := range s.insertions {
		if x.text != "" {
			b.WriteString(s.Text[at:x.offset] + opening + x.text + closing)
			at = x.offset
		}
	}
	b.WriteString(s.Text[at:])
}

// isName reports whether a token may be the name of a table or column.
func isName(t aergosql.Token) bool { return t.Kind == aergosql.Word || t.Kind == aergosql.Quoted }
