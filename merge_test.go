package aergo_test

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// diverged returns a shop and its branch trial, after a statement on each.
func diverged(t *testing.T, ours, theirs string) *aergo.DB {
	db := newShop(t)
	exec(must(db.Branch(ctx, "trial")), theirs)
	exec(db, ours)
	return db
}

func TestAnUndecidedConflictChangesNothing(t *testing.T) {
	db := diverged(t, "UPDATE shop.item SET price = 5 WHERE sku = 'tea'", "UPDATE shop.item SET price = 6")
	before := headOf(db)

	merged, err := db.Merge(ctx, "trial", nil)
	wantError(t, err, aergo.ErrConflict)
	if len(merged.Conflicts) != 1 || merged.Block != "" || headOf(db) != before {
		t.Fatalf("merged %+v", merged)
	}
	c := merged.Conflicts[0]
	got := fmt.Sprintln(c.Table, c.Key, c.Column, c.Base["price"], c.Ours["price"].(decimal.Decimal), c.Theirs["price"])
	if got != "shop.item map[sku:tea] price 4.00 5.00 6.00\n" {
		t.Error(got)
	}

	merged = must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	if merged.Block != headOf(db) {
		t.Errorf("merged %+v", merged)
	}
	wantTea(t, db, "price", "5.00")
	wantValue(t, db.SQL(), "6.00", "SELECT price FROM shop.item WHERE sku = 'rice'")
	if again := must(db.Merge(ctx, "trial", nil)); again.Block != "" {
		t.Errorf("the second merge: %+v", again)
	}
}

func TestAResolverGetsAndSetsGoValues(t *testing.T) {
	db := diverged(t, "UPDATE shop.item SET best_before = '2027-03-01' WHERE sku = 'tea'", "UPDATE shop.item SET best_before = '2027-02-01' WHERE sku = 'tea'")
	must(db.Merge(ctx, "trial", func(c aergo.Conflict) aergo.Choice {
		return c.Set(c.Theirs[c.Column].(time.Time).AddDate(0, 0, 1))
	}))
	wantTea(t, db, "CAST(best_before AS TEXT)", "2027-02-02")

	db = diverged(t, "UPDATE shop.item SET stock = 1 WHERE sku = 'tea'", "UPDATE shop.item SET stock = 2 WHERE sku = 'tea'")
	for _, bad := range []any{"many", -1, struct{}{}} {
		_, err := db.Merge(ctx, "trial", func(c aergo.Conflict) aergo.Choice { return c.Set(bad) })
		if err == nil || errors.Is(err, aergo.ErrRefused) {
			t.Fatalf("a stock of %v gives: %v", bad, err)
		}
	}
	must(db.Merge(ctx, "trial", func(c aergo.Conflict) aergo.Choice { return c.Set(3) }))
	wantTea(t, db, "stock", "3")
}

func TestEachSideOfEachKindOfConflict(t *testing.T) {
	const summary = "SELECT group_concat(sku || ' ' || stock, ', ') FROM (SELECT * FROM shop.item ORDER BY sku)"
	for _, c := range []struct{ ours, theirs, withOurs, withTheirs string }{
		{"DELETE FROM shop.item WHERE sku = 'tea'", "UPDATE shop.item SET stock = 1 WHERE sku = 'tea'", "rice 10", "rice 10, tea 1"},
		{"UPDATE shop.item SET stock = 1 WHERE sku = 'tea'", "DELETE FROM shop.item WHERE sku = 'tea'", "rice 10, tea 1", "rice 10"},
		{"INSERT INTO shop.item VALUES ('oil', 1, 1, NULL)", "INSERT INTO shop.item VALUES ('oil', 1, 2, NULL)", "oil 1, rice 10, tea 10", "oil 2, rice 10, tea 10"},
	} {
		db := diverged(t, c.ours, c.theirs)
		must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
		wantValue(t, db.SQL(), c.withOurs, summary)

		db = diverged(t, c.ours, c.theirs)
		must(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
		wantValue(t, db.SQL(), c.withTheirs, summary)
	}
}

func TestATransactionArrivesWholeOrNotAtAll(t *testing.T) {
	db := newShop(t)
	check(must(db.Branch(ctx, "trial")).Update(ctx, func(tx *sql.Tx) error {
		must(tx.Exec("UPDATE shop.item SET stock = stock + 8 WHERE sku = 'rice'"))
		return errorOf(tx.Exec("UPDATE shop.item SET stock = 2 WHERE sku = 'tea'"))
	}))
	check(db.Migrate(ctx, files("shop.sql", strings.Replace(shopSource, ">= 0", ">= 5", 1))))

	merged, err := db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs)
	wantError(t, err, aergo.ErrConflict)
	if len(merged.Conflicts) != 1 || merged.Conflicts[0].Reason == "" {
		t.Fatalf("merged %+v", merged)
	}
	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	wantValue(t, db.SQL(), "20", "SELECT sum(stock) FROM shop.item")
}

