package aergo_test

import (
	"database/sql"
	"errors"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// transact runs statements as one SQL transaction.
func transact(db *aergo.DB, statements ...string) {
	tx := must(db.SQL().BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelSerializable}))
	for _, statement := range statements {
		must(tx.Exec(statement))
	}
	check(tx.Commit())
}

const priceOfRice = "SELECT price FROM shop.item WHERE sku = 'rice'"

// interruptedVan returns a van that has resolved a conflict about the price of rice, and has then lost its connection. Its two writes still
// wait, and meanwhile the office has sold the tea that one of them needs.
func interruptedVan(o *office, writes ...string) *aergo.DB {
	isFirst := true
	van := o.van(func(c aergo.Conflict) aergo.Choice {
		o.isDown.Store(isFirst)
		isFirst = false
		return c.Set("3.00")
	})
	for _, write := range writes {
		exec(van, write)
	}
	exec(o.DB, "UPDATE shop.item SET price = 5 WHERE sku = 'rice'")

	synced, err := van.Sync(ctx)
	wantError(o.t, err, aergo.ErrNetwork)
	wantCounts(o.t, synced, "0 delivered, 0 refused, 2 waiting, 0 conflicts")
	o.isDown.Store(false)
	exec(o.DB, "CALL shop.sell('tea', 5)")
	return van
}

func TestACallThatFailsAfterAnInterruptedSyncIsReported(t *testing.T) {
	const sale, edit = "CALL shop.sell('tea', 8)", "UPDATE shop.item SET price = 4 WHERE sku = 'rice'"
	for _, writes := range [][]string{{sale, edit}, {edit, sale}} {
		o := newOffice(t)
		van := interruptedVan(o, writes...)
		exec(o.DB, "UPDATE shop.item SET price = 6 WHERE sku = 'rice'")

		synced, err := van.Sync(ctx)
		wantError(t, err, aergo.ErrRefused)
		wantCounts(t, synced, "1 delivered, 1 refused, 0 waiting, 0 conflicts")
		if write := synced.Refused[0].Write; !strings.HasPrefix(write, "shop.sell(") {
			t.Errorf("the refusal is about %s", write)
		}
		wantValue(t, o.SQL(), "3.00", priceOfRice)
		o.wantSame(van)
	}
}

func TestEditsKeepTheirOrderAfterAnInterruptedSync(t *testing.T) {
	o := newOffice(t)
	van := interruptedVan(o, "CALL shop.sell('tea', 8)", "UPDATE shop.item SET price = 4 WHERE sku = 'rice'")
	exec(van, "UPDATE shop.item SET price = 7 WHERE sku = 'rice'")

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrRefused)
	wantCounts(t, synced, "2 delivered, 1 refused, 0 waiting, 0 conflicts")
	wantValue(t, o.SQL(), "7.00", priceOfRice)
	o.wantSame(van)
}

