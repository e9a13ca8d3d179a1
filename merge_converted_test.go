package aergo_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

const toCents = "ALTER TABLE shop.item ALTER COLUMN price TYPE INTEGER USING price * 100"

// tableOf returns the rows of a table as text.
func tableOf(db *aergo.DB, table string) string {
	rows := must(db.SQL().Query("SELECT * FROM " + table + " ORDER BY 1"))
	defer rows.Close()
	cells := make([]any, len(must(rows.Columns())))
	pointers := make([]any, len(cells))
	for i := range cells {
		pointers[i] = &cells[i]
	}
	var lines []string
	for rows.Next() {
		check(rows.Scan(pointers...))
		lines = append(lines, fmt.Sprint(cells))
	}
	check(rows.Err())
	return strings.Join(lines, " ")
}

// The engine is the judge: it runs the migration after the edits.
func TestEditsArriveAsIfTheyHadRunBeforeTheMigration(t *testing.T) {
	const table = "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY, is_open BOOLEAN, day DATE, %s);"
	for _, c := range []struct {
		from, stored, edited string
		to, migration        string // to is empty for ALTER TABLE
	}{
		{"DECIMAL(8,2)", "4.00", "3.10", "", "INTEGER USING v * 100"},
		{"INTEGER", "400", "7", "", "DECIMAL(20,18) USING round(v / 300.0, 18)"},
		{"INTEGER", "400", "7", "", "INTEGER USING v / 2 + id"},
		{"REAL", "1.5", "0.1", "", "REAL USING v * 1.1"},
		{"TEXT", "'$4.50'", "'$0.07'", "", "DECIMAL(8,2) USING substr(v, 2)"},
		{"TEXT", "'1.5 kg'", "'0.1 kg'", "", "REAL USING replace(v, ' kg', '')"},
		{"TEXT", "'yes'", "'no'", "", "BOOLEAN USING v = 'yes'"},
		{"INTEGER", "1", "31", "", "DATE USING day + v"},
		{"DECIMAL(8,2)", "4.00", "3.10", "cents INTEGER", "INSERT INTO t SELECT id, is_open, day, CAST(v * 100 AS INTEGER) FROM old.t"},
		{"DECIMAL(8,2)", "4.00", "3.15", "v DECIMAL(8,2)", "UPDATE t SET v = v * 1.1 WHERE is_open"},
		{"TEXT", "'a'", "'b'", "v TEXT, big TEXT", "UPDATE t SET big = upper(v); UPDATE t SET v = big || v"},
	} {
		t.Run(c.migration, func(t *testing.T) {
			migrate := func(db *aergo.DB) {
				if c.to == "" {
					exec(db, "ALTER TABLE c.t ALTER COLUMN v TYPE "+c.migration)
					return
				}
				check(db.Migrate(ctx, files("c.sql", fmt.Sprintf(table+" MIGRATION FROM 1 AS BEGIN %s; END;", c.to, c.migration))))
			}
			db := open(t, "", aergo.Options{})
			check(db.Migrate(ctx, files("c.sql", fmt.Sprintf(table, "v "+c.from))))
			exec(db, "INSERT INTO c.t VALUES (1, TRUE, '2026-01-31', "+c.stored+")")
			trial := must(db.Branch(ctx, "trial"))
			exec(trial, "UPDATE c.t SET v = "+c.edited+" WHERE id = 1")
			exec(trial, "INSERT INTO c.t VALUES (2, FALSE, '2026-02-01', "+c.edited+"), (3, NULL, NULL, NULL)")
			judge := must(trial.Branch(ctx, "judge"))
			migrate(judge)

			migrate(db)
			must(db.Merge(ctx, "trial", nil))
			if got, want := tableOf(db, "c.t"), tableOf(judge, "c.t"); got != want {
				t.Errorf("the merge gives %s, want %s", got, want)
			}
		})
	}
}

func TestAnEditThatCannotFollowAMigrationIsAConflict(t *testing.T) {
	const setPrice = "UPDATE shop.item SET price = 3.15 WHERE sku = 'tea'"
	for name, c := range map[string]struct{ using, edit string }{
		"it would be rounded":   {"price * 10", setPrice},
		"it fails":              {"round(100 / (price - 3.15))", setPrice},
		"a text is no number":   {"CAST(replace(CAST(price AS TEXT), '3.15', 'n/a') AS REAL)", setPrice},
		"it reads other rows":   {"price * (SELECT 100)", setPrice},
		"it converts by itself": {"price * 100", "UPDATE shop.item SET price = price * 100"},
	} {
		t.Run(name, func(t *testing.T) {
			db := diverged(t, "ALTER TABLE shop.item ALTER COLUMN price TYPE INTEGER USING "+c.using, c.edit)
			wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrConflict)
		})
	}
}

