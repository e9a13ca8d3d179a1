// Package pgclient has the state of one client of the PostgreSQL port, and the rules that hold for every statement: rights, transactions, prepared
// statements, cursors and time limits. Package pgwire speaks the protocol, and a [Dialect] gives statements their meaning.
//
// Only [Client.Interrupt] is safe for concurrent use.
package pgclient

import (
	"cmp"
	"crypto"
	"log/slog"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// User is an account that can log in.
type User struct {
	Login token.Login
	Key   crypto.Signer                       // signs the user's writes
	May   func(contract, action string) error // returns an error if the user may not call the action

	Schema   string // a contract whose tables and rows the user may change, unless the branch is protected; or empty
	RowLocks bool   // see [sqlsession.Target.RowLocks]

	Refusal error // if it is not nil, the user gets it after the password was checked, and no session
}

// Login says who is connected to what.
type Login struct {
	Name    string // of the user
	User    User
	Gate    *gateway.Session
	Process uint32 // the id of Activity

	Activity *activity.Session

	LedgerName string // the database of the main branch
	Place
	first Place // where the client has connected
}

// Place is the revision on which a session works.
type Place struct {
	Database string
	Branch   string // or the id of a block
	Past     bool   // it is a block, which nobody can write
}

// Client is one session.
type Client struct {
	Login
	Peer    Peer
	Dialect Dialect
	Log     *slog.Logger

	ExplainCommit func(error) error // see [sqlsession.Target.ExplainCommit]; the dialect sets it

	Oversized Oversized
	Isolation repo.Isolation // of the next transaction, if the user has row locks

	SQL       sqlsession.Session
	ReadOnly  bool // READ ONLY is the default
	More      bool // further statements may follow the running one before its batch ends
	Committed bool // a statement of this batch has had an effect that no error undoes
	Quiet     bool // the client wants no warnings
	Timeouts  Timeouts

	caller   *gateway.Caller // nil unless the user may only call on the branch
	watch    watch
	memory   memory
	turn     turn
	prepared map[string]*Prepared
	cursors  []*Cursor
	has      *Contracts
	hasFor   lookup
}

// Open admits the user, and finds the revision that a database name stands for.
func (c *Client) Open(l gateway.Ledger, database string) error {
	if c.User.Refusal != nil {
		return c.User.Refusal
	}
	client, err := c.Identity()
	if err != nil {
		return err
	}
	if c.Gate, err = gateway.AttachFor(gateway.Callers, l, client); err != nil {
		return err
	}
	if database == c.Name { // what clients send if nobody has named one
		database = c.LedgerName
	}
	if c.Database = database; database == c.LedgerName {
		database = ""
	}
	c.prepared = map[string]*Prepared{}
	c.memory = memory{work: c.Activity.Memory().Hold(), prepared: c.Activity.Memory().Hold()}
	if c.caller, err = c.Gate.Caller(database); err != nil {
		return err
	} else if c.caller != nil {
		c.Branch = c.caller.Branch
		c.first = c.Place
		return nil
	}
	id, err := c.Gate.View.Ledger().Resolve(database)
	if f := fault.Of(err); database == "postgres" && f != nil && fault.StatusOf(f.ID).SQLState == "3D000" { // where tools look for the other databases
		return c.Open(l, c.LedgerName)
	}
	if err != nil {
		return err
	}
	if rec, err := c.Gate.View.Ledger().Record(database); err == nil {
		c.Branch = string(rec.Name)
	} else { // the past, or a tag
		c.Branch, c.Past = id.String(), true
	}
	c.first = c.Place
	return nil
}

// Renew reads the user's rights again. The session must end if it fails.
func (c *Client) Renew() error {
	client, err := c.Identity()
	if err == nil {
		err = c.Gate.Renew(client)
	}
	if err == nil {
		c.caller, err = c.Gate.Caller(c.Branch)
	}
	return err
}

// Close rolls back the open transaction, and frees what the session holds.
func (c *Client) Close() {
	c.CloseCursors()
	c.Peer.ClosePortals()
	_ = c.SQL.Close() // nothing is left to commit
	c.Dialect.Close()
	c.watch.close()
}

// Warn sends a warning.
func (c *Client) Warn(state, what string) {
	if !c.Quiet {
		c.Peer.Notice("WARNING", state, what)
	}
}

// Target says where the client's statements run.
func (c *Client) Target() sqlsession.Target {
	t := sqlsession.Target{Repository: c.Gate.View, Revision: c.Branch, Account: c.Gate.Account, ReadOnly: c.ReadOnly, More: c.More, Authorize: c.authorize}
	t.Unshared = c.User.Schema != "" // it belongs to an application, which would never revoke an editor's role
	t.RowLocks, t.Isolation = c.User.RowLocks, cmp.Or(c.Isolation, repo.Serializable)
	t.ExplainCommit = c.ExplainCommit
	t.Submit = func(call repo.Call) (repo.Result, error) { return c.Gate.Commit(c.Context(), call) }
	if c.caller != nil {
		t.Caller = c.caller
	}
	if c.Past {
		t.Unwritable = NewError("25006", c.Database+" is an earlier revision, which is read-only", "")
	}
	return t
}

// Identity returns the user as the gateway knows it.
func (c *Client) Identity() (gateway.Client, error) {
	public, err := keys.PublicKey(c.User.Key)
	return gateway.Client{Key: public, Signer: c.User.Key, May: c.may, Activity: c.Activity}, err
}

func (c *Client) may(contract, action string) error {
	err := c.User.May(contract, action)
	if err != nil && c.isOwn(contract) {
		return c.checkUnprotected()
	}
	return err
}

func (c *Client) isOwn(contract string) bool { return contract != "" && contract == c.User.Schema }

// MayAlter fails unless the user may change the tables of a contract.
func (c *Client) MayAlter(contract string) error {
	switch {
	case c.Past:
		return c.Target().Unwritable
	case c.isOwn(contract):
		return cmp.Or(c.Gate.Admit(gateway.Unrestricted, "change tables"), c.checkUnprotected())
	case c.Owns(c.Branch) != nil:
		return NewError("42501", "permission denied for schema "+contract,
			`aergo sql "CREATE TABLE …", or aergo deploy FILE.sql. For an application with its own tables: aergo token new NAME --schema SCHEMA`)
	}
	return nil
}

func (c *Client) checkUnprotected() error {
	rec, err1 := c.Gate.Repository.Ledger().Record(c.Branch)
	state, err2 := c.Gate.Repository.Ledger().DD().Head()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	protection, err := state.Protection(rec.ID)
	if protection != nil {
		return NewError("42501", "permission denied for schema "+c.User.Schema+", because the branch "+c.Branch+" is protected",
			"Work on another branch, and merge it. To let the token write rows here: aergo token edit "+c.Name+" --call '*'")
	}
	return err
}

func (c *Client) authorize(contract string) error {
	err := c.may(contract, ";") // COMMIT signs all statements as one
	if f := fault.Of(err); f != nil {
		return fault.New(f.ID, "Send each statement by itself, with autocommit. Or: "+f.Next, "a transaction or a batch needs the right to write the contract's tables: %w", f)
	}
	return err
}

// Revision returns the revision that the next statement reads.
func (c *Client) Revision() string { return c.SQL.Revision(sqlsession.Target{Revision: c.Branch}) }

// IsReadOnly reports whether the access mode of the next statement is READ ONLY.
func (c *Client) IsReadOnly() bool { return c.SQL.IsReadOnly(c.ReadOnly) }