func TestAChoiceDoesNotSplitAUnitOfCalls(t *testing.T) {
	for _, skus := range [][]string{{"tea", "rice"}, {"rice", "tea"}} {
		o := newOffice(t)
		van := o.van(aergo.Conflict.TakeOurs)
		must(van.Repository().Ahead().AsUnit(ctx, van.Key(), repo.UnitOptions{}, func(r *repo.Repository) error {
			w := must(r.NewWriter(van.Key(), "", len(skus), func(int, repo.Result, error) {}))
			for i, sku := range skus {
				check(w.Add(ctx, i, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": sku, "n": 8}}))
			}
			return w.Close(ctx)
		}))
		exec(van, "UPDATE shop.item SET price = 4 WHERE sku = 'rice'")
		exec(o.DB, "UPDATE shop.item SET price = 5 WHERE sku = 'rice'")
		exec(o.DB, "CALL shop.sell('tea', 5)")

		synced, err := van.Sync(ctx)
		if !errors.Is(err, aergo.ErrRefused) {
			t.Fatal(err)
		}
		wantCounts(t, synced, "1 delivered, 1 refused, 1 waiting, 0 conflicts")
		wantValue(t, o.SQL(), "4.00", priceOfRice)
		wantValue(t, o.SQL(), "15", "SELECT sum(stock) FROM shop.item")
	}
}

func TestNoSideLetsATransactionSellTheSameGoodsAgain(t *testing.T) {
	const receipt = "INSERT INTO shop.item VALUES ('receipt', 0, 0, NULL)"
	for sale, reason := range map[string]string{
		"UPDATE shop.item SET stock = stock - 7 WHERE sku = 'tea'":                "CHECK would break",
		"UPDATE shop.item SET stock = stock - 7 WHERE sku = 'tea' AND stock >= 7": "would",
	} {
		o := newOffice(t)
		resolve := aergo.Conflict.TakeOurs
		van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
		transact(van, sale, receipt)
		transact(must(o.Branch(ctx, "trial")), sale, receipt)
		exec(o.DB, "CALL shop.sell('tea', 5)")

		synced, err := van.Sync(ctx)
		wantError(t, err, aergo.ErrConflict)
		wantCounts(t, synced, "0 delivered, 0 refused, 1 waiting, 1 conflicts")
		if c := synced.Conflicts[0]; !strings.Contains(c.Reason, reason) || len(c.Writes) != 1 || c.Column != "" {
			t.Errorf("the conflict is %#v", c)
		}
		resolve = aergo.Conflict.TakeTheirs
		if leftOut := must(van.Sync(ctx)).LeftOut; len(leftOut) != 1 {
			t.Errorf("the sync has left out %q", leftOut)
		}

		wantError(t, errorOf(o.Merge(ctx, "trial", aergo.Conflict.TakeTheirs)), aergo.ErrConflict)
		if leftOut := must(o.Merge(ctx, "trial", aergo.Conflict.TakeOurs)).LeftOut; len(leftOut) != 1 {
			t.Errorf("the merge has left out %q", leftOut)
		}
		wantTea(t, o.DB, "stock", "5")
		wantValue(t, o.SQL(), "2", "SELECT count(*) FROM shop.item")
	}
}

func TestATransactionWithACallFollowsARenamedColumn(t *testing.T) {
	renamed := strings.Replace(shopSource, "best_before DATE", "expires DATE STORED AS best_before", 1)
	sellTwice := func(o *office) *aergo.DB {
		van := o.van(aergo.Conflict.TakeOurs)
		for _, sku := range []string{"oil", "salt"} {
			transact(van, "INSERT INTO shop.item (sku, price, stock, best_before) VALUES ('"+sku+"', 1, 1, '2028-01-01')", "CALL shop.sell('tea', 1)")
		}
		exec(o.DB, "CALL shop.sell('tea', 5)")
		return van
	}

	o := newOffice(t)
	van := sellTwice(o)
	check(o.Migrate(ctx, files("shop.sql", renamed)))
	wantCounts(t, must(van.Sync(ctx)), "2 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantTea(t, o.DB, "stock", "3")
	wantValue(t, o.SQL(), "2", "SELECT count(*) FROM shop.item WHERE expires = '2028-01-01'")
	o.wantSame(van)

	// The new name must not hide that the action now does something else.
	o = newOffice(t)
	van = sellTwice(o)
	check(o.Migrate(ctx, files("shop.sql", strings.Replace(renamed, "stock - :n", "stock - 2 * :n", 1))))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	wantTea(t, o.DB, "stock", "5")
}

func TestAStatementThatSelectsAnotherRowDoesNotChangeBoth(t *testing.T) {
	const tables = `DIALECT 2;
CREATE TABLE ticket (id INTEGER PRIMARY KEY, who TEXT);`
	for sql, want := range map[string]string{
		"UPDATE desk.ticket SET who = ? WHERE id = (SELECT min(id) FROM desk.ticket WHERE who IS NULL)": "1 van,2 free",
		"INSERT INTO desk.ticket VALUES ((SELECT max(id) + 1 FROM desk.ticket), ?)":                     "1 free,2 free,3 office,4 van",
	} {
		o := newOffice(t)
		check(o.Migrate(ctx, files("desk.sql", tables)))
		exec(o.DB, "INSERT INTO desk.ticket (id) VALUES (1), (2)")
		options := o.options(o.hire(aergo.Editor))
		options.Resolve = aergo.Conflict.TakeOurs
		van := open(t, "", options)
		must(van.SQL().Exec(sql, "van"))
		must(o.SQL().Exec(sql, "office"))

		must(van.Sync(ctx))
		wantValue(t, o.SQL(), want, "SELECT group_concat(id || ' ' || coalesce(who, 'free')) FROM desk.ticket")
	}
}

func TestANewChildStaysWithTheParentThatItsAuthorHasInserted(t *testing.T) {
	o := newOffice(t)
	check(o.Migrate(ctx, files("desk.sql", `DIALECT 2;
CREATE TABLE ticket (id INTEGER PRIMARY KEY, note TEXT);
CREATE TABLE part (ticket INTEGER REFERENCES ticket, sku TEXT, PRIMARY KEY (ticket, sku));`)))
	van := open(t, "", o.options(o.hire(aergo.Editor)))
	transact(van, "INSERT INTO desk.ticket VALUES (100, 'of the van')", "INSERT INTO desk.part SELECT max(id), 'chain' FROM desk.ticket")
	exec(van, "INSERT INTO desk.part SELECT max(id), 'tube' FROM desk.ticket")
	exec(o.DB, "INSERT INTO desk.ticket VALUES (200, 'of the office')")

	must(van.Sync(ctx))
	wantValue(t, o.SQL(), "100 chain,100 tube", "SELECT group_concat(ticket || ' ' || sku) FROM desk.part")
}

func TestSyncReportsTheWritesOfAnEarlierUserOfTheClone(t *testing.T) {
	o, folder := newOffice(t), t.TempDir()
	check(o.Migrate(ctx, files("desk.sql", "DIALECT 2;\nCREATE TABLE ticket (id INTEGER PRIMARY KEY);")))
	leaver, successor := o.hire(aergo.Editor), o.hire(aergo.Editor)
	van := must(aergo.Open(ctx, folder, o.options(leaver)))
	exec(van, "INSERT INTO desk.ticket VALUES (1)")
	check(van.Close())
	check(o.Revoke(ctx, keys.PublicLine(leaver, ""), aergo.Reader))

	synced, err := open(t, folder, o.options(successor)).Sync(ctx)
	if err == nil || synced.Waiting != 1 || len(synced.Refused) != 1 {
		t.Errorf("the result is %+v, and the error %v", synced, err)
	}
}

func TestARefusalNamesAllPartsOfItsTransaction(t *testing.T) {
	o := newOffice(t)
	check(o.Migrate(ctx, files("log.sql", "DIALECT 2;\nCREATE TABLE line (text TEXT PRIMARY KEY);\nROLE (clerk) MAY WRITE;\n")))
	key := o.hire(aergo.Writer, "shop.clerk", "log.clerk")
	van := open(t, "", o.options(key))
	transact(van, "UPDATE shop.item SET price = 1", "INSERT INTO log.line VALUES ('sale')")
	check(o.Revoke(ctx, keys.PublicLine(key, ""), aergo.Writer))
	check(o.Grant(ctx, keys.PublicLine(key, ""), aergo.Reader))

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrDenied)
	wantCounts(t, synced, "0 delivered, 1 refused, 1 waiting, 0 conflicts")
	if write := synced.Refused[0].Write; !strings.Contains(write, "shop: row changes") || !strings.Contains(write, "log: row changes") {
		t.Errorf("the refusal is about %s", write)
	}
}

// vanWithSaleOfDeletedBeer returns a van that has changed a beer and sold it, while the office has deleted it.
func vanWithSaleOfDeletedBeer(o *office, sale string, resolve func(aergo.Conflict) aergo.Choice) *aergo.DB {
	check(o.Migrate(ctx, files("pub.sql", `DIALECT 2;
CREATE TABLE beer (id INTEGER PRIMARY KEY, price INTEGER NOT NULL, stock INTEGER NOT NULL);
CREATE TABLE sale (id INTEGER PRIMARY KEY AUTOINCREMENT, beer_id INTEGER NOT NULL REFERENCES beer);
CREATE ACTION sell(:id INTEGER) PUBLIC AS
BEGIN
  UPDATE beer SET stock = stock - 1 WHERE id = :id;
  INSERT INTO sale (beer_id) VALUES (:id);
END;
ROLE (clerk) MAY WRITE;`)))
	exec(o.DB, "INSERT INTO pub.beer VALUES (1, 4, 50), (3, 4, 50)")
	options := o.options(o.hire(aergo.Writer, "pub.clerk"))
	options.Resolve = resolve
	van := open(o.t, "", options)
	exec(o.DB, "DELETE FROM pub.beer WHERE id = 3")
	exec(van, "UPDATE pub.beer SET price = 9 WHERE id = 3")
	exec(van, sale)
	return van
}

func TestADeletedRowIsKeptTogetherWithItsSale(t *testing.T) {
	for _, sale := range []string{"CALL pub.sell(3)", "INSERT INTO pub.sale (beer_id) VALUES (3)"} {
		o := newOffice(t)
		van := vanWithSaleOfDeletedBeer(o, sale, aergo.Conflict.TakeOurs)

		must(van.Sync(ctx))
		wantValue(t, o.SQL(), "9", "SELECT price FROM pub.beer JOIN pub.sale ON beer_id = beer.id")
		o.wantSame(van)
	}
}

func TestAFailedSyncKeepsNoChoice(t *testing.T) {
	o := newOffice(t)
	resolve := func(c aergo.Conflict) aergo.Choice {
		if c.Column == "" {
			return c.TakeOurs()
		}
		return aergo.Choice{}
	}
	van := vanWithSaleOfDeletedBeer(o, "CALL pub.sell(3)", func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	exec(o.DB, "UPDATE pub.beer SET price = 5 WHERE id = 1")
	exec(van, "UPDATE pub.beer SET price = 6 WHERE id = 1")

	_, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrConflict)

	resolve = aergo.Conflict.TakeTheirs
	_, err = van.Sync(ctx)
	wantError(t, err, aergo.ErrRefused) // the sale
	wantValue(t, o.SQL(), "0", "SELECT count(*) FROM pub.beer WHERE id = 3")
}

func TestARefusalHasAllArgumentsInFull(t *testing.T) {
	o := newOffice(t)
	sku := strings.Repeat("green tea, ", 9)
	exec(o.DB, "INSERT INTO shop.item VALUES (?, 1, 1, NULL)", sku)
	van := o.van(nil)
	exec(van, "CALL shop.sell(?, 1)", sku)
	exec(o.DB, "CALL shop.sell(?, 1)", sku)

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrRefused)
	if write := synced.Refused[0].Write; write != "shop.sell(n=1, sku='"+sku+"')" {
		t.Errorf("the refusal is about %s", write)
	}
}

func TestARenumberedRowAvoidsTheNumbersOfLaterWrites(t *testing.T) {
	o := newOffice(t)
	must(o.Database("birds").Exec("CREATE TABLE nest (id INTEGER PRIMARY KEY, name); CREATE TABLE visit (id INTEGER PRIMARY KEY, nest REFERENCES nest)"))
	resolve := func(aergo.Conflict) aergo.Choice { return aergo.Choice{} }
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice { return resolve(c) }
	van := open(t, "", options)
	must(van.Database("birds").Exec("INSERT INTO nest (name) VALUES ('first')"))
	must(o.Database("birds").Exec("INSERT INTO nest (name) VALUES ('office')"))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)

	must(van.Database("birds").Exec("INSERT INTO nest (name) VALUES ('second')"))
	must(van.Database("birds").Exec("INSERT INTO visit (nest) SELECT id FROM nest WHERE name = 'second'"))
	resolve = aergo.Conflict.KeepBoth
	must(van.Sync(ctx))
	wantValue(t, o.Database("birds"), "office,second,first", "SELECT group_concat(name) FROM nest")
	wantValue(t, o.Database("birds"), "second", "SELECT name FROM visit JOIN nest ON nest.id = nest")
}

