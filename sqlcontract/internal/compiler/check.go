package compiler

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// maxErrors is how many errors of a source Check looks for.
const maxErrors = 20

// Check is Compile for the author of a source. It reports up to maxErrors errors, and also refuses code that compiles but can
// never work.
//
// After an error Check repairs a copy of the source at that place (it replaces a type or removes a
// statement) and compiles the copy. So it does not report errors that only follow from another
// error.
func Check(name, source string) (*ir.Contract, error) {
	ch := checker{Editor: sqltext.NewEditor(name, source), dialect: aergosql.DialectOf(source)}
	c, err := compile(name, source, options{dialect: ch.dialect, linting: true})
	first := err
	for range maxErrors {
		if err == nil {
			break
		}
		var at *aergosql.Place
		f := fault.Of(err)
		if f == nil || !errors.As(err, &at) {
			if len(ch.found) == 0 {
				return nil, first
			}
			break
		}
		off := ch.OriginalOffset(at.Off)
		ch.report(off, f.ID, f.Next, at.What)
		if !ch.repair(off, at.What) {
			break
		}
		c, err = compile(name, ch.Edited(), options{dialect: ch.dialect, linting: true})
	}
	if err == nil {
		ch.lint(c)
	}
	if len(ch.found) > 0 {
		return nil, ch.all()
	}
	return c, nil
}

// A checker finds all errors of a source. Offsets refer to the original source.
type checker struct {
	*sqltext.Editor
	dialect int
	found   []diagnostic
	removed map[string]bool // names whose declarations were removed
}

// diagnostic is one error of a source.
type diagnostic struct {
	off  int
	what string
	*fault.Error
}

// report adds an error, unless it is about a name that was reported already or whose declaration was
// wrong.
func (ch *checker) report(off int, code, next, what string) {
	if code == fault.UnknownName && slices.ContainsFunc(strings.FieldsFunc(what, func(r rune) bool {
		return r != '_' && !unicode15.IsLetter(r) && !unicode15.IsDigit(r)
	}), func(word string) bool { return ch.removed[word] }) {
		return
	}
	if !slices.ContainsFunc(ch.found, func(x diagnostic) bool { return x.off == off || code == fault.UnknownName && x.what == what }) {
		ch.found = append(ch.found, diagnostic{off, what, ch.Fail(code, off, next, "%s", what)})
	}
}

func (ch *checker) all() error {
	slices.SortStableFunc(ch.found, func(a, b diagnostic) int { return cmp.Compare(a.off, b.off) })
	if len(ch.found) == 1 {
		return ch.found[0].Error
	}
	text := "contract " + ch.Name + " has " + aergosql.Plural(len(ch.found), "error")
	for _, f := range ch.found {
		text += "\n" + f.What
		if f.Next != "" {
			text += "\n   → " + f.Next
		}
	}
	return fault.New(ch.found[0].ID, "", "%s", text)
}

// repair changes the source at an error, as little as possible. It gives false if it has tried every
// change before.
func (ch *checker) repair(off int, what string) bool {
	i, exact := slices.BinarySearchFunc(ch.Tokens, off, func(t aergosql.Token, off int) int { return t.Start - off })
	before := i - 1
	if !exact {
		i--
	}
	if i < 0 {
		return false
	}
	if strings.HasPrefix(what, "expected ;") || strings.HasPrefix(what, "expected a semicolon") {
		if before >= 0 && ch.Replace(before, before+1, ch.Val(before)+"; ") {
			return true
		}
	}
	from, to := ch.Statement(i)
	if i == from && i > 0 && ch.LacksEnd(i-1) {
		return ch.Replace(i-1, i, "; END;")
	}
	if from == 0 && ch.Prefix == "" {
		if ch.Prefix = ir.DialectStatement; ch.Has(0, "DIALECT") {
			return ch.Replace(from, to, "")
		}
		return true
	}
	if ch.Has(from, "CREATE", "TABLE") {
		if ch.repairTable(i, from, to) {
			return true
		}
	} else if here := ch.replacement(i); here != "" && ch.Replace(i, ch.TypeEnd(i), here) {
		return true
	} else if !ch.Has(from, "CREATE", "TRIGGER") && ch.repairBodyStatement(i, from, to) {
		return true
	}
	if ch.Has(from, "READ") { // it declares no name
		return ch.Replace(from, to, "")
	}
	for _, k := range []int{from + 1, from + 2, from + 3} { // CREATE TABLE t, USE a AS b
		ch.markRemoved(k)
	}
	return ch.Replace(from, to, "")
}

