package aergo_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

func wantCounts(t *testing.T, s aergo.Synced, want string) {
	t.Helper()
	got := fmt.Sprintf("%d delivered, %d refused, %d waiting, %d conflicts", s.Delivered, len(s.Refused), s.Waiting, len(s.Conflicts))
	if got != want {
		t.Fatalf("got %s, want %s: %+v", got, want, s)
	}
}

func TestAVanSellsOfflineAndLearnsWhatWasRefused(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	o.isDown.Store(true)
	exec(van, "CALL shop.sell('tea', 8)")
	exec(van, "UPDATE shop.item SET price = 3 WHERE sku = 'rice'")
	wantTea(t, van, "stock", "2")
	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrNetwork)
	wantCounts(t, synced, "0 delivered, 0 refused, 2 waiting, 0 conflicts")
	wantError(t, errorOf(van.Branch(ctx, "without-my-writes")), aergo.ErrConflict)

	exec(o.DB, "CALL shop.sell('tea', 5)")
	o.isDown.Store(false)
	o.losesVerdicts.Store(true)
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)

	o.losesVerdicts.Store(false)
	synced, err = van.Sync(ctx)
	wantError(t, err, aergo.ErrRefused)
	wantCounts(t, synced, "1 delivered, 1 refused, 0 waiting, 0 conflicts")
	if r := synced.Refused[0]; !strings.HasPrefix(r.Write, "shop.sell(") || r.Waiting {
		t.Errorf("refused %+v", r)
	}
	wantTea(t, van, "stock", "5")
	wantCounts(t, must(van.Sync(ctx)), "0 delivered, 0 refused, 0 waiting, 0 conflicts")
	o.wantSame(van)
}

func TestSyncOverwritesNothingWithoutAChoice(t *testing.T) {
	o := newOffice(t)
	for i, side := range []func(aergo.Conflict) aergo.Choice{aergo.Conflict.TakeOurs, aergo.Conflict.TakeTheirs} {
		resolve := func(aergo.Conflict) aergo.Choice { return aergo.Choice{} }
		van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
		prices := []string{fmt.Sprintf("1%d.00", i), fmt.Sprintf("2%d.00", i)}
		exec(van, "UPDATE shop.item SET price = ? WHERE sku = 'tea'", prices[0])
		exec(van, "CALL shop.sell('rice', 1)")
		exec(o.DB, "UPDATE shop.item SET price = ? WHERE sku = 'tea'", prices[1])

		synced, err := van.Sync(ctx)
		wantError(t, err, aergo.ErrConflict)
		wantCounts(t, synced, "0 delivered, 0 refused, 2 waiting, 1 conflicts")
		if c := synced.Conflicts[0]; fmt.Sprint(c.Ours["price"]) != prices[0] || fmt.Sprint(c.Theirs["price"]) != prices[1] {
			t.Errorf("the conflict is %s", c)
		}

		resolve = side
		must(van.Sync(ctx))
		wantTea(t, o.DB, "price", prices[i])
		o.wantSame(van)
	}
	wantValue(t, o.SQL(), "8", "SELECT stock FROM shop.item WHERE sku = 'rice'")
}

func TestAnEditThatCannotArriveIsGivenUpByChoice(t *testing.T) {
	o := newOffice(t)
	resolve := aergo.Conflict.TakeOurs
	van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	exec(van, "UPDATE shop.item SET stock = 2 WHERE sku = 'tea'")
	check(o.Migrate(ctx, files("shop.sql", strings.Replace(shopSource, ">= 0", ">= 5", 1))))

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrConflict)
	wantCounts(t, synced, "0 delivered, 0 refused, 1 waiting, 1 conflicts")

	resolve = aergo.Conflict.TakeTheirs
	if leftOut := must(van.Sync(ctx)).LeftOut; len(leftOut) != 1 || leftOut[0] != synced.Conflicts[0].Writes[0] {
		t.Errorf("left out: %q", leftOut)
	}
	wantTea(t, van, "stock", "10")
	o.wantSame(van)
}