func TestARenumberedRowAvoidsTheHiddenRowidsOfLaterWrites(t *testing.T) {
	o := newOffice(t)
	atlas := o.Database("atlas")
	must(atlas.Exec("CREATE TABLE country (id INTEGER PRIMARY KEY, name); CREATE TABLE city (name TEXT PRIMARY KEY, country REFERENCES country)"))
	resolve := func(aergo.Conflict) aergo.Choice { return aergo.Choice{} }
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice { return resolve(c) }
	van := open(t, "", options)
	add := func(db *aergo.DB, country, city string) {
		must(db.Database("atlas").Exec("INSERT INTO country (name) VALUES (?)", country))
		must(db.Database("atlas").Exec("INSERT INTO city SELECT ?, id FROM country WHERE name = ?", city, country))
	}
	add(o.DB, "Chile", "Santiago")
	add(van, "Japan", "Tokyo")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)

	add(van, "Peru", "Lima")
	add(o.DB, "India", "Delhi")
	resolve = aergo.Conflict.KeepBoth
	must(van.Sync(ctx))
	wantValue(t, atlas, "Santiago,Delhi,Tokyo,Lima",
		"SELECT group_concat(city.name ORDER BY country.name) FROM city JOIN country ON id = city.country")
}

func TestAConflictFollowsItsValueToAnotherKey(t *testing.T) {
	for _, moves := range [][]string{
		{"UPDATE shop.item SET sku = 'chai' WHERE sku = 'tea'"},
		{"INSERT INTO shop.item (sku, price, stock) SELECT 'chai', price, stock FROM shop.item WHERE sku = 'tea'",
			"DELETE FROM shop.item WHERE sku = 'tea'"},
	} {
		for price, resolve := range map[string]func(aergo.Conflict) aergo.Choice{"6.00": aergo.Conflict.TakeOurs, "5.00": aergo.Conflict.TakeTheirs} {
			o := newOffice(t)
			van := o.van(resolve)
			exec(o.DB, "UPDATE shop.item SET price = 5 WHERE sku = 'tea'")
			exec(van, "UPDATE shop.item SET price = 6 WHERE sku = 'tea'")
			for _, statement := range moves {
				exec(van, statement)
			}
			must(van.Sync(ctx))
			wantValue(t, o.SQL(), price, "SELECT price FROM shop.item WHERE sku = 'chai'")
		}
	}
}

