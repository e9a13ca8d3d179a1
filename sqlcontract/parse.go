package sqlcontract

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A parser parses AERGOSQL's own statements by recursive descent and cuts out the SQL between them,
// which SQLite prepares later. It fills the parts of a Contract that do not depend on the schema.
type parser struct {
	*aergosql.Source
	i      int // next token
	system bool

	contract *Contract
	objects  []*object
	pending  []*pending // queries to prepare, in source order
	places   map[any]int
	scope    *scope // of the current action
	depth    int
	count    int // statements of the current action

	current    *Action // current action, or the stand-in for a MIGRATION
	migrating  bool
	migrations map[*Migration][]*pending
}

// object is a CREATE TABLE, INDEX, VIEW or TRIGGER.
type object struct {
	Object
	from, to int    // tokens, without the semicolon
	event    string // of a trigger: INSERT, UPDATE or DELETE

	appendOnly bool     // of a table
	files      []string // columns of the type FILE
}

// pending is a query that SQLite has not prepared yet.
type pending struct {
	q        *Query
	use      queryUse
	action   *Action
	segments []segment
	rows     *rowScope // of a FOR: gets the columns of the query
	refs     []rowRef  // uses of :row.column in the query
}

type queryUse int

const (
	useExpression queryUse = iota // one value
	useStatement                  // a statement; its rows are returned
	useRows                       // rows of a FOR
	useReturn
	useCheck // of an INVARIANT
)

// segment maps a part of a query's SQL to the source.
type segment struct{ sql, src, n int }

// scope has the names visible in one action.
type scope struct {
	vars []string    // parameters and LET variables so far
	rows []*rowScope // parameters ROW OF, then the rows of the surrounding FORs
}

type rowScope struct {
	name    string
	columns []string
	of      *RowOf // of a parameter; nil for a FOR
}

type rowRef struct {
	row    *rowScope
	column string
	off    int
}

// contexts are the values that the executor gives to every action.
var contexts = []string{"@caller", "@contract", "@created", "@height", "@ledger", "@signer", "@time", "@txid"}

