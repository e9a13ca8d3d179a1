package sqlcontract

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/aergosql"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/prolly"
	"github.com/aergo-git/aergo-git/internal/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// firstContract is the name of the contract that a CREATE TABLE makes in a ledger without contracts.
const firstContract = "db"

// Reshapes tells whether a statement is one for Reshape.
func Reshapes(sql string) bool {
	s := statementOf("", sql)
	return slices.Contains([]string{"CREATE", "DROP", "ALTER"}, s.Upper(0))
}

// Reshape gives the source of a contract after a statement that shapes tables by hand: CREATE or DROP
// of a TABLE, INDEX, VIEW or TRIGGER, or ALTER TABLE … ADD COLUMN. A deploy puts the source in force.
// The name of the table may begin with its contract. Column types of other databases are replaced
// where no value changes: VARCHAR(20) becomes TEXT with a CHECK of its length. A table that has rows
// is dropped by an empty MIGRATION. The contract is "" if there is nothing to do, as after DROP … IF
// EXISTS.
func (e *Engine) Reshape(state objectstore.Hash, sql string) (contract, source string, err error) {
	s := &reshaping{mender: statementOf("statement", oneSemicolon(sql)), state: prolly.Load(e.nodes, state)}
	s.on = e.oldState(s.state)
	if err := s.read(); err != nil {
		return "", "", inStatement(s.Source, nil, err)
	}
	if s.contract == "" {
		return "", "", nil
	}
	if source, err = s.source(); err != nil {
		return "", "", inStatement(s.Source, nil, err)
	}
	_, err = Compile(s.contract, source)
	return s.contract, source, err
}

func statementOf(name, text string) mender {
	m := mender{Source: aergosql.PlainText(name, text), name: name}
	m.Tokens = aergosql.Split(text)
	return m
}

// reshaping is a parsed statement of Reshape.
type reshaping struct {
	mender
	on    *oldState
	state *prolly.Map

	verb     string // CREATE, DROP or ALTER
	kind     string // table, index, view or trigger
	maybe    bool   // IF EXISTS or IF NOT EXISTS
	at       int    // token of the name
	contract string
	object   string
	old      *Contract // nil: a new contract
}

// read reads the beginning of the statement and finds the contract.
func (s *reshaping) read() error {
	i := 1
	s.verb = s.Upper(0)
	if s.Has(i, "UNIQUE") {
		i++
	}
	s.kind = strings.ToLower(s.Upper(i))
	if !slices.Contains([]string{"table", "index", "view", "trigger"}, s.kind) || s.verb == "ALTER" && s.kind != "table" {
		next := "in the source of a contract you can write everything else: aergo contract show NAME"
		switch s.Upper(i) {
		case "DATABASE", "SCHEMA":
			next = "a ledger is a folder, aergo init DIR, and contracts keep tables apart: CREATE TABLE shop.item (…)"
		case "TEMP", "TEMPORARY":
			next = "no table is temporary; WITH x AS (SELECT …) names rows within a statement"
		case "USER", "ROLE":
			next = "users are keys, aergo key new NAME, and contracts say what they may do: aergo grant"
		case "SEQUENCE":
			next = "take (SELECT coalesce(max(id), 0) + 1 FROM t) for the next number; a merge can give the row another number"
		case "OR":
			next = "DROP it first"
		}
		return s.Fail(codeSyntax, s.Offset(i), next, "%s can be followed by TABLE, INDEX, VIEW or TRIGGER", s.verb)
	}
	if i++; s.verb == "ALTER" && s.Has(i, "ONLY") {
		i++
	}
	for _, words := range [][]string{{"IF", "NOT", "EXISTS"}, {"IF", "EXISTS"}} {
		if s.Has(i, words...) {
			s.replace(i, i+len(words), "")
			s.maybe = true
			i += len(words)
			break
		}
	}
	s.at = i
	if s.Op(i+1, ".") {
		s.contract = aergosql.NameOf(s.Val(i))
		s.replace(i, i+2, "")
		s.at = i + 2
	}
	s.object = aergosql.NameOf(s.Val(s.at))
	if err := s.find(); err != nil || s.contract == "" {
		return err
	}
	old, err := s.on.find(s.contract)
	s.old = old
	return err
}

// find finds the contract of a statement that does not name it.
func (s *reshaping) find() error {
	if s.contract != "" {
		return nil
	}
	list, err := contractsOf(s.state)
	if err != nil {
		return err
	}
	of := s.object // the object that must be there: the table of an index, a view or a trigger
	if s.verb == "CREATE" && s.kind != "table" {
		for i := s.at; i < len(s.Tokens); i++ {
			if word := s.Upper(i); word == "ON" || word == "FROM" {
				of = aergosql.NameOf(s.Val(i + 1))
				break
			}
		}
	}
	var names []string
	for _, info := range list {
		c, err := s.on.find(info.Name)
		if err != nil {
			return err
		}
		if s.verb == "CREATE" && s.kind == "table" || c.hasObject(of) || c.object(s.kind, of) != nil {
			names = append(names, info.Name)
		}
	}
	switch {
	case len(names) == 1:
		s.contract = names[0]
	case len(names) > 1:
		return fault.New("AG0203", fmt.Sprintf("Write %s.%s, for instance.", names[0], s.object), "it is not clear which contract is meant: %s", strings.Join(names, ", "))
	case s.verb == "CREATE" && s.kind == "table":
		s.contract = firstContract
	case !s.maybe || s.verb == "CREATE":
		return noTable(of)
	}
	return nil
}

