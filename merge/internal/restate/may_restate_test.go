package restate

import (
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TestAnEditOfItemsKeepsItsMeaningUnlessAMigrationRewritesValues(t *testing.T) {
	const tables = `DIALECT 2;
CREATE TABLE item (id INTEGER PRIMARY KEY, price INTEGER);
`
	migration := func(sql string) string { return "MIGRATION FROM 1 AS BEGIN " + sql + " END;" }
	cents := migration("UPDATE item SET price = price * 100;")
	const afterMigration = "it was made before MIGRATION FROM 1 ran"

	for _, c := range []struct {
		story, theirs, ours, cause string
		want                       bool
	}{
		{"no migration", "", "", "", true},
		{"a migration that only checks", "", migration("REQUIRE (SELECT count(*) FROM item) >= 0 ELSE 'never';"), afterMigration, true},
		{"a migration to another unit", "", cents, afterMigration, false},
		{"a migration that the author has seen", cents, cents, "", true},
		{"a migration whose text is gone", "", "", afterMigration, false},
	} {
		theirs, ours := &sqlcontract.Contract{Source: tables + c.theirs}, &sqlcontract.Contract{Source: tables + c.ours}
		if got := keepsValues(theirs, ours, []string{"item"}, c.cause); got != c.want {
			t.Errorf("%s: got %t", c.story, got)
		}
	}
}
