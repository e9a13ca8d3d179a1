package pgwire

import (
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

// absent is a ledger that a host does not have.
type absent struct{ Hosted }

func (absent) Name() string                    { return "shop" }
func (absent) User(string) (User, bool, error) { return User{}, false, nil }

// The salt of an unknown user varies as that of a real one: with the ledger, and not with the branch.
func TestSaltOfNobody(t *testing.T) {
	salt := func(s *Server, database string) string {
		here, there := net.Pipe()
		defer here.Close()
		go func() { _ = s.serveConn(t.Context(), there) }()
		client := pgproto3.NewFrontend(here, here)
		var got pgproto3.BackendMessage
		for _, m := range []pgproto3.FrontendMessage{
			&pgproto3.StartupMessage{ProtocolVersion: 3 << 16, Parameters: map[string]string{"user": "reader", "database": database}},
			&pgproto3.SASLInitialResponse{AuthMechanism: "SCRAM-SHA-256", Data: []byte("n,,n=,r=abc")},
		} {
			client.Send(m)
			err := client.Flush()
			if err == nil {
				got, err = client.Receive()
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		_, salt, _ := strings.Cut(string(got.(*pgproto3.AuthenticationSASLContinue).Data), ",s=")
		return salt
	}
	g, log := gateway.New(gateway.Options{}), slog.New(slog.DiscardHandler)
	many, one := New(Options{Gateway: g, Log: log, Host: func(string) Hosted { return absent{} }}), New(Options{Gateway: g, Log: log, User: absent{}.User})
	if a := salt(many, "ann/shop"); a == salt(many, "bob/shop") || a != salt(many, "ann/shop") {
		t.Error("the salt tells which ledgers a host has")
	}
	if salt(one, "main") != salt(one, "next") {
		t.Error("the salt tells which users a ledger has")
	}
}
