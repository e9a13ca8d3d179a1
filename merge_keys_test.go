package aergo_test

import (
	"database/sql"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

const freight = `CREATE TABLE port.code (code TEXT PRIMARY KEY, name TEXT);
CREATE TABLE port.line (ship INTEGER, code TEXT REFERENCES code ON DELETE CASCADE, kg INTEGER, PRIMARY KEY (ship, code));
INSERT INTO port.code VALUES ('A', 'cattle'), ('B', 'sheep');
INSERT INTO port.line VALUES (1, 'A', 10), (2, 'A', 20);`

// mergedFreight runs a transaction on each side, joins them by a merge or a sync, and returns the lines.
// The resolver takes the source or the target.
func mergedFreight(t *testing.T, isPlain, bySync bool, onTarget, onSource string, takesSource bool) (lines string) {
	handle, text := (*aergo.DB).SQL, strings.Clone
	if isPlain {
		handle = func(db *aergo.DB) *sql.DB { return db.Database("port") }
		text = strings.NewReplacer("port.", "").Replace
	}
	resolve := aergo.Conflict.TakeTheirs
	if takesSource == bySync {
		resolve = aergo.Conflict.TakeOurs
	}

	o := newOffice(t)
	must(handle(o.DB).Exec(text(freight)))
	source := must(o.Branch(ctx, "trial"))
	if bySync {
		options := o.options(o.hire(aergo.Editor))
		options.Resolve = resolve
		source = open(t, "", options)
	}
	must(handle(o.DB).Exec(text("BEGIN; " + onTarget + "; COMMIT")))
	must(handle(source).Exec(text("BEGIN; " + onSource + "; COMMIT")))
	if bySync {
		must(source.Sync(ctx))
	} else {
		must(o.Merge(ctx, "trial", resolve))
	}
	check(handle(o.DB).QueryRow(text("SELECT group_concat(ship || code ORDER BY ship, code) FROM port.line")).Scan(&lines))
	return lines
}

func TestARowWithAChangedKeyStaysOneRow(t *testing.T) {
	const (
		rename  = "UPDATE port.code SET name = 'cows' WHERE code = 'A'"
		moveAll = "UPDATE port.line SET code = 'B' WHERE code = 'A'; DELETE FROM port.code WHERE code = 'A'"
		unload  = "DELETE FROM port.line WHERE ship = 1"
		replace = "DELETE FROM port.line; DELETE FROM port.code WHERE code = 'A'; COMMIT; BEGIN; INSERT INTO port.line VALUES (1, 'B', 10)"
		weigh   = "UPDATE port.line SET kg = 11 WHERE ship = 1"
		toThree = "UPDATE port.line SET ship = 3 WHERE ship = 1"
		toFour  = "UPDATE port.line SET ship = 4 WHERE ship = 1"
	)
	for _, c := range []struct {
		isPlain             bool
		winner, loser, want string
	}{
		{false, rename, moveAll, "1B,2B"},
		{true, rename, moveAll, "1B,2B"},
		{false, rename, replace, "1A,1B,2A"},
		{true, rename, replace, "1A,1B,2A"},
		{true, unload, moveAll, "2B"},
		{true, moveAll, unload, "1B,2B"},
		{true, toThree, toFour, "2A,3A"},
		{false, toThree, toFour, "2A,3A"},
		{false, toThree, unload, "2A,3A"},
		{false, unload, toThree, "2A"},
		{false, weigh, toThree, "2A,3A"},
		{true, weigh, toThree, "2A,3A"},
		{true, toThree, weigh, "2A,3A"},
	} {
		for _, bySync := range []bool{false, true} {
			asTarget := mergedFreight(t, c.isPlain, bySync, c.winner, c.loser, false)
			asSource := mergedFreight(t, c.isPlain, bySync, c.loser, c.winner, true)
			if asTarget != c.want || asSource != c.want {
				t.Errorf("%+v, sync %v: %s if the target wins, %s if the source wins", c, bySync, asTarget, asSource)
			}
		}
	}
}

func TestAnAddingUpsertIsNotTakenForItsTwinAcrossAMigration(t *testing.T) {
	const upsert = "INSERT INTO sea.level VALUES (3, 30) ON CONFLICT (year) DO UPDATE SET mm = mm + excluded.mm"
	db := newShop(t)
	exec(db, "CREATE TABLE sea.level (year INTEGER PRIMARY KEY, mm INTEGER); INSERT INTO sea.level VALUES (1, 10)")
	exec(must(db.Branch(ctx, "trial")), "BEGIN; "+upsert+"; UPDATE sea.level SET mm = 11 WHERE year = 1; COMMIT")
	exec(db, upsert)
	exec(db, "ALTER TABLE sea.level ALTER COLUMN mm TYPE INTEGER USING mm * 10")

	wantError(t, errorOf(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs)), aergo.ErrConflict)
}