func parse(s *aergosql.Source, system bool) (*parser, error) {
	p := &parser{Source: s, system: system, contract: &Contract{Name: s.Name, Source: s.Text}, places: map[any]int{}, migrations: map[*Migration][]*pending{}}
	if !p.is("DIALECT") {
		return nil, p.unexpected("a contract must begin with DIALECT 1;")
	}
	p.i++
	if p.Val(p.i) != "1" {
		return nil, p.Fail(codeLater, p.off(), "write DIALECT 1;", "this program knows only dialect 1")
	}
	p.i++
	p.contract.Dialect = 1
	if err := p.expect(";"); err != nil {
		return nil, err
	}
	for p.i < len(p.Tokens) {
		if err := p.statement(); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// statement parses one statement at the top level.
func (p *parser) statement() error {
	switch w := p.Upper(p.i); w {
	case "CREATE":
		return p.create()
	case "MERGE":
		return p.mergeRule()
	case "INVARIANT":
		return p.invariant()
	case "DIALECT":
		return p.Fail(codeSyntax, p.off(), "", "DIALECT is allowed only once, at the beginning")
	case "USE":
		if p.is("USE", "LEDGER") && p.Op(p.i+3, ";") { // a contract may be called ledger
			return p.useLedger()
		}
		return p.use()
	case "MIGRATION":
		return p.migration()
	case "OWNER":
		return p.ownerMayNot()
	case "ROLE":
		return p.roleMayWrite()
	case "LANGUAGE", "UNION", "REPLAY", "ERASABLE":
		if p.is("LANGUAGE", "EVM") {
			return p.languageEVM()
		}
		return p.later(w)
	case "CALL", "SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "WITH", "VALUES", "REQUIRE", "LET", "IF", "FOR", "EMIT", "RETURN":
		return p.Fail(codeSyntax, p.off(), "write it between BEGIN and END of a CREATE ACTION, or of a CONSTRUCTOR, which runs once at the deploy", "%s is allowed only in an action", w)
	default:
		if why, next := refusedStatement(w); why != "" {
			return p.Fail(codeFence, p.off(), next, "%s is not allowed in a contract: %s", w, why)
		}
		return p.unexpected("expected CREATE, MERGE RULE, INVARIANT, MIGRATION, OWNER MAY NOT, ROLE … MAY WRITE or USE")
	}
}

// later refuses a keyword that is reserved for a later version.
func (p *parser) later(word string) error {
	return p.Fail(codeLater, p.off(), "leave it out", "%s is reserved for a later version of AERGOSQL", word)
}

// refusedStatement says why a contract may not use a statement of SQLite.
func refusedStatement(word string) (why, next string) {
	switch word {
	case "ATTACH", "DETACH":
		return "a contract can use only its own tables", "put tables that belong together into one contract"
	case "PRAGMA":
		return "the settings of SQLite are fixed, and equal on all machines", "leave it out"
	case "BEGIN", "COMMIT", "END", "SAVEPOINT", "RELEASE", "ROLLBACK":
		return "an action is a transaction already", "to undo the action use a REQUIRE that fails"
	case "ALTER", "DROP":
		return "a new version of the contract changes the schema", "change the CREATE statement; a MIGRATION reads the old table as old.NAME and fills the new one with INSERT"
	case "VACUUM", "ANALYZE", "REINDEX":
		return "each machine maintains its own files", "leave it out"
	case "EXPLAIN":
		return "it shows the query plan of SQLite", "use it with aergo query"
	}
	return "", ""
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
		kind = strings.ToLower(w)
	case "UNIQUE":
		p.i++
		if !p.is("INDEX") {
			return p.unexpected("expected INDEX")
		}
		kind = "index"
	case "TEMP", "TEMPORARY":
		return p.Fail(codeFence, p.off(), "use a WITH clause for intermediate results", "temporary tables are not part of the state")
	case "VIRTUAL":
		return p.Fail(codeFence, p.off(), "use a table", "virtual tables keep data outside the state")
	case "ERASABLE", "LANGUAGE":
		return p.later(w)
	default:
		return p.unexpected("expected TABLE, INDEX, VIEW, TRIGGER, FUNCTION or ACTION")
	}
	p.i++
	if p.is("IF", "NOT", "EXISTS") {
		return p.Fail(codeSchema, p.off(), "leave it out", "IF NOT EXISTS has no meaning here, because the source declares the whole schema")
	}
	at := p.i
	name, err := p.schemaName(kind)
	if err != nil {
		return err
	}
	o := &object{Object: Object{Type: kind, Name: name, Table: name}, from: start}
	for _, other := range p.objects {
		if other.Name == name {
			return p.Fail(codeSchema, p.Tokens[at].Start, "choose another name", "there is already a %s %s, in line %d", other.Type, name, p.Line(other.from))
		}
	}
	if err := p.objectEnd(o); err != nil {
		return err
	}
	for i := o.from; i < o.to; i++ {
		if p.Tokens[i].Kind == aergosql.Variable {
			return p.Fail(codeSchema, p.Tokens[i].Start, "only actions have parameters and values such as @caller", "a CREATE %[2]s cannot use the parameter %[1]s", p.Val(i), strings.ToUpper(kind))
		}
	}
	o.SQL = p.counting(o.from, o.to)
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
	name, err := p.name("the " + kind)
	if err != nil {
		return "", err
	}
	switch {
	case strings.HasPrefix(name, "sqlite_"):
		return "", p.Fail(codeSchema, at, "choose another name", "names that begin with sqlite_ belong to SQLite")
	case kind == "table" && IsFeeTable(name): // a coin declares these tables for the engine
	case strings.HasPrefix(name, "aergo_") && (!p.system || name == "aergo_meta"):
		return "", p.Fail(codeSchema, at, "choose another name", "names that begin with aergo_ belong to the system")
	case strings.HasPrefix(name, "json_") || strings.HasPrefix(name, "pragma_"):
		return "", p.Fail(codeSchema, at, "choose another name", "names that begin with json_ or pragma_ belong to functions of SQLite")
	}
	return name, nil
}

// needsQuotes refuses an unquoted keyword as a name. of is the kind of object that is being named.
func (p *parser) needsQuotes(i int, of string) error {
	if word := p.Upper(i); word == "END" || aergosql.ReservedWord(word) {
		return p.Fail(codeSyntax, p.Offset(i), "write "+aergosql.Name(aergosql.Fold(word)), "%s is a keyword, so it needs quotes as the name of %s", p.Val(i), of)
	}
	return nil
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
		return p.Fail(codeSyntax, p.Tokens[o.from].Start, "", "the trigger is not closed by END;")
	}
	to, err := p.until(false, nil)
	if err != nil {
		return err
	}
	o.to = to
	p.i = to
	return p.expect(";")
}

