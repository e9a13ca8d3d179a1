package pgschema

import (
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/pgsql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// OID returns the OID of an object, which depends only on its kind, such as "relation" or "type", and its names. It is at least 16384, and below 2^31.
func OID(kind string, names ...string) uint32 { panic("todo") }

// Of describes a contract, also one of dialect 1, a system contract or a plain database. It caches its results.
func Of(c *sqlcontract.Contract) (*Schema, error) { panic("todo") }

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
	// MayWrite fails unless the session may write a contract now.
	MayWrite(contract string) error
	// Branch returns where the session is, and its account.
	Branch() (r *repo.Repository, revision string, account objectstore.Account)
	Notice(text string)
}

// Handles reports whether a statement is one for Apply: DDL, COMMENT, TRUNCATE, CREATE TABLE AS or SET CONSTRAINTS.
func Handles(p pgsql.Parsed) bool { panic("todo") }

// Apply runs such a statement, and returns its command tag. The caller has a transaction open, and undoes it after an error.
func Apply(h Host, p pgsql.Parsed) (tag string, err error) { panic("todo") }

// Sequences has what one session knows about sequences.
type Sequences struct{}

// NewSequences returns the state of a new session.
func NewSequences(h Host) *Sequences { panic("todo") }

// Functions returns the overloads of nextval, currval, lastval or setval, or nil. They run inside another statement, so they do not use Run.
func (s *Sequences) Functions(name string) []*pgvalue.Func { panic("todo") }

// Before and After surround each statement with Effects, in its transaction. After writes what the functions have changed.
func (s *Sequences) Before() error { panic("todo") }
func (s *Sequences) After() error  { panic("todo") }

// Inserted notes the last key that an INSERT has generated, for currval.
func (s *Sequences) Inserted(table *pgsql.Relation, key int64) { panic("todo") }

// State returns the row of a sequence.
func (s *Sequences) State(schema string, q *Sequence) (last int64, called bool, err error) {
	panic("todo")
}
