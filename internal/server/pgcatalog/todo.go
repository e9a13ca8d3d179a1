// Package pgcatalog has PostgreSQL's system catalogs for the schemas of a ledger, and the functions that read them.
package pgcatalog

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/pgsql"
)

// Host is the session that a catalog describes.
type Host interface {
	pgschema.Host
	User() string
	// Databases returns the session's database first, and then the other branches.
	Databases() ([]string, error)
	Settings() map[string]string
	Sequences() *pgschema.Sequences
}

// Catalog is the session's own database. It fills a table when a statement first reads it, and again after the schemas have changed.
type Catalog struct{}

// New returns a catalog, which opens nothing until it is used.
func New(h Host) *Catalog { panic("todo") }

// Close frees it.
func (c *Catalog) Close() error { panic("todo") }

// Relation returns a table of pg_catalog, also for an empty schema, one of information_schema, or a sequence. It returns nil if PostgreSQL has no such relation.
func (c *Catalog) Relation(schema, name string) (*pgsql.Relation, error) { panic("todo") }

// Functions, Lookup and NameOf are those of pgsql.Catalog. The functions include version, current_user, current_database and current_schema(s). They can also run inside a statement on the ledger.
func (c *Catalog) Functions(name string) []*pgvalue.Func                  { panic("todo") }
func (c *Catalog) Lookup(alias *pgvalue.Type, name string) (int64, error) { panic("todo") }
func (c *Catalog) NameOf(alias *pgvalue.Type, oid int64) (string, error)  { panic("todo") }

// Query runs a Local statement with the results of its Bind. now is the time of the transaction. Several results can be open at once.
func (c *Catalog) Query(ctx context.Context, s *pgsql.Statement, args []any, now time.Time) (Rows, error) {
	panic("todo")
}

// Rows gives rows of SQL values, and then nil.
type Rows interface {
	Next() ([]any, error)
	Close() error
}
