package compat_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// connectToPort serves a ledger on the SQL port, and connects its owner.
func (s shell) connectToPort(dir string) *pgx.Conn {
	r := must(repo.Open(s.path(dir), repo.Options{}))
	user := pgwire.User{Login: must(token.NewLogin("secret")), Key: owner, May: token.Token{Calls: []string{token.All}}.May}
	port := pgwire.New(pgwire.Options{
		Gateway: gateway.New(gateway.Options{}), Ledger: gateway.Ledger{Repository: r, Producer: owner}, Name: dir,
		Log: slog.New(slog.DiscardHandler), User: func(string) (pgwire.User, bool, error) { return user, true, nil },
	})

	listener := must(net.Listen("tcp", "localhost:0"))
	ended := make(chan error)
	go func() { ended <- port.Serve(s.Context(), listener) }()
	s.Cleanup(func() {
		check(<-ended)
		check(r.Close())
	})

	conn := must(pgx.Connect(s.Context(), fmt.Sprintf("postgres://owner:secret@%s/%s?sslmode=disable", listener.Addr(), dir)))
	s.Cleanup(func() { _ = conn.Close(context.Background()) }) // the server may have closed it
	return conn
}

func TestTheSQLPortReadsALedgerOfEngine1(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	conn := unpack(t).connectToPort("shop")
	for _, x := range []struct{ sql, want string }{
		{"SELECT sku, price FROM shop.item ORDER BY sku", "[[mint 310] [tea 475]]"},
		{"SELECT sum(price * stock)::text, bool_or(sku LIKE 'T%') FROM item", "[[15705 false]]"},
		{"SELECT column_name FROM information_schema.columns WHERE table_name = 'item' AND data_type = 'text' ORDER BY 1", "[[note] [sku]]"},
		{"SELECT count(*) > 0 FROM log()", "[[true]]"},
		{"BEGIN", "[]"},
		{"SELECT stock FROM item WHERE sku = 'tea'", "[[5]]"},
		{"DECLARE c CURSOR FOR SELECT sku FROM item ORDER BY sku", "[]"},
		{"FETCH 1 FROM c", "[[mint]]"},
		{"COMMIT", "[]"},
	} {
		rows, _ := conn.Query(t.Context(), x.sql) // CollectRows returns the error
		got, err := pgx.CollectRows(rows, pgx.CollectableRow.Values)
		if err != nil || fmt.Sprint(got) != x.want {
			t.Errorf("%s: got %v, %v; want %s", x.sql, got, err, x.want)
		}
	}
}