func TestAnExcludedCallIsAnError(t *testing.T) {
	db := diverged(t, "CALL shop.sell('tea', 5)", "CALL shop.sell('tea', 8)")
	exec(must(db.Branch(ctx, "trial")), "CALL shop.sell('tea', 1)")

	merged, err := db.Merge(ctx, "trial", nil)
	wantError(t, err, aergo.ErrRefused)
	if len(merged.Refused) != 1 || merged.Refused[0].Write != "shop.sell(n=8, sku='tea')" || merged.Block == "" {
		t.Fatalf("merged %+v", merged)
	}
	wantTea(t, db, "stock", "4")
}

func TestAResolverThatPanicsLeavesNoOpenMerge(t *testing.T) {
	db := diverged(t, "UPDATE shop.item SET price = 5", "UPDATE shop.item SET price = 6")
	func() {
		defer func() { wantError(t, recover().(error), errors.ErrUnsupported) }()
		must(db.Merge(ctx, "trial", func(aergo.Conflict) aergo.Choice { panic(errors.ErrUnsupported) }))
	}()
	must(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
	wantTea(t, db, "price", "6.00")
}

func TestBranchesAndDiff(t *testing.T) {
	db := diverged(t, "CALL shop.sell('rice', 1)", "UPDATE shop.item SET best_before = '2028-01-01' WHERE sku = 'tea'")
	var got []string
	for c, err := range db.Diff(ctx, "~1", "trial") {
		check(err)
		got = append(got, fmt.Sprint(c.Table, c.Key, c.Old["best_before"].(time.Time).Year(), c.New["best_before"].(time.Time).Year()))
	}
	if fmt.Sprint(got) != "[shop.itemmap[sku:tea] 2027 2028]" {
		t.Error(got)
	}
	for _, err := range db.Diff(ctx, "", "nothing") {
		wantError(t, err, aergo.ErrNotFound)
	}

	wantError(t, db.DeleteBranch(ctx, "trial", false), aergo.ErrConflict)
	check(db.DeleteBranch(ctx, "trial", true))
	if names := must(db.Branches(ctx)); fmt.Sprint(names) != "[main]" {
		t.Error(names)
	}
}

func TestAKeptRowDoesNotBringARefusedSale(t *testing.T) {
	source := strings.Replace(shopSource, "UPDATE item", "REQUIRE EXISTS (SELECT 1 FROM item WHERE sku = :sku) ELSE 'it is gone'; UPDATE item", 1)
	for edit, want := range map[string]string{"price = price * 2": "9", "stock = stock + 20": "49"} {
		db := newShop(t)
		check(db.Migrate(ctx, files("shop.sql", source)))
		trial := must(db.Branch(ctx, "trial"))
		for _, sold := range []int{2, 1} { // only the second sale finds the row
			exec(trial, "CALL shop.sell('tea', ?)", sold)
			exec(trial, "UPDATE shop.item SET "+edit+" WHERE sku = 'tea'")
		}
		exec(db, "DELETE FROM shop.item WHERE sku = 'tea'")

		wantError(t, errorOf(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs)), aergo.ErrRefused)
		wantTea(t, db, "stock", want)
	}
}

