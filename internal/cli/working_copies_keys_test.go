package cli_test

import (
	"strings"
	"testing"
)

const customersWithTotals = `CREATE TABLE customer (code TEXT PRIMARY KEY, name, city, total);
CREATE TABLE sale (id INTEGER PRIMARY KEY, customer TEXT REFERENCES customer ON UPDATE CASCADE ON DELETE CASCADE, qty);
CREATE TRIGGER sold AFTER INSERT ON sale BEGIN UPDATE customer SET total = total + new.qty WHERE code = new.customer; END;
CREATE TRIGGER unsold AFTER DELETE ON sale BEGIN UPDATE customer SET total = total - old.qty WHERE code = old.customer; END;
CREATE TRIGGER resold AFTER UPDATE OF qty ON sale BEGIN UPDATE customer SET total = total + new.qty - old.qty WHERE code = new.customer; END;
INSERT INTO customer VALUES ('A', 'Ann', 'Rome', 0); INSERT INTO sale VALUES (1, 'A', 2), (2, 'A', 3);`

func TestKeysAndTotalsFollowTheChoices(t *testing.T) {
	const (
		then     = "\n\n"
		toB      = "PRAGMA foreign_keys = ON; UPDATE customer SET code = 'B'"
		toC      = "PRAGMA foreign_keys = ON; UPDATE customer SET code = 'C'"
		leaves   = "PRAGMA foreign_keys = ON; DELETE FROM customer"
		moves    = "UPDATE customer SET city = 'Oslo'"
		renames  = "UPDATE customer SET name = 'Anna'"
		buys     = "INSERT INTO sale SELECT 3, code, 40 FROM customer"
		cancels  = "DELETE FROM sale WHERE id = 1"
		corrects = "UPDATE sale SET qty = 10 WHERE id = 1"
	)
	for name, c := range map[string]struct{ ours, theirs, choices, want string }{
		"a new child follows":      {toB, buys, "--theirs", "B|Ann|Rome|45, B|45"},
		"it gets the key":          {toB, buys, "--set=app.sale[3].customer=B", "B|Ann|Rome|45, B|45"},
		"it is given up":           {toB, buys, "--ours", "B|Ann|Rome|5, B|5"},
		"a cascade is no edit":     {toB, cancels, "", "B|Ann|Rome|3, B|3"},
		"an edit hides the move":   {toB + then + renames, moves, "--theirs", "B|Anna|Oslo|5, B|5"},
		"two new keys":             {toB + then + buys, toC + then + moves, "--theirs", "C|Ann|Oslo|45, C|45"},
		"a new key is given up":    {leaves, corrects + ";" + toB, "--ours", ""},
		"a child loses its parent": {buys, leaves, "--theirs", ""},
		"a kept parent":            {cancels + then + leaves, moves, "--theirs", "A|Ann|Oslo|3, A|3"},
		"a counted edit is lost":   {cancels, corrects + then + buys, "--ours", "A|Ann|Rome|43, A|43"},
		"a total was set directly": {cancels + "; UPDATE customer SET total = 0", corrects, "--set=app.customer[A].total=7 --ours", "A|Ann|Rome|7, A|3"},
		"a deletion is undone":     {cancels, cancels + then + "INSERT INTO sale VALUES (1, 'A', 2)", "", "A|Ann|Rome|3, A|3"},
		"it may be the same row":   {leaves, cancels + "; DELETE FROM sale;" + toB + ", city = 'Oslo'", "--ours", ""},
	} {
		for _, command := range [][]string{{"merge", "other"}, {"cherry-pick", "main..other"}} {
			t.Run(name+" in a "+command[0], func(t *testing.T) {
				s := tracked(t, customersWithTotals)
				s.diverge(c.ours, c.theirs)
				next := command
				for choice := range strings.FieldsSeq(c.choices) {
					s.refuses("CONFLICT", next...)
					next = []string{"resolve", choice}
				}
				s.aergo(next...)
				s.has("SELECT * FROM customer; SELECT customer, sum(qty) FROM sale GROUP BY 1", c.want)
			})
		}
	}
}

