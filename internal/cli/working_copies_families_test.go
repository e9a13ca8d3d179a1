package cli_test

import (
	"strings"
	"testing"
)

const (
	reviews = `CREATE TABLE review (id INTEGER PRIMARY KEY, day, items DEFAULT 0);
CREATE TABLE item (id INTEGER PRIMARY KEY AUTOINCREMENT, review INT REFERENCES review, name);`
	countsItems = "CREATE TRIGGER counts AFTER INSERT ON item BEGIN UPDATE review SET items = items + 1 WHERE id = new.review; END;"
	newReview   = "INSERT INTO review (day) VALUES ('monday');"
	reviewed    = "SELECT review, items, name FROM item JOIN review ON review.id = review ORDER BY name"
)

func newItem(name string) string {
	return "INSERT INTO item (review, name) VALUES (1, '" + name + "');"
}

// Both branches add a review of the same day, each with an item of its own.
func TestEqualRowsWithOtherChildren(t *testing.T) {
	stopped := func(t *testing.T) site {
		s := tracked(t, reviews+countsItems)
		s.diverge(newReview+newItem("a"), newReview+newItem("b"))
		s.refuses("CONFLICT (key)", "merge", "other")
		return s
	}
	t.Run("two rows", func(t *testing.T) {
		s := stopped(t)
		s.aergo("resolve", "--both")
		s.has(reviewed, "1|1|a, 2|1|b")
		s.mergesBack(reviewed, "1|1|a, 2|1|b")
	})
	t.Run("later changes follow the renumbered row", func(t *testing.T) {
		s := tracked(t, reviews)
		s.diverge(newReview+newItem("a"), newReview+newItem("b"))
		s.refuses("CONFLICT (key)", "merge", "other")
		s.aergo("resolve", "--both")
		for _, sql := range []string{newItem("c"), "UPDATE review SET items = 7"} {
			s.aergo("switch", "other")
			s.commit(sql)
			s.aergo("switch", "main")
			s.aergo("merge", "other")
		}
		s.has(reviewed, "1|0|a, 2|7|b, 2|7|c")
		s.mergesBack(reviewed, "1|0|a, 2|7|b, 2|7|c")
	})
	t.Run("one row", func(t *testing.T) {
		s := stopped(t)
		s.refuses("items", "resolve", "--ours")
		s.aergo("resolve", "--set", "app.review[1].items=2")
		s.has(reviewed, "1|2|a, 1|2|b")
		s.mergesBack(reviewed, "1|2|a, 1|2|b")
	})
}

func (s site) mergesBack(query, want string) {
	s.Helper()
	s.aergo("switch", "other")
	s.aergo("merge", "main")
	s.has(query, want)
	s.aergo("verify", "--full")
}

func TestTwoEqualSalesCanBothStay(t *testing.T) {
	const sells, sales = "INSERT INTO sale (sku) VALUES ('tea')", "SELECT id, sku FROM sale"
	s := tracked(t, "CREATE TABLE sale (id INTEGER PRIMARY KEY, sku)")
	s.diverge(sells, sells)
	s.refuses("CONFLICT (key)", "merge", "other")
	s.aergo("resolve", "--both")
	s.has(sales, "1|tea, 2|tea")

	s.aergo("switch", "other")
	s.commit("UPDATE sale SET sku = 'green tea'")
	s.aergo("switch", "main")
	s.aergo("merge", "other")
	s.has(sales, "1|tea, 2|green tea")
	s.mergesBack(sales, "1|tea, 2|green tea")
}

