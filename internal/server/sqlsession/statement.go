package sqlsession

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Kind is the class of a statement.
type Kind int

// The kinds of statements.
const (
	Query  Kind = iota // also an unknown statement, for which SQLite reports the syntax error
	Write              // INSERT, REPLACE, UPDATE, DELETE, or a step of an action such as REQUIRE
	Call               // of an action
	Schema             // CREATE, ALTER or DROP
	Begin
	Commit
	Rollback
	Savepoint
	Release
	RollbackTo
	SetTransaction
	SetMessage
)

// HasData reports whether statements of this kind read or write rows. Only these take arguments.
func (k Kind) HasData() bool { return k <= Call }

// Access is the access mode that a statement asks for.
type Access int

// The access modes.
const (
	Unspecified Access = iota
	ReadOnly
	ReadWrite
)

// Statement is a classified statement.
type Statement struct {
	Text    string
	Kind    Kind
	Access  Access // of Begin and SetTransaction
	Name    string // of a savepoint
	Restore func() // of Savepoint: each ROLLBACK TO calls it, unless it is nil

	message string // of SetMessage
	several bool   // a Write of a script has more than one statement
	steps   bool   // it has steps of an action, which may belong together
	locks   bool   // BEGIN IMMEDIATE, or a query FOR UPDATE
	local   bool
}

// Parse classifies one statement. It reads a statement that controls the transaction to its end. The other kinds are read when
// they run.
func Parse(text string) (Statement, error) {
	if strings.HasPrefix(text, "INSERT ") || strings.HasPrefix(text, "UPDATE ") { // these need no tokens, and may have thousands
		return Statement{Text: text, Kind: Write}, nil
	}
	p := newParser(text)
	st := Statement{Text: text}
	switch verb := aergosql.Verb(p.Val); verb {
	case "INSERT", "REPLACE", "UPDATE", "DELETE":
		st.Kind = Write
	case "REQUIRE", "LET", "IF", "ELSE", "ELSEIF", "FOR", "EMIT", "RETURN":
		st.Kind, st.steps = Write, true
	case "CALL":
		st.Kind = Call
	case "CREATE", "ALTER", "DROP":
		st.Kind = Schema
	case "PRAGMA", "ATTACH", "DETACH", "VACUUM", "ANALYZE", "REINDEX":
		return st, fault.New(fault.ReadOnlyQuery, "", "a ledger has no %s statement: it manages its own settings and files", verb)
	case "BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE", "SET":
		if p.Has(0, "END", "IF") || p.Has(0, "END", "FOR") {
			st.Kind = Write
			break
		}
		err := p.control(&st)
		return st, err
	}
	if st.Kind != Query {
		return st, nil
	}
	st.Text, st.locks = CutLocking(text)
	for i := range p.Tokens {
		if strings.HasPrefix(p.Upper(i), "PRAGMA_") && p.Op(i+1, "(") && (p.Has(i-1, "FROM") || p.Has(i-1, "JOIN") || p.Op(i-1, ",")) {
			return st, fault.New(fault.ReadOnlyQuery, "", "a ledger has no pragma functions: the source of a contract declares its tables")
		}
	}
	return st, nil
}

// parser reads the statements that control a transaction, in the forms of SQLite and of PostgreSQL.
type parser struct {
	*aergosql.Source
	at int // the next token
}

func newParser(text string) *parser {
	s := aergosql.PlainText("statement", text)
	s.Tokens = aergosql.Split(text)
	return &parser{Source: s}
}

// take reads these words if they come next.
func (p *parser) take(words ...string) bool {
	if !p.Has(p.at, words...) {
		return false
	}
	p.at += len(words)
	return true
}

// takeOne reads one of these phrases if it comes next.
func (p *parser) takeOne(phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return p.take(strings.Fields(phrase)...) })
}