func TestDeletingOnesOwnRowKeepsTheEqualOneOfAColleague(t *testing.T) {
	const insert = "INSERT INTO shop.item VALUES ('salt', 1, 1, NULL)"
	for _, own := range []string{insert + " ON CONFLICT DO NOTHING", insert + ", ('oil', 2, 2, NULL)"} {
		o := newOffice(t)
		van := o.van(aergo.Conflict.TakeTheirs)
		for _, side := range []*aergo.DB{van, must(o.Branch(ctx, "trial"))} {
			exec(side, own)
			exec(side, "DELETE FROM shop.item WHERE sku = 'salt'")
		}
		exec(o.DB, insert)
		merged := must(o.Branch(ctx, "merged"))

		must(merged.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
		must(van.Sync(ctx))
		wantValue(t, merged.SQL(), "1", "SELECT count(*) FROM shop.item WHERE sku = 'salt'")
		wantValue(t, o.SQL(), "1", "SELECT count(*) FROM shop.item WHERE sku = 'salt'")
	}
}

func TestAnEditAndANewKeyDoNotBringADeletedRowBack(t *testing.T) {
	db := newShop(t)
	trial := must(db.Branch(ctx, "trial"))
	exec(trial, "UPDATE shop.item SET stock = 77 WHERE sku = 'tea'")
	exec(trial, "UPDATE shop.item SET sku = 'chai' WHERE sku = 'tea'")
	exec(db, "DELETE FROM shop.item WHERE sku = 'tea'")
	keeping := must(db.Branch(ctx, "keeping"))

	wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrConflict)
	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	wantValue(t, db.SQL(), "0", "SELECT count(*) FROM shop.item WHERE stock = 77")
	must(keeping.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
	wantValue(t, keeping.SQL(), "chai", "SELECT group_concat(sku) FROM shop.item WHERE stock = 77")
}

func TestAnEditReachesItsRowUnderANewKey(t *testing.T) {
	db := newShop(t)
	exec(must(db.Branch(ctx, "trial")), "UPDATE shop.item SET stock = 77 WHERE sku = 'tea'")
	exec(db, "UPDATE shop.item SET sku = 'cha' WHERE sku = 'tea'")
	exec(db, "UPDATE shop.item SET sku = 'chai' WHERE sku = 'cha'")

	must(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
	wantValue(t, db.SQL(), "chai", "SELECT group_concat(sku) FROM shop.item WHERE stock = 77")
}

func TestAKeptParentIsBackInTimeForAnEarlierChild(t *testing.T) {
	const childFirst = "INSERT INTO port.line VALUES (3, 'A', 30); COMMIT; BEGIN; UPDATE port.code SET name = 'cows' WHERE code = 'A'"
	for _, bySync := range []bool{false, true} {
		if lines := mergedFreight(t, false, bySync, "DELETE FROM port.code WHERE code = 'A'", childFirst, true); lines != "1A,2A,3A" {
			t.Errorf("sync %v: %s", bySync, lines)
		}
	}
}

func TestTheCellsOfTheTargetMoveWithAKey(t *testing.T) {
	const cars = `CREATE TABLE lot.car (model TEXT PRIMARY KEY, price INTEGER, stock INTEGER);
		CREATE TABLE lot.sale (id INTEGER PRIMARY KEY, model TEXT REFERENCES car ON UPDATE CASCADE);
		INSERT INTO lot.car VALUES ('Colt', 9, 3)`
	const (
		reprice = "UPDATE lot.car SET price = 7, stock = 2 WHERE model = 'Colt'; INSERT INTO lot.sale VALUES (1, 'Colt')"
		convert = "UPDATE lot.car SET stock = 2 WHERE model = 'Colt'; ALTER TABLE lot.car ALTER COLUMN price TYPE INTEGER USING price * 10"
	)
	for _, c := range []struct {
		onTarget string
		resolve  func(aergo.Conflict) aergo.Choice
		want     string
	}{
		{reprice, aergo.Conflict.TakeOurs, "GL 7 2"},
		{reprice, aergo.Conflict.TakeTheirs, "GL 8 2"},
		{convert, nil, "GL 80 2"},
	} {
		db := newShop(t)
		exec(db, cars)
		exec(must(db.Branch(ctx, "trial")), "UPDATE lot.car SET model = 'GL', price = 8 WHERE model = 'Colt'")
		exec(db, c.onTarget)

		must(db.Merge(ctx, "trial", c.resolve))
		wantValue(t, db.SQL(), c.want, "SELECT group_concat(model || ' ' || price || ' ' || stock) FROM lot.car")
	}
}

func TestARestatedChangeOfAKeyDeletesNoChild(t *testing.T) {
	db := newShop(t)
	exec(db, `CREATE TABLE lot.car (model TEXT PRIMARY KEY, price INTEGER);
		CREATE TABLE lot.sale (id INTEGER PRIMARY KEY, model TEXT REFERENCES car ON UPDATE CASCADE ON DELETE CASCADE);
		CREATE TRIGGER lot.positive BEFORE UPDATE ON car WHEN new.price < 0 BEGIN SELECT RAISE(ABORT, 'negative'); END;
		INSERT INTO lot.car VALUES ('Colt', 9); INSERT INTO lot.sale VALUES (1, 'Colt')`)
	exec(must(db.Branch(ctx, "trial")), "UPDATE lot.car SET model = 'GL', price = 8 WHERE model = 'Colt'")
	exec(db, "UPDATE lot.car SET price = 7 WHERE model = 'Colt'")

	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	wantValue(t, db.SQL(), "GL 7", "SELECT group_concat(model || ' ' || price) FROM lot.car JOIN lot.sale USING (model)")
}
