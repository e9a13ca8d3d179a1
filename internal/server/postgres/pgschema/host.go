package pgschema

import (
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Host is the session in which statements run. Its answers include the changes of its open transaction.
type Host interface {
	pgsql.Catalog
	// Schemas returns the deployed contracts, and Path the names on the search path. CREATE uses the first of those, which need not exist yet.
	Schemas() ([]*Schema, error)
	Path() []string
	// Alter runs a CREATE, ALTER or DROP of dialect 2 on a contract, after it has checked the right to that.
	Alter(contract, sql string) error
	// Run runs a query or write of dialect 2 with the session's rights, and Exec a statement of PostgreSQL. Both return its rows and the number of written ones.
	Run(sql string, args ...any) (rows [][]any, written int, err error)
	Exec(p pgsql.Parsed) (rows [][]any, written int, err error)
	// Inspect is an [Inspector].
	Inspect(query string) []string
	// MayWrite fails unless the session may write a contract now.
	MayWrite(contract string) error
	// Branch returns where the session is, and its account.
	Branch() (r *repo.Repository, revision string, account objectstore.Account)
	Notice(text string)
	// Validate checks the stored rows against what Alter has changed so far.
	Validate() error
	// OnRollback registers a function that runs if the statement is undone, also with its transaction.
	OnRollback(undo func())
	// AddLabel makes IsNewLabel true until the transaction ends.
	AddLabel(enum *pgvalue.Type, label string)
	// Lock waits until no other transaction writes a contract.
	Lock(contract string) error
	// Postpone is [sqlsession.Session.Postpone].
	Postpone(name string, write func() error) error
	// Timing returns the same value until the transaction ends. HasDeferred is [repo.Transaction.HasDeferred].
	Timing() *Timing
	HasDeferred() bool
	// Counters returns the same value for all sessions of a server.
	Counters() *Counters
}
