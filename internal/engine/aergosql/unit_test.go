package aergosql_test

import (
	"maps"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

func TestUnitIsTheWholeCommentAfterItsColumn(t *testing.T) {
	const source = `
CREATE TABLE one (id INTEGER PRIMARY KEY, n INTEGER, price INTEGER); -- in 1/100
CREATE TABLE "Two" ( -- in 1/10
  id INTEGER PRIMARY KEY, "Net" INTEGER CHECK (net IN (1, 2)), -- in 1/1000
  renamed INTEGER, -- "Preis \"netto\"" -- in 1/10
  named INTEGER, -- "in 1/100"
  odds INTEGER, -- fails in 1/100 of all cases
  was INTEGER, -- no longer in 1/100
  above INTEGER,
  -- in 1/100
  below INTEGER DEFAULT '-- in 1/100',
  label TEXT, -- in 1/100
  long INTEGER -- in 1/100` + "\r" + `
    NOT NULL,
  UNIQUE (odds, was) -- in 1/100
);
CREATE ACTION a(:n INTEGER, -- in 1/100
  :m INTEGER) PUBLIC AS BEGIN SELECT 1; END;`
	want := aergosql.Units{{"one", "price"}: 2, {"two", "net"}: 3, {"two", "renamed"}: 1, {"two", "long"}: 2}
	got := aergosql.UnitsOf(source)
	if !maps.Equal(got, want) || got.Scale("Two", "NET") != 3 {
		t.Errorf("got %v, want %v", got, want)
	}
}
