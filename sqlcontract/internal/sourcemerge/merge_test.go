package sourcemerge

import (
	"strings"
	"testing"
)

const shop = `-- The shop.
DIALECT 1;

CREATE TABLE item (
  sku   TEXT PRIMARY KEY,
  price INTEGER NOT NULL, -- in cents
  stock INTEGER,
  CHECK (stock >= 0)
);

-- Anybody may buy.
CREATE ACTION sell(:sku TEXT) PUBLIC AS
BEGIN
  IF 1 THEN
    UPDATE item SET stock = stock - 1 WHERE sku = :sku;
  END IF;
END;
`

// edit returns a source in which each first text of a pair is replaced. An empty first text stands for the end.
func edit(source string, pairs ...string) string {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i] == "" {
			source += pairs[i+1]
		} else if before, after, ok := strings.Cut(source, pairs[i]); ok {
			source = before + pairs[i+1] + after
		} else {
			panic("the source has no " + pairs[i])
		}
	}
	return source
}

// merge merges theirs, which replaced version 1, into the last of the versions that ours made of it.
func merge(base, theirs string, ours ...string) Result {
	versions := append([]string{base}, ours...)
	return Merge(Input{Base: base, Ours: versions[len(ours)], Theirs: theirs, BaseVersion: 1, OursVersion: len(versions),
		Version: func(n int) (string, bool) { return versions[n-1], true },
		Columns: func(string) (added, removed []string) {
			if strings.Contains(versions[len(ours)], "color") {
				added = []string{"color"}
			}
			return added, nil
		}})
}

func TestDifferentPartsMerge(t *testing.T) {
	const (
		stock, color, size = "  stock INTEGER,\n", "  color TEXT, -- as printed\n", "  size INTEGER,\n"
		shelf, review      = "CREATE TABLE shelf (id INTEGER PRIMARY KEY);\n", "\n-- One for each buyer.\nCREATE TABLE review (id INTEGER PRIMARY KEY);\n"
		double             = "MIGRATION FROM 1 AS BEGIN UPDATE item SET price = price * 2; END;\n"
		retype             = "MIGRATION FROM 1 AS BEGIN INSERT INTO item (sku, price, stock) SELECT sku, price / 100, stock FROM old.item; END;\n"
	)
	type edits = []string
	for name, c := range map[string]struct{ ours, theirs, want edits }{
		"two tables":      {edits{"", shelf}, edits{"", review}, edits{"", shelf + review}},
		"two columns":     {edits{stock, stock + color}, edits{stock, stock + size}, edits{stock, stock + color + size}},
		"the same column": {edits{stock, stock + color + size}, edits{stock, stock + "  SIZE integer,\n"}, edits{stock, stock + color + size}},
		"the same table": {edits{"", "CREATE TABLE t (a INTEGER, b TEXT);\n"}, edits{"", "-- Ours.\nCREATE TABLE t (b TEXT, a INTEGER);\n"},
			edits{"", "-- Ours.\nCREATE TABLE t (a INTEGER, b TEXT);\n"}},
		"a column and a CHECK":  {edits{stock, stock + color}, edits{"stock >= 0", "stock > 0"}, edits{stock, stock + color, "stock >= 0", "stock > 0"}},
		"no CHECK and a column": {edits{",\n  CHECK (stock >= 0)", " -- pieces"}, edits{stock, "  stock INTEGER, size INTEGER,\n"}, edits{stock + "  CHECK (stock >= 0)", "  stock INTEGER, -- pieces\n size INTEGER"}},
		"code and a comment":    {edits{"- 1", "- 2"}, edits{"Anybody", "Everybody", "The shop", "Our shop"}, edits{"- 1", "- 2", "Anybody", "Everybody", "The shop", "Our shop"}},
		"a comment inside":      {edits{"- 1", "- 2"}, edits{"  END IF;", "  END IF; -- always"}, edits{"- 1", "- 2", "buy.\n", "buy.\n-- always\n"}},
		"a renamed table": {edits{"TABLE item", "TABLE ware", "\n);", "\n) STORED AS item;"}, edits{stock, stock + size},
			edits{"TABLE item", "TABLE ware", "\n);", "\n) STORED AS item;", stock, stock + size}},
		"a dropped and a renamed column": {edits{"price INTEGER NOT NULL, -- in cents", "DROPPED COLUMN price,"}, edits{"stock INTEGER", "rest INTEGER STORED AS stock"},
			edits{"price INTEGER NOT NULL, -- in cents", "DROPPED COLUMN price,", "stock INTEGER", "rest INTEGER STORED AS stock"}},
		"a migration":        {edits{"", shelf}, edits{"", double}, edits{"", shelf + edit(double, "FROM 1", "FROM 2")}},
		"the same migration": {edits{"", double + shelf}, edits{"", double}, edits{"", double + shelf}},
		"a migration that copies rows": {edits{stock, stock + color}, edits{"", retype},
			edits{stock, stock + color, "", edit(retype, "FROM 1", "FROM 2", "stock)", "stock, color)", "stock FROM", "stock, color FROM")}},
	} {
		got := merge(shop, edit(shop, c.theirs...), edit(shop, c.ours...))
		if want := edit(shop, c.want...); got.Source != want || got.Conflicts != nil {
			t.Errorf("%s: %q\n%s\nwant\n%s", name, got.Conflicts, got.Source, want)
		}
		for _, side := range []string{edit(shop, c.ours...), edit(shop, c.theirs...)} {
			if got := merge(shop, side); got.Source != side {
				t.Errorf("%s: merged into its own base, a source becomes\n%s", name, got.Source)
			}
			if base, ok := Restore(Delta(shop, side), side); base != shop || !ok {
				t.Errorf("%s: the restored base is\n%s", name, base)
			}
		}
	}
}