// source gives the new source.
func (s *reshaping) source() (string, error) {
	var old *Object
	text := dialect + "\n"
	if s.old != nil {
		old, text = s.old.object(s.kind, s.object), s.old.Source
	}
	if s.maybe && (old != nil) == (s.verb == "CREATE") {
		return text, nil
	}
	if s.verb == "CREATE" {
		if s.kind == "table" {
			s.types(0, len(s.Tokens))
			s.options()
		}
		return strings.TrimRight(text, " \n") + "\n" + strings.Trim(s.text(), "; \n") + ";\n", nil
	}
	if old == nil {
		return "", noTable(s.object)
	}
	if s.verb == "DROP" && s.Op(s.at+1, ",") {
		return "", s.Fail(codeSyntax, s.Offset(s.at+1), "write a DROP for each", "DROP takes one %s", s.kind)
	}
	m := statementOf(s.contract, text)
	from, to := m.declared(s.kind, s.object)
	if s.verb == "DROP" {
		m.replace(from, to, "")
		text := strings.TrimRight(m.text(), " \n") + "\n"
		rows, err := s.rows()
		if rows {
			text += fmt.Sprintf("MIGRATION FROM %d AS BEGIN END;\n", s.version())
		}
		return text, err
	}
	add := s.at + 1
	if !s.Has(add, "ADD") {
		return "", s.Fail(codeSchema, s.Offset(add), "write the new version with a MIGRATION, which says what becomes of the rows: docs/how-to/evolve-a-contract.md", "ALTER TABLE can only ADD a COLUMN here")
	}
	if add++; s.Has(add, "COLUMN") {
		add++
	}
	last := len(s.Tokens)
	for last > add && s.Op(last-1, ";") {
		last--
	}
	if last == add {
		return "", s.Fail(codeSyntax, len(s.Text), "as in ALTER TABLE item ADD COLUMN color TEXT", "the column is missing")
	}
	column := statementOf("statement", "("+s.Text[s.Tokens[add].Start:s.Tokens[last-1].End]+")")
	if len(definitions(column.Source, 0, len(column.Tokens))) > 1 {
		return "", s.Fail(codeSyntax, s.Offset(add), "write an ALTER TABLE for each", "ALTER TABLE adds one column")
	}
	column.types(0, len(column.Tokens))
	end := 0 // last token of the last column
	for _, d := range definitions(m.Source, from, to) {
		if !d.constraint {
			end = d.to - 1
		}
	}
	with := column.text()
	m.replace(end, end+1, m.Val(end)+", "+with[1:len(with)-1])
	return m.text(), nil
}

// types replaces the column types of other databases that keep all values.
func (m *mender) types(from, to int) {
	for _, d := range definitions(m.Source, from, to) {
		at := d.from + 1
		here, _ := otherType(m.Upper(at))
		if d.constraint || here == "" || slices.Contains([]string{"SERIAL", "BIGSERIAL", "DECIMAL", "NUMERIC", "NUMBER", "MONEY", "REAL", "FLOAT", "DOUBLE"}, m.Upper(at)) {
			continue // leave it to the compiler's error message
		}
		end := m.typeEnd(at)
		if long := end - 2; strings.Contains(m.Upper(at), "CHAR") && m.Op(end-1, ")") {
			here += " CHECK (length(" + m.Val(d.from) + ") <= " + m.Val(long) + ")"
		}
		m.replace(at, end, here)
	}
}

// options removes MySQL's options, such as ENGINE=InnoDB, after the columns of a CREATE TABLE. They change no
// value.
func (m *mender) options() {
	end, depth := 0, 0
	for i := range m.Tokens {
		switch {
		case m.Op(i, "("):
			depth++
		case m.Op(i, ")"):
			if depth--; depth == 0 {
				end = i + 1
			}
		case depth == 0 && end > 0 && m.Op(i, "="):
			m.replace(end, len(m.Tokens), "")
			return
		}
	}
}

// declared gives the tokens of the statement that creates an object.
func (m *mender) declared(kind, name string) (from, to int) {
	for from < len(m.Tokens) {
		if _, to = m.statement(from); m.Has(from, "CREATE") {
			for i := from + 1; i < from+4; i++ {
				if strings.EqualFold(m.Val(i), kind) && aergosql.NameOf(m.Val(i+1)) == name {
					return from, to
				}
			}
		}
		from = to
	}
	return 0, 0
}

// rows tells whether the table has rows.
func (s *reshaping) rows() (bool, error) {
	if s.kind != "table" {
		return false, nil
	}
	found := errors.New("a row")
	prefix := tablePrefix(s.contract, s.object)
	err := s.state.Scan(prefix, wire.KeyPrefixEnd(prefix), func(_, _ []byte) error { return found })
	if err == found {
		return true, nil
	}
	return false, err
}

func (s *reshaping) version() int64 {
	c, _, _ := currentIn(s.state.Get, s.contract) // its source was read just now
	return c.version
}