func TestAKeptRowKeepsItsParent(t *testing.T) {
	o := newOffice(t)
	exec(o.DB, `CREATE TABLE birds.nest (id INTEGER PRIMARY KEY, tree TEXT);
CREATE TABLE birds.egg (id INTEGER PRIMARY KEY, nest INTEGER REFERENCES nest ON DELETE CASCADE, grams INTEGER);
INSERT INTO birds.nest VALUES (1, 'oak'); INSERT INTO birds.egg VALUES (1, 1, 10), (2, 1, 20)`)
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.TakeOurs
	van := open(t, "", options)
	exec(o.DB, "DELETE FROM birds.nest")
	exec(van, "UPDATE birds.egg SET grams = 11 WHERE id = 1")

	must(van.Sync(ctx))
	wantValue(t, o.SQL(), "oak 31", "SELECT max(tree) || ' ' || sum(grams) FROM birds.egg JOIN birds.nest ON nest.id = egg.nest")
}

func TestARefusedWriteDoesNotUndoALaterOne(t *testing.T) {
	setPrice := func(db *aergo.DB, price int, reads bool) {
		tx := must(db.SQL().Begin())
		if reads {
			check(tx.QueryRow("SELECT price FROM shop.item WHERE sku = 'tea'").Scan(new(string)))
		}
		must(tx.Exec("UPDATE shop.item SET price = ? WHERE sku = 'tea'", price))
		check(tx.Commit())
	}
	for _, laterOneReads := range []bool{true, false} {
		o := newOffice(t)
		van := o.van(aergo.Conflict.TakeOurs)
		setPrice(o.DB, 9, false)
		setPrice(van, 9, true)
		setPrice(van, 4, laterOneReads)
		wantError(t, errorOf(van.Sync(ctx)), aergo.ErrRefused)

		synced, err := van.Sync(ctx)
		if laterOneReads { // it has seen the refused value, and waits too
			wantCounts(t, synced, "0 delivered, 2 refused, 2 waiting, 0 conflicts")
			continue
		}
		check(err)
		wantTea(t, o.DB, "price", "4.00")
	}
}

