package headers

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

func TestOf(t *testing.T) {
	headers := Of(`DIALECT 2;
CREATE TABLE other (plain TEXT); -- "of another table"
CREATE TABLE t (
  plain TEXT, second TEXT, -- "Second"
  price INTEGER, -- "Preis \"netto\"" -- in 1/10
  state TEXT, -- "open" or "paid"
  DROPPED COLUMN again, -- "Dropped"
  again TEXT STORED AS again_2 -- "Again"
  , cost TEXT STORED AS amount, -- "Amount"
  nameless TEXT -- ""
);`, "T")
	for column, want := range map[string]string{
		"plain": "plain", "Second": "Second", "price": `Preis "netto"`, "state": "state", "again": "Again", "cost": "cost", "nameless": "nameless",
	} {
		if got := headers.Shown(column); got != want {
			t.Errorf("%s is shown as %q, want %q", column, got, want)
		}
	}
	if got := headers.Stored("cost"); got != "Amount" {
		t.Errorf("the renamed column has the header %q", got)
	}
}

func TestAnnotate(t *testing.T) {
	const header = "a \"b\"\r\n-- */ \\ \u202e 緯度"
	for _, source := range []string{
		"CREATE TABLE t (a TEXT, b INTEGER, c TEXT, PRIMARY KEY (a));",
		"CREATE TABLE t (\n  a TEXT, -- \"A\"\n  b INTEGER,\n  c TEXT\n);",
		"CREATE TABLE t (\n  a TEXT\n  , b INTEGER\n  , c TEXT);",
	} {
		with := Annotate(source, "t", map[string]string{"b": Comment(header) + " -- in 1/100", "c": Comment("C")})
		headers := Of(with, "t")
		if headers.Shown("b") != header || headers.Shown("c") != "C" || aergosql.UnitsOf(with).Scale("t", "b") != 2 || aergosql.CountTokens(with) != aergosql.CountTokens(source) {
			t.Errorf("%q in\n%s", headers.Shown("b"), with)
		}
	}
}

func TestAgreement(t *testing.T) {
	for _, c := range []struct {
		old, new string // one character for each row
		isCopy   bool
	}{
		{"abc", "abc", true},
		{"abc", "abx", true},
		{"abc", "axy", false},
		{"yyyy", "yyyy", true},
		{"yyyyyynn", "yyyyynyn", false},
		{"yyyynnnnyyyynnnn", "yyyynnnnyyyynnny", true},
	} {
		var a Agreement
		for i := range len(c.old) {
			a.Add(c.old[i:i+1], c.new[i:i+1])
		}
		if a.IsCopy() != c.isCopy {
			t.Errorf("%s and %s: IsCopy is %v", c.old, c.new, a.IsCopy())
		}
	}
}
