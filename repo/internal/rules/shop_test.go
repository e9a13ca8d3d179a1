// These tests check the rules that hold for all methods of the library. They find the methods by reflection, so a new
// one must obey each rule, or be listed as an exception. They are outside package repo, whose tests add methods.
package rules_test

import (
	"cmp"
	"context"
	"crypto"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sqldriver"
	"github.com/aergo-git/aergo-git/sync"
)

var ctx = context.Background()

const source = `DIALECT %d;
CREATE TABLE stock (sku TEXT PRIMARY KEY, n INTEGER NOT NULL);
CREATE TABLE doc (id INTEGER PRIMARY KEY, body BLOB, seal BLOB NOT NULL, note TEXT);
CREATE ACTION sell() PUBLIC AS BEGIN UPDATE stock SET n = n - 10; END;
CREATE ACTION put(:seal BLOB, :body BLOB DEFAULT NULL) PUBLIC AS
BEGIN INSERT INTO doc (id, seal, body) VALUES (1, :seal, :body); END;
CREATE ACTION echo(:body BLOB DEFAULT NULL) PUBLIC READONLY RETURNS (body BLOB) AS BEGIN RETURN SELECT :body; END;`

const takeTen = "UPDATE shop.stock SET n = n - 10"

var sell = repo.Call{Contract: "shop", Action: "sell"}

// shop is a ledger in memory with 100 of tea, on main and on the branch trial.
type shop struct {
	*repo.Repository
	t     *testing.T
	key   crypto.Signer
	owner objectstore.Account
}

func newShop(t *testing.T) *shop { return newShopIn(t, 2) }

func newShopIn(t *testing.T, dialect int) *shop {
	key := must(keys.New(nil))
	r := must(repo.InMemory(key, repo.Options{}))
	t.Cleanup(func() { check(r.Close()) })

	must(r.Deploy(ctx, key, "", "shop", fmt.Sprintf(source, dialect)))
	must(r.Exec(ctx, key, "", "INSERT INTO shop.stock VALUES ('tea', 100)"))
	must(r.CreateBranch("trial", "main", key, false))
	return &shop{r, t, key, keys.Account(key)}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func cancelled() context.Context {
	gone, cancel := context.WithCancel(ctx)
	cancel()
	return gone
}

func (s *shop) db(o sqldriver.Options) *sql.DB {
	o.Key = cmp.Or(o.Key, s.key)
	db := sql.OpenDB(sqldriver.Connector(s.Repository, o))
	s.t.Cleanup(func() { check(db.Close()) })
	return db
}

// firstRow closes rows, and returns the first one.
func firstRow(rows *sqlcontract.Rows) []any {
	defer rows.Close()
	if !rows.Next() {
		check(rows.Err())
		return nil
	}
	return rows.Values()
}

func (s *shop) wantRow(what, want, query string, args ...any) {
	s.t.Helper()
	if got := fmt.Sprint(firstRow(must(s.Query(ctx, "main", query, args...)))); got != want {
		s.t.Errorf("%s: %s gives %s, want %s", what, query, got, want)
	}
}

func (s *shop) head(branch string) objectstore.Hash { return must(s.Ledger().Resolve(branch)) }

// refs returns all heads, names and requests of the store.
func (s *shop) refs() string {
	var text strings.Builder
	check(s.Ledger().Store().Refs("", func(name string, value []byte) error {
		return errorOf(fmt.Fprintf(&text, "%s %x\n", name, value))
	}))
	return text.String()
}

// selling returns an open transaction on the current branch that has taken 10 of tea.
func (s *shop) selling() *repo.Transaction {
	tx := must(s.Begin("", s.owner))
	check(must(tx.Query(ctx, s.Repository, takeTen)).Close())
	return tx
}

// method is an exported method with its receiver.
type method struct {
	reflect.Value
	name string
}

func methodsOf(receiver any) (list []method) {
	value := reflect.ValueOf(receiver)
	for i := range value.NumMethod() {
		list = append(list, method{value.Method(i), value.Type().Method(i).Name})
	}
	return list
}

func (m method) isIn(names string) bool { return slices.Contains(strings.Fields(names), m.name) }

func (m method) canFail() bool {
	return slices.Contains(slices.Collect(m.Type().Outs()), reflect.TypeFor[error]())
}

func takes[T any](m method) bool {
	return slices.Contains(slices.Collect(m.Type().Ins()), reflect.TypeFor[T]())
}

// try calls a method, and returns its error. Each parameter takes the first unused value that fits it, from given
// and then from the shop's own, or else its zero value.
func (s *shop) try(m method, given ...any) error {
	statement := must(sqlcontract.ParseCall("CALL shop.sell()"))
	values := append(slices.Clone(given), ctx, s.key, s.owner, s.Repository, sell, statement, io.Discard)

	var args []reflect.Value
	for parameter := range m.Type().Ins() {
		at := slices.IndexFunc(values, func(v any) bool { return reflect.TypeOf(v).AssignableTo(parameter) })
		if at < 0 {
			args = append(args, reflect.Zero(parameter))
			continue
		}
		args = append(args, reflect.ValueOf(values[at]))
		values = slices.Delete(values, at, at+1)
	}

	call := m.Call
	if m.Type().IsVariadic() {
		call = m.CallSlice
	}
	results := call(args)
	err, _ := results[len(results)-1].Interface().(error)
	return err
}

// silentPeer is a replica that never answers.
type silentPeer struct {
	repo.Peer
	asked func()
}

func (p silentPeer) Watch(ctx context.Context, _ func(sync.News)) error {
	p.asked()
	<-ctx.Done()
	return ctx.Err()
}

func (p silentPeer) Fetch(ctx context.Context, _ sync.Request) (sync.Answer, error) {
	return sync.Answer{}, p.Watch(ctx, nil)
}
