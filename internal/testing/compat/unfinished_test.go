package compat_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
)

// In the tests of this file, the program of each release leaves work unfinished, and this code finishes it.

// forEachRelease runs a test for each released program. Both shells are in one folder, which has the source shop.sql.
func forEachRelease(t *testing.T, test func(old, today shell, isFirst bool)) {
	firstRelease, _ := built(t, "AERGO_FIRST_RELEASE", "released")
	sources := append([]string{firstRelease}, strings.Fields(os.Getenv("AERGO_LATER_RELEASES"))...)
	recorded := releases(t)
	if len(sources) != len(recorded) {
		t.Fatalf("LATER_RELEASES in the Makefile must name %d commits, one for each recorded release after the first", len(recorded)-1)
	}

	for i, source := range sources {
		t.Run(filepath.Base(recorded[i]), func(t *testing.T) {
			t.Parallel()
			today := newShell(t)
			today.write("shop.sql", must(os.ReadFile("testdata/shop.sql")))
			old := today.with(filepath.Join(source, "bin", "aergo"))
			test(old, today, source == firstRelease)
		})
	}
}

// openShop makes the ledger shop with two items.
func (s shell) openShop() {
	s.Helper()
	s.ok("init shop")
	s.ok("-C shop deploy ../shop.sql --yes")
	s.ok("-C shop call shop.add_item sku=tea price=400 stock=10")
	s.ok("-C shop call shop.add_item sku=mint price=300 stock=50")
}

const pricesAndStock = "SELECT sku, price, stock FROM shop.item ORDER BY sku"

// wantRows compares all rows of a query in a folder with lines of CSV.
func (s shell) wantRows(dir, query string, want ...string) {
	s.Helper()
	line := "-C " + dir + " query " + strings.ReplaceAll(query, " ", "~") + " --format csv"
	var stdout, stderr strings.Builder
	if status := s.start(s.Context(), line, &stdout, &stderr); status != 0 {
		s.Fatalf("aergo %s: status %d\n%s", line, status, &stderr)
	}

	_, got, _ := strings.Cut(stdout.String(), "\n")
	if got != strings.Join(want, "\n")+"\n" {
		s.Errorf("in %s, %s gives:\n%swant:\n%s", dir, query, got, strings.Join(want, "\n"))
	}
}

// restart starts a server at the address of one that has stopped, so that the clones of that one reach it.
func (s shell) restart(stopped server, line string) server {
	s.Helper()
	return s.daemonAt(strings.TrimPrefix(stopped.url, "http://"), line)
}

// TestOpenMergesOfEveryRelease finishes a merge in which the release has resolved one of two conflicts.
func TestOpenMergesOfEveryRelease(t *testing.T) {
	forEachRelease(t, func(old, today shell, _ bool) {
		old.openShop()
		old.ok("-C shop call shop.set_price sku=tea price=500 --branch prices -c")
		old.ok("-C shop call shop.set_price sku=mint price=350 --branch prices")
		old.ok("-C shop call shop.add_item sku=rum price=900 stock=3 --branch prices")
		old.ok("-C shop call shop.set_price sku=tea price=450")
		old.ok("-C shop call shop.set_price sku=mint price=320")
		old.fails("-C shop merge prices --consistent", "2 conflicts")
		old.fails("-C shop resolve --set shop.item[tea].price=475", "1 conflict")

		today.wantRows("shop", pricesAndStock, "mint,320,50", "tea,450,10")
		today.fails("-C shop conflicts --json", "shop.item[mint].price")
		today.ok("-C shop resolve --theirs shop.item[mint].price")
		today.wantRows("shop", pricesAndStock, "mint,350,50", "rum,900,3", "tea,475,10")
		today.ok("-C shop verify --full")
	})
}

// TestWaitingWorkOfEveryRelease pushes the calls and SQL that a clone of the release has stored while its server was down.
func TestWaitingWorkOfEveryRelease(t *testing.T) {
	forEachRelease(t, func(old, today shell, _ bool) {
		old.openShop()
		before := old.daemon("-C shop serve --appoint --yes")
		old.ok("clone " + before.url + "/shop copy")
		before.stop()

		old.ok("-C copy call shop.sell sku=tea n=2")
		old.ok("-C copy call shop.add_item sku=rum price=900 stock=3")
		old.ok("-C copy sql UPDATE~shop.item~SET~price=310~WHERE~sku='mint'")
		old.ok("-C copy call shop.sell sku=rum n=1")
		old.ok("-C shop call shop.sell sku=tea n=5")

		today.wantRows("copy", pricesAndStock, "mint,310,50", "rum,900,2", "tea,400,8")
		today.wantRows("shop", pricesAndStock, "mint,300,50", "tea,400,5")
		after := today.restart(before, "-C shop serve")
		today.ok("-C copy push")
		today.ok("-C copy push") // Nothing runs twice.
		after.stop()

		for _, dir := range []string{"shop", "copy"} {
			today.wantRows(dir, pricesAndStock, "mint,310,50", "rum,900,2", "tea,400,3")
			today.ok("-C " + dir + " verify --full")
		}
	})
}

