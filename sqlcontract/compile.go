package sqlcontract

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Error codes of contracts that do not compile. docs/reference/aergosql.md explains them.
const (
	codeSyntax  = aergosql.CodeSyntax
	codeFence   = aergosql.CodeFence
	codeLater   = fault.NotSupportedYet
	codeSchema  = aergosql.CodeSchema
	codeUnknown = fault.UnknownName
	codeLimit   = aergosql.CodeLimit
)

// Compile parses a contract and prepares all its SQL once against an empty database with the
// contract's schema, where a fence refuses forbidden SQL. The result depends on name and source
// only. An error is a *fault.Error that shows the place.
//
// Compiling a contract with a few tables takes about a millisecond. Callers cache the result by
// Code.
func Compile(name, source string) (*Contract, error) {
	return compile(name, source, false)
}

// Format lays out a contract or a file of tests; see aergosql.Format.
func Format(name, text string) (string, error) { return aergosql.Format(name, text) }

// compile is Compile; system allows names that begin with aergo_.
func compile(name, source string, system bool) (done *Contract, err error) {
	if err := checkContractName(name, system); err != nil {
		return nil, err
	}
	s, err := aergosql.NewSource(name, source)
	if err != nil {
		return nil, err
	}
	p, err := parse(s, system)
	if err != nil {
		return nil, err
	}
	p.contract.Code = objectstore.Sum(objectstore.KindCode, []byte(source))
	c := &compiler{parser: p, fence: &fence{schema: true}}
	defer c.close()
	defer func() { err = c.worked(done, err) }()
	for _, step := range []func() error{c.schema, c.checkDML, c.readable, c.functions, c.queries, c.rules, c.limits, c.ownCalls} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return p.contract, nil
}

func checkContractName(name string, system bool) error {
	n, ok := aergosql.PlainName(name)
	if !ok || n != name || name[0] == '_' {
		return fault.New(codeSchema, "begin with a-z, then use a-z, 0-9 and _, at most 63 characters", "%.80q cannot be the name of a contract", name)
	}
	if strings.HasPrefix(name, accountStart) {
		return fault.New(codeSchema, "choose another name", "the name of a contract cannot begin with %s, because accounts begin with these letters", accountStart)
	}
	if IsSystem(name) && !system {
		return fault.New(codeSchema, "choose another name", "contract names that begin with aergo_ belong to the system")
	}
	if name == QuerySchema {
		return fault.New(codeSchema, "choose another name", "%s is the name of the ledger's directory in queries, as in dd.identities", name)
	}
	return nil
}

// compiler has the parser's result and a scratch database for preparing SQL.
type compiler struct {
	*parser
	conn    *sqlite.Conn
	fence   *fence
	steps   uint64 // work so far, without the fence's share
	most    uint64 // limit of work; 0: maxWork
	longest int    // bytes of the longest literal in the schema

	old *Contract // previous version, when preparing a MIGRATION; else nil
}

func (c *compiler) close() {
	if c.conn != nil {
		c.conn.Close() // the database is empty: ignore an error
	}
}

// open creates the empty scratch database.
func (c *compiler) open() (err error) {
	c.close()
	if c.conn, err = sqlite.Open(":memory:", sqlite.Options{}); err != nil {
		return err
	}
	if err := setLimits(c.conn); err != nil {
		return err
	}
	if err := c.conn.SetForeignKeys(true); err != nil {
		return err
	}
	c.conn.SetCompileProgress(1, func() bool {
		c.steps += workStep
		return c.tooMuch()
	})
	c.conn.SetAuthorizer(c.fence.authorize)
	return nil
}

// work estimates the time for compiling so far, see maxWork.
func (c *compiler) work() uint64 { return c.steps + c.fence.names*workName }

// worked records the work in the compiled contract, or in the error.
func (c *compiler) worked(done *Contract, err error) error {
	if err != nil {
		return &refused{err, c.work()}
	}
	done.work = c.work()
	return nil
}

// refused is the error of a source that does not compile, with the work until then.
type refused struct {
	error
	work uint64
}

func (r *refused) Unwrap() error { return r.error }

func (c *compiler) tooMuch() bool { return c.work() > cmp.Or(c.most, maxWork) }