// tableSQL reads the options behind the columns. SQLite gets every table as STRICT, WITHOUT ROWID.
func (p *parser) tableSQL(o *object) error {
	end := o.to - 1
	for end > o.from && !p.Op(end, ")") {
		end--
	}
	if end == o.from {
		return p.Fail(codeSchema, p.Tokens[o.from].Start, "name the columns with their types", "CREATE TABLE needs a list of columns (CREATE TABLE … AS SELECT is none)")
	}
	for _, d := range definitions(p.Source, o.from, o.to) {
		if d.constraint {
			continue
		}
		if p.Upper(d.from+1) == FileType {
			o.files = append(o.files, aergosql.NameOf(p.Val(d.from)))
		}
		if err := p.needsQuotes(d.from, "a column"); err != nil {
			return err
		}
		if _, next := otherType(p.Upper(d.from + 1)); next != "" {
			return p.Fail(codeSchema, p.Tokens[d.from].Start, next, "the column %s has the type %s", p.Val(d.from), p.Val(d.from+1))
		}
	}
	o.SQL = p.fileColumns(o, end) + " STRICT, WITHOUT ROWID"
	at := p.i
	defer func() { p.i = at }()
	for p.i = end + 1; p.i < o.to; {
		switch {
		case p.take("STRICT"), p.take("WITHOUT", "ROWID"):
		case p.take("APPEND", "ONLY"):
			o.appendOnly = true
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
	if o.Type == "table" && tables >= maxTables {
		return p.Fail(codeLimit, p.Tokens[o.from].Start, "split the contract", "more than %d tables", maxTables)
	}
	if o.Type != "table" && others >= maxObjects {
		return p.Fail(codeLimit, p.Tokens[o.from].Start, "split the contract", "more than %d indexes, views and triggers", maxObjects)
	}
	p.objects = append(p.objects, o)
	return nil
}

// Helpers of the parser.

// off gives the offset of the next token, or of the end.
func (p *parser) off() int { return p.Offset(p.i) }

// is tells whether the next tokens are these words.
func (p *parser) is(words ...string) bool { return p.Has(p.i, words...) }

// take moves past the words if they come next.
func (p *parser) take(words ...string) bool {
	if p.is(words...) {
		p.i += len(words)
		return true
	}
	return false
}

// takeOp moves past an operator if it comes next.
func (p *parser) takeOp(x string) bool {
	if p.Op(p.i, x) {
		p.i++
		return true
	}
	return false
}

// expect moves past the words or operators, or fails.
func (p *parser) expect(what ...string) error {
	for _, x := range what {
		if !p.take(x) && !p.takeOp(x) {
			return p.unexpected("expected " + x)
		}
	}
	return nil
}

// unexpected gives an error about the next token.
func (p *parser) unexpected(what string) *fault.Error {
	if p.i >= len(p.Tokens) {
		return p.Fail(codeSyntax, len(p.Text), "", "%s, but the source ends here", what)
	}
	return p.Fail(codeSyntax, p.off(), "", "%s, not %s", what, p.Val(p.i))
}

// name parses a name without quotes and folds it to lower case.
func (p *parser) name(of string) (string, error) {
	if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Word && p.Tokens[p.i].Kind != aergosql.Quoted {
		return "", p.unexpected("expected the name of " + of)
	}
	x := p.Val(p.i)
	if p.Tokens[p.i].Kind == aergosql.Quoted {
		x = x[1 : len(x)-1]
	}
	name, ok := aergosql.PlainName(x)
	if !ok {
		return "", p.Fail(codeSchema, p.off(), "use a-z, 0-9 and _, at most 63 characters", "%s is not a valid name", x)
	}
	p.i++
	return name, nil
}

// ownName parses a name that SQLite does not see: [a-z][a-z0-9_]{0,62}.
func (p *parser) ownName(of string) (string, error) {
	at := p.off()
	n, err := p.name(of)
	if err == nil && n[0] == '_' {
		err = p.Fail(codeSchema, at, "choose another name", "the name %s does not begin with a letter", n)
	}
	return n, err
}

// until finds the end of the SQL that begins at the next token: the first semicolon, or the first
// token outside parentheses and CASE … END for which stop is true. In an action (body) an END there
// is an error.
func (p *parser) until(body bool, stop func(i int) bool) (int, error) {
	depth, cases := 0, 0
	var open [aergosql.MaxParens]int
	for i := p.i; i < len(p.Tokens); i++ {
		t := p.Tokens[i]
		if depth == 0 && cases == 0 {
			if stop != nil && stop(i) || p.Op(i, ";") {
				return i, nil
			}
		}
		switch {
		case t.Kind == aergosql.Word && body:
			switch p.Upper(i) {
			case "CASE":
				cases++
			case "END":
				if cases > 0 {
					cases--
				} else if depth == 0 {
					return 0, p.Fail(codeSyntax, t.Start, "", "expected a semicolon before END")
				}
			}
		case p.Op(i, "("):
			if depth == aergosql.MaxParens {
				return 0, p.Fail(codeLimit, t.Start, "use fewer nested parentheses", "more than %d open parentheses", aergosql.MaxParens)
			}
			open[depth] = i
			depth++
		case p.Op(i, ")"):
			if depth--; depth < 0 {
				return 0, p.Fail(codeSyntax, t.Start, "", "there is one closing parenthesis too many")
			}
		case p.Op(i, ";"):
			if depth > 0 {
				return 0, p.Fail(codeSyntax, p.Tokens[open[depth-1]].Start, "", "a parenthesis is not closed before the next semicolon")
			}
			return 0, p.Fail(codeSyntax, t.Start, "", "a CASE is not closed by END")
		}
	}
	if depth > 0 {
		return 0, p.Fail(codeSyntax, p.Tokens[open[depth-1]].Start, "", "a parenthesis is not closed")
	}
	return 0, p.Fail(codeSyntax, len(p.Text), "", "the source ends here, expected ;")
}

// otherTypes maps column types of other databases to types of AERGOSQL, with advice for the author.
var otherTypes = []struct {
	words      []string
	here, next string
}{
	{[]string{"INT", "BIGINT", "SMALLINT", "TINYINT", "MEDIUMINT", "INT2", "INT4", "INT8"}, "INTEGER", "write INTEGER"},
	{[]string{"SERIAL", "BIGSERIAL"}, "INTEGER", "write INTEGER, and pass the number as an argument: counted numbers would be equal on two branches"},
	{[]string{"BOOL", "BOOLEAN", "BIT"}, "INTEGER", "write INTEGER; true is 1 and false is 0"},
	{[]string{"DECIMAL", "NUMERIC", "NUMBER", "MONEY"}, "INTEGER", "write INTEGER and store the smallest unit: 12.50 is 1250 cents"},
	{[]string{"REAL", "FLOAT", "DOUBLE"}, "INTEGER", "write INTEGER and store the smallest unit: 12.50 is 1250 cents. Machines may round fractions differently"},
	{[]string{"DATE", "DATETIME", "TIMESTAMP", "TIMESTAMPTZ", "TIME"}, "TEXT", "write TEXT, as in '2026-11-01', or INTEGER for milliseconds since 1970, as @time gives them"},
	{[]string{"VARCHAR", "CHAR", "CHARACTER", "NVARCHAR", "NCHAR", "STRING", "CLOB", "LONGTEXT", "MEDIUMTEXT", "TINYTEXT"}, "TEXT", "write TEXT; to limit the length: CHECK (length(name) <= 20)"},
	{[]string{"ENUM"}, "TEXT", "write TEXT; to limit the values: CHECK (state IN ('open', 'paid'))"},
	{[]string{"JSON", "JSONB"}, "TEXT", "write TEXT; to refuse what is no JSON: CHECK (json_valid(data))"},
	{[]string{"UUID", "XML", "INET"}, "TEXT", "write TEXT"},
	{[]string{"BYTEA", "BINARY", "VARBINARY", "LONGBLOB"}, "BLOB", "write BLOB"},
}

// otherType gives the type that replaces another database's type, and advice. Both are "" for an
// unknown word. word must be in upper case.
func otherType(word string) (here, next string) {
	for _, t := range otherTypes {
		if slices.Contains(t.words, word) {
			return t.here, t.next
		}
	}
	return "", ""
}

// isType tells whether a word, in upper case, is a column type here or in other databases.
func isType(word string) bool {
	here, _ := otherType(word)
	return here != "" || word == "INTEGER" || word == "TEXT" || word == "BLOB" || word == FileType
}

// definition is a column or a constraint of a CREATE TABLE: the tokens [from, to).
type definition struct {
	from, to   int
	constraint bool
}

// definitions gives the columns and constraints of a CREATE TABLE between two tokens.
func definitions(s *aergosql.Source, from, to int) []definition {
	var list []definition
	depth, at := 0, 0
	for i := from; i < to; i++ {
		switch {
		case s.Op(i, "("):
			if depth++; depth == 1 {
				at = i + 1
			}
		case s.Op(i, ")"), s.Op(i, ",") && depth == 1:
			if s.Op(i, ")") {
				depth--
			}
			if depth > 1 || depth == 1 && s.Op(i, ")") {
				continue
			}
			if at < i {
				d := definition{from: at, to: i}
				switch s.Upper(at) {
				case "PRIMARY", "UNIQUE", "CHECK", "FOREIGN":
					d.constraint = !isType(s.Upper(at + 1)) // in "check TEXT", check is an unquoted column name
				case "CONSTRAINT":
					d.constraint = true
				}
				list = append(list, d)
			}
			if at = i + 1; depth == 0 {
				return list
			}
		}
	}
	return list
}