func TestAWriteWithoutARightWaitsUntilItIsDiscarded(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	exec(van, "UPDATE shop.item SET price = 1")
	for range 2 {
		check(o.Revoke(ctx, keys.PublicLine(van.Key(), ""), aergo.Writer))
		check(o.Grant(ctx, keys.PublicLine(van.Key(), ""), aergo.Reader))
	}

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrDenied)
	wantCounts(t, synced, "0 delivered, 1 refused, 1 waiting, 0 conflicts")
	check(van.Discard(ctx, synced.Refused[0].ID))
	must(van.Sync(ctx))
	wantTea(t, van, "price", "4.00")
}

func TestEditorsWriteTablesAndPlainDatabases(t *testing.T) {
	o := newOffice(t)
	tables := func(name string) string { return "DIALECT 2;\nCREATE TABLE " + name + " (id INTEGER PRIMARY KEY);\n" }
	before := files("older.sql", tables("a"))
	check(o.Migrate(ctx, before))
	must(o.Database("site").Exec("CREATE TABLE post (id INTEGER PRIMARY KEY, title)"))
	editor := o.hire(aergo.Editor)

	head := headOf(o.DB)
	check(o.Migrate(ctx, before))
	check(o.Grant(ctx, keys.PublicLine(editor, ""), aergo.Editor))
	if headOf(o.DB) != head {
		t.Error("the second start has made a block")
	}
	check(o.Migrate(ctx, files("older.sql", tables("a")+"CREATE TABLE b (id INTEGER PRIMARY KEY);\n", "newer.sql", tables("c"))))

	van := open(t, "", o.options(editor))
	exec(van, "INSERT INTO older.b VALUES (1)")
	exec(van, "INSERT INTO newer.c VALUES (1)")
	must(van.Database("site").Exec("INSERT INTO post (title) VALUES ('offline')"))
	wantError(t, errorOf(van.SQL().Exec("DELETE FROM shop.item")), aergo.ErrRefused)
	wantCounts(t, must(van.Sync(ctx)), "3 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantValue(t, o.Database("site"), "offline", "SELECT title FROM post")

	check(o.Revoke(ctx, keys.PublicLine(editor, ""), aergo.Editor))
	must(van.Sync(ctx))
	wantError(t, errorOf(van.SQL().Exec("DELETE FROM newer.c")), aergo.ErrDenied) // a former editor is a reader
	must(aergo.VerifyProof(must(van.Prove(ctx, "newer.c", 1)), o.ID()))

	check(o.Grant(ctx, keys.PublicLine(editor, ""), aergo.Editor))
	check(o.Revoke(ctx, keys.PublicLine(editor, ""), aergo.Reader))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrDenied)
	wantError(t, o.Revoke(ctx, keys.PublicLine(o.Key(), ""), aergo.Writer), aergo.ErrConflict)
}

