package sqlcontract

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// mostErrors is how many errors of a source Check looks for.
const mostErrors = 20

// Check compiles a source for its author. Compile stops at the first error; Check reports up to 20,
// each with its place and a remedy. Check also refuses code that compiles but can never work: an
// action that nobody can call, an INSERT without a column of the key. A deploy uses Compile only.
//
// After an error Check mends a copy of the source at that place (it replaces a type or removes a
// statement) and compiles the copy. So it does not report errors that only follow from another
// error.
func Check(name, source string) (*Contract, error) {
	m := mender{Source: aergosql.PlainText(name, source), name: name}
	m.Tokens = aergosql.Split(source)
	c, err := Compile(name, source)
	first := err
	for range mostErrors {
		if err == nil {
			break
		}
		var at *aergosql.Place
		f := fault.Of(err)
		if f == nil || !errors.As(err, &at) {
			if len(m.found) == 0 {
				return nil, first
			}
			break
		}
		off := m.original(at.Off)
		m.report(off, f.ID, f.Next, at.What)
		if !m.mend(off, at.What) {
			break
		}
		c, err = Compile(name, m.text())
	}
	if err == nil {
		m.pointless(c)
	}
	if len(m.found) > 0 {
		return nil, m.all()
	}
	return c, nil
}

// A mender finds all errors of a source. Offsets refer to the original source unless a comment says
// otherwise.
type mender struct {
	*aergosql.Source
	name      string
	edits     []edit // in order of place, not overlapping
	noDialect bool   // the source lacks DIALECT 1; and the mended source begins with it
	found     []found
	gone      map[string]bool // names whose declarations were removed
}

type edit struct {
	from, to int
	with     string
}

type found struct {
	off  int
	what string
	*fault.Error
}

const dialect = "DIALECT 1;"

func (m *mender) text() string {
	var b strings.Builder
	at := 0
	if m.noDialect {
		b.WriteString(dialect)
	}
	for _, e := range m.edits {
		b.WriteString(m.Text[at:e.from] + e.with)
		at = e.to
	}
	return b.String() + m.Text[at:]
}

// original converts an offset in the mended source to an offset in the original source.
func (m *mender) original(off int) int {
	if m.noDialect {
		off = max(off-len(dialect), 0)
	}
	for _, e := range m.edits {
		if off < e.from {
			return off
		}
		if off < e.from+len(e.with) {
			return e.from
		}
		off += e.to - e.from - len(e.with)
	}
	return min(off, len(m.Text))
}

// report adds an error, unless it is about a name that was reported already or whose declaration was
// wrong.
func (m *mender) report(off int, code, next, what string) {
	if code == codeUnknown && slices.ContainsFunc(strings.FieldsFunc(what, func(r rune) bool {
		return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
	}), func(word string) bool { return m.gone[word] }) {
		return
	}
	if !slices.ContainsFunc(m.found, func(x found) bool { return x.off == off || code == codeUnknown && x.what == what }) {
		m.found = append(m.found, found{off, what, m.Fail(code, off, next, "%s", what)})
	}
}

func (m *mender) all() error {
	slices.SortStableFunc(m.found, func(a, b found) int { return cmp.Compare(a.off, b.off) })
	if len(m.found) == 1 {
		return m.found[0].Error
	}
	text := "contract " + m.name + " has " + aergosql.Plural(len(m.found), "error")
	for _, f := range m.found {
		text += "\n" + f.What
		if f.Next != "" {
			text += "\n   → " + f.Next
		}
	}
	return fault.New(m.found[0].ID, "", "%s", text)
}

// mend changes the source at an error, as little as possible. It gives false if it has tried every
// change before.
func (m *mender) mend(off int, what string) bool {
	i, exact := slices.BinarySearchFunc(m.Tokens, off, func(t aergosql.Token, off int) int { return t.Start - off })
	before := i - 1
	if !exact {
		i--
	}
	if i < 0 {
		return false
	}
	if strings.HasPrefix(what, "expected ;") || strings.HasPrefix(what, "expected a semicolon") {
		if before >= 0 && m.replace(before, before+1, m.Val(before)+"; ") {
			return true
		}
	}
	from, to := m.statement(i)
	if i == from && i > 0 && m.unended(i-1) {
		return m.replace(i-1, i, "; END;")
	}
	if from == 0 && !m.noDialect {
		if m.noDialect = true; m.Has(0, "DIALECT") {
			return m.replace(from, to, "")
		}
		return true
	}
	if m.Has(from, "CREATE", "TABLE") {
		if m.mendTable(i, from, to) {
			return true
		}
	} else if here, _ := otherType(m.Upper(i)); here != "" && m.replace(i, m.typeEnd(i), here) {
		return true
	} else if !m.Has(from, "CREATE", "TRIGGER") && m.mendStep(i, from, to) {
		return true
	}
	for _, k := range []int{from + 1, from + 2, from + 3} { // CREATE TABLE t, USE a AS b
		m.forget(k)
	}
	return m.replace(from, to, "")
}