func TestEqualRowsAreOneOnlyIfAUniqueIndexForbidsTwo(t *testing.T) {
	const table = "CREATE TABLE sample (id INTEGER PRIMARY KEY AUTOINCREMENT, rock, tag); CREATE UNIQUE INDEX once ON sample "
	for _, c := range []struct{ index, tag, want string }{
		{"(tag)", "'a'", "1"},
		{"(tag)", "NULL", "2"},
		{"(rock, tag)", "NULL", "2"},
		{"(tag, id)", "'a'", "2"},
		{"(tag) WHERE rock = 'Basalt'", "'a'", "2"},
	} {
		t.Run(c.index+c.tag, func(t *testing.T) {
			s := tracked(t, table+c.index)
			inserts := "INSERT INTO sample (rock, tag) VALUES ('Dacite', " + c.tag + ")"
			s.diverge(inserts, inserts)
			s.aergo("merge", "other")
			s.mergesBack("SELECT count(*) FROM sample", c.want)
		})
	}
}

func TestTheChildWithoutAKeyOfARenumberedRow(t *testing.T) {
	const notes = "SELECT name, body FROM note JOIN emperor ON id = emperor ORDER BY name"
	for _, c := range []struct{ name, first, edit, want string }{
		{"edited", "about Justin", "UPDATE note SET body = 'Leo I'", "Justin|about Justin, Leo|Leo I"},
		{"deleted", "about Justin", "DELETE FROM note", "Justin|about Justin"},
		{"with equal texts", "about Leo", "UPDATE note SET body = 'Leo I'", "Justin|about Leo, Leo|Leo I"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := tracked(t, "CREATE TABLE emperor (id INTEGER PRIMARY KEY, name); CREATE TABLE note (emperor INTEGER REFERENCES emperor, body)")
			s.diverge("INSERT INTO emperor VALUES (1, 'Justin'); INSERT INTO note VALUES (1, '"+c.first+"')",
				"INSERT INTO emperor VALUES (1, 'Leo'); INSERT INTO note VALUES (1, 'about Leo')")
			s.refuses("CONFLICT (key)", "merge", "other")
			s.aergo("resolve", "--both")

			s.aergo("switch", "other")
			s.commit(c.edit)
			s.aergo("switch", "main")
			s.aergo("merge", "other")
			s.mergesBack(notes, c.want)
		})
	}
}

func TestTwoUpsertsOfANewRowAreAConflict(t *testing.T) {
	const counts = "INSERT INTO nest VALUES ('N9', 1) ON CONFLICT (code) DO UPDATE SET eggs = eggs + 1"
	s := tracked(t, "CREATE TABLE nest (code TEXT PRIMARY KEY, eggs)")
	s.diverge(counts, counts)
	s.refuses("CONFLICT", "merge", "other")
	s.aergo("resolve", "--set", "app.nest[N9].eggs=2")
	s.mergesBack("SELECT * FROM nest", "N9|2")
}

func TestOneSeedOnBothBranches(t *testing.T) {
	t.Run("in a migration", func(t *testing.T) {
		const migration = "ALTER TABLE review ADD note;" + newReview + "INSERT INTO item VALUES (1, 1, 'a')"
		s := tracked(t, reviews+countsItems)
		s.diverge(migration, migration)
		s.aergo("merge", "other")
		s.has(reviewed, "1|1|a")
	})
	t.Run("children of their own come later", func(t *testing.T) {
		s := tracked(t, reviews)
		s.diverge(newReview+"\n\n"+newItem("a"), newReview+"\n\n"+newItem("b"))
		s.refuses("CONFLICT (key)", "merge", "other")
		s.aergo("resolve", "--ours")
		s.has(reviewed, "1|0|a, 1|0|b")
	})
	t.Run("with its children and their count", func(t *testing.T) {
		const seed = newReview + "INSERT INTO item VALUES (1, 1, 'a')"
		s := tracked(t, reviews+countsItems)
		s.diverge(seed, seed)
		s.refuses("CONFLICT (key)", "merge", "other")
		s.aergo("resolve", "--ours")
		s.has(reviewed, "1|1|a")
	})
	t.Run("each has counted its own children", func(t *testing.T) {
		s := tracked(t, reviews+countsItems)
		s.diverge(newReview+"\n\n"+newItem("a"), newReview+"\n\n"+newItem("b"))
		s.refuses("CONFLICT (key)", "merge", "other")
		s.refuses("items", "resolve", "--ours")
	})
}