func TestAKeptRowOfAPlainDatabaseKeepsItsParent(t *testing.T) {
	o := newOffice(t)
	birds := o.Database("birds")
	must(birds.Exec(`CREATE TABLE nest (id INTEGER PRIMARY KEY, tree);
CREATE TABLE egg (id INTEGER PRIMARY KEY, nest REFERENCES nest ON DELETE CASCADE, grams);
INSERT INTO nest VALUES (1, 'oak'); INSERT INTO egg VALUES (1, 1, 10), (2, 1, 20)`))
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.TakeOurs
	van := open(t, "", options)
	must(birds.Exec("PRAGMA foreign_keys = ON; DELETE FROM nest"))
	must(van.Database("birds").Exec("UPDATE egg SET grams = 11 WHERE id = 1"))

	must(van.Sync(ctx))
	wantValue(t, birds, "oak 31", "SELECT tree || ' ' || sum(grams) FROM egg JOIN nest ON nest.id = egg.nest")
}

func TestASubtractionStillAddsUpAfterAnInterruptedSync(t *testing.T) {
	o := newOffice(t)
	van := interruptedVan(o,
		"UPDATE shop.item SET price = 4 WHERE sku = 'rice'; UPDATE shop.item SET stock = stock - 1 WHERE sku = 'tea'",
		unrelatedWrite)

	wantCounts(t, must(van.Sync(ctx)), "2 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantValue(t, o.SQL(), "3.00", priceOfRice)
	wantTea(t, o.DB, "stock", "4")
	o.wantSame(van)
}

func TestAValueComputedFromALockedRowLosesNoUpdateOfTheOffice(t *testing.T) {
	o := newOffice(t)
	options := o.options(o.hire(aergo.Writer, "shop.clerk"))
	options.Locking = "rows"
	van := open(t, t.TempDir(), options)
	tx := must(van.SQL().Begin())
	var stock int
	check(tx.QueryRow("SELECT stock FROM shop.item WHERE sku = 'tea' FOR UPDATE").Scan(&stock))
	must(tx.Exec("UPDATE shop.item SET stock = ? WHERE sku = 'tea'", stock-1))
	check(tx.Commit())

	exec(o.DB, "CALL shop.sell('tea', 1)")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
}

func TestWaitingWritesFollowARowThatAMergeBackHasRenumbered(t *testing.T) {
	o := newOffice(t)
	crm := o.Database("crm")
	must(crm.Exec("CREATE TABLE brewery (id INTEGER PRIMARY KEY, name, city); CREATE TABLE visit (id INTEGER PRIMARY KEY, brewery REFERENCES brewery)"))
	options := o.options(o.hire(aergo.Editor))
	trial := must(o.Branch(ctx, "trial"))
	must(crm.Exec("INSERT INTO brewery (name) VALUES ('Old')"))
	van := open(t, t.TempDir(), options)
	must(van.Database("crm").Exec("INSERT INTO visit (brewery) VALUES (1)"))
	must(van.Database("crm").Exec("UPDATE brewery SET city = 'Ulm'"))

	must(trial.Database("crm").Exec("INSERT INTO brewery (name) VALUES ('New')"))
	must(trial.Merge(ctx, "main", aergo.Conflict.KeepBoth))
	must(o.Merge(ctx, "trial", nil))
	must(van.Sync(ctx))
	wantValue(t, crm, "Old Ulm", "SELECT name || ' ' || city FROM visit JOIN brewery ON brewery.id = visit.brewery")
}

func TestAHiddenRowThatIsEnteredAgainArrivesOnce(t *testing.T) {
	o := newOffice(t)
	shelf := o.Database("shelf")
	must(shelf.Exec("CREATE TABLE book (id INTEGER PRIMARY KEY, title); INSERT INTO book VALUES (1, 'old')"))
	resolve := func(aergo.Conflict) aergo.Choice { return aergo.Choice{} }
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice { return resolve(c) }
	van := open(t, "", options)
	must(van.Database("shelf").Exec("BEGIN; UPDATE book SET title = 'van'; INSERT INTO book VALUES (500, 'Emma'); COMMIT"))
	must(shelf.Exec("UPDATE book SET title = 'office'"))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)

	must(van.Database("shelf").Exec("INSERT INTO book VALUES (500, 'Emma')"))
	resolve = aergo.Conflict.TakeOurs
	synced, err := van.Sync(ctx)
	if err == nil || len(synced.Refused) != 1 {
		t.Errorf("the second entry is not reported: %+v, %v", synced, err)
	}
	wantValue(t, shelf, "1van,500Emma", "SELECT group_concat(id || title) FROM book")
}

