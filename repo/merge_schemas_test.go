package repo_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

const bookstore = `DIALECT 1;
CREATE TABLE book (id INTEGER PRIMARY KEY, title TEXT, price INTEGER NOT NULL DEFAULT 0);
CREATE ACTION lend(:id INTEGER) PUBLIC AS BEGIN UPDATE book SET title = title || '!' WHERE id = :id; END;
`

// bookstores returns a ledger with a book, and a branch try.
func bookstores(t *testing.T, source string) *story {
	s := begin(t, repo.Options{})
	s.does("", source, "INSERT INTO book VALUES (1, 'Emma', 12)")
	s.branch("try")
	return s
}

// mergesAll merges a branch, and fails if anything is excluded or in conflict.
func (s *story) mergesAll(from, into string, o repo.MergeOptions) {
	s.Helper()
	if m := s.merge(from, into, o); m.Excluded > 0 || len(m.Conflicts) > 0 {
		s.Fatalf("merging %s into %s: %+v %+v", from, into, m.Verdicts, m.Conflicts)
	}
}

// excludes checks that a merge has excluded only transactions with these words in their reasons.
func (s *story) excludes(m repo.MergeResult, reasons ...string) {
	s.Helper()
	var got []string
	for _, v := range m.Verdicts {
		if !v.Included {
			got = append(got, v.Code+" "+v.Reason)
		}
	}
	for i, want := range reasons {
		if len(got) != len(reasons) || !strings.Contains(got[i], want) {
			s.Fatalf("excluded are %q, want %q", got, reasons)
		}
	}
}

// TestSchemaChangesMerge: each branch adds a table and a column, and fills them. All ways to combine the branches keep everything.
func TestSchemaChangesMerge(t *testing.T) {
	t.Parallel()
	for way, combine := range map[string]func(s *story) string{
		"automatic": func(s *story) string { s.mergesAll("try", "main", repo.MergeOptions{Strict: true}); return "main" },
		"by cell":   func(s *story) string { s.mergesAll("try", "main", repo.MergeOptions{Consistent: true}); return "main" },
		"pick":      func(s *story) string { s.pick("..try", repo.PickOptions{Into: "main"}); return "main" },
		"rebase":    func(s *story) string { s.rebase("main", "try"); return "try" },
	} {
		t.Run(way, func(t *testing.T) {
			if way != "automatic" && way != "by cell" {
				tier.Slow(t)
			}
			t.Parallel()
			s := bookstores(t, bookstore)
			s.does("try", "CREATE TABLE review (id INTEGER PRIMARY KEY, stars INTEGER)", "INSERT INTO review VALUES (1, 5)",
				"ALTER TABLE book ADD COLUMN isbn TEXT", "CREATE INDEX by_isbn ON book (isbn)", "UPDATE book SET isbn = 'x1'", "INSERT INTO book VALUES (2, 'Kim', 7, 'x2')")
			s.does("main", "ALTER TABLE book ADD COLUMN year INTEGER DEFAULT 1900", "UPDATE book SET year = 1815", "CREATE TABLE shelf (id INTEGER PRIMARY KEY)")
			on := combine(s)
			s.gives(s.query(on, "SELECT *, (SELECT stars FROM review), (SELECT count(*) FROM shelf) FROM book"), "1|Emma|12|1815|x1|5|0\n2|Kim|7|1900|x2|5|0\n")
			s.verify()
		})
	}
}

// TestSchemasMergeBackAndForth: after merges in both directions the branches have their columns in different orders.
func TestSchemasMergeBackAndForth(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, o := range []repo.MergeOptions{{NoFF: true}, {NoFF: true, Consistent: true}} {
		s := bookstores(t, bookstore)
		s.does("try", "ALTER TABLE book ADD COLUMN isbn TEXT", "UPDATE book SET isbn = 'x'")
		s.does("main", "ALTER TABLE book ADD COLUMN lang TEXT", "UPDATE book SET lang = 'en'")
		s.branch("before")
		s.mergesAll("try", "main", o)
		s.mergesAll("before", "try", o)
		s.does("try", "ALTER TABLE book ADD COLUMN note TEXT", "UPDATE book SET isbn = 'y', note = 'n'")
		changed := s.head("try").Head
		s.does("main", "UPDATE book SET lang = 'de'")
		s.mergesAll("try", "main", o)
		s.mergesAll("main", "try", o)
		s.gives(s.query("main", "SELECT * FROM book"), "1|Emma|12|de|y|n\n")
		s.gives(s.query("try", "SELECT * FROM book"), "1|Emma|12|y|de|n\n")
		s.revert(changed.String(), repo.RevertOptions{Into: "main"})
		s.gives(s.query("main", "SELECT * FROM book"), "1|Emma|12|de|x|<nil>\n")

		s.does("try", s.sourceOn("try")+"CREATE ACTION add() PUBLIC AS BEGIN INSERT INTO book VALUES (3, 't', 1, 'isbn', 'lang', 'note'); END;")
		if o.Consistent { // it has no conflict for a deploy
			o.Into = "main"
			s.wants("AG0752", second(s.Merge(ctx, s.key, "try", o)))
		}
		s.excludes(s.mergeLosing("try", "main", repo.MergeOptions{}), "its action add does not fit here: column book.isbn has another position")
		s.verify()
	}
}

