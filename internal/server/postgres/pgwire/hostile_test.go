package pgwire_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// raw logs in, and returns a function that sends messages, and returns the first answer that is an error, the end of a command or
// a description of rows. It never sends Sync.
func (m *market) raw(user string) func(...pgproto3.FrontendMessage) string {
	c := m.user(user, "market").PgConn()
	_ = c.Conn().SetDeadline(time.Now().Add(time.Minute))
	return func(list ...pgproto3.FrontendMessage) string {
		for _, x := range list {
			c.Frontend().Send(x)
		}
		for err := c.Frontend().Flush(); ; {
			var got pgproto3.BackendMessage
			if err == nil {
				got, err = c.Frontend().Receive()
			}
			switch got := got.(type) {
			case nil:
				return fmt.Sprint(err)
			case *pgproto3.ErrorResponse:
				return got.Code
			case *pgproto3.CommandComplete:
				return string(got.CommandTag)
			case *pgproto3.RowDescription:
				return "columns"
			}
		}
	}
}

// A client that never sends Sync loses its rights like any other.
func TestNoSyncKeepsNoRights(t *testing.T) {
	m := open(t)
	send := m.raw("excel")
	m.is(send(&pgproto3.Parse{Query: "CALL shop.sell('tea', 1)"}, &pgproto3.Bind{}, &pgproto3.Execute{}, &pgproto3.Flush{}), "CALL")
	m.gone.Store("excel", true)
	m.is(send(&pgproto3.Bind{}, &pgproto3.Execute{}, &pgproto3.Flush{}), "28000")
	m.is(one(m.user("view", "market"), "SELECT stock FROM item WHERE sku = 'tea'"), "10") // only Sync would have committed the first call
}

// Nothing that a session holds grows without a limit.
func TestSessionHasLimits(t *testing.T) {
	tier.Slow(t)
	m := open(t)
	c := m.user("view", "market")
	do := func(sql string) string { _, err := c.PgConn().Exec(ctx, sql).ReadAll(); return state(err) }
	m.is(do("DECLARE a CURSOR FOR DECLARE b CURSOR FOR SELECT 1"), "42601")
	m.is(do("DECLARE a CURSOR FOR SELECT * FROM item; DECLARE a CURSOR FOR SELECT * FROM item"), "42P03")

	portals := []pgproto3.FrontendMessage{&pgproto3.Parse{Query: "RESET x"}}
	var prepared []pgproto3.FrontendMessage
	for i := range 100 {
		portals = append(portals, &pgproto3.Bind{DestinationPortal: fmt.Sprint(i)})
		prepared = append(prepared, &pgproto3.Parse{Name: fmt.Sprint(i), Query: "SELECT $65535", ParameterOIDs: slices.Repeat([]uint32{25}, 65535)})
	}
	for _, list := range [][]pgproto3.FrontendMessage{portals, prepared} {
		m.is(m.raw("view")(append(list, &pgproto3.Flush{}, &pgproto3.Query{String: "RESET x"})...), "53200")
	}

	// The server does not keep answers until the client asks for them.
	long := []pgproto3.FrontendMessage{&pgproto3.Parse{Query: "SELECT 1" + strings.Repeat(", 1 AS "+strings.Repeat("a", 60), 800)}, &pgproto3.Bind{}}
	for range 4 {
		long = append(long, &pgproto3.Describe{ObjectType: 'P'})
	}
	m.is(m.raw("view")(long...), "columns")
}
