package compiler

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// explain turns SQLite's error into an error for people. place maps an offset in the SQL to the
// source; nil means that the SQL is not from the source. If SQLite gives no offset, explain looks
// for the name in the message among the tokens from to to.
func (c *compiler) explain(err error, place func(int) int, from, to int) error {
	off := c.Tokens[from].Start
	var e *sqlite.Error
	stopped := errors.As(err, &e) && e.Primary() == sqlite.CodeInterrupt && c.overWorkLimit()
	if fault.IsLocalFailure(err) && !stopped {
		return fmt.Errorf("compiling contract %s: %w", c.contract.Name, err)
	}
	if e == nil {
		return c.Fail(fault.ContractSyntax, off, "", "%v", err)
	}
	msg, _, _ := strings.Cut(e.Message, " - should this be")
	word := lastName(msg)
	if c.auth.reason != "" {
		word = c.auth.word
	}
	if place != nil && e.Offset >= 0 {
		off = place(e.Offset)
	} else if i := c.findWord(from, to, word); i >= 0 {
		off = c.Tokens[i].Start
	}
	if c.auth.reason != "" {
		return c.Fail(fault.NotDeterministic, off, c.auth.hint, "%s", c.auth.reason)
	}
	switch e.Primary() {
	case sqlite.CodeInterrupt:
		return c.Fail(fault.ContractTooLarge, off, "build views on tables, not on views of views", "it would take too long to compile the contract")
	case sqlite.CodeTooBig:
		return c.Fail(fault.ContractTooLarge, off, "make it smaller", "%s", c.withLimit(msg))
	case sqlite.CodeNoMem: // SQLite's error for a program over its limit
		return c.Fail(fault.ContractTooLarge, off, "split it, and build views on tables rather than on views", "the statement is too large: its program can have about %d instructions", c.limit(maxProgram))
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
		case strings.Contains(msg, " "+ir.OldSchema+".") && c.old != nil:
			known = tableNames(c.old)
			next = "the previous version has the tables " + strings.Join(known, ", ")
		case strings.Contains(msg, " "+ir.OldSchema+"."):
			next = "only a MIGRATION can read the previous version"
		case strings.Contains(msg, ".") && !strings.Contains(msg, "main."):
			next = noPrefix
		}
		return c.Fail(fault.UnknownName, off, next, "no such table: %s%s", word, aergosql.DidYouMean(word, known))
	case has("unknown database"):
		return c.Fail(fault.NotDeterministic, off, "leave it out", noPrefix)
	case has("no such function: "):
		if c.contract.Function(word) != nil {
			return c.Fail(fault.NotDeterministic, off, storeTheResult, "%s", onlyInActions+word)
		}
		if why, next := sqlfunc.Refusal(word); why != sqlfunc.NotListed {
			return c.Fail(fault.NotDeterministic, off, next, "the function %s is not allowed: %s", word, why)
		}
		return c.Fail(fault.UnknownName, off, sqlfunc.ListPage, "%s%s", msg, aergosql.DidYouMean(word, append(sqlfunc.Names(), functionNames(c.contract)...)))
	case has("table sqlite_"):
		return c.Fail(fault.NotDeterministic, off, "only CREATE statements can define the schema", "%s", msg)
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
		return c.Fail(fault.ContractSyntax, off, next, "%s", msg)
	case has("too many", "too large", "too deep", "at most", "overflow", "Recursion limit", "maximum depth"):
		return c.Fail(fault.ContractTooLarge, off, "make it smaller", "%s", c.withLimit(msg))
	case has("PRIMARY KEY missing"):
		return c.Fail(fault.InvalidSchema, off, "add PRIMARY KEY to a column, or PRIMARY KEY (a, b) at the end", "the table has no primary key")
	case has("unknown datatype", "missing datatype"):
		return c.Fail(fault.InvalidSchema, off, "the types are INTEGER, TEXT, BLOB and FILE", "%s", msg)
	case has("foreign key mismatch"):
		return c.Fail(fault.InvalidSchema, off, "refer to its PRIMARY KEY or to UNIQUE columns", "%s", msg)
	}
	return c.Fail(fault.InvalidSchema, off, "", "%s", msg)
}

func (c *compiler) explainColumn(msg, word string, off int) error {
	hint, next := aergosql.DidYouMean(word, c.columnNames()), ""
	isContract := len(c.starts) > 0 // ad-hoc statements do not have the parameters of actions
	switch text := c.quotedText(off); {
	case text != "":
		hint, next = "", "write a text in single quotes: '"+text+"'"
	case word == "rowid" || word == "_rowid_" || word == "oid":
		hint, next = "", "tables have no rowid: use the primary key"
	case isContract && slices.Contains(c.variableNames(), word):
		hint = ", did you mean :" + word + "?"
	case slices.Contains(c.columnNames(), word) && !strings.Contains(msg, "."):
		next = "the value of a row is read with (SELECT " + aergosql.Name(word) + " FROM …)"
	}
	return c.Fail(fault.UnknownName, off, next, "%s%s", msg, hint)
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

// withLimit adds the size of a limit to a message of SQLite that lacks it.
func (c *compiler) withLimit(message string) string {
	for begin, size := range map[string]int{
		"too many columns": c.limit(maxColumns), "too many terms in compound": maxCompound, "too many arguments on function": maxFunctionArgs,
		"too many SQL variables": c.limit(maxArguments), "string or blob too big": c.limit(maxLength),
	} {
		if strings.HasPrefix(message, begin) {
			return fmt.Sprintf("%s: the limit is %d", message, size)
		}
	}
	return message
}