func (p *parser) control(st *Statement) error {
	verb := p.Upper(0)
	setsMessage, err := p.setMessage(st)
	switch {
	case err != nil:
		return err
	case setsMessage:
	case p.take("BEGIN"):
		st.locks = !p.take("DEFERRED") && p.takeOne("IMMEDIATE", "EXCLUSIVE")
		p.takeOne("TRANSACTION", "WORK")
		st.Kind, st.Access = Begin, p.modes()
	case p.take("START", "TRANSACTION"):
		st.Kind, st.Access = Begin, p.modes()
	case p.take("SET", "TRANSACTION"):
		st.Kind, st.Access = SetTransaction, p.modes()
	case p.take("SAVEPOINT"):
		st.Kind = Savepoint
	case p.takeOne("RELEASE SAVEPOINT", "RELEASE"):
		st.Kind = Release
	case p.takeOne("COMMIT", "END", "ROLLBACK", "ABORT"):
		if st.Kind = Rollback; verb == "COMMIT" || verb == "END" {
			st.Kind = Commit
		}
		p.takeOne("TRANSACTION", "WORK")
		switch {
		case verb == "ROLLBACK" && p.takeOne("TO SAVEPOINT", "TO"):
			st.Kind = RollbackTo
		case p.take("AND", "CHAIN"):
			return fault.New(fault.UnsupportedTransactionControl, verb+"; BEGIN;", "a ledger has no %s AND CHAIN", verb)
		case p.take("PREPARED"):
			return fault.New(fault.UnsupportedTransactionControl, "", "a ledger has no prepared transactions (two-phase commit)")
		default:
			p.take("AND", "NO", "CHAIN")
		}
	case verb == "SET":
		return fault.New(fault.UnsupportedTransactionControl, "", "SET can only be followed by TRANSACTION or %s, because a ledger has no other settings", MessageSetting)
	default:
		return p.Fail(fault.InvalidQuery, p.Offset(1), "", "expected TRANSACTION after START")
	}
	if st.Kind == Savepoint || st.Kind == Release || st.Kind == RollbackTo {
		if p.at >= len(p.Tokens) || !slices.Contains([]aergosql.Kind{aergosql.Word, aergosql.Quoted, aergosql.String}, p.Tokens[p.at].Kind) {
			return p.Fail(fault.InvalidQuery, p.Offset(p.at), "", "expected the name of a savepoint")
		}
		st.Name = aergosql.NameOf(strings.Trim(p.Val(p.at), "'"))
		p.at++
	}
	for p.Op(p.at, ";") {
		p.at++
	}
	if p.at < len(p.Tokens) {
		return p.Fail(fault.InvalidQuery, p.Offset(p.at), "", "%s cannot be followed by %s", verb, p.Val(p.at))
	}
	return nil
}

// modes reads the modes of a transaction. Every transaction is serializable, which satisfies each isolation level.
func (p *parser) modes() (access Access) {
	for {
		switch {
		case p.take("READ", "ONLY"):
			access = ReadOnly
		case p.take("READ", "WRITE"):
			access = ReadWrite
		case p.takeOne("ISOLATION LEVEL SERIALIZABLE", "ISOLATION LEVEL REPEATABLE READ", "ISOLATION LEVEL READ COMMITTED", "ISOLATION LEVEL READ UNCOMMITTED",
			"DEFERRABLE", "NOT DEFERRABLE", "WITH CONSISTENT SNAPSHOT"):
		default:
			return access
		}
		if p.Op(p.at, ",") && p.Upper(p.at+1) != "" {
			p.at++
		}
	}
}

// CutLocking removes FOR UPDATE or FOR SHARE from the end of a query, and reports whether it was there.
func CutLocking(query string) (string, bool) {
	p := newParser(query)
	end := len(p.Tokens)
	for p.Op(end-1, ";") {
		end--
	}
	for start := max(1, end-4); start < end; start++ {
		if p.at = start; p.takeOne("FOR UPDATE", "FOR NO KEY UPDATE", "FOR SHARE", "FOR KEY SHARE") && p.at == end {
			return query[:p.Tokens[start-1].End], true
		}
	}
	return query, false
}