// The tables of a cascade: a parent with a name as its key comes after its child, and a link has a second parent.
const companies = `CREATE TABLE mark (note TEXT REFERENCES note ON DELETE CASCADE, color);
CREATE TABLE company (id INTEGER PRIMARY KEY, rating);
CREATE TABLE note (name TEXT PRIMARY KEY, company INT REFERENCES company ON DELETE CASCADE);
CREATE TABLE link (a INT REFERENCES company ON DELETE CASCADE, b INT REFERENCES company ON DELETE CASCADE, PRIMARY KEY (a, b));
INSERT INTO company VALUES (1, 0), (2, 0), (3, 0); INSERT INTO note VALUES ('kept', 2), ('old', 2), ('other', 3);
INSERT INTO mark VALUES ('kept', 'red'), ('other', 'blue'); INSERT INTO link VALUES (1, 2), (2, 3);`

func TestAKeptRowKeepsItsChildren(t *testing.T) {
	const (
		deletes = "DELETE FROM note WHERE name = 'old'\n\nPRAGMA foreign_keys = ON; DELETE FROM company WHERE id > 1"
		rates   = "UPDATE company SET rating = 5 WHERE id = 2"
		family  = "SELECT name FROM note; SELECT color FROM mark; SELECT * FROM link"
	)
	for name, c := range map[string]struct{ ours, theirs, command, choice, want string }{
		"we have deleted it":   {deletes, rates, "merge other", "--theirs", "kept, red, 1|2"},
		"they have deleted it": {rates, deletes, "merge other", "--ours", "kept, red, 1|2"},
		"in a cherry-pick":     {deletes, rates, "cherry-pick other", "--theirs", "kept, red, 1|2"},
		"the deletion wins":    {deletes, rates, "merge other", "--ours", ""},
		"by cell": {
			"PRAGMA foreign_keys = ON; DELETE FROM company WHERE id = 2", rates, "merge other --consistent", "--theirs", "kept, old, other, red, blue, 1|2, 2|3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := tracked(t, companies)
			s.diverge(c.ours, c.theirs)
			s.refuses("CONFLICT (row)", strings.Fields(c.command)...)
			s.aergo("resolve", c.choice)
			s.has(family, c.want)
			s.aergo("verify", "--full")
		})
	}
}

func TestACounterOfKeptChildren(t *testing.T) {
	s := tracked(t, companies+`CREATE TABLE total (id INTEGER PRIMARY KEY, notes); INSERT INTO total VALUES (1, 3);
CREATE TRIGGER counts AFTER DELETE ON note BEGIN UPDATE total SET notes = notes - 1; END;`)
	s.diverge("PRAGMA foreign_keys = ON; DELETE FROM company WHERE id = 2", "UPDATE company SET rating = 5 WHERE id = 2")
	s.refuses("CONFLICT (row)", "merge", "other")
	s.aergo("resolve", "--theirs")
	s.has("SELECT count(*) FROM note; SELECT notes FROM total", "3, 3")
}

// The source ends with a statement for a contract, which is not the one that has added up the counter.
func TestAnAddedCounterIsNotOverwritten(t *testing.T) {
	s := tracked(t, reviews+countsItems+newReview)
	s.aergo("sql", "--yes", "CREATE TABLE d.t (id INTEGER PRIMARY KEY)")
	s.diverge(newItem("a"), newItem("b"))
	s.aergo("sql", "--branch", "other", "INSERT INTO d.t VALUES (1)")
	if out := s.aergo("merge", "other"); strings.Contains(out, "overwrites") {
		t.Error(out)
	}
	s.has(reviewed, "1|2|a, 1|2|b")
}

func TestCheckoutNamesTheWayToKeepAFile(t *testing.T) {
	s := tracked(t, reviews)
	s.aergo("track", "--stop", "app")
	s.sql(newReview)
	s.refuses("--as app --force", "checkout", "app", s.file)
	s.aergo("track", s.file, "--as", "app", "--force")
	s.checkedOut("main").has("SELECT day FROM review", "monday")
}
