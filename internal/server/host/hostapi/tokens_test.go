package hostapi

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
)

func TestHostChecksTheSettingsOfTokens(t *testing.T) {
	const place = "acme/shop"
	h, err := tenant.Open(t.TempDir(), tenant.Settings{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	h.Key = keyOf("host")
	admin := caller{New(h), t.Context(), publicOf("ann")}

	hash, sell := []byte("the hash of a secret"), []string{"shop.sell"}
	for i, c := range []struct {
		what  string
		token token.Token
		valid bool
	}{
		{"no settings", token.Token{Hash: hash}, true},
		{"stored with SQLite's semantics", token.Token{Hash: hash, Semantics: "sqlite"}, true},
		{"revoked, with unknown locking", token.Token{Locking: "tables"}, true},
		{"row locks", token.Token{Hash: hash, Locking: "rows"}, true},
		{"unknown locking", token.Token{Hash: hash, Locking: "tables"}, false},
		{"a sender without a valid key", token.Token{Hash: hash, Sender: "secret"}, false},
		{"no reading, and an action", token.Token{Hash: hash, NoRead: true, Calls: sell}, true},
		{"no reading, and all actions", token.Token{Hash: hash, NoRead: true, Calls: []string{token.All}}, true},
		{"no reading, and no action", token.Token{Hash: hash, NoRead: true}, false},
		{"no reading, and not finished", token.Token{NoRead: true}, true},
		{"no reading, and SQL", token.Token{Hash: hash, NoRead: true, Calls: []string{"shop.*"}}, false},
		{"no reading, and a schema", token.Token{Hash: hash, NoRead: true, Calls: sell, Schema: "app"}, false},
	} {
		c.token.Name, c.token.Key = fmt.Sprint("tool-", i), keyOf(c.what)
		err := admin.writeToken(place, tokenPrefix(place)+c.token.Name+"/0000000001", c.token, "ann")
		if c.valid && err != nil || !c.valid && !fault.Is(err, fault.InvalidArgument) {
			t.Errorf("%s: got %v, want valid: %t", c.what, err, c.valid)
		}
	}
}