// sourceOn returns the source of the contract app on a branch.
func (s *story) sourceOn(branch string) string {
	s.Helper()
	return strings.TrimSuffix(s.query(branch, "SELECT source FROM aergo_contract.contract ORDER BY version DESC LIMIT 1"), "\n")
}

// TestBothBranchesCreateTheContract: the first CREATE TABLE of each branch makes the contract db.
func TestBothBranchesCreateTheContract(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, o := range []repo.MergeOptions{{}, {Consistent: true}} {
		s := begin(t, repo.Options{})
		s.branch("try")
		s.does("try", "CREATE TABLE a (id INTEGER PRIMARY KEY)", "INSERT INTO a VALUES (1)", "CREATE TABLE both (id INTEGER PRIMARY KEY)", "INSERT INTO both VALUES (3)")
		s.does("main", "CREATE TABLE b (id INTEGER PRIMARY KEY)", "INSERT INTO b VALUES (2)", "CREATE TABLE both (id INTEGER PRIMARY KEY)", "ALTER TABLE both ADD COLUMN n INTEGER")
		s.mergesAll("try", "main", o)
		s.gives(s.query("main", "SELECT * FROM a, b, both"), "1|2|3|<nil>\n")
		s.verify()
	}
}

// TestMigrationsMerge: the MIGRATION of a branch runs once on the target, whatever number the target's version has, unless the other
// branch relies on the old unit.
func TestMigrationsMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const (
		cents = "MIGRATION FROM 1 AS BEGIN UPDATE book SET price = price * 100; END;\n"
		shelf = "CREATE TABLE shelf (id INTEGER PRIMARY KEY);\n"
		cheap = "CREATE VIEW cheap AS SELECT id FROM book WHERE price < 10;\n"
	)
	asText := strings.Replace(bookstore, "price INTEGER NOT NULL DEFAULT 0", "price TEXT", 1) +
		"MIGRATION FROM 1 AS BEGIN INSERT INTO book (id, title, price) SELECT id, title, price || '.00' FROM old.book; END;\n"
	steps := func(list ...string) []string { return list }
	for name, c := range map[string]struct {
		main, try, excluded []string
		want                string
	}{
		"another version there":  {steps(bookstore+shelf, "INSERT INTO book VALUES (2, 'Kim', 3)"), steps(bookstore+cents, "UPDATE book SET price = price + 1"), nil, "1|Emma|1201\n2|Kim|301\n"},
		"on both branches":       {steps(bookstore + cents + shelf), steps(bookstore+cents, "UPDATE book SET price = price + 1"), nil, "1|Emma|1201\n"},
		"on both, and forgotten": {steps(bookstore+cents, bookstore+shelf), steps(bookstore + cents), nil, "1|Emma|1200\n"},
		"and a new column":       {steps("ALTER TABLE book ADD COLUMN year INTEGER", "UPDATE book SET year = 1815"), steps(asText), nil, "1|Emma|12.00|1815\n"},
		"and a view in the old unit": {steps(bookstore + cheap), steps(bookstore+cents, "UPDATE book SET price = 1300", "CALL app.lend(1)"),
			steps("table app.book (column price), on which view cheap of this branch depends", "has not run here"), "1|Emma!|12\n"},
		"before a view in the old unit": {steps(bookstore+cents, bookstore), steps(bookstore+shelf, bookstore+shelf+cheap),
			steps("before MIGRATION FROM 1 changed table app.book (column price)"), "1|Emma|1200\n"},
		"before a view of the old type": {steps(asText), steps(bookstore+cheap, "UPDATE book SET price = 13", "UPDATE book SET title = 'Kim'"),
			steps("column book.price has the type TEXT, not INTEGER", "column app.book.price has the type TEXT here, not INTEGER"), "1|Kim|12.00\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := bookstores(t, bookstore)
			s.does("main", c.main...)
			s.does("try", c.try...)
			bring := s.merge
			if len(c.excluded) > 0 {
				bring = s.mergeLosing
			}
			m := bring("try", "main", repo.MergeOptions{})
			if s.excludes(m, c.excluded...); m.Excluded != len(c.excluded) {
				t.Errorf("%+v", m.Verdicts)
			}
			s.gives(s.query("main", "SELECT * FROM book"), c.want)
			s.verify()
		})
	}
}

// TestUnitsOfTwoImports: each branch has created a table, and the comments give its amounts different units.
func TestUnitsOfTwoImports(t *testing.T) {
	t.Parallel()
	const prices = "DIALECT 1;\nCREATE TABLE item (id INTEGER PRIMARY KEY, price INTEGER -- in 1/100\n);"
	s := begin(t, repo.Options{})
	s.branch("try")
	s.does("main", prices)
	s.does("try", strings.Replace(prices, "1/100", "1/1000", 1), "INSERT INTO item VALUES (1, 12500)", "INSERT INTO item (id) VALUES (2)")
	s.wants(fault.NotMergeableByCell, second(s.Merge(ctx, s.key, "try", repo.MergeOptions{Into: "main", Consistent: true})))
	s.excludes(s.mergeLosing("try", "main", repo.MergeOptions{}), "the comment after column item.price", "column app.item.price is in 1/100 here, not in 1/1000")
	s.gives(s.query("main", "SELECT * FROM item"), "2|<nil>\n")
}

