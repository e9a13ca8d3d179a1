package orm

import (
	"context"
	"database/sql"
	"errors"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// ledger is a new ledger with a connection to its plain database. It is verified in full when the test ends.
type ledger struct {
	*testing.T
	repo *repo.Repository
	db   *sql.DB
}

func newLedger(t *testing.T) ledger {
	l := ledger{T: t}
	key, err := keys.New(nil)
	l.ok(err)
	l.repo, err = repo.Init(t.TempDir(), key, repo.Options{})
	l.ok(err)
	l.db = sql.OpenDB(sqldriver.Connector(l.repo, sqldriver.Options{Database: "site", Key: key, Pragmas: "foreign_keys = ON"}))
	t.Cleanup(func() {
		_, err := l.repo.Verify(context.Background(), audit.Options{Full: true})
		l.ok(errors.Join(err, l.db.Close(), l.repo.Close()))
	})
	return l
}

func (l ledger) ok(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// signs checks how many signed transactions work adds.
func (l ledger) signs(want int, work func() error) {
	l.Helper()
	before, err := l.repo.Verify(l.Context(), audit.Options{})
	l.ok(errors.Join(err, work()))
	after, err := l.repo.Verify(l.Context(), audit.Options{})
	l.ok(err)
	if got := after.Transactions - before.Transactions; got != want {
		l.Errorf("%d signed transactions, want %d", got, want)
	}
}

// has checks the one value that a query returns at a revision.
func (l ledger) has(revision, query, want string) {
	l.Helper()
	block, err := l.repo.Ledger().Resolve(revision)
	l.ok(err)
	db := sql.OpenDB(sqldriver.Connector(l.repo, sqldriver.Options{Database: "site", At: block.String()}))
	defer db.Close()
	var got string
	if l.ok(db.QueryRow(query).Scan(&got)); got != want {
		l.Errorf("%s at %s: %q, want %q", query, revision, got, want)
	}
}
