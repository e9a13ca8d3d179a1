package aergo_test

import (
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

func TestABranchOfTheOfficeReachesTheVans(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	season := must(o.Branch(ctx, "season"))
	exec(season, "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))
	onTheRoad := must(van.Branch(ctx, "season"))
	wantTea(t, onTheRoad, "stock", "9")

	exec(onTheRoad, "CALL shop.sell('tea', 2)")
	exec(season, "CALL shop.sell('tea', 3)")
	wantCounts(t, must(van.Sync(ctx)), "1 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantTea(t, season, "stock", "4")
	wantTea(t, onTheRoad, "stock", "4")

	must(o.Branch(ctx, "empty"))
	options := o.options(o.hire(aergo.Reader))
	options.Branch = "empty"
	wantTea(t, open(t, "", options), "stock", "10")

	must(o.Merge(ctx, "season", nil))
	check(o.DeleteBranch(ctx, "season", false))
	if synced := must(van.Sync(ctx)); len(synced.Unsent) > 0 {
		t.Errorf("unsent: %q", synced.Unsent)
	}
	wantTea(t, van, "stock", "4")
}

func TestABranchOrAMergePublishesNoWaitingWrite(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	side := must(van.Branch(ctx, "side"))
	exec(van, "CALL shop.sell('tea', 3)")

	wantError(t, errorOf(van.Branch(ctx, "tour")), aergo.ErrConflict)
	wantHint(t, errorOf(side.Merge(ctx, "main", nil)), "DB.Sync")
	wantTea(t, o.DB, "stock", "10")

	must(van.Sync(ctx))
	wantTea(t, must(van.Branch(ctx, "tour")), "stock", "7")
}

func TestABranchWhoseNameIsTakenContinuesUnderAnother(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	exec(must(o.Branch(ctx, "season")), "CALL shop.sell('tea', 1)")
	own := must(van.Branch(ctx, "season"))
	exec(own, "CALL shop.sell('tea', 2)")
	wantError(t, errorOf(own.Sync(ctx)), aergo.ErrDenied)

	must(must(own.Branch(ctx, "tour")).Sync(ctx))
	check(van.DeleteBranch(ctx, "season", false))
	must(van.Sync(ctx))
	wantTea(t, must(o.Branch(ctx, "tour")), "stock", "8")
	wantTea(t, must(van.Branch(ctx, "season")), "stock", "9")
}

func TestSyncNamesTheBranchesThatAreOnlyInTheClone(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	must(van.Branch(ctx, "unused"))
	tour := must(van.Branch(ctx, "tour"))
	exec(tour, "CALL shop.sell('tea', 1)")
	exec(tour, "CALL shop.sell('tea', 2)")
	exec(o.DB, "CALL shop.sell('rice', 1)")
	want := func(db *aergo.DB, want string) {
		t.Helper()
		synced, err := db.Sync(ctx)
		if got := fmt.Sprint(synced.Delivered, synced.Unsent, err == nil); got != want {
			t.Errorf("got %s, want %s: %v", got, want, err)
		}
	}
	want(van, "0 [tour] true")
	want(tour, "2 [] true")

	exec(tour, "CALL shop.sell('tea', 3)")
	o.isDown.Store(true)
	want(van, "0 [tour] false")
	o.isDown.Store(false)
	want(van, "1 [] true")
	wantHint(t, errorOf(van.Merge(ctx, "tour", nil)), "DB.Merge at the remote")
}

// A roundTripper is a network that a function makes.
type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestAWriteDuringASyncWaitsForTheNext(t *testing.T) {
	o := newOffice(t)
	var van *aergo.DB
	sellsMeanwhile := true
	options := o.options(o.hire(aergo.Writer))
	options.HTTPClient.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if strings.HasSuffix(r.URL.Path, "/push") && sellsMeanwhile {
			sellsMeanwhile = false
			exec(van, "CALL shop.sell('tea', 2)")
		}
		return o.RoundTrip(r)
	})
	van = open(t, "", options)

	exec(van, "CALL shop.sell('tea', 1)")
	wantCounts(t, must(van.Sync(ctx)), "1 delivered, 0 refused, 1 waiting, 0 conflicts")
	wantCounts(t, must(van.Sync(ctx)), "1 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantTea(t, o.DB, "stock", "7")
}

func TestAWaitingTransactionIsDiscardedBeforeItRunsAgain(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	restock := func(tx *sql.Tx) error {
		var stock int
		check(tx.QueryRow("SELECT stock FROM shop.item WHERE sku = 'tea'").Scan(&stock))
		return errorOf(tx.Exec("UPDATE shop.item SET stock = ? WHERE sku = 'tea'", stock+1))
	}
	check(van.Update(ctx, restock))
	check(o.Update(ctx, restock))

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrRefused)
	wantHint(t, err, "DB.Discard")
	if errors.Is(err, aergo.ErrSerialization) {
		t.Error("the error asks for a second run, while the first one waits")
	}
	check(van.Discard(ctx, synced.Refused[0].ID))
	check(van.Update(ctx, restock))
	must(van.Sync(ctx))
	wantTea(t, o.DB, "stock", "12")
}

func TestALeftOutTransactionOfAPlainDatabaseHasItsRows(t *testing.T) {
	o := newOffice(t)
	must(o.Database("site").Exec("CREATE TABLE post (id INTEGER PRIMARY KEY AUTOINCREMENT, Slug TEXT UNIQUE, likes); CREATE TABLE tag (name TEXT PRIMARY KEY)"))
	var seen aergo.Conflict
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice {
		seen = c
		return c.TakeTheirs()
	}
	van := open(t, "", options)
	must(van.Database("site").Exec("BEGIN; INSERT INTO post VALUES (7, 'hello', 2); INSERT INTO tag VALUES ('news'); COMMIT"))
	must(o.Database("site").Exec("INSERT INTO post VALUES (8, 'hello', 1)"))

	leftOut := must(van.Sync(ctx)).LeftOut
	if len(leftOut) != 1 || !strings.Contains(leftOut[0], "site.post: inserted (Slug='hello', id=7, likes=2)") {
		t.Errorf("left out: %q", leftOut)
	}
	if got := fmt.Sprint(seen.Changes); got != "[{site.post map[id:7] map[] map[Slug:hello id:7 likes:2]} {site.tag map[name:news] map[] map[name:news rowid:1]}]" {
		t.Errorf("the changes are %s", got)
	}
	if !strings.HasPrefix(seen.Reason, "at the remote, ") {
		t.Errorf("the reason is %s", seen.Reason)
	}
}

func TestTheEqualSalesOfTwoDevicesBothStay(t *testing.T) {
	const sells = "INSERT INTO sale (sku) VALUES ('tea')"
	o := newOffice(t)
	must(o.Database("till").Exec("CREATE TABLE sale (id INTEGER PRIMARY KEY, sku)"))
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.KeepBoth
	van := open(t, "", options)
	must(van.Database("till").Exec(sells))
	must(o.Database("till").Exec(sells))

	must(van.Sync(ctx))
	wantValue(t, o.Database("till"), "1,2", "SELECT group_concat(id) FROM sale")

	must(van.Database("till").Exec("UPDATE sale SET sku = 'rice'"))
	must(o.Database("till").Exec("UPDATE sale SET sku = 'oil'"))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
}

func TestOnlyTheCommitThatBreaksAConstraintIsLeftOut(t *testing.T) {
	o := newOffice(t)
	must(o.Database("crm").Exec(`CREATE TABLE customer (id INTEGER PRIMARY KEY, email UNIQUE, name); INSERT INTO customer VALUES (1, 'a', 'Ann'), (2, 'b', 'Ben');
		CREATE TABLE note (id INTEGER PRIMARY KEY AUTOINCREMENT, customer REFERENCES customer, body)`))
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.TakeTheirs
	van := open(t, "", options)
	for _, sql := range []string{
		"INSERT INTO note (customer, body) VALUES (1, 'before')",
		"INSERT INTO note (customer, body) VALUES (2, 'orphan')",
		"INSERT INTO customer VALUES (7, 'c', 'Cy')",
		"INSERT INTO note (customer, body) VALUES (7, 'of Cy')",
		"INSERT INTO note (customer, body) VALUES (1, 'after')",
	} {
		must(van.Database("crm").Exec(sql))
	}
	must(o.Database("crm").Exec("DELETE FROM customer WHERE id = 2; INSERT INTO customer VALUES (8, 'c', 'Cleo')"))

	if leftOut := must(van.Sync(ctx)).LeftOut; len(leftOut) != 3 {
		t.Errorf("left out: %q", leftOut)
	}
	wantValue(t, o.Database("crm"), "before,after", "SELECT group_concat(body) FROM note")
	wantValue(t, van.Database("crm"), "before,after", "SELECT group_concat(body) FROM note")
}

func TestALeftOutStatementIsNotCut(t *testing.T) {
	statement := "INSERT INTO shop.item VALUES (?, 1, 2, NULL)"
	sku := strings.Repeat("oolong ", 60)
	db := newShop(t)
	exec(must(db.Branch(ctx, "trial")), statement, sku)
	check(db.Migrate(ctx, files("shop.sql", strings.Replace(shopSource, ">= 0", ">= 5", 1))))

	leftOut := must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs)).LeftOut
	if len(leftOut) != 1 || !strings.Contains(leftOut[0], "'"+sku+"'") {
		t.Errorf("left out: %q", leftOut)
	}
}