func (m *mender) forget(i int) {
	if m.gone == nil {
		m.gone = map[string]bool{}
	}
	if name := aergosql.Fold(strings.Trim(m.Val(i), ":\"`[]")); name != "" {
		m.gone[name] = true
	}
}

// replace replaces tokens by a text. It returns false if the text is there already.
func (m *mender) replace(from, to int, with string) bool {
	e := edit{m.Tokens[from].Start, m.Tokens[to-1].End, with}
	if slices.ContainsFunc(m.edits, func(x edit) bool { return x == e || x.from <= e.from && x.to >= e.to && x.to-x.from > e.to-e.from }) {
		return false
	}
	m.edits = slices.DeleteFunc(m.edits, func(x edit) bool { return x.from >= e.from && x.to <= e.to })
	m.edits = append(m.edits, e)
	slices.SortFunc(m.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	return true
}

// typeEnd returns the token after a type with its length, such as DECIMAL(10, 2) or TIMESTAMP(6) WITHOUT
// TIME ZONE.
func (m *mender) typeEnd(i int) int {
	for i++; m.Has(i, "VARYING") || m.Has(i, "PRECISION"); i++ {
	}
	if m.Op(i, "(") {
		for i < len(m.Tokens) && !m.Op(i, ")") && !m.Op(i, ";") {
			i++
		}
		if m.Op(i, ")") {
			i++
		}
	}
	for slices.Contains([]string{"UNSIGNED", "SIGNED", "ZEROFILL", "WITH", "WITHOUT", "TIME", "ZONE"}, m.Upper(i)) {
		i++
	}
	return i
}

// statement finds the tokens of the outer statement around token i.
func (m *mender) statement(i int) (from, to int) {
	for from < len(m.Tokens) {
		body := m.body(from)
		for to = from; to < len(m.Tokens); to++ {
			if m.Op(to, ";") && (!body || m.Has(to-1, "END") && (m.Op(to-2, ";") || m.Has(to-2, "BEGIN")) || m.Has(to+1, "CREATE")) {
				to++
				break
			}
		}
		if i < to {
			break
		}
		from = to
	}
	return from, to
}

// body tells whether the outer statement that begins at token i has inner ones.
func (m *mender) body(i int) bool {
	if m.Has(i, "CREATE", "ACTION") {
		return true
	}
	if m.Has(i, "CREATE") && slices.Contains([]string{"TABLE", "UNIQUE", "INDEX", "VIEW"}, m.Upper(i+1)) { // begin is a column there
		return false
	}
	for ; i < len(m.Tokens) && !m.Op(i, ";"); i++ {
		if m.Has(i, "BEGIN") {
			return true
		}
	}
	return false
}

// unended tells whether the outer statement that ends at token i lacks its END.
func (m *mender) unended(i int) bool {
	from, _ := m.statement(i)
	return m.body(from) && !m.Has(i-1, "END")
}

// mendTable replaces a type, or removes the part of a column or constraint that causes the error.
func (m *mender) mendTable(i, from, to int) bool {
	list := definitions(m.Source, from, to)
	for _, d := range list {
		switch here, _ := otherType(m.Upper(d.from + 1)); {
		case i < d.from || i >= d.to:
		case d.constraint && (m.Has(d.from, "PRIMARY") || m.Has(d.from+2, "PRIMARY")):
			return m.replace(d.from, d.to, "PRIMARY KEY ("+m.Val(list[0].from)+")")
		case d.constraint:
			return m.replace(d.from, d.to, "CHECK (1)")
		default:
			return here != "" && m.replace(d.from+1, m.typeEnd(d.from+1), here) || m.replace(d.from, d.to, m.column(d))
		}
	}
	if len(list) == 0 || list[0].constraint || slices.ContainsFunc(m.Tokens[from:to], func(t aergosql.Token) bool { return strings.EqualFold(m.Text[t.Start:t.End], "PRIMARY") }) {
		return false
	}
	return m.replace(list[0].from, list[0].to, m.column(list[0])+" PRIMARY KEY")
}

// column returns the definition of a column with its name, type and key only.
func (m *mender) column(d definition) string {
	typ := m.Upper(d.from + 1)
	if here, _ := otherType(typ); here != "" {
		typ = here
	} else if typ != "INTEGER" && typ != "BLOB" {
		typ = "TEXT"
	}
	text := m.Val(d.from) + " " + typ + " NOT NULL"
	for i := d.from; i < d.to; i++ {
		if m.Has(i, "PRIMARY", "KEY") {
			text += " PRIMARY KEY"
		}
	}
	return text
}

// mendStep removes the statement around token i from an action. For an IF it replaces only the
// condition.
func (m *mender) mendStep(i, from, to int) bool {
	begin := slices.IndexFunc(m.Tokens[from:to], func(t aergosql.Token) bool { return strings.EqualFold(m.Text[t.Start:t.End], "BEGIN") }) + from
	if begin < from || i <= begin {
		return false
	}
	if m.Op(i, ";") {
		i--
	}
	starts := []string{"SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "WITH", "VALUES", "REQUIRE", "LET", "EMIT", "RETURN", "CALL", "IF", "ELSEIF"}
	at := i
	for ; at > begin; at-- {
		if before := m.Upper(at - 1); (m.Op(at-1, ";") || before == "BEGIN" || before == "DO" || before == "THEN" || before == "ELSE") && slices.Contains(starts, m.Upper(at)) && !m.Has(at, "UPDATE", "SET") { // of ON CONFLICT

			break
		}
		if m.Op(at-1, ";") {
			return false
		}
	}
	if at <= begin {
		return false
	}
	end, cases := at, 0
	for ; end < to && !m.Op(end, ";"); end++ {
		switch m.Upper(end) {
		case "CASE":
			cases++
		case "END":
			cases--
		case "THEN":
			if cases == 0 && strings.HasSuffix(m.Upper(at), "IF") {
				return i > at && i < end && m.replace(at+1, end, "1")
			}
		}
	}
	if end == to || strings.HasSuffix(m.Upper(at), "IF") {
		return false
	}
	if m.Has(at, "LET") {
		m.forget(at + 1)
	}
	return m.replace(at, end+1, "")
}

// pointless finds code that compiles but can never work.
func (m *mender) pointless(c *Contract) {
	for _, a := range c.Actions {
		if a.Visibility == Private && !a.Constructor {
			m.unused(a)
		}
	}
	trigger := false // an INSERT in a trigger is not reported, because it fails only when it runs
	for i := range m.Tokens {
		if m.Has(i, "CREATE") {
			trigger = m.Has(i+1, "TRIGGER")
		}
		if !trigger && m.Has(i, "INTO") && (m.Has(i-1, "INSERT") || m.Has(i-1, "REPLACE") || m.Has(i-3, "INSERT", "OR")) {
			m.keyless(c.Table(aergosql.NameOf(m.Val(i+1))), i+1)
		}
	}
}

// unused reports an action that is PRIVATE by default and that nothing in the contract uses.
func (m *mender) unused(a *Action) {
	at := -1
	for i := range m.Tokens {
		if aergosql.Fold(m.Val(i)) != a.Name {
			continue
		}
		switch {
		case m.Has(i-2, "CREATE", "ACTION"):
			at = i
			for k := i; k < len(m.Tokens) && !m.Has(k, "BEGIN"); k++ {
				if m.Has(k, "PRIVATE") {
					return // a merge rule may name an explicitly PRIVATE action, or the next version may call it
				}
			}
		case m.Has(i-1, "CALL"), m.Has(i-1, "ACTION"):
			return
		}
	}
	if at >= 0 {
		next := "write before AS who can call it: PUBLIC, OWNER, ROLE (clerk) or PRIVATE"
		m.report(m.Tokens[at].Start, codeSchema, next, "nobody can call the action "+a.Name+": it is PRIVATE, which is the default, and no other action calls it")
	}
}

// keyless reports an INSERT that leaves out a column of the key; i is the token of
// the table's name.
func (m *mender) keyless(t *Table, i int) {
	if t == nil || !m.Op(i+1, "(") && !m.Has(i+1, "DEFAULT") {
		return
	}
	given := map[string]bool{}
	for k := i + 2; m.Op(i+1, "(") && k < len(m.Tokens) && !m.Op(k, ")"); k++ {
		given[aergosql.NameOf(m.Val(k))] = true
	}
	for _, k := range t.Key {
		if col := t.Columns[k]; !given[col.Name] && col.Default == nil && !col.Generated {
			next := "pass " + col.Name + " as an argument"
			if col.Type == "INTEGER" {
				next += ", or count up: (SELECT coalesce(max(" + aergosql.Name(col.Name) + "), 0) + 1 FROM " + aergosql.Name(t.Name) + "); a merge can give the row another number"
			}
			m.report(m.Tokens[i].Start, codeSchema, next, "this INSERT needs a value for "+col.Name+", the key of "+t.Name+": tables do not number their rows")
			return
		}
	}
}