func TestAWriteThatChangedNothingHoldsNoSyncBack(t *testing.T) {
	o := newOffice(t)
	exec(o.DB, "CREATE TABLE map.city (name TEXT PRIMARY KEY, pop INTEGER); INSERT INTO map.city VALUES ('Akron', 675)")
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.TakeOurs
	van := open(t, "", options)
	exec(van, "UPDATE map.city SET pop = 675 WHERE name = 'Akron'")
	exec(van, "INSERT INTO map.city VALUES ('Albany', 713)")
	exec(o.DB, "UPDATE map.city SET pop = 680; ALTER TABLE map.city RENAME COLUMN pop TO people")

	must(van.Sync(ctx))
	wantValue(t, o.SQL(), "680,713", "SELECT group_concat(people ORDER BY name) FROM map.city")
}

// A conflict hides a converted correction. A write that was guarded by the value on show must not count as delivered.
func TestAWriteThatMissesItsRowAfterAHiddenOneIsRefused(t *testing.T) {
	o := newOffice(t)
	resolve := decideNothing
	van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	exec(van, "UPDATE shop.item SET price = 1 WHERE sku = 'rice'")
	exec(van, "UPDATE shop.item SET stock = 8 WHERE sku = 'tea'")
	exec(o.DB, "UPDATE shop.item SET price = 77 WHERE sku = 'rice'")
	check(o.Migrate(ctx, files("shop.sql", shopSource+"MIGRATION FROM 1 AS BEGIN UPDATE item SET stock = stock * 10; END;")))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)

	exec(van, "UPDATE shop.item SET stock = 90 WHERE sku = 'tea' AND stock = 100")
	resolve = aergo.Conflict.TakeOurs
	if synced, err := van.Sync(ctx); err == nil || len(synced.Refused) != 1 {
		t.Errorf("the result is %+v, and the error %v", synced, err)
	}
	wantTea(t, o.DB, "stock", "80")
}
