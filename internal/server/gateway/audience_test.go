package gateway_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

// says fails unless an answer has all texts, and none of those that begin with "!".
func (f *firm) says(a answer, texts ...string) {
	f.Helper()
	for _, text := range texts {
		if part, absent := strings.CutPrefix(text, "!"); strings.Contains(a.text, part) == absent {
			f.Errorf("expected %q in: %.1500s", text, a.text)
		}
	}
}

func TestAKioskCallsWithoutReading(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	f := newFirm(t)
	const api, refusal = "/api/v1/firm", "may call actions, but not read"
	f.says(f.byHTTP(f.kiosk, "POST", api+`/calls {"contract":"firm","action":"buy","args":{"id":"a","sku":"tea","note":""}}`), `"price":400`, `"changes":[]`)
	f.says(f.byHTTP(f.kiosk, "GET", api+"/status"), `"name":"main"`, `"head":""`)
	f.says(f.byHTTP(f.kiosk, "GET", api+"/contracts"), `"firm"`, "!aergofs")
	f.says(f.byHTTP(f.kiosk, "GET", api+"/contracts/aergofs"), "no contract aergofs")
	for _, path := range []string{"/query?sql=SELECT+1", "/log", "/events", "/branches", "/proofs/rows/firm.item?key=tea"} {
		f.says(f.byHTTP(f.kiosk, "GET", api+path), refusal)
	}
	for _, path := range []string{"/firm/tables", "/-/files/firm/firm.sql"} {
		f.says(f.byHTTP(f.kiosk, "GET", path), "404 Not Found")
	}
	f.says(f.byHTTP(f.kiosk, "GET", "/firm.git/info/refs?service=git-upload-pack"), "ERR there is no such ledger")

	f.says(answer{text: f.do("token", "edit", "kiosk", "--expires", "never")}, "read only the results")
	f.says(f.bySQL(f.kiosk, "SELECT 1 + 1; CALL buy('by sql', 't' || 'ea', '')"), `"2"`, `"400"`)
	f.says(f.bySQL(f.kiosk, "SELECT table_schema FROM information_schema.tables"), "firm", "!aergofs")
	f.says(f.bySQL(f.kiosk, "SELECT price FROM firm.item"), refusal)
	f.says(f.bySQL(f.kiosk, "SELECT * FROM log()"), "ERROR")
	f.says(f.bySQL(f.kiosk, "CALL firm.buy('b', 'tea', (SELECT max(sku) FROM firm.item))"), refusal)
	f.says(f.bySQL(f.kiosk, "DELETE FROM firm.purchase"), refusal)
	f.says(f.bySQL(f.kiosk, "CALL firm.mine()"), "may not call firm.mine")
	f.says(f.bySQL(f.kiosk, "BEGIN; CALL firm.buy('c', 'tea', ''); ROLLBACK"), "autocommit", "25P02", `!"400"`)
	conn, err := f.connect(t.Context(), f.kiosk, "firm")
	f.check(err)
	var price int
	if err := conn.QueryRow(t.Context(), "CALL firm.buy($1, $2, '')", "prepared", "tea").Scan(&price); err != nil || price != 400 {
		t.Errorf("a prepared call gives %d, %v", price, err)
	}
	f.do("token", "revoke", "kiosk")
	f.says(f.byCommand(f.kiosk, "call", "firm.mine", "--server", f.clone), "AG0501")

	f.do("visibility", "public", "--yes")
	_, out := f.run(t.Context(), f.folder, "token", "new", "till", "--call", "firm.buy", "--no-read")
	f.says(answer{text: out}, "would hide nothing")
}

