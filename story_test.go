package aergo_test

import (
	"context"
	"crypto"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

var ctx = context.Background()

const shopSource = `DIALECT 2;
CREATE TABLE item (
  sku TEXT PRIMARY KEY,
  price DECIMAL(8,2) NOT NULL,
  stock INTEGER NOT NULL CHECK (stock >= 0),
  best_before DATE
);
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC AS
BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  EMIT sold(sku => :sku, n => :n);
END;
ROLE (clerk) MAY WRITE;
`

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(fmt.Errorf("%w (%s)", err, aergo.Hint(err)))
	}
}

func errorOf[T any](_ T, err error) error { return err }

// wantError also checks that the advice is for a program.
func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got the error %v, want %v", err, want)
	}
	if hint := aergo.Hint(err); strings.Contains(hint+err.Error(), "aergo ") && !errors.Is(err, aergo.ErrLocked) {
		t.Errorf("the error %q has the hint %q", err, hint)
	}
}

// files returns a file system from pairs of a name and a content.
func files(pairs ...string) fs.FS {
	all := fstest.MapFS{}
	for i := 0; i < len(pairs); i += 2 {
		all[pairs[i]] = &fstest.MapFile{Data: []byte(pairs[i+1])}
	}
	return all
}

func open(t *testing.T, dir string, o aergo.Options) *aergo.DB {
	db := must(aergo.Open(ctx, dir, o))
	t.Cleanup(func() { check(db.Close()) })
	return db
}

// newShop returns a ledger in memory with ten packets of tea and of rice.
func newShop(t *testing.T) *aergo.DB {
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("shop.sql", shopSource)))
	exec(db, "INSERT INTO shop.item VALUES ('tea', 4.00, 10, '2027-01-01'), ('rice', 2.00, 10, NULL)")
	return db
}

func exec(db *aergo.DB, statement string, args ...any) { must(db.SQL().Exec(statement, args...)) }

func wantValue(t *testing.T, db *sql.DB, want, query string) {
	t.Helper()
	var got string
	check(db.QueryRow(query).Scan(&got))
	if got != want {
		t.Errorf("%s gives %s, want %s", query, got, want)
	}
}

func wantTea(t *testing.T, db *aergo.DB, column, want string) {
	t.Helper()
	wantValue(t, db.SQL(), want, "SELECT "+column+" FROM shop.item WHERE sku = 'tea'")
}

func headOf(db *aergo.DB) string {
	return must(db.Repository().Ledger().Resolve(db.BranchName())).String()
}

// An office serves a shop below a path, beside a page that answers everything else.
type office struct {
	*aergo.DB
	t       *testing.T
	address string

	isDown, losesVerdicts atomic.Bool
	failsAfterNext        atomic.Bool // the network goes down after one more request
}

func newOffice(t *testing.T) *office {
	o := &office{DB: newShop(t), t: t}
	mux := http.NewServeMux()
	mux.Handle("/api/ledger/", o.Handler())
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strings.Repeat("Welcome. ", 10)) })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	o.address = server.URL + "/api/ledger"
	return o
}

// RoundTrip is the network between the office and its clones.
func (o *office) RoundTrip(r *http.Request) (*http.Response, error) {
	if o.isDown.Load() {
		return nil, errors.New("the cable is out")
	}
	if o.failsAfterNext.CompareAndSwap(true, false) {
		o.isDown.Store(true)
	}
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || !o.losesVerdicts.Load() || !strings.HasSuffix(r.URL.Path, "/push") {
		return response, err
	}
	check(response.Write(&strings.Builder{}))
	return nil, errors.New("the response is lost")
}

func (o *office) options(key crypto.Signer) aergo.Options {
	return aergo.Options{Key: key, Remote: o.address, HTTPClient: &http.Client{Transport: o}}
}

// hire returns a new key with some roles.
func (o *office) hire(roles ...aergo.Role) crypto.Signer {
	key := must(keys.New(nil))
	for _, role := range roles {
		check(o.Grant(ctx, keys.PublicLine(key, ""), role))
	}
	return key
}

// van returns the clone of a clerk.
func (o *office) van(resolve func(aergo.Conflict) aergo.Choice) *aergo.DB {
	options := o.options(o.hire(aergo.Writer, "shop.clerk"))
	options.Resolve = resolve
	return open(o.t, "", options)
}

func (o *office) wantSame(clone *aergo.DB) {
	o.t.Helper()
	if headOf(clone) != headOf(o.DB) {
		o.t.Error("the clone has another head than the office")
	}
	must(clone.Repository().Verify(ctx, audit.Options{Full: true}))
}
