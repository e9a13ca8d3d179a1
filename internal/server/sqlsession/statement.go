package sqlsession

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/repo"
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

	At *Snapshot // of Query: what it reads, unless that is nil

	Isolation repo.Isolation // of Begin and SetTransaction, for Target.RowLocks; zero if it is not specified

	message string // of SetMessage
	several bool   // a Write of a script has more than one statement
	steps   bool   // it has steps of an action, which may belong together
	locks   bool   // BEGIN IMMEDIATE, or a query FOR UPDATE
	local   bool

	locking       string // the text with its locking clauses, if it has some
	avoidsWaiting bool   // one of them has NOWAIT or SKIP LOCKED
}

// Parse classifies one statement. It reads a statement that controls the transaction to its end. The other kinds are read when
// they run.
func Parse(text string) (Statement, error) {
	if strings.HasPrefix(text, "INSERT ") || strings.HasPrefix(text, "UPDATE ") { // these need no tokens, and may have thousands
		return Statement{Text: text, Kind: Write}.withoutLocking(), nil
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
	if st.Kind == Query || st.Kind == Write && !st.steps {
		st = st.withoutLocking()
	}
	if st.Kind != Query {
		return st, nil
	}
	for i := range p.Tokens {
		if strings.HasPrefix(p.Upper(i), "PRAGMA_") && p.Op(i+1, "(") && (p.Has(i-1, "FROM") || p.Has(i-1, "JOIN") || p.Op(i-1, ",")) {
			return st, fault.New(fault.ReadOnlyQuery, "", "a ledger has no pragma functions: the source of a contract declares its tables")
		}
	}
	return st, nil
}

// parser reads the statements that control a transaction, in the forms of SQLite and of PostgreSQL.
type parser struct{ *sqltext.Cursor }

func newParser(text string) parser { return parser{sqltext.NewCursor("statement", text)} }

func (p parser) control(st *Statement) error {
	verb := p.Upper(0)
	setsMessage, err := p.setMessage(st)
	switch {
	case err != nil:
		return err
	case setsMessage:
	case p.Take("BEGIN"):
		st.locks = !p.Take("DEFERRED") && p.TakeOne("IMMEDIATE", "EXCLUSIVE")
		p.TakeOne("TRANSACTION", "WORK")
		st.Kind = Begin
		p.modes(st)
	case p.Take("START", "TRANSACTION"):
		st.Kind = Begin
		p.modes(st)
	case p.Take("SET", "TRANSACTION"):
		st.Kind = SetTransaction
		p.modes(st)
	case p.Take("SAVEPOINT"):
		st.Kind = Savepoint
	case p.TakeOne("RELEASE SAVEPOINT", "RELEASE"):
		st.Kind = Release
	case p.TakeOne("COMMIT", "END", "ROLLBACK", "ABORT"):
		if st.Kind = Rollback; verb == "COMMIT" || verb == "END" {
			st.Kind = Commit
		}
		p.TakeOne("TRANSACTION", "WORK")
		switch {
		case verb == "ROLLBACK" && p.TakeOne("TO SAVEPOINT", "TO"):
			st.Kind = RollbackTo
		case p.Take("AND", "CHAIN"):
			return fault.New(fault.UnsupportedTransactionControl, verb+"; BEGIN;", "a ledger has no %s AND CHAIN", verb)
		case p.Take("PREPARED"):
			return fault.New(fault.UnsupportedTransactionControl, "", "a ledger has no prepared transactions (two-phase commit)")
		default:
			p.Take("AND", "NO", "CHAIN")
		}
	case verb == "SET":
		return fault.New(fault.UnsupportedTransactionControl, "", "SET can only be followed by TRANSACTION or %s, because a ledger has no other settings", MessageSetting)
	default:
		return p.Fail(fault.InvalidQuery, p.Offset(1), "", "expected TRANSACTION after START")
	}
	if st.Kind == Savepoint || st.Kind == Release || st.Kind == RollbackTo {
		name := p.TakeKind(aergosql.Word, aergosql.Quoted, aergosql.String)
		if name == "" {
			return p.Fail(fault.InvalidQuery, p.Offset(p.Next), "", "expected the name of a savepoint")
		}
		st.Name = aergosql.NameOf(strings.Trim(name, "'"))
	}
	for p.Sees(";") {
		p.Next++
	}
	if !p.AtEnd() {
		return p.Fail(fault.InvalidQuery, p.Offset(p.Next), "", "%s cannot be followed by %s", verb, p.Val(p.Next))
	}
	return nil
}

// modes reads the modes of a transaction.
func (p parser) modes(st *Statement) {
	for {
		switch {
		case p.Take("READ", "ONLY"):
			st.Access = ReadOnly
		case p.Take("READ", "WRITE"):
			st.Access = ReadWrite
		case p.TakeOne("ISOLATION LEVEL SERIALIZABLE"):
			st.Isolation = repo.Serializable
		case p.TakeOne("ISOLATION LEVEL REPEATABLE READ"):
			st.Isolation = repo.RepeatableRead
		case p.TakeOne("ISOLATION LEVEL READ COMMITTED", "ISOLATION LEVEL READ UNCOMMITTED"):
			st.Isolation = repo.ReadCommitted
		case p.TakeOne("DEFERRABLE", "NOT DEFERRABLE", "WITH CONSISTENT SNAPSHOT"):
		default:
			return
		}
		if p.Sees(",") && p.Upper(p.Next+1) != "" {
			p.Next++
		}
	}
}