func TestPeopleWorkWithoutAClone(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	f := newFirm(t)
	run := func(u user, args ...string) answer { return f.byCommand(u, append(args, "--server", f.clone)...) }
	buy := []string{"call", "firm.buy", "id=a", "sku=tea", "note=", "--idempotency-key", "first"}
	f.says(run(f.ann, buy...), "✓ firm.buy", "400")
	f.says(run(f.ann, buy...), "applied before")
	f.says(run(f.ann, "query", "SELECT sku, cost AS x, price AS x FROM firm.item", "--format", "csv"), "sku,x,x\ntea,,400\n")
	f.says(run(f.kiosk, "call", "firm"), "write_memo")
	f.says(run(f.kiosk, "call", "firm.by"), "Did you mean firm.buy?")
	f.says(run(f.kiosk, "call", "firm.set_cost", "sku=tea", "cost=3"), "the cost is not accepted")
	f.says(run(f.kiosk, "call", "firm.mine", "--final"), "validator", "!✓")
	f.says(run(f.kiosk, "call", "firm.write_memo", "body=", "--final"), "validator", "!✓")
	f.says(run(f.kiosk, "call", "firm.mine", "--json"), `"rows"`, `!"block"`)
	f.says(f.bySQL(f.kiosk, "CALL firm.buy('z', 'none', '')"), "as transaction", "!aergo show")
	f.says(run(f.kiosk, "query", "SELECT * FROM firm.item"), "AG0574")

	phone := f.withKeyFile(user{Token: token.Token{Key: ledgertest.Key("phone")}})
	f.do("identity", "add-key", "ann", keys.PublicLine(phone.Key, ""), "--key", f.ann.keyFile, "--yes")
	f.says(run(phone, "call", "firm.mine", "--format", "csv"), "n\n1\n")
	f.says(run(phone, "call", "firm.buy", "--who", "id=you", "sku=tea", "note=", "--json"), `"ok"`, "!"+string(keys.Account(phone.Key)))

	stranger := f.withKeyFile(user{Token: token.Token{Key: ledgertest.Key("stranger")}})
	f.says(run(stranger, "call", "firm.mine"), "AG0501")
	f.do("contract", "new", "coin", "--supply", "1000")
	f.do("deploy", "coin.sql", "--yes")
	f.do("call", "coin.transfer", "to="+string(keys.Account(stranger.Key)), "amount=9000000000")
	f.do("branch", "price", "main", "1")
	f.do("grant", "caller", "--to", "anybody", "--contract", "firm", "--yes")
	f.says(run(stranger, "call", "firm.buy", "id=b", "sku=tea", "note="), "✓ firm.buy", "fee")
	f.says(run(stranger, "call", "firm.mine", "--format", "csv"), "n\n1\n", "!block", "!fee")
	f.says(run(stranger, "call", "firm.mine", "--gas", "1000001"), "at most 1000000 gas")
	f.says(run(stranger, "call", "coin"), "no contract coin")
	f.says(run(stranger, "query", "SELECT * FROM firm.item"), "AG0574")
}

func TestAPreviewSaysThatRulesRestrictItsToken(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	f := newFirm(t)
	_, out := f.run(t.Context(), f.folder, "db", "preview", "first")
	f.says(answer{text: out}, "Read rules restrict the token previews", "!/previews/pr-N")
	f.do("grant", "boss", "--contract", "firm", "--to", "previews")
	_, out = f.run(t.Context(), f.folder, "db", "preview", "second")
	f.says(answer{text: out}, "!Read rules", "/previews/pr-N")
}

func TestSessionsAndCachesFollowARevokedRole(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	f := newFirm(t)
	f.do("call", "firm.write_memo", "body="+planted)
	at := "?at=" + f.value("SELECT block FROM log() LIMIT 1")
	look := func(memos, calls, cost string) {
		t.Helper()
		f.says(f.bySQL(f.boss, "SELECT count(*) FROM firm.memo"), `"`+memos+`"`)
		f.says(f.byHTTP(f.boss, "GET", "/firm/tables/firm/memo.json"+at+"&page=2&search=class"), `"matching": `+memos, `"total": `+memos)
		f.says(f.byHTTP(f.boss, "GET", "/firm/activity.json"+at), calls)
		f.says(f.byHTTP(f.boss, "GET", "/firm/tables/firm/item"+at), cost)
	}
	last := f.value("SELECT tx FROM txs() LIMIT 1")
	look("1", last, "!>hidden<")
	f.do("revoke", "boss", "--contract", "firm", "--from", "boss")
	look("0", "!"+last, ">hidden<")
	f.says(f.byHTTP(f.boss, "GET", "/firm/history"), "No change that you can see")
}
