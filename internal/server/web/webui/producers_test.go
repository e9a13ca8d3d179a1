package webui

import (
	"context"
	"crypto"
	"slices"
	"strings"
	gosync "sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// folder is another repository in this process.
type folder struct{ sync.Repository }

func (f folder) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	what, err := f.Readable(must(keys.PublicKey(keyOf("alice"))))
	return sync.Local(ctx, what, q), err
}

func (folder) Close() {}

// TestProducers: alice and bob make the blocks of main together. The first page of the ledger says how they get on.
func TestProducers(t *testing.T) {
	s := open(t)
	s.call("", "add_item", map[string]any{"sku": "tea", "stock": 10})
	members := []objectstore.Account{keys.Account(keyOf("alice")), keys.Account(keyOf("bob"))}
	slices.Sort(members)
	for _, role := range []dd.Role{dd.Writer, dd.Producer} {
		s.change(dd.Grant{Role: role, Pattern: "*", Account: keys.Account(keyOf("bob"))})
	}
	appoint, err := change.Protection(s.Ledger(), "main", ledger.Protection{Council: members, Crash: true})
	if err != nil {
		t.Fatal(err)
	}
	s.change(appoint)
	says := func(path, text string) {
		t.Helper()
		if _, page := s.get("alice", path); !strings.Contains(page, text) {
			t.Errorf("%s does not say %q:\n%s", path, text, page)
		}
	}
	says("/shop/", "2 validators make the blocks after block 2.")

	other, _, err := repo.Clone(t.Context(), t.TempDir(), objectstore.Hash{}, folder{s.Node(keyOf("alice"))}, repo.FetchOptions{Execute: 100}, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	ctx, end := context.WithCancel(t.Context())
	var works gosync.WaitGroup
	defer works.Wait()
	defer end()
	sit := func(r, to *repo.Repository, key crypto.Signer) {
		works.Go(func() {
			r.Node(key).RunValidator(ctx, func(_ objectstore.Account, message []byte) {
				works.Go(func() { _ = to.Node(key).Hear(must(keys.PublicKey(key)), message) })
			}, func(error) {})
		})
	}
	sit(s.Repository, other, keyOf("alice"))
	sit(other, s.Repository, keyOf("bob"))
	for s.Node(nil).Hear(must(keys.PublicKey(keyOf("bob"))), nil) != nil {
		time.Sleep(time.Millisecond)
	}
	sale := s.call("", "sell", map[string]any{"sku": "tea", "day": 1, "n": 2})
	says("/shop/", "✓ Block 3 is final:</span> 2 of 2 validators have signed it")
	says("/shop/transactions/"+sale.Transaction.String(), `<span class="yes">final</span>`)
	says("/shop/trust", "each block")
	says("/shop/rows/shop/item?key=tea&code=yes", "a validator set has signed it")
	if _, file := s.get("alice", "/shop/rows/shop/item.proof?key=tea"); !strings.Contains(file, "tea") {
		t.Errorf("no proof: %s", file)
	}
}