func TestAParentIsNotKeptUnderBothKeys(t *testing.T) {
	for _, key := range []string{"INTEGER", "TEXT"} {
		s := tracked(t, "CREATE TABLE mill (id "+key+" PRIMARY KEY, name); INSERT INTO mill VALUES (1, 'North');"+
			"CREATE TABLE sack (mill "+key+" REFERENCES mill ON UPDATE CASCADE, n, PRIMARY KEY (mill, n))")
		s.diverge("UPDATE mill SET id = 7", "INSERT INTO sack VALUES (1, 5)")
		s.refuses("CONFLICT (row)", "merge", "other")
		s.aergo("resolve", "--theirs")
		s.mergesBack("SELECT * FROM mill; SELECT * FROM sack", "7|North, 7|5")
	}
}

func TestATotalAddsUpBesideARevertThatDoesNotFit(t *testing.T) {
	s := tracked(t, customersWithTotals)
	s.diverge("UPDATE customer SET city = 'Oslo'; DELETE FROM sale WHERE id = 1", "INSERT INTO sale VALUES (3, 'A', 9)")
	s.aergo("switch", "other")
	s.aergo("revert", "HEAD")
	s.commit("UPDATE customer SET city = 'Bern'; INSERT INTO sale VALUES (4, 'A', 40)")
	s.aergo("switch", "main")
	s.refuses("CONFLICT", "merge", "other")
	s.aergo("resolve", "--ours")
	s.has("SELECT city, total FROM customer", "Oslo|43")
}

const ordersOfProducts = `CREATE TABLE product (sku TEXT PRIMARY KEY, name);
	CREATE TABLE cart (id INTEGER PRIMARY KEY, state, total DEFAULT 0);
	CREATE TABLE line (cart REFERENCES cart ON DELETE CASCADE, sku REFERENCES product ON UPDATE CASCADE, qty, PRIMARY KEY (cart, sku));
	CREATE TRIGGER more AFTER INSERT ON line BEGIN UPDATE cart SET total = total + new.qty WHERE id = new.cart; END;
	CREATE TRIGGER fewer AFTER DELETE ON line BEGIN UPDATE cart SET total = total - old.qty WHERE id = old.cart; END;
	INSERT INTO product VALUES ('tea', 'Tea'), ('rice', 'Rice');
	INSERT INTO cart VALUES (1, 'new', 0);
	INSERT INTO line VALUES (1, 'tea', 5)`

const renamesTea = "PRAGMA foreign_keys = ON; UPDATE product SET sku = 'chai' WHERE sku = 'tea'"

func TestAKeptChildFollowsItsOtherParent(t *testing.T) {
	s := tracked(t, ordersOfProducts)
	s.diverge("UPDATE cart SET state = 'paid'", "PRAGMA foreign_keys = ON; DELETE FROM cart\n\n"+renamesTea)
	s.refuses("CONFLICT (row)", "merge", "other")
	s.aergo("resolve", "--ours")
	s.has("SELECT * FROM cart; SELECT * FROM line", "1|paid|5, 1|chai|5")
}

func TestANewRowDoesNotCountAChildThatIsGivenUp(t *testing.T) {
	s := tracked(t, ordersOfProducts)
	s.diverge("INSERT INTO cart VALUES (2, 'new', 0); INSERT INTO line VALUES (2, 'tea', 3), (2, 'rice', 4)", renamesTea)
	s.refuses("CONFLICT (row)", "merge", "other")
	s.aergo("resolve", "--theirs")
	s.has("SELECT * FROM cart; SELECT * FROM line ORDER BY 1", "1|new|5, 2|new|4, 1|chai|5, 2|rice|4")
}
