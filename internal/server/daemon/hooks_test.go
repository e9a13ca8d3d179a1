package daemon

import (
	"bytes"
	"crypto/ed25519"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestHooksFollowReadRules: the owner's hook fills the cache of updates, and bob's hook still gets only the visible cells.
func TestHooksFollowReadRules(t *testing.T) {
	const source = `DIALECT 2;
		CREATE TABLE person (name TEXT PRIMARY KEY, room TEXT, illness TEXT);
		READ RULE ON person (room) FOR PUBLIC;
		CREATE ACTION admit(:illness TEXT) OWNER AS BEGIN
		  INSERT INTO person VALUES ('carol', 'attic', :illness);
		  EMIT admitted(illness => :illness);
		END;`
	key := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))
	bob := keys.Account(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{2}, ed25519.SeedSize)))
	r, err := repo.Init(t.TempDir(), key, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if err = r.Change(t.Context(), key, dd.Grant{Role: dd.Writer, Pattern: "*", Account: bob}); err == nil {
		_, err = r.Deploy(t.Context(), key, "", "ward", source)
	}
	if err == nil {
		_, err = r.Exec(t.Context(), key, "", "CALL ward.admit('asthma')")
	}
	if err != nil {
		t.Fatal(err)
	}

	l := &hookLedger{Repository: r}
	delivered := func(h hook.Hook) (text string, err error) {
		err = l.walk(t.Context(), h, objectstore.Hash{}, func(_ ledger.Update, list []hook.Message) error {
			for _, m := range list {
				text += string(m.Text)
			}
			return nil
		})
		return text, err
	}
	for _, account := range []objectstore.Account{keys.Account(key), bob} {
		text, err := delivered(hook.Hook{Account: string(account), Branch: "main", On: hook.Block, Rows: true})
		if err != nil || !strings.Contains(text, "attic") || strings.Contains(text, "asthma") == (account == bob) {
			t.Errorf("%s gets %s, %v", account, text, err)
		}
	}
	if _, err := delivered(hook.Hook{Account: string(bob), Branch: "main", On: "ward.admitted", Signs: true}); !fault.Is(err, fault.Restricted) {
		t.Errorf("a hook that would miss all its events: %v", err)
	}
}