func TestAChoiceAboutOneCellDoesNotAcceptAStaleRead(t *testing.T) {
	db := newShop(t)
	for i, side := range []*aergo.DB{must(db.Branch(ctx, "trial")), db} {
		check(side.Update(ctx, func(tx *sql.Tx) error {
			var offers int
			check(tx.QueryRow("SELECT count(*) FROM shop.item WHERE price = 0.5").Scan(&offers))
			must(tx.Exec("INSERT INTO shop.item VALUES (?, 0.5, 1, NULL)", "offer of "+side.BranchName()))
			return errorOf(tx.Exec("UPDATE shop.item SET price = ? WHERE sku = 'tea'", 7+i))
		}))
	}
	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	wantValue(t, db.SQL(), "1", "SELECT count(*) FROM shop.item WHERE price = 0.5")
}

func TestThePatchOfAnEarlierMergeIsNoRefusal(t *testing.T) {
	db := diverged(t, "UPDATE shop.item SET price = 5 WHERE sku = 'tea'", "UPDATE shop.item SET price = 6, stock = stock - 2 WHERE sku = 'tea'")
	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	trial := must(db.Branch(ctx, "trial"))
	exec(trial, "UPDATE shop.item SET stock = stock - 1 WHERE sku = 'tea'")
	must(trial.Merge(ctx, "main", nil))
	must(db.Merge(ctx, "trial", nil))
	wantTea(t, db, "price || ' ' || stock", "5.00 7")
}

func TestLaterStatementsReadTheChosenValue(t *testing.T) {
	for _, later := range []string{
		"UPDATE shop.item SET price = stock * 2",
		"INSERT INTO shop.item SELECT 'salt', 1, stock, NULL FROM shop.item WHERE sku = 'tea'",
		"UPDATE shop.item SET stock = (SELECT sum(stock) FROM shop.item) WHERE sku = 'rice'",
		"UPDATE shop.item SET price = 9 WHERE stock < 25",
		"UPDATE shop.item SET sku = 'chai' WHERE sku = 'tea'",
	} {
		db := diverged(t, "UPDATE shop.item SET stock = 20 WHERE sku = 'tea'", "UPDATE shop.item SET stock = 30 WHERE sku = 'tea'")
		exec(must(db.Branch(ctx, "trial")), later)
		judge := must(db.Branch(ctx, "judge"))
		exec(judge, later)

		must(db.Merge(ctx, "trial", func(c aergo.Conflict) aergo.Choice {
			if c.Column == "price" { // the statement now selects a row that its author has not changed
				return c.TakeTheirs()
			}
			return c.TakeOurs()
		}))
		if got, want := tableOf(db, "shop.item"), tableOf(judge, "shop.item"); got != want {
			t.Errorf("%s: the merge gives %s, want %s", later, got, want)
		}
	}
}

func TestARowThatBothSidesHaveInsertedKeepsItsLaterChange(t *testing.T) {
	const insert = "INSERT INTO shop.item VALUES ('salt', 1, 21, NULL)"
	db := diverged(t, insert, insert)
	trial := must(db.Branch(ctx, "trial"))
	exec(trial, "UPDATE shop.item SET stock = stock + 5 WHERE sku = 'salt'")

	wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrRefused)
	wantError(t, errorOf(trial.Merge(ctx, "main", aergo.Conflict.TakeTheirs)), aergo.ErrRefused)
	must(db.Merge(ctx, "trial", nil))
	for _, side := range []*aergo.DB{db, trial} {
		wantValue(t, side.SQL(), "26", "SELECT stock FROM shop.item WHERE sku = 'salt'")
	}
}

func TestAReloadOfAnUnchangedRowKeepsTheEditOfTheTarget(t *testing.T) {
	const rows = " INTO shop.item VALUES ('tea', 4.00, 10, '2027-01-01'), ('rice', 2.50, 10, NULL)"
	for _, reload := range []string{"DELETE FROM shop.item; INSERT" + rows, "INSERT OR REPLACE" + rows} {
		db := diverged(t, "UPDATE shop.item SET stock = 9 WHERE sku = 'tea'", reload)
		must(db.Merge(ctx, "trial", nil))
		wantValue(t, db.SQL(), "2.50 10,4.00 9", "SELECT group_concat(price || ' ' || stock ORDER BY sku) FROM shop.item")
	}
}