func TestABranchOfTheVanIsMergedByTheOffice(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	exec(van, "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))
	tour := must(van.Branch(ctx, "tour"))
	exec(tour, "CALL shop.sell('tea', 2)")
	wantTea(t, tour, "stock", "7")
	wantError(t, errorOf(van.Merge(ctx, "tour", nil)), aergo.ErrDenied)

	must(tour.Sync(ctx))
	must(o.Merge(ctx, "tour", nil))
	wantTea(t, o.DB, "stock", "7")
}

func TestTheOwnerWorksInAClone(t *testing.T) {
	o := newOffice(t)
	options := o.options(o.Key())
	options.Resolve = aergo.Conflict.TakeOurs
	laptop := open(t, t.TempDir(), options)
	exec(laptop, "UPDATE shop.item SET price = 7 WHERE sku = 'tea'")
	exec(o.DB, "UPDATE shop.item SET price = 8")
	must(laptop.Sync(ctx))
	wantTea(t, o.DB, "price", "7.00")
	o.wantSame(laptop)

	exec(must(laptop.Branch(ctx, "trial")), "CALL shop.sell('tea', 2)")
	must(laptop.Merge(ctx, "trial", nil))
	check(laptop.Grant(ctx, keys.PublicLine(must(keys.New(nil)), ""), aergo.Reader))
	must(laptop.Sync(ctx))
	wantTea(t, o.DB, "stock", "8")
}

func TestOneBranchOnTwoMachines(t *testing.T) {
	o := newOffice(t)
	first := must(o.van(nil).Branch(ctx, "tour"))
	exec(first, "CALL shop.sell('tea', 1)")
	must(first.Sync(ctx))

	resolve := func(aergo.Conflict) aergo.Choice { return aergo.Choice{} }
	options := o.options(first.Key())
	options.Branch, options.Resolve = "tour", func(c aergo.Conflict) aergo.Choice { return resolve(c) }
	second := open(t, "", options)
	exec(first, "UPDATE shop.item SET price = 1 WHERE sku = 'tea'")
	must(first.Sync(ctx))
	exec(second, "UPDATE shop.item SET price = 2")

	synced, err := second.Sync(ctx)
	wantError(t, err, aergo.ErrConflict)
	if c := synced.Conflicts[0]; fmt.Sprint(c.Ours["price"]) != "2.00" {
		t.Errorf("the conflict is %s", c)
	}
	wantError(t, errorOf(second.Merge(ctx, "main", nil)), aergo.ErrConflict)

	resolve = aergo.Conflict.TakeOurs
	must(second.Sync(ctx))
	must(first.Sync(ctx))
	wantValue(t, first.SQL(), "4.00", "SELECT sum(price) FROM shop.item")
}

func TestHandlersAdmitOnlyKeysWithARole(t *testing.T) {
	atRoot, below := newOffice(t), newOffice(t)
	mux := http.NewServeMux()
	mux.Handle("/", atRoot.Handler())
	mux.Handle("/stripped/", http.StripPrefix("/stripped", below.Handler("127.0.0.1")))
	server := httptest.NewTLSServer(mux)
	defer server.Close()
	clone := func(o aergo.Options, address string) error {
		o.Remote = address
		db, err := aergo.Open(ctx, "", o)
		if err != nil {
			return err
		}
		return db.Close()
	}

	reader := aergo.Options{Key: below.hire(aergo.Reader), HTTPClient: server.Client()}
	check(clone(reader, server.URL+"/stripped#"+below.ID()))
	wantError(t, clone(reader, server.URL+"/shop"), aergo.ErrDenied)
	wantError(t, clone(reader, server.URL+"/stripped#"+atRoot.ID()), aergo.ErrDenied)
	wantError(t, clone(aergo.Options{HTTPClient: server.Client()}, server.URL+"/stripped"), aergo.ErrDenied)

	otherServer := server.URL + "/stripped#" + below.ID() + "." + sync.Pin{1}.String()
	wantError(t, clone(reader, otherServer), aergo.ErrNetwork)
	wantError(t, clone(below.options(reader.Key), otherServer), aergo.ErrInvalid)

	misnamed := httptest.NewServer(below.Handler("office.example"))
	defer misnamed.Close()
	wantError(t, clone(aergo.Options{Key: reader.Key}, misnamed.URL+"/shop"), aergo.ErrNetwork)
}

func TestABranchWithWaitingWritesIsNotDeleted(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	exec(must(o.Branch(ctx, "shared")), "UPDATE shop.item SET stock = 1")
	must(van.Sync(ctx))
	exec(must(van.Branch(ctx, "shared")), "UPDATE shop.item SET stock = 2")

	err := van.DeleteBranch(ctx, "shared", false)
	wantError(t, err, aergo.ErrConflict)
	wantHint(t, err, "DB.Sync")
}