// replacement returns the type of dialect 1 that replaces the type of another database at token i, or "".
func (ch *checker) replacement(i int) (here string) {
	if ch.dialect < 2 {
		here, _ = sqltext.ReplacementType(ch.Upper(i))
	}
	return here
}

func (ch *checker) markRemoved(i int) {
	if ch.removed == nil {
		ch.removed = map[string]bool{}
	}
	if name := aergosql.Fold(strings.Trim(ch.Val(i), ":\"`[]")); name != "" {
		ch.removed[name] = true
	}
}

// repairTable replaces a type, or removes the part of a column or constraint that causes the error.
func (ch *checker) repairTable(i, from, to int) bool {
	list := sqltext.Definitions(ch.Source, from, to)
	for _, d := range list {
		switch here := ch.replacement(d.From + 1); {
		case i < d.From || i >= d.To:
		case d.Constraint && (ch.Has(d.From, "PRIMARY") || ch.Has(d.From+2, "PRIMARY")):
			return ch.Replace(d.From, d.To, "PRIMARY KEY ("+ch.Val(list[0].From)+")")
		case d.Constraint:
			return ch.Replace(d.From, d.To, "CHECK (1)")
		default:
			return here != "" && ch.Replace(d.From+1, ch.TypeEnd(d.From+1), here) || ch.Replace(d.From, d.To, ch.column(d))
		}
	}
	if len(list) == 0 || list[0].Constraint || slices.ContainsFunc(ch.Tokens[from:to], func(t aergosql.Token) bool { return unicode15.EqualFold(ch.Text[t.Start:t.End], "PRIMARY") }) {
		return false
	}
	return ch.Replace(list[0].From, list[0].To, ch.column(list[0])+" PRIMARY KEY")
}

// column returns the definition of a column with its name, type and key only.
func (ch *checker) column(d sqltext.Definition) string {
	typ := ch.Upper(d.From + 1)
	if t, _, err := sqltype.ReadType(ch.Source, d.From+1); err == nil && ch.dialect > 1 {
		typ = t.String()
	} else if here := ch.replacement(d.From + 1); here != "" {
		typ = here
	} else if typ != "INTEGER" && typ != "BLOB" {
		typ = "TEXT"
	}
	text := ch.Val(d.From) + " " + typ + " NOT NULL"
	for i := d.From; i < d.To; i++ {
		if ch.Has(i, "PRIMARY", "KEY") {
			text += " PRIMARY KEY"
		}
	}
	return text
}

