package aergo_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/tables"
)

func TestMigrateAfterTheLedgerHasMadeVersions(t *testing.T) {
	const first = "DIALECT 2;\nCREATE TABLE t (id INTEGER PRIMARY KEY, feet INTEGER);\n"
	const second = "DIALECT 2;\nCREATE TABLE t (id INTEGER PRIMARY KEY, feet INTEGER, cm INTEGER);\n" +
		"MIGRATION FROM 1 AS BEGIN UPDATE t SET cm = feet * 30; END;\n"
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("list.sql", first)))
	exec(db, "INSERT INTO list.t VALUES (1, 10)")
	check(db.Grant(ctx, keys.PublicLine(must(keys.New(nil)), ""), aergo.Editor)) // this makes no version
	importList(db, tables.Refuse, "id,feet\n2,0\n")

	head := headOf(db)
	check(db.Migrate(ctx, files("list.sql", first)))
	err := db.Migrate(ctx, files("list.sql", second))
	wantError(t, err, aergo.ErrInvalid)
	wantHint(t, err, "Write MIGRATION FROM 2")
	if headOf(db) != head {
		t.Error("the unchanged file or the refused one has made a block")
	}

	corrected := files("list.sql", strings.Replace(second, "FROM 1", "FROM 2", 1))
	check(db.Migrate(ctx, corrected))
	check(db.Migrate(ctx, corrected))
	wantValue(t, db.SQL(), "300", "SELECT cm FROM list.t WHERE id = 1")
	wantError(t, db.Migrate(ctx, files("list.sql", first)), aergo.ErrConflict)
}

func TestMigrateAfterAMergeHasRunTheMigration(t *testing.T) {
	const (
		prices  = "DIALECT 2;\nCREATE TABLE price (month TEXT PRIMARY KEY, usd INTEGER);\n"
		notes   = "CREATE TABLE note (body TEXT PRIMARY KEY);\n"
		toCents = "MIGRATION FROM 1 AS BEGIN UPDATE price SET usd = usd * 100; END;\n"
	)
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("gold.sql", prices)))
	exec(db, "INSERT INTO gold.price VALUES ('April', 47)")
	check(must(db.Branch(ctx, "cents")).Migrate(ctx, files("gold.sql", prices+toCents)))
	check(db.Migrate(ctx, files("gold.sql", prices+notes)))
	must(db.Merge(ctx, "cents", nil))

	for range 2 {
		check(db.Migrate(ctx, files("gold.sql", prices+notes+toCents)))
		wantValue(t, db.SQL(), "4700", "SELECT usd FROM gold.price")
	}
}

func TestAMigrationForOtherLedgersNeverRuns(t *testing.T) {
	const first = "DIALECT 2;\nCREATE TABLE t (id INTEGER PRIMARY KEY, feet INTEGER);\n"
	second := first
	for _, from := range []string{"1", "2", "3"} {
		second += "MIGRATION FROM " + from + " AS BEGIN UPDATE t SET feet = feet * 100; END;\n"
	}
	third := second + "CREATE INDEX by_feet ON t (feet);\n"
	fourth := third + "CREATE TABLE note (body TEXT PRIMARY KEY);\n"

	for name, between := range map[string]func(*aergo.DB){
		"nothing":   func(*aergo.DB) {},
		"an editor": func(db *aergo.DB) { check(db.Grant(ctx, keys.PublicLine(must(keys.New(nil)), ""), aergo.Editor)) },
		"an import": func(db *aergo.DB) { importList(db, tables.Refuse, "id,feet\n2,0\n") },
	} {
		for installed, want := range map[string]string{first: "400", second: "4"} {
			t.Run(name+" "+want, func(t *testing.T) {
				db := open(t, "", aergo.Options{})
				check(db.Migrate(ctx, files("list.sql", installed)))
				exec(db, "INSERT INTO list.t VALUES (1, 4)")
				check(db.Migrate(ctx, files("list.sql", second)))
				between(db)

				for _, release := range []string{second, third, fourth} {
					check(db.Migrate(ctx, files("list.sql", release)))
					head := headOf(db)
					check(db.Migrate(ctx, files("list.sql", release)))
					if headOf(db) != head {
						t.Error("a second start has made a block")
					}
					wantValue(t, db.SQL(), want, "SELECT feet FROM list.t WHERE id = 1")
				}
				wantError(t, db.Migrate(ctx, files("list.sql", third)), aergo.ErrConflict)
			})
		}
	}
}

