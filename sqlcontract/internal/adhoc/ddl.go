package adhoc

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sqltext"
)

// firstContract is the name of the contract that a CREATE TABLE makes in a ledger without contracts.
const firstContract = "db"

// Reshapes tells whether a statement is one for Reshape.
func Reshapes(sql string) bool {
	s := sqltext.NewEditor("", sql)
	return slices.Contains([]string{"CREATE", "DROP", "ALTER"}, s.Upper(0))
}

// ApplyDDL returns the name and the new source of the contract that a CREATE, DROP or ALTER changes. The name is empty if there is
// nothing to do, as after DROP … IF EXISTS.
func ApplyDDL(state Catalog, sql string) (contract, source string, err error) {
	s := &ddl{Editor: sqltext.NewEditor("statement", terminated(sql)), state: state}
	if err := s.read(); err != nil {
		return "", "", locate(s.Source, nil, err)
	}
	if s.contract == "" {
		return "", "", nil
	}
	if s.old == nil && s.conditional && s.command != "CREATE" {
		return "", "", nil
	}
	if source, err = s.source(); err != nil {
		return "", "", locate(s.Source, nil, err)
	}
	_, err = compiler.Compile(s.contract, source)
	if f := fault.Of(err); f != nil && s.command == "DROP" {
		err = fault.New(f.ID, "Drop what uses it first, or deploy a version of the contract without both.",
			"%s %s cannot be dropped, because the rest of contract %s needs it: %w", s.kind, s.object, s.contract, err)
	}
	return s.contract, source, err
}

// ddl is a parsed CREATE, DROP or ALTER.
type ddl struct {
	*sqltext.Editor
	state Catalog

	command     string // CREATE, DROP or ALTER
	kind        string // table, index, view or trigger
	conditional bool   // IF EXISTS or IF NOT EXISTS
	at          int    // token of the name
	end         int    // token after the semicolon of the first statement
	table       string // of DROP INDEX … ON table, or DROP TRIGGER … ON table
	contract    string
	object      string
	old         *ir.Contract // nil: a new contract
	version     int64        // of old
}

// read reads the beginning of the statement and finds the contract.
func (s *ddl) read() error {
	i := 1
	s.command = s.Upper(0)
	if s.Has(0, "CREATE", "UNIQUE") {
		i++
	}
	s.kind = strings.ToLower(s.Upper(i))
	if !slices.Contains([]string{"table", "index", "view", "trigger"}, s.kind) || s.command == "ALTER" && s.kind != "table" {
		next := "in the source of a contract you can write everything else: aergo contract show NAME"
		switch s.Upper(i) {
		case "DATABASE", "SCHEMA":
			next = "a ledger is a folder, aergo init DIR, and contracts keep tables apart: CREATE TABLE shop.item (…)"
		case "TEMP", "TEMPORARY":
			next = "temporary tables are not supported; WITH x AS (SELECT …) names rows within a statement"
		case "USER", "ROLE":
			next = "users are keys, aergo key new NAME, and contracts say what they may do: aergo grant"
		case "SEQUENCE":
			next = "take (SELECT coalesce(max(id), 0) + 1 FROM t) for the next number; a merge can give the row another number"
		case "OR":
			next = "DROP it first"
		}
		return s.Fail(fault.ContractSyntax, s.Offset(i), next, "%s can be followed by TABLE, INDEX, VIEW or TRIGGER", s.command)
	}
	if i++; s.command == "ALTER" && s.Has(i, "ONLY") {
		i++
	}
	condition := []string{"IF", "EXISTS"}
	if s.command == "CREATE" {
		condition = []string{"IF", "NOT", "EXISTS"}
	}
	if s.conditional = s.Has(i, condition...); s.conditional {
		s.Replace(i, i+len(condition), "")
		i += len(condition)
	}
	s.at = i
	if s.Op(i+1, ".") {
		s.contract = aergosql.NameOf(s.Val(i))
		s.Replace(i, i+2, "")
		s.at = i + 2
	}
	s.object = aergosql.NameOf(s.Val(s.at))
	if err := s.tail(); err != nil {
		return err
	}
	if err := s.find(); err != nil || s.contract == "" {
		return err
	}
	var err error
	s.old, s.version, err = s.state.Contract(s.contract)
	return err
}