func TestConflictsNameThePart(t *testing.T) {
	table := shop[strings.Index(shop, "CREATE TABLE"):strings.Index(shop, "-- Anybody")]
	for want, c := range map[string]struct{ ours, theirs []string }{
		"both changed action sell":                                       {[]string{"- 1", "- 2"}, []string{"PUBLIC", "OWNER"}},
		"both changed column item.stock":                                 {[]string{"stock INTEGER", "DROPPED COLUMN stock"}, []string{"stock INTEGER", "stock TEXT"}},
		"both changed a CHECK constraint of table item":                  {[]string{">= 0", ">= 1"}, []string{">= 0", ">= 2"}},
		"both changed the comment after column item.price":               {[]string{"cents", "euros"}, []string{"cents", "mills"}},
		"both added a different view v":                                  {[]string{"", "CREATE VIEW v AS SELECT 1;"}, []string{"", "CREATE VIEW v AS SELECT 2;"}},
		"it changes table item, which does not exist here":               {[]string{table, ""}, []string{">= 0", ">= 2"}},
		"it removes table item, which was changed here":                  {[]string{">= 0", ">= 2"}, []string{table, ""}},
		"MIGRATION FROM 2 did not run in its deploy, but would run here": {[]string{"- 1", "- 2"}, []string{"", "MIGRATION FROM 2 AS BEGIN END;"}},
	} {
		if got := merge(shop, edit(shop, c.theirs...), edit(shop, c.ours...)).Conflicts; len(got) != 1 || got[0] != want {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

// TestChangeThatOursHasOvertaken: both branches ran one script, and ours is a step ahead.
func TestChangeThatOursHasOvertaken(t *testing.T) {
	first, second := edit(shop, "- 1", "- 2"), edit(shop, "- 1", "- 3")
	if got := merge(shop, first, first, second); got.Source != second || got.Conflicts != nil {
		t.Errorf("%+v", got)
	}
}

func TestDeltaGrowsWithTheChange(t *testing.T) {
	base := shop
	for _, name := range "abcdefghijklmnopqrstuvwxyz" {
		base += "CREATE VIEW " + string(name) + " AS SELECT 1;\n"
	}
	if n := len(Delta(base, edit(base, "VIEW c", "VIEW cc", "VIEW x", "VIEW xx"))); n > 80 {
		t.Errorf("%d bytes for two lines", n)
	}
}

func FuzzRestore(f *testing.F) {
	f.Add(Delta(shop, edit(shop, "- 1", "- 2")), shop)
	f.Add([]byte{0, 200, 1, 0}, "x")
	f.Fuzz(func(t *testing.T, delta []byte, source string) {
		if base, _ := Restore(delta, source); len(base) > len(delta)+len(source) {
			t.Errorf("%d bytes from %d", len(base), len(delta)+len(source))
		}
		if base, ok := Restore(Delta(string(delta), source), source); !ok || base != string(delta) {
			t.Errorf("%q becomes %q", delta, base)
		}
	})
}

func TestReadRulesMergeButNeverVanishTogether(t *testing.T) {
	const clerks, prices, audit = "READ RULE ON item FOR ROLE (clerk);\n", "READ RULE ON item (price) FOR PUBLIC;\n", "READ RULE ON item FOR ROLE (audit);\n"
	base := shop + clerks + prices
	if got := merge(base, base+audit, shop+clerks); got.Conflicts != nil || got.Source != shop+clerks+audit {
		t.Errorf("one adds a rule and one removes a rule: %q\n%s", got.Conflicts, got.Source)
	}
	if got := merge(base, shop+prices, shop+clerks); strings.Join(got.Conflicts, "; ") != "together they remove all read rules of item" {
		t.Errorf("each removes a rule: %q", got.Conflicts)
	}
}
