package gateway_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
)

// planted begins each hidden text.
const planted = "classified"

// firm serves a ledger with the read rules of testdata/firm.sql. Its accounts are the same in each firm.
type firm struct {
	*server
	boss  user // sees everything
	ann   user // sees prices and her own purchases
	kiosk user // may only call firm.buy

	sessions map[string]*pgconn.PgConn // by user
	places   *strings.Replacer         // fills in the placeholders of a question
}

func newFirm(t *testing.T) *firm {
	w := &world{T: t, dir: t.TempDir()}
	owner := w.withKeyFile(user{Token: token.Token{Key: ledgertest.Key("owner")}})
	source, err := filepath.Abs("testdata/firm.sql")
	w.check(err)
	w.ok("", "init", "firm", "--key", owner.keyFile)
	w.check(keys.Save(w.path("firm/.aergo/machine"), ledgertest.Key("machine"), "", nil))
	f := &firm{server: w.serve("firm", "--appoint", "--yes", "--metrics", "127.0.0.1:0"), sessions: map[string]*pgconn.PgConn{}}
	f.do("deploy", source, "--yes")
	f.do("put", source, "/firm.sql")
	f.do("call", "firm.offer", "sku=tea", "price=400", "cost=1")
	f.boss = f.hire("boss", "--call", "*")
	f.ann = f.hire("ann", "--call", "*")
	f.kiosk = f.hire("kiosk", "--call", "firm.buy", "--no-read")
	f.do("grant", "boss", "--contract", "firm", "--to", "boss")
	f.do("grant", "clerk", "--contract", "firm", "--to", "ann")
	return f
}

// do runs a command of the owner.
func (f *firm) do(args ...string) string {
	f.Helper()
	return f.ok(f.folder, args...)
}

func (f *firm) hire(name string, flags ...string) user {
	f.check(token.Put(token.Folder(f.path("firm/.aergo")), token.Token{Name: name, Key: ledgertest.Key(name)}))
	return f.newToken(f.folder, name, flags...)
}

// live makes a history. shown decides all that ann may see and the number of blocks, and hidden decides the rest.
func (f *firm) live(shown, hidden *rand.Rand) {
	f.do("grant", "writer", "--to", "ann")
	f.do("grant", "writer", "--to", "boss")
	f.trade(shown, hidden)
	f.do("branch", "trial")
	f.do("branch", "--register", "trial")
	f.hiddenCall("trial", hidden)
	f.do("call", "firm.write_memo", "body="+secretText(hidden), "--branch", "trial")
	f.trade(shown, hidden)
	f.do("merge", "trial", "--yes")
	merge := f.value("SELECT block FROM log() LIMIT 1")
	f.hiddenCall("trial", hidden)

	f.do("call", "firm.buy", "id="+secretText(hidden), "sku=tea", "note="+secretText(hidden), "--key", f.boss.keyFile)
	own := f.transaction("firm.buy", "id=mine", "sku=tea", "note=thanks", "--key", f.ann.keyFile)
	f.do("call", "firm.write_memo", "body=plan", "paper="+f.file(secretText(hidden)))
	other := f.transaction("firm.buy", "id="+secretText(hidden), "sku=tea", "note="+secretText(hidden))
	f.places = strings.NewReplacer("OWN", own, "OTHER", other, "MERGE", merge, "PAPER", url.QueryEscape(f.value("SELECT max(paper) FROM firm.memo")))
}

func (f *firm) trade(shown, hidden *rand.Rand) {
	for range 8 {
		switch n := shown.IntN(900_000); n % 4 {
		case 0:
			f.do("call", "firm.offer", fmt.Sprint("sku=item", n%3), fmt.Sprint("price=", n), fmt.Sprint("cost=", hidden.IntN(1000)))
		case 1:
			f.do("call", "firm.buy", fmt.Sprint("id=order", n), "sku=tea", "note=soon", "--key", f.ann.keyFile)
		default:
			f.hiddenCall("main", hidden)
		}
	}
}

// hiddenCall makes one block, of which ann may see nothing.
func (f *firm) hiddenCall(branch string, hidden *rand.Rand) {
	args := [][]string{
		{"firm.buy", "id=" + secretText(hidden), "sku=tea", "note=" + secretText(hidden)},
		{"firm.set_cost", "sku=tea", fmt.Sprint("cost=", hidden.IntN(1000))},
		{"firm.write_memo", "body=" + secretText(hidden)},
	}[hidden.IntN(3)]
	if branch == "main" && hidden.IntN(2) == 0 {
		args = append(args, "--key", f.boss.keyFile)
	}
	status, out := f.run(f.Context(), f.folder, append([]string{"call", "--branch", branch, "-m", secretText(hidden)}, args...)...)
	if status != 0 && !strings.Contains(out, "the cost is not accepted") {
		f.Fatalf("%v: %s", args, out)
	}
}

func secretText(hidden *rand.Rand) string {
	return fmt.Sprint(planted, hidden.Uint32(), strings.Repeat("x", hidden.IntN(20)))
}

// transaction makes a call, and returns its id.
func (f *firm) transaction(args ...string) string {
	var result struct{ Transaction string }
	f.check(json.Unmarshal([]byte(f.do(append([]string{"call", "--json"}, args...)...)), &result))
	return result.Transaction
}

// value returns the one cell of a query of the owner.
func (f *firm) value(sql string) string {
	return strings.Split(f.do("query", sql, "--format", "csv"), "\n")[1]
}