func TestAConflictIsDescribedWithSQLValues(t *testing.T) {
	for theirs, want := range map[string]string{
		"UPDATE shop.item SET best_before = NULL WHERE sku = 'tea'": "shop.item (sku='tea'): our best_before is '2028-01-01', and theirs is NULL",
		"DELETE FROM shop.item WHERE sku = 'tea'":                   "shop.item (sku='tea'): our row is (best_before='2028-01-01', price=4.00, sku='tea', stock=10), and theirs is missing",
	} {
		db := diverged(t, "UPDATE shop.item SET best_before = '2028-01-01' WHERE sku = 'tea'", theirs)
		merged, err := db.Merge(ctx, "trial", nil)
		wantError(t, err, aergo.ErrConflict)
		if got := merged.Conflicts[0].String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTheBranchOfALeaverIsAdoptedOrStaysAsItIs(t *testing.T) {
	for _, write := range []string{"CALL shop.sell('tea', 2)", "UPDATE shop.item SET stock = 8 WHERE sku = 'tea'"} {
		o := newOffice(t)
		tour := must(o.van(nil).Branch(ctx, "tour"))
		exec(tour, write)
		must(tour.Sync(ctx))
		check(o.Revoke(ctx, keys.PublicLine(tour.Key(), ""), aergo.Reader))

		for range 2 { // first main has no block that the branch lacks
			before := headOf(o.DB)
			_, err := o.Merge(ctx, "tour", aergo.Conflict.TakeTheirs)
			wantError(t, err, aergo.ErrDenied)
			wantHint(t, err, "Adopt")
			if headOf(o.DB) != before {
				t.Error("the merge has made a block")
			}
			exec(o.DB, "CALL shop.sell('rice', 1)")
		}

		must(o.Repository().Merge(ctx, o.Key(), "tour", repo.MergeOptions{Into: "main", Adopt: true}))
		wantTea(t, o.DB, "stock", "8")
		must(o.Merge(ctx, "tour", nil))
	}
}