// prepare prepares one statement inside the fence.
func (c *compiler) prepare(sql string) (*sqlite.Stmt, error) {
	c.fence.reset()
	if c.tooMuch() {
		return nil, &sqlite.Error{Code: sqlite.CodeInterrupt}
	}
	s, tail, err := c.conn.Prepare(sql)
	if err == nil && (s == nil || strings.TrimSpace(tail) != "") {
		if s != nil {
			s.Finalize()
		}
		err = errors.New("the text is not exactly one statement")
	}
	if err != nil {
		return nil, err
	}
	if at := c.textAsName(sql); at >= 0 {
		s.Finalize()
		c.fence.deny("", "a name is expected here, not a text", "write the name without quotes")
		return nil, &sqlite.Error{Code: sqlite.CodeAuth, Message: "a text as a name", Offset: at}
	}
	return s, nil
}

// explain turns SQLite's error into an error for people. place maps an offset in the SQL to the
// source; nil means that the SQL is not from the source. If SQLite gives no offset, explain looks
// for the name in the message among the tokens from to to.
func (c *compiler) explain(err error, place func(int) int, from, to int) error {
	off := c.Tokens[from].Start
	var e *sqlite.Error
	stopped := errors.As(err, &e) && e.Primary() == sqlite.CodeInterrupt && c.tooMuch()
	if fault.IsLocalFailure(err) && !stopped {
		return fmt.Errorf("compiling contract %s: %w", c.contract.Name, err)
	}
	if e == nil {
		return c.Fail(codeSyntax, off, "", "%v", err)
	}
	msg, _, _ := strings.Cut(e.Message, " - should this be")
	word := lastName(msg)
	if c.fence.why != "" {
		word = c.fence.word
	}
	if place != nil && e.Offset >= 0 {
		off = place(e.Offset)
	} else if i := c.findWord(from, to, word); i >= 0 {
		off = c.Tokens[i].Start
	}
	if c.fence.why != "" {
		return c.Fail(codeFence, off, c.fence.next, "%s", c.fence.why)
	}
	switch e.Primary() {
	case sqlite.CodeInterrupt:
		return c.Fail(codeLimit, off, "build views on tables, not on views of views", "it would take too long to compile the contract")
	case sqlite.CodeTooBig:
		return c.Fail(codeLimit, off, "make it smaller", "%s", withLimit(msg))
	case sqlite.CodeNoMem: // SQLite's error for a program over its limit
		return c.Fail(codeLimit, off, "split it, and build views on tables rather than on views", "the statement is too large: its program can have about %d instructions", maxProgram)
	}
	return c.explainMessage(msg, word, off)
}

// findWord gives the first of the tokens that is the given name, or -1.
func (c *compiler) findWord(from, to int, word string) int {
	for i := from; i < to && word != ""; i++ {
		if k := c.Tokens[i].Kind; (k == aergosql.Word || k == aergosql.Quoted) && aergosql.NameOf(c.Val(i)) == word {
			return i
		}
	}
	return -1
}