func TestAMigrationThatHasRunMayBeDeleted(t *testing.T) {
	const table = "DIALECT 2;\nCREATE TABLE t (\n  id INTEGER PRIMARY KEY,\n  age INTEGER"
	const migration = "\nMIGRATION FROM 1 AS BEGIN UPDATE t SET months = age * 12; END;\n"
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("fish.sql", table+"\n);\n")))
	check(db.Migrate(ctx, files("fish.sql", table+",\n  months INTEGER\n);\n"+migration)))

	err := db.Migrate(ctx, files("fish.sql", "-- An old file.\n"+table+"\n);\n"))
	wantError(t, err, aergo.ErrConflict)
	check(db.Migrate(ctx, files("fish.sql", table+",\n  months INTEGER,\n  lake TEXT\n);\n")))
	wantValue(t, db.SQL(), "0", "SELECT count(lake) FROM fish.t")
}

func TestMigrateAfterAMergeBesideTheFirstEditor(t *testing.T) {
	const first = "DIALECT 2;\nCREATE TABLE t (id INTEGER PRIMARY KEY, age INTEGER);\n"
	const second = first + "MIGRATION FROM 1 AS BEGIN UPDATE t SET age = age * 12; END;\n"
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("fish.sql", first)))
	exec(db, "INSERT INTO fish.t VALUES (1, 2)")
	check(must(db.Branch(ctx, "months")).Migrate(ctx, files("fish.sql", second)))
	check(db.Grant(ctx, keys.PublicLine(must(keys.New(nil)), ""), aergo.Editor))
	must(db.Merge(ctx, "months", nil))

	wantError(t, db.Migrate(ctx, files("fish.sql", first)), aergo.ErrConflict)
	for range 2 {
		check(db.Migrate(ctx, files("fish.sql", second)))
		wantValue(t, db.SQL(), "24", "SELECT age FROM fish.t")
	}
}

func TestADiffKeepsTwoColumnsWithOneName(t *testing.T) {
	db := open(t, "", aergo.Options{})
	exec(db, "CREATE TABLE fish.t (id INTEGER PRIMARY KEY, age INTEGER); INSERT INTO fish.t VALUES (1, 5)")
	exec(must(db.Branch(ctx, "old")), "UPDATE fish.t SET age = 9")
	exec(db, "ALTER TABLE fish.t RENAME age TO years; ALTER TABLE fish.t ADD age TEXT")

	var changes []string
	for change, err := range db.Diff(ctx, "main", "old") {
		check(err)
		changes = append(changes, fmt.Sprint(change.Old["age"], change.New["age"]))
	}
	if !slices.Equal(changes, []string{"5 9"}) {
		t.Errorf("the diff has the ages %q", changes)
	}
}

func TestMigrateDoesNotEmptyATableUnasked(t *testing.T) {
	const other = "DIALECT 2;\nCREATE TABLE obs (id INTEGER PRIMARY KEY, n INTEGER);\n"
	const second = other + "CREATE TABLE kit (sku TEXT PRIMARY KEY, label TEXT, n INTEGER);\nMIGRATION FROM 1 AS BEGIN UPDATE obs SET n = n * 10; "
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("wx.sql", other+"CREATE TABLE kit (sku TEXT PRIMARY KEY, n INTEGER);\n")))
	exec(db, "INSERT INTO wx.kit VALUES ('cup', 2)")

	for _, end := range []string{"END;", "UPDATE kit SET label = sku; END;"} {
		err := db.Migrate(ctx, files("wx.sql", second+end))
		wantError(t, err, aergo.ErrInvalid)
		wantHint(t, err, "FROM old.kit")
	}
	check(db.Migrate(ctx, files("wx.sql", second+"INSERT INTO kit (sku, n) SELECT sku, n FROM old.kit; END;")))
	wantValue(t, db.SQL(), "2", "SELECT n FROM wx.kit")
}

func TestMigrateDoesNotDropATableUnasked(t *testing.T) {
	const other = "DIALECT 2;\nCREATE TABLE obs (id INTEGER PRIMARY KEY, n INTEGER);\n"
	const second = other + "MIGRATION FROM 1 AS BEGIN UPDATE obs SET n = n * 10; "
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("wx.sql", other+"CREATE TABLE kit (sku TEXT PRIMARY KEY, n INTEGER);\n")))
	exec(db, "INSERT INTO wx.kit VALUES ('cup', 2)")

	const givesUp = "LET :dropped = (SELECT count(*) FROM old.kit);"
	err := db.Migrate(ctx, files("wx.sql", second+"END;"))
	wantError(t, err, aergo.ErrInvalid)
	wantHint(t, err, givesUp)
	check(db.Migrate(ctx, files("wx.sql", second+givesUp+" END;")))
}