func TestAKeptRowComesBackWithConvertedValues(t *testing.T) {
	db := diverged(t, toCents, "UPDATE shop.item SET stock = 7 WHERE sku = 'tea'")
	exec(db, "DELETE FROM shop.item WHERE sku = 'tea'")
	must(db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs))
	wantTea(t, db, "price || ' ' || stock", "400 7")
}

func TestTheEditOfADeletedRowIsAConflictAlsoIfTheRowCannotBeConverted(t *testing.T) {
	db := newShop(t)
	exec(db, "UPDATE shop.item SET price = 4.25 WHERE sku = 'tea'")
	exec(must(db.Branch(ctx, "trial")), "UPDATE shop.item SET stock = 7 WHERE sku = 'tea'")
	exec(db, "DELETE FROM shop.item WHERE sku = 'tea'")
	exec(db, "ALTER TABLE shop.item ALTER COLUMN price TYPE INTEGER")
	wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrConflict)
}

func TestADeletedRowDoesNotComeBackWithItsOldUnit(t *testing.T) {
	const bySubquery = "ALTER TABLE shop.item ALTER COLUMN price TYPE INTEGER USING price * (SELECT 100)"
	for _, rows := range []string{"'tea'", "'tea', 'rice'"} {
		db := diverged(t, bySubquery, "UPDATE shop.item SET stock = 7 WHERE sku IN ("+rows+")")
		exec(db, "DELETE FROM shop.item WHERE sku = 'tea'")
		exec(db, "UPDATE shop.item SET stock = 1 WHERE sku = 'rice'")

		_, err := db.Merge(ctx, "trial", aergo.Conflict.TakeTheirs)
		if err == nil || !strings.Contains(err.Error(), "has migrated the others") {
			t.Errorf("the merge gives %v, want a conflict about the deleted row", err)
		}
		wantValue(t, db.SQL(), "0", "SELECT count(*) FROM shop.item WHERE sku = 'tea'")
	}
}

func TestWaitingWritesFollowTwoMigrations(t *testing.T) {
	o := newOffice(t)
	var prices []any
	van := o.van(func(c aergo.Conflict) aergo.Choice {
		prices = []any{c.Ours["price"], c.Theirs["price"]}
		return c.TakeOurs()
	})
	exec(van, "UPDATE shop.item SET price = 3.10 WHERE sku = 'tea'")
	exec(van, "INSERT INTO shop.item VALUES ('salt', 0.55, 1, NULL)")
	exec(o.DB, toCents)
	exec(o.DB, "ALTER TABLE shop.item ALTER COLUMN price TYPE INTEGER USING price + 1")
	exec(o.DB, "UPDATE shop.item SET price = 500 WHERE sku = 'tea'")

	must(van.Sync(ctx))
	if !slices.Equal(prices, []any{int64(311), int64(500)}) {
		t.Errorf("the resolver has seen the prices %v, want 311 and 500", prices)
	}
	wantValue(t, o.SQL(), "201,56,311", "SELECT group_concat(price ORDER BY sku) FROM shop.item")
	o.wantSame(van)
}

func TestAColumnWithTheNameOfATableDoesNotPreventAConversion(t *testing.T) {
	db := newShop(t)
	exec(db, "CREATE TABLE shop.stock (place TEXT PRIMARY KEY)")
	exec(must(db.Branch(ctx, "trial")), "UPDATE shop.item SET price = 3.10 WHERE sku = 'tea'; INSERT INTO shop.stock VALUES ('cellar')")
	exec(db, toCents)
	must(db.Merge(ctx, "trial", nil))
	wantTea(t, db, "price", "310")
}

func TestAConvertedEditKeepsItsCondition(t *testing.T) {
	db := diverged(t, toCents, "UPDATE shop.item SET price = 3.10 WHERE sku = 'tea' AND stock > 0")
	exec(db, "UPDATE shop.item SET stock = 0 WHERE sku = 'tea'")
	wantError(t, errorOf(db.Merge(ctx, "trial", nil)), aergo.ErrConflict)
	must(db.Merge(ctx, "trial", aergo.Conflict.TakeOurs))
	wantTea(t, db, "price", "400")
}