func TestAChosenDeletionOfAnotherRowTakesEffect(t *testing.T) {
	db := newShop(t)
	exec(db, "UPDATE shop.item SET stock = 0 WHERE sku = 'tea'")
	exec(must(db.Branch(ctx, "trial")), "DELETE FROM shop.item WHERE stock = 0")
	exec(db, "DELETE FROM shop.item WHERE sku = 'tea'")
	exec(db, "INSERT INTO shop.item VALUES ('salt', 1, 0, NULL)")

	must(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
	wantValue(t, db.SQL(), "rice", "SELECT group_concat(sku) FROM shop.item")
}

func TestTheEditOfARefusedRowIsNotOfferedForAnotherOne(t *testing.T) {
	db := open(t, "", aergo.Options{})
	exec(db, "CREATE TABLE taxi.trip (id INTEGER PRIMARY KEY, receipt TEXT UNIQUE, fare INTEGER)")
	trial := must(db.Branch(ctx, "trial"))
	exec(db, "INSERT INTO taxi.trip VALUES (1, 'r7', 10)")
	exec(trial, "INSERT INTO taxi.trip VALUES (3, 'r7', 30)")
	exec(trial, "UPDATE taxi.trip SET fare = 40 WHERE receipt = 'r7'")

	must(db.Merge(ctx, "trial", func(c aergo.Conflict) aergo.Choice {
		if c.Column == "fare" {
			return c.TakeTheirs()
		}
		return c.TakeOurs()
	}))
	wantValue(t, db.SQL(), "10", "SELECT group_concat(fare) FROM taxi.trip")
}

func TestTwoRowsWithOneChosenKeyCannotBothBeKept(t *testing.T) {
	for _, key := range []string{"TEXT PRIMARY KEY", "INTEGER PRIMARY KEY REFERENCES parent"} {
		db := open(t, "", aergo.Options{})
		must(db.Database("app").Exec("CREATE TABLE parent (id INTEGER PRIMARY KEY); INSERT INTO parent VALUES (1); CREATE TABLE t (k " + key + ", v)"))
		must(must(db.Branch(ctx, "trial")).Database("app").Exec("INSERT INTO t VALUES (1, 'theirs')"))
		must(db.Database("app").Exec("INSERT INTO t VALUES (1, 'ours')"))

		merged, err := db.Merge(ctx, "trial", nil)
		wantError(t, err, aergo.ErrConflict)
		if merged.Conflicts[0].CanKeepBoth {
			t.Errorf("with %s, the conflict offers to keep both rows", key)
		}
	}
}

func TestACollisionInOneCellDoesNotHideAStaleRead(t *testing.T) {
	db := newShop(t)
	check(must(db.Branch(ctx, "trial")).Update(ctx, func(tx *sql.Tx) error {
		var rice int
		check(tx.QueryRow("SELECT stock FROM shop.item WHERE sku = 'rice'").Scan(&rice))
		return errorOf(tx.Exec("UPDATE shop.item SET stock = ?, price = 5 WHERE sku = 'tea'", 2*rice))
	}))
	exec(db, "UPDATE shop.item SET stock = 99 WHERE sku = 'rice'")
	exec(db, "UPDATE shop.item SET price = 6 WHERE sku = 'tea'")

	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	wantTea(t, db, "stock", "10")
}

func TestAComputedKeyInsertsOnceAcrossARename(t *testing.T) {
	db := newShop(t)
	exec(db, "CREATE TABLE log.line (id INTEGER PRIMARY KEY, note TEXT); INSERT INTO log.line VALUES (1, 'first')")
	exec(must(db.Branch(ctx, "trial")), "INSERT INTO log.line (id, note) SELECT max(id) + 1, 'theirs' FROM log.line")
	exec(db, "INSERT INTO log.line (id, note) SELECT max(id) + 1, 'ours' FROM log.line")
	exec(db, "ALTER TABLE log.line RENAME COLUMN note TO memo")

	must(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
	wantValue(t, db.SQL(), "1", "SELECT count(*) FROM log.line WHERE memo = 'theirs'")
}

func TestARenameDoesNotHideAReusedNumber(t *testing.T) {
	db := newShop(t)
	exec(db, "CREATE TABLE log.line (id INTEGER PRIMARY KEY, note TEXT, n INTEGER); INSERT INTO log.line VALUES (1, 'old', 5)")
	exec(must(db.Branch(ctx, "trial")), "UPDATE log.line SET note = 'sold', n = n - 1 WHERE id = 1")
	exec(db, "DELETE FROM log.line")
	exec(db, "INSERT INTO log.line VALUES (1, 'new', 9)")
	exec(db, "ALTER TABLE log.line RENAME COLUMN note TO memo")

	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	wantValue(t, db.SQL(), "new 9", "SELECT memo || ' ' || n FROM log.line")
}

func TestAChangedKeyDoesNotHideAnOverwrite(t *testing.T) {
	for _, later := range []string{"UPDATE shop.item SET price = 6 WHERE sku = 'chai'", "DELETE FROM shop.item WHERE sku = 'chai'"} {
		db := diverged(t, "UPDATE shop.item SET price = 5 WHERE sku = 'tea'", "UPDATE shop.item SET sku = 'chai' WHERE sku = 'tea'")
		exec(must(db.Branch(ctx, "trial")), later)

		must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
		wantValue(t, db.SQL(), "5.00", "SELECT price FROM shop.item WHERE sku = 'chai'")
	}
}

func TestAnAssignmentThatNamesItsColumnStillCollides(t *testing.T) {
	for _, theirs := range []string{
		"UPDATE shop.item SET stock = coalesce(30, stock) WHERE sku = 'tea'",
		"UPDATE shop.item SET stock = CASE sku WHEN 'tea' THEN 30 ELSE stock END",
		"UPDATE shop.item SET stock = (SELECT stock + 30 FROM shop.item WHERE sku = 'rice') WHERE sku = 'tea'",
		"INSERT INTO shop.item VALUES ('tea', 4, 30, NULL) ON CONFLICT (sku) DO UPDATE SET stock = coalesce(excluded.stock, stock)",
	} {
		db := diverged(t, "UPDATE shop.item SET stock = 20 WHERE sku = 'tea'", theirs)
		must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
		wantTea(t, db, "stock", "20")
	}
}

func TestACascadeIntoARowWithAChangedKeyIsAConflict(t *testing.T) {
	db := newShop(t)
	exec(db, `CREATE TABLE birds.nest (id INTEGER PRIMARY KEY);
CREATE TABLE birds.egg (name TEXT PRIMARY KEY, nest INTEGER REFERENCES nest ON DELETE CASCADE);
INSERT INTO birds.nest VALUES (1), (2); INSERT INTO birds.egg VALUES ('a', 1)`)
	trial := must(db.Branch(ctx, "trial"))
	exec(trial, "UPDATE birds.egg SET name = 'b' WHERE name = 'a'")
	exec(trial, "DELETE FROM birds.nest WHERE id = 2")
	exec(db, "UPDATE birds.egg SET nest = 2 WHERE name = 'a'")

	wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrConflict)
}

func TestAnAdoptedSaleIsNoRefusalWhenItComesBack(t *testing.T) {
	o := newOffice(t)
	exec(o.DB, "UPDATE shop.item SET stock = 10 WHERE sku = 'tea'")
	exec(must(o.Branch(ctx, "trial")), "UPDATE shop.item SET price = 3 WHERE sku = 'rice'")
	key := o.hire(aergo.Writer, "shop.clerk")
	van := open(t, "", o.options(key))
	exec(van, "CALL shop.sell('tea', 6)")
	must(van.Sync(ctx))
	check(o.Revoke(ctx, keys.PublicLine(key, ""), aergo.Writer))
	must(o.Repository().Merge(ctx, o.Key(), "main", repo.MergeOptions{Into: "trial", Adopt: true}))
	exec(o.DB, "CALL shop.sell('tea', 1)")

	must(o.Merge(ctx, "trial", nil))
	wantTea(t, o.DB, "stock", "3")
}

func TestAnEditorSetsTheValueOfOneSideInAPlainDatabase(t *testing.T) {
	o := newOffice(t)
	must(o.Database("atlas").Exec("CREATE TABLE isle (name TEXT PRIMARY KEY, area INTEGER); INSERT INTO isle VALUES ('Cuba', 43)"))
	van := open(t, "", o.options(o.hire(aergo.Editor)))
	survey := must(van.Branch(ctx, "survey"))
	must(survey.Database("atlas").Exec("UPDATE isle SET area = 44"))
	must(o.Database("atlas").Exec("UPDATE isle SET area = 45"))
	must(van.Sync(ctx))

	must(survey.Merge(ctx, "main", func(c aergo.Conflict) aergo.Choice { return c.Set(45) }))
	wantValue(t, survey.Database("atlas"), "45", "SELECT area FROM isle")
}

func TestAnUpdateOfOneRowDoesNotLandInTwo(t *testing.T) {
	db := newShop(t)
	exec(db, `CREATE TABLE lab.chick (id INTEGER PRIMARY KEY, tag TEXT, grams INTEGER); INSERT INTO lab.chick VALUES (1, 'a', 42), (2, 'b', 40)`)
	exec(must(db.Branch(ctx, "trial")), "UPDATE lab.chick SET grams = 51 WHERE tag = 'a'")
	exec(db, "UPDATE lab.chick SET tag = iif(id = 1, 'c', 'a')")

	must(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
	wantValue(t, db.SQL(), "91", "SELECT sum(grams) FROM lab.chick")
}

func TestAMergeThatHasExcludedAnOutdatedCallIsNoConflict(t *testing.T) {
	db := diverged(t, "ALTER TABLE shop.item RENAME COLUMN stock TO amount", "CALL shop.sell('tea', 1)")
	merged, err := db.Merge(ctx, "trial", nil)
	wantError(t, err, aergo.ErrRefused)
	if errors.Is(err, aergo.ErrConflict) || len(merged.Refused) != 1 {
		t.Errorf("merged %+v: %v", merged, err)
	}
}

func TestAStatementThatReachesOtherRowsHereArrivesWholeOrAsks(t *testing.T) {
	for onSource, onTarget := range map[string]string{
		"BEGIN; INSERT INTO w.bill SELECT id FROM w.job WHERE done = 1; DELETE FROM w.job WHERE done = 1; COMMIT": "",
		"UPDATE w.job SET fee = fee * 2 WHERE done = 1":                                                           "ALTER TABLE w.job ALTER COLUMN fee TYPE INTEGER USING fee * 100",
	} {
		db := newShop(t)
		exec(db, "CREATE TABLE w.job (id INTEGER PRIMARY KEY, done INTEGER, fee INTEGER); CREATE TABLE w.bill (id INTEGER PRIMARY KEY)")
		exec(db, "INSERT INTO w.job VALUES (10, 1, 5), (20, 0, 5)")
		exec(must(db.Branch(ctx, "trial")), onSource)
		exec(db, "UPDATE w.job SET done = 1 WHERE id = 20;"+onTarget)

		wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrConflict)
	}
}

func TestNoChoiceIsAskedForAndThenIgnored(t *testing.T) {
	db := newShop(t)
	exec(db, "CREATE TABLE w.film (id INTEGER PRIMARY KEY, shelf TEXT, fee INTEGER); INSERT INTO w.film VALUES (1, 'sale', 5), (2, 'new', 6)")
	exec(must(db.Branch(ctx, "trial")), "UPDATE w.film SET fee = 1 WHERE shelf = 'sale'")
	exec(db, "UPDATE w.film SET shelf = 'back' WHERE id = 1; UPDATE w.film SET shelf = 'sale' WHERE id = 2")

	var chosen []string
	must(db.Merge(ctx, "trial", func(c aergo.Conflict) aergo.Choice {
		chosen = append(chosen, fmt.Sprint(c.Key["id"]))
		return c.TakeTheirs()
	}))
	wantValue(t, db.SQL(), strings.Join(chosen, ","), "SELECT group_concat(id) FROM w.film WHERE fee = 1")
}