// TestMergedSourceKeepsTheRules: a merged deploy is checked like any other, and a conflict names the part.
func TestMergedSourceKeepsTheRules(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const shelf = "CREATE TABLE shelf (id INTEGER PRIMARY KEY);\n"
	for want, c := range map[string]struct{ main, try string }{
		"app@2, and both changed action lend":           {strings.Replace(bookstore, "'!'", "'?'", 1), strings.Replace(bookstore, "PUBLIC", "OWNER", 1)},
		"action keep does not compile with the changes": {bookstore[:strings.Index(bookstore, "CREATE ACTION")], bookstore + "CREATE ACTION keep() PUBLIC AS BEGIN CALL lend(1); END;"},
		"remove a permanent guarantee":                  {bookstore + "OWNER MAY NOT (DEPLOY);", bookstore + shelf},
		"the stored rows break the new contract":        {bookstore + "INVARIANT dear FOR EACH book CHECK (price > 10);", bookstore + "MIGRATION FROM 1 AS BEGIN UPDATE book SET title = NULL; END; INVARIANT cheap FOR EACH book CHECK (id < 2);"},
	} {
		s := bookstores(t, bookstore)
		s.does("main", c.main, "INSERT INTO book VALUES (2, 'Kim', 30)")
		s.does("try", c.try)
		s.excludes(s.mergeLosing("try", "main", repo.MergeOptions{}), want)
		s.gives(s.sourceOn("main"), c.main)
		s.verify()
	}
}

// TestReusedTableAndRevert: neither a call nor a revert reaches a table that was dropped and created again, or a column in another unit.
func TestReusedTableAndRevert(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const create = "CREATE TABLE loan (id INTEGER PRIMARY KEY)"
	s := bookstores(t, bookstore+create+";")
	s.does("try", "DELETE FROM book")
	s.merge("try", "main", repo.MergeOptions{NoFF: true})
	s.revert("try", repo.RevertOptions{Into: "try"})
	s.does("try", "INSERT INTO loan VALUES (1)")
	s.does("main", "DROP TABLE loan", create)
	s.does("main", s.sourceOn("main")+"MIGRATION FROM 3 AS BEGIN UPDATE book SET price = price * 100; END;")
	s.excludes(s.mergeLosing("try", "main", repo.MergeOptions{}), "before MIGRATION FROM 3", "before table app.loan was dropped")
	s.verify()
}

// TestARevertedDeletionSparesMigratedRows: a migration bars the revert, so the deletion must not arrive either.
func TestARevertedDeletionSparesMigratedRows(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := bookstores(t, bookstore)
	s.does("try", "DELETE FROM book")
	s.revert("try", repo.RevertOptions{Into: "try"})
	s.does("main", s.sourceOn("main")+"MIGRATION FROM 1 AS BEGIN UPDATE book SET price = price * 100; END;")
	migrated := s.query("main", "SELECT * FROM book")
	s.merge("try", "main", repo.MergeOptions{})
	s.gives(s.query("main", "SELECT * FROM book"), migrated)
	s.verify()
}

// TestNewKeysStayWithTheirRows: a branch numbers the rows of a table, while main changes the rows.
func TestNewKeysStayWithTheirRows(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const source = "DIALECT 2; CREATE TABLE tag (name TEXT PRIMARY KEY, uses INTEGER);"
	for _, alter := range []string{
		"ADD COLUMN n SERIAL", "ADD COLUMN n UUID DEFAULT gen_random_uuid()", "ADD COLUMN n SERIAL, DROP PRIMARY KEY, ADD PRIMARY KEY (n)",
	} {
		for onMain, stops := range map[string]bool{
			"INSERT INTO tag VALUES ('a', 0)": true, "DELETE FROM tag WHERE name = 'b'": true,
			"INSERT INTO tag VALUES ('z', 0)": false, "UPDATE tag SET uses = 9": false,
		} {
			s := begin(t, repo.Options{})
			s.does("", source, "INSERT INTO tag VALUES ('b', 1), ('c', 2)")
			s.branch("try")
			s.does("try", "ALTER TABLE tag "+alter)
			s.does("main", onMain)
			_, picked := s.CherryPick(ctx, s.key, "..try", repo.PickOptions{DryRun: true})
			_, err := s.Merge(ctx, s.key, "try", repo.MergeOptions{})
			if fault.Is(err, fault.RowKeyChanged) != stops || fault.Is(picked, fault.RowKeyChanged) != stops || err != nil && !stops {
				t.Fatalf("%s, and %s: the merge gives %v, and the pick %v", alter, onMain, err, picked)
			}
			if told := "SELECT n FROM tag WHERE name IN ('b', 'c') ORDER BY name"; !stops {
				s.gives(s.query("main", told), s.query("try", told))
			}
		}
	}
}