// repairBodyStatement removes the statement around token i from an action. For an IF it replaces only the
// condition.
func (ch *checker) repairBodyStatement(i, from, to int) bool {
	begin := slices.IndexFunc(ch.Tokens[from:to], func(t aergosql.Token) bool { return unicode15.EqualFold(ch.Text[t.Start:t.End], "BEGIN") }) + from
	if begin < from || i <= begin {
		return false
	}
	if ch.Op(i, ";") {
		i--
	}
	starts := []string{"SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "WITH", "VALUES", "REQUIRE", "LET", "EMIT", "RETURN", "CALL", "IF", "ELSEIF"}
	at := i
	for ; at > begin; at-- {
		if before := ch.Upper(at - 1); (ch.Op(at-1, ";") || before == "BEGIN" || before == "DO" || before == "THEN" || before == "ELSE") && slices.Contains(starts, ch.Upper(at)) && !ch.Has(at, "UPDATE", "SET") { // of ON CONFLICT

			break
		}
		if ch.Op(at-1, ";") {
			return false
		}
	}
	if at <= begin {
		return false
	}
	end, cases := at, 0
	for ; end < to && !ch.Op(end, ";"); end++ {
		switch ch.Upper(end) {
		case "CASE":
			cases++
		case "END":
			cases--
		case "THEN":
			if cases == 0 && strings.HasSuffix(ch.Upper(at), "IF") {
				return i > at && i < end && ch.Replace(at+1, end, "1")
			}
		}
	}
	if end == to || strings.HasSuffix(ch.Upper(at), "IF") {
		return false
	}
	if ch.Has(at, "LET") {
		ch.markRemoved(at + 1)
	}
	return ch.Replace(at, end+1, "")
}

// lint finds code that compiles but can never work.
func (ch *checker) lint(c *ir.Contract) {
	for _, a := range c.Actions {
		if a.Visibility == ir.Private && !a.Constructor {
			ch.unused(a)
		}
	}
	trigger := false // an INSERT in a trigger is not reported, because it fails only when it runs
	for i := range ch.Tokens {
		if ch.Has(i, "CREATE") {
			trigger = ch.Has(i+1, "TRIGGER")
		}
		if !trigger && ch.Has(i, "INTO") && (ch.Has(i-1, "INSERT") || ch.Has(i-1, "REPLACE") || ch.Has(i-3, "INSERT", "OR")) {
			ch.keyless(c.Table(aergosql.NameOf(ch.Val(i+1))), i+1)
		}
	}
}

// unused reports an action that is PRIVATE by default and that nothing in the contract uses.
func (ch *checker) unused(a *ir.Action) {
	at := -1
	for i := range ch.Tokens {
		if aergosql.Fold(ch.Val(i)) != a.Name {
			continue
		}
		switch {
		case ch.Has(i-2, "CREATE", "ACTION"):
			at = i
			for k := i; k < len(ch.Tokens) && !ch.Has(k, "BEGIN"); k++ {
				if ch.Has(k, "PRIVATE") {
					return // a merge rule may name an explicitly PRIVATE action, or the next version may call it
				}
			}
		case ch.Has(i-1, "CALL"), ch.Has(i-1, "ACTION"):
			return
		}
	}
	if at >= 0 {
		next := "write before AS who can call it: PUBLIC, OWNER, ROLE (clerk) or PRIVATE"
		ch.report(ch.Tokens[at].Start, fault.InvalidSchema, next, "nobody can call the action "+a.Name+": it is PRIVATE, which is the default, and no other action calls it")
	}
}

// keyless reports an INSERT that leaves out a column of the key; i is the token of
// the table's name.
func (ch *checker) keyless(t *ir.Table, i int) {
	if t == nil || !ch.Op(i+1, "(") && !ch.Has(i+1, "DEFAULT") {
		return
	}
	given := map[string]bool{}
	for k := i + 2; ch.Op(i+1, "(") && k < len(ch.Tokens) && !ch.Op(k, ")"); k++ {
		given[aergosql.NameOf(ch.Val(k))] = true
	}
	for _, k := range t.Key {
		if col := t.Columns[k]; !given[aergosql.Fold(col.Name)] && col.Default == nil && ir.FillingOf(&col).SQL == "" && !col.Generated {
			next := "pass " + col.Name + " as an argument"
			if col.Type == "INTEGER" {
				next += ", or in DIALECT 2 declare the column GENERATED BY DEFAULT AS IDENTITY"
			}
			ch.report(ch.Tokens[i].Start, fault.InvalidSchema, next, "this INSERT needs a value for "+col.Name+", the key of "+t.Name+": the column does not generate keys")
			return
		}
	}
}