func TestMigrateDoesNotEmptyATableBesideAChangedContract(t *testing.T) {
	const used = "DIALECT 2;\nCREATE TABLE obs (id INTEGER PRIMARY KEY);\n"
	const user = "DIALECT 2;\nUSE base AS b;\nCREATE TABLE kit (sku TEXT PRIMARY KEY, "
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("base.sql", used, "wx.sql", user+"n INTEGER);\n")))
	exec(db, "INSERT INTO wx.kit VALUES ('cup', 2)")

	const second = user + "label TEXT, n INTEGER);\nMIGRATION FROM 1 AS BEGIN UPDATE kit SET label = sku; END;"
	err := db.Migrate(ctx, files("base.sql", used+"CREATE TABLE more (id INTEGER PRIMARY KEY);", "wx.sql", second))
	wantHint(t, err, "FROM old.kit")
}

func TestMigrateDoesNotUndoDDL(t *testing.T) {
	const first = "DIALECT 2;\nCREATE TABLE kit (id INTEGER PRIMARY KEY, n INTEGER);\n"
	const second = "DIALECT 2;\nCREATE TABLE kit (id INTEGER PRIMARY KEY, n TEXT);\n" +
		"MIGRATION FROM 2 AS BEGIN INSERT INTO kit SELECT id, CAST(n AS TEXT) FROM old.kit; END;\n"
	for _, ddl := range []string{
		"ALTER TABLE wx.kit ADD who TEXT",
		"ALTER TABLE wx.kit ADD CHECK (id > 0)",
		"ALTER TABLE wx.kit ADD UNIQUE (n)",
		"CREATE UNIQUE INDEX by_n ON wx.kit (n)",
	} {
		t.Run(ddl, func(t *testing.T) {
			db := open(t, "", aergo.Options{})
			check(db.Migrate(ctx, files("wx.sql", first)))
			exec(db, ddl)
			wantError(t, db.Migrate(ctx, files("wx.sql", second)), aergo.ErrConflict)
			wantError(t, db.Migrate(ctx, files("wx.sql", first+"CREATE TABLE note (id INTEGER PRIMARY KEY);\n")), aergo.ErrConflict)
		})
	}
}

func TestAFileMayRemoveTheDDLThatItHasTakenOver(t *testing.T) {
	const table = "DIALECT 2;\nCREATE TABLE kit (id INTEGER PRIMARY KEY, n INTEGER);\n"
	const note = "CREATE TABLE note (id INTEGER PRIMARY KEY);\n"
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("wx.sql", table)))
	exec(db, "CREATE UNIQUE INDEX by_n ON wx.kit (n)")
	check(db.Migrate(ctx, files("wx.sql", table+"CREATE UNIQUE INDEX by_n ON kit (n);\n"+note)))
	check(db.Migrate(ctx, files("wx.sql", table+note)))
	exec(db, "INSERT INTO wx.kit VALUES (1, 5), (2, 5)")
	wantValue(t, db.SQL(), "2", "SELECT count(*) FROM wx.kit")
}

func TestMigrateNoticesANumberThatWasNotRaised(t *testing.T) {
	const first = "DIALECT 2;\nCREATE TABLE fee (id INTEGER PRIMARY KEY, n INTEGER);\n"
	const third = "DIALECT 2;\nCREATE TABLE fee (id INTEGER PRIMARY KEY, n INTEGER, due INTEGER);\n" +
		"MIGRATION FROM 1 AS BEGIN UPDATE fee SET due = n; END;\n"
	db := open(t, "", aergo.Options{})
	check(db.Migrate(ctx, files("club.sql", first)))
	check(db.Migrate(ctx, files("club.sql", first+"MIGRATION FROM 1 AS BEGIN UPDATE fee SET n = n * 100; END;\n")))
	err := db.Migrate(ctx, files("club.sql", third))
	wantError(t, err, aergo.ErrInvalid)
	wantHint(t, err, "MIGRATION FROM 2")
	check(db.Migrate(ctx, files("club.sql", third+"MIGRATION FROM 2 AS BEGIN REQUIRE true; END;\n")))
}