// tail checks what follows the name. It does so before anything is looked up, because IF EXISTS and IF NOT EXISTS may end the work
// early. Only a plain CREATE may be followed by more declarations: the compiler reads them all.
func (s *ddl) tail() error {
	if _, s.end = s.Statement(0); s.end < len(s.Tokens) && (s.command != "CREATE" || s.conditional) {
		return s.Fail(fault.ContractSyntax, s.Offset(s.end), "run one statement at a time", "another statement follows the %s", s.command)
	}
	i := s.at + 1
	switch {
	case i >= s.end:
		return s.Fail(fault.ContractSyntax, s.Offset(s.at), "", "the name of the %s is missing", s.kind)
	case s.command == "CREATE" && s.kind == "table" && s.conditional && !s.Op(i, "("):
		return s.Fail(fault.ContractSyntax, s.Offset(i), "", "expected the columns of the table in parentheses")
	case s.command != "DROP":
		return nil
	case s.Op(i, ","):
		return s.Fail(fault.ContractSyntax, s.Offset(i), "write a DROP for each", "DROP takes one %s", s.kind)
	}
	if s.Has(i, "ON") && (s.kind == "index" || s.kind == "trigger") {
		if s.Op(i+2, ".") {
			if named := aergosql.NameOf(s.Val(i + 1)); s.contract == "" || s.contract == named {
				s.contract, i = named, i+2
			}
		}
		s.table, i = aergosql.NameOf(s.Val(i+1)), i+2
	}
	if s.Has(i, "CASCADE") || s.Has(i, "RESTRICT") { // both fail if another object needs this one
		i++
	}
	if i != s.end-1 {
		return s.Fail(fault.ContractSyntax, s.Offset(min(i, s.end-1)), "", "expected the end of the statement after the name of the %s", s.kind)
	}
	return nil
}

// find finds the contract of a statement that does not name it.
func (s *ddl) find() error {
	if s.contract != "" {
		return nil
	}
	list, err := s.state.Names()
	if err != nil {
		return err
	}
	of := s.object // the object that must be there: the table of an index, a view or a trigger
	if s.command == "CREATE" && s.kind != "table" {
		for i := s.at; i < len(s.Tokens); i++ {
			if word := s.Upper(i); word == "ON" || word == "FROM" {
				of = aergosql.NameOf(s.Val(i + 1))
				break
			}
		}
	}
	var names []string
	for _, name := range list {
		c, _, err := s.state.Contract(name)
		if err != nil {
			return err
		}
		if s.command == "CREATE" && s.kind == "table" || ir.HasRelation(c, of) || ir.FindObject(c, s.kind, of) != nil {
			names = append(names, name)
		}
	}
	switch {
	case len(names) == 1:
		s.contract = names[0]
	case len(names) > 1:
		return fault.New(fault.NoSuchEntry, fmt.Sprintf("Write %s.%s, for instance.", names[0], s.object), "it is not clear which contract is meant: %s", strings.Join(names, ", "))
	case s.command == "CREATE" && s.kind == "table":
		s.contract = firstContract
	case !s.conditional || s.command == "CREATE":
		return s.missing(of)
	}
	return nil
}

// missing returns the error for an object that the statement needs.
func (s *ddl) missing(name string) error {
	if s.command == "DROP" && s.kind != "table" {
		return fault.New(fault.NoSuchEntry, "To see what a contract has: aergo contract show NAME", "there is no %s %s", s.kind, name)
	}
	return ir.NoTableError(name)
}

