package gateway_test

import (
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/proxytest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

func TestAValidProofOfSomethingElseIsRefused(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	f := newFirm(t)
	f.do("visibility", "public", "--yes")
	old := f.value("SELECT block FROM log() LIMIT 1")
	f.do("call", "firm.offer", "sku=rum", "price=900", "cost=1")
	f.do("branch", "side")
	f.do("branch", "--register", "side")
	server, err := url.Parse(f.clone)
	f.check(err)
	liar := proxytest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: server.Scheme, Host: server.Host})
		if strings.Contains(r.In.URL.Path, "/proofs/") {
			r.Out.URL.Path, r.Out.URL.RawQuery = "/api/v1/firm/proofs/rows/firm.item", "key=tea"
		}
	}})
	defer liar.Close()
	address, err := sync.ParseAddress(liar.URL + "/firm")
	f.check(err)
	client, err := apiclient.Connect(t.Context(), address, nil)
	f.check(err)
	defer client.Close()

	_, err = client.ProveRow(t.Context(), "side", "firm.item", []string{"sku=tea"}, url.Values{})
	f.check(err)
	for _, c := range []struct{ at, table, key string }{{"", "firm.item", "rum"}, {"", "firm.purchase", "tea"}, {"", "shop.item", "tea"}, {old, "firm.item", "tea"}} {
		if _, err := client.ProveRow(t.Context(), c.at, c.table, []string{c.key}, url.Values{}); !fault.Is(err, fault.InvalidProof) {
			t.Errorf("%v: %v", c, err)
		}
	}
	if _, err := client.ProveTransaction(t.Context(), "0000000", nil); !fault.Is(err, fault.InvalidProof) {
		t.Errorf("a row for a transaction: %v", err)
	}
}

func TestAStrangerReadsWithoutTheRolesOfAContract(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	f := newFirm(t)
	f.do("deploy", "--name", "safe", "--yes", f.file(`DIALECT 2;
		CREATE ACTION code() ROLE (guard) READONLY RETURNS (code TEXT) AS BEGIN SELECT 'classified'; END;
		CREATE ACTION peek() PUBLIC READONLY RETURNS (code TEXT) AS BEGIN LET :code = CALL code(); SELECT :code; END;`))
	guard := f.withKeyFile(user{Token: token.Token{Key: ledgertest.Key("guard")}})
	account := string(keys.Account(guard.Key))
	f.do("grant", "guard", "--contract", "safe", "--to", account)
	f.do("contract", "new", "coin")
	f.do("deploy", "coin.sql", "--yes")
	f.do("branch", "price", "main", "1")
	f.do("grant", "caller", "--to", "anybody", "--contract", "safe", "--yes")
	f.says(f.byCommand(guard, "call", "safe.peek", "--server", f.clone), "AG0402", "!"+planted)
	f.do("grant", "caller", "--to", account)
	f.says(f.byCommand(guard, "call", "safe.peek", "--server", f.clone), planted)
}
