package aergo_test

import (
	"crypto"
	"database/sql"
	"io"
	"path/filepath"
	"testing"
	"time"

	_ "modernc.org/sqlite"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/workcopy"
)

func writeSQLiteFile(path, statements string) {
	file := must(sql.Open("sqlite", path))
	must(file.Exec(statements))
	check(file.Close())
}

// An interruptedKey runs the functions that it is sent, each before a signature.
type interruptedKey struct {
	crypto.Signer
	interruptions chan func()
}

func (k interruptedKey) Sign(random io.Reader, digest []byte, o crypto.SignerOpts) ([]byte, error) {
	select {
	case interrupt := <-k.interruptions:
		interrupt()
	default:
	}
	return k.Signer.Sign(random, digest, o)
}

func TestSyncWaitsForTheCommitOfAFile(t *testing.T) {
	tier.Slow(t)
	o := newOffice(t)
	must(o.Database("app").Exec("CREATE TABLE note (id INTEGER PRIMARY KEY)"))
	key := interruptedKey{o.hire(aergo.Editor), make(chan func(), 1)}
	van, path := open(t, t.TempDir(), o.options(key)), filepath.Join(t.TempDir(), "app.db")
	must(workcopy.Checkout(ctx, van, "app", path, workcopy.CheckoutOptions{}))
	writeSQLiteFile(path, "INSERT INTO note VALUES (1)")
	must(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{}))

	synced := make(chan error, 1)
	key.interruptions <- func() {
		go func() { synced <- errorOf(van.Sync(ctx)) }()
		time.Sleep(300 * time.Millisecond)
	}
	writeSQLiteFile(path, "INSERT INTO note VALUES (2)")
	must(workcopy.Commit(ctx, van, "app", workcopy.CommitOptions{}))
	check(<-synced)

	must(van.Sync(ctx))
	wantValue(t, o.Database("app"), "1,2", "SELECT group_concat(id) FROM note")
}