// source gives the new source.
func (s *ddl) source() (string, error) {
	var old *ir.Object
	text := ir.DialectStatement + "\n"
	if s.old != nil {
		old, text = ir.FindObject(s.old, s.kind, s.object), s.old.Source
	}
	if old == nil && s.old != nil && s.command != "CREATE" && (s.kind == "table" || s.kind == "view") && ir.HasRelation(s.old, s.object) {
		return "", s.Fail(fault.InvalidSchema, s.Offset(s.at), "", "%s is not a %s", s.object, s.kind)
	}
	if s.conditional && (old != nil) == (s.command == "CREATE") {
		return text, nil
	}
	if s.command == "CREATE" {
		if s.kind == "table" {
			convertTypes(s.Editor, 0, s.end)
			if err := s.options(); err != nil {
				return "", err
			}
		}
		return strings.TrimRight(text, " \n") + "\n" + strings.Trim(s.Edited(), "; \n") + ";\n", nil
	}
	if old == nil {
		return "", s.missing(s.object)
	}
	if s.table != "" && s.table != old.Table {
		return "", s.Fail(fault.InvalidSchema, s.Offset(s.at), "", "the %s %s belongs to %s, not to %s", s.kind, s.object, old.Table, s.table)
	}
	m := sqltext.NewEditor(s.contract, text)
	from, to := m.Declared(s.kind, s.object)
	if s.command == "DROP" {
		m.Replace(from, to, "")
		for _, o := range s.old.Schema { // indexes and triggers go with their table or view
			if (s.kind == "table" || s.kind == "view") && o.Table == s.object && (o.Type == "index" || o.Type == "trigger") {
				if from, to := m.Declared(o.Type, o.Name); from < to {
					m.Replace(from, to, "")
				}
			}
		}
		text := strings.TrimRight(m.Edited(), " \n") + "\n"
		rows, err := s.rows()
		if rows {
			text += fmt.Sprintf("MIGRATION FROM %d AS BEGIN END;\n", s.version)
		}
		return text, err
	}
	add := s.at + 1
	if !s.Has(add, "ADD") {
		return "", s.Fail(fault.InvalidSchema, s.Offset(add), "write the new version with a MIGRATION, which says what becomes of the rows: docs/how-to/evolve-a-contract.md", "ALTER TABLE can only ADD a COLUMN here")
	}
	if add++; s.Has(add, "COLUMN") {
		add++
	}
	last := len(s.Tokens)
	for last > add && s.Op(last-1, ";") {
		last--
	}
	if last == add {
		return "", s.Fail(fault.ContractSyntax, len(s.Text), "as in ALTER TABLE item ADD COLUMN color TEXT", "the column is missing")
	}
	column := sqltext.NewEditor("statement", "("+s.Text[s.Tokens[add].Start:s.Tokens[last-1].End]+")")
	if len(sqltext.Definitions(column.Source, 0, len(column.Tokens))) > 1 {
		return "", s.Fail(fault.ContractSyntax, s.Offset(add), "write an ALTER TABLE for each", "ALTER TABLE adds one column")
	}
	convertTypes(column, 0, len(column.Tokens))
	end := 0 // last token of the last column
	for _, d := range sqltext.Definitions(m.Source, from, to) {
		if !d.Constraint {
			end = d.To - 1
		}
	}
	with := column.Edited()
	m.Replace(end, end+1, m.Val(end)+", "+with[1:len(with)-1])
	return m.Edited(), nil
}

// convertTypes replaces the column types of other databases that keep all values.
func convertTypes(m *sqltext.Editor, from, to int) {
	for _, d := range sqltext.Definitions(m.Source, from, to) {
		at := d.From + 1
		here, _ := sqltext.ReplacementType(m.Upper(at))
		if d.Constraint || here == "" || slices.Contains([]string{"SERIAL", "BIGSERIAL", "DECIMAL", "NUMERIC", "NUMBER", "MONEY", "REAL", "FLOAT", "DOUBLE"}, m.Upper(at)) {
			continue // leave it to the compiler's error message
		}
		end := m.TypeEnd(at)
		if long := end - 2; strings.Contains(m.Upper(at), "CHAR") && m.Op(end-1, ")") {
			here += " CHECK (length(" + m.Val(d.From) + ") <= " + m.Val(long) + ")"
		}
		m.Replace(at, end, here)
	}
}

// storageOptions are MySQL's table options that change neither a value nor a comparison.
var storageOptions = []string{"ENGINE", "CHARSET", "SET", "COMMENT", "ROW_FORMAT", "KEY_BLOCK_SIZE", "AVG_ROW_LENGTH", "PACK_KEYS", "STATS_PERSISTENT", "CHECKSUM"}

// options removes MySQL's options, such as ENGINE=InnoDB, after the columns of a CREATE TABLE. It refuses those that would have
// an effect, and leaves any other text to the compiler.
func (s *ddl) options() error {
	first := s.at + 1
	for depth := 0; first < s.end; {
		if s.Op(first, "(") {
			depth++
		} else if s.Op(first, ")") {
			depth--
		}
		if first++; depth == 0 {
			break
		}
	}
	for i := first; i < s.end-1; i += 3 {
		for s.Op(i, ",") || s.Has(i, "DEFAULT") || s.Has(i, "CHARACTER") {
			i++
		}
		switch value := strings.ToLower(s.Val(i + 2)); {
		case !s.Op(i+1, "=") || i+2 >= s.end-1:
			return nil
		case s.Has(i, "COLLATE") && strings.HasSuffix(value, "_bin"), slices.Contains(storageOptions, s.Upper(i)):
		default:
			return s.Fail(fault.InvalidSchema, s.Offset(i), "leave it out", "a table cannot have the option %s=%s", s.Val(i), s.Val(i+2))
		}
	}
	if first < s.end-1 {
		s.Replace(first, s.end-1, "")
	}
	return nil
}

// rows tells whether the table has rows.
func (s *ddl) rows() (bool, error) {
	if s.kind != "table" {
		return false, nil
	}
	n, err := s.state.CountRows(s.contract, s.object, 1)
	return n > 0, err
}