// TestHostsOfEveryRelease serves the folder of a host that the release has filled.
func TestHostsOfEveryRelease(t *testing.T) {
	forEachRelease(t, func(old, today shell, isFirst bool) {
		if isFirst {
			upgradeHostOfAccounts(old, today)
		} else {
			upgradeHostOfPeople(old, today)
		}
	})
}

// upgradeHostOfAccounts is for release 1.0. Its host lists accounts in its settings, makes no blocks, and issues no tokens.
func upgradeHostOfAccounts(old, today shell) {
	check(os.MkdirAll(old.path("ledgers/.aergo"), 0o700))
	old.write("ledgers/.aergo/config.toml", fmt.Appendf(nil, "[accounts]\nacme = %q\n", keys.Account(owner)))
	before := old.daemon("serve --root ledgers")
	address := before.url + "/acme/shop"
	old.openShop()
	old.ok("-C shop identity add ben ben")
	old.ok("-C shop grant writer --to ben")
	old.ok("-C shop push " + address)
	old.ok("clone --key ben " + address + " bens")
	old.ok("-C bens call shop.sell sku=tea n=2")
	old.ok("-C bens push") // The host keeps the call for the owner.
	before.stop()

	after := today.restart(before, "serve --root ledgers")
	today.fails("clone --key bob "+address+" bobs", "AG0501")
	today.ok("-C shop pull")
	today.ok("-C shop submit")
	today.ok("-C shop push")
	today.ok("-C bens pull")
	today.ok("clone --key ben --verify full " + address + " fresh")
	after.stop()

	for _, dir := range []string{"shop", "bens", "fresh", "ledgers/acme/shop"} {
		today.wantRows(dir, pricesAndStock, "mint,300,50", "tea,400,8")
	}
	today.ok("-C ledgers/acme/shop verify --full")
}

// upgradeHostOfPeople leaves a member, an unused invitation, a token and an open merge request on a host.
func upgradeHostOfPeople(old, today shell) {
	before, link := old.newHost("ledgers")
	address := before.url + "/acme/shop"
	old.ok("join " + link + " --name acme")
	old.openShop()
	old.ok("-C shop publish " + address)
	bensLink := old.field("-C shop invite ben --role writer", "link")
	old.ok("join --key ben " + bensLink)
	annsLink := old.field("-C shop invite ann --role reader", "link")
	secret := old.field("-C shop token new till --call shop.sell", "secret")
	old.ok("clone --key ben " + address + " bens")
	old.ok("-C bens switch -c sale")
	old.ok("-C bens call shop.sell sku=tea n=2")
	old.ok("-C bens request open --title Sale")
	old.ok("-C bens switch main")
	before.stop()

	after := today.restart(before, "serve --root ledgers")
	today.fails("clone --key bob "+address+" bobs", "AG0501")
	today.sellWithToken(after.url+"/api/v1/acme/shop", "wrong", http.StatusUnauthorized)
	today.sellWithToken(after.url+"/api/v1/acme/shop", secret, http.StatusOK)
	today.ok("-C shop request merge 1")
	today.ok("-C bens call shop.sell sku=tea n=1")
	today.ok("-C bens push")
	today.ok("-C shop pull")
	today.ok("join --key ann " + annsLink)
	today.ok("clone --key ann --verify full " + address + " anns")
	after.stop()

	for _, dir := range []string{"shop", "bens", "anns", "ledgers/acme/shop"} {
		today.wantRows(dir, pricesAndStock, "mint,300,45", "tea,400,7")
	}
	today.ok("-C ledgers/acme/shop verify --full")
}

// newHost starts a host in a new folder, and returns it with the link of its first admin.
func (s shell) newHost(dir string) (host server, link string) {
	s.Helper()
	host = s.daemon("serve --root " + dir)
	return host, s.printedBy(host, `aergo join (\S+)\n`)
}

// sellWithToken sells five of mint through the API of a ledger, with the token till.
func (s shell) sellWithToken(api, secret string, wantStatus int) {
	s.Helper()
	body := strings.NewReader(`{"contract": "shop", "action": "sell", "args": {"sku": "mint", "n": 5}}`)
	request := must(http.NewRequestWithContext(s.Context(), http.MethodPost, api+"/calls", body))
	request.Header.Set("Content-Type", "application/json")
	request.SetBasicAuth("till", secret)

	response := must(http.DefaultTransport.RoundTrip(request))
	text := must(io.ReadAll(response.Body))
	check(response.Body.Close())
	if response.StatusCode != wantStatus {
		s.Errorf("the call of the token has the status %d, want %d:\n%s", response.StatusCode, wantStatus, text)
	}
}