// explainMessage sorts SQLite's messages under our codes, with advice.
func (c *compiler) explainMessage(msg, word string, off int) error {
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(msg, p) })
	}
	const noPrefix = "a contract can read only its own tables, and writes them without a prefix"
	switch {
	case has("no such column: ", "has no column named "):
		return c.explainColumn(msg, word, off)
	case has("no such table: "):
		next, known := "", c.tableNames()
		switch {
		case strings.Contains(msg, " "+oldSchema+".") && c.old != nil:
			known = tableNames(c.old)
			next = "the previous version has the tables " + strings.Join(known, ", ")
		case strings.Contains(msg, " "+oldSchema+"."):
			next = "only a MIGRATION can read the previous version"
		case strings.Contains(msg, ".") && !strings.Contains(msg, "main."):
			next = noPrefix
		}
		return c.Fail(codeUnknown, off, next, "no such table: %s%s", word, aergosql.DidYouMean(word, known))
	case has("unknown database"):
		return c.Fail(codeFence, off, "leave it out", noPrefix)
	case has("no such function: "):
		if c.contract.Function(word) != nil {
			return c.Fail(codeFence, off, storeTheResult, "%s", onlyInActions+word)
		}
		if why, next := sqlfunc.Refusal(word); why != sqlfunc.NotListed {
			return c.Fail(codeFence, off, next, "the function %s is not allowed: %s", word, why)
		}
		return c.Fail(codeUnknown, off, sqlfunc.ListPage, "%s%s", msg, aergosql.DidYouMean(word, append(sqlfunc.Names(), c.contract.functionNames()...)))
	case has("table sqlite_"):
		return c.Fail(codeFence, off, "only CREATE statements can define the schema", "%s", msg)
	case has("syntax error", "incomplete input", "unrecognized token"):
		next := ""
		if defaultCall.MatchString(c.Text[:off]) {
			next = "a DEFAULT is a constant; let the action give the value, such as @time"
		}
		if _, word, _ := strings.Cut(msg, `near "`); word != "" {
			word, _, _ = strings.Cut(aergosql.Fold(word), `"`)
			if aergosql.ReservedWord(word) && slices.ContainsFunc(c.Tokens, func(t aergosql.Token) bool {
				return t.Kind == aergosql.Quoted && aergosql.NameOf(c.Text[t.Start:t.End]) == word
			}) {
				next = "the name needs quotes: " + aergosql.Name(word)
			}
		}
		return c.Fail(codeSyntax, off, next, "%s", msg)
	case has("too many", "too large", "too deep", "at most", "overflow", "Recursion limit", "maximum depth"):
		return c.Fail(codeLimit, off, "make it smaller", "%s", withLimit(msg))
	case has("PRIMARY KEY missing"):
		return c.Fail(codeSchema, off, "add PRIMARY KEY to a column, or PRIMARY KEY (a, b) at the end", "the table has no primary key")
	case has("unknown datatype", "missing datatype"):
		return c.Fail(codeSchema, off, "the types are INTEGER, TEXT, BLOB and FILE", "%s", msg)
	case has("foreign key mismatch"):
		return c.Fail(codeSchema, off, "refer to its PRIMARY KEY or to UNIQUE columns", "%s", msg)
	}
	return c.Fail(codeSchema, off, "", "%s", msg)
}

func (c *compiler) explainColumn(msg, word string, off int) error {
	hint, next := aergosql.DidYouMean(word, c.columnNames()), ""
	switch text := c.quotedText(off); {
	case text != "":
		hint, next = "", "write a text in single quotes: '"+text+"'"
	case word == "rowid" || word == "_rowid_" || word == "oid":
		hint, next = "", "tables have no rowid: use the primary key"
	case slices.Contains(c.variableNames(), word):
		hint = ", did you mean :" + word + "?"
	case slices.Contains(c.columnNames(), word) && !strings.Contains(msg, "."):
		next = "the value of a row is read with (SELECT " + aergosql.Name(word) + " FROM …)"
	}
	return c.Fail(codeUnknown, off, next, "%s%s", msg, hint)
}

// defaultCall matches the source before the parenthesis of DEFAULT now().
var defaultCall = regexp.MustCompile(`(?i)\bdefault\s+\w+\s*$`)

// lastName returns the last name in a message of SQLite, in lower case: "no such column: new.prise"
// gives prise.
func lastName(msg string) string {
	if i := strings.LastIndexByte(msg, ' '); i >= 0 {
		msg = msg[i+1:]
	}
	msg = aergosql.Fold(strings.Trim(msg, "\"'():"))
	if i := strings.LastIndexByte(msg, '.'); i >= 0 {
		msg = msg[i+1:]
	}
	return msg
}

func (c *compiler) columnNames() []string {
	var names []string
	tables := c.contract.Tables
	if c.old != nil {
		tables = slices.Concat(tables, c.old.Tables)
	}
	for _, t := range tables {
		for _, col := range t.Columns {
			names = append(names, col.Name)
		}
	}
	return names
}

func (c *compiler) tableNames() []string {
	var names []string
	for _, o := range c.objects {
		if o.Type == "table" || o.Type == "view" {
			names = append(names, o.Name)
		}
	}
	return names
}

// variableNames returns the parameters of all actions, for a hint.
func (c *compiler) variableNames() []string {
	var names []string
	for _, a := range c.contract.Actions {
		for _, x := range a.Params {
			names = append(names, x.Name)
		}
	}
	return names
}

// quotedText returns the text inside a double-quoted token at off, or "".
func (c *compiler) quotedText(off int) string {
	for i, t := range c.Tokens {
		if t.Start == off && t.Kind == aergosql.Quoted {
			x := c.Val(i)
			return x[1 : len(x)-1]
		}
	}
	return ""
}
