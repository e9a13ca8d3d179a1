package sqlcontract

import "testing"

// SQLite's parser turns some conditions into 0 or 1, which ORDER BY and GROUP BY would take for the number of a column.
func TestAConstantConditionIsNoColumnNumber(t *testing.T) {
	w := newWorld(t, "")
	w.deploy("alice", "shop", shop)
	w.good(w.tx("alice", "shop.add_item", args{"sku": "cup", "price": int64(9)}))
	w.good(w.tx("alice", "shop.add_item", args{"sku": "tea", "price": int64(4)}))

	for _, condition := range []string{
		"date '1711-04-28' IS NOT NULL",
		"(date '1711-04-28' IS NULL)",
		"'a' NOTNULL",
		"(-1.5) IS DISTINCT FROM NULL",
		"+('a' IS NOT NULL) COLLATE nocase",
		"price > 5 AND 0",
		"price > 5 AND sku IN ()",
		"(price > 5 AND 'a' IS NULL) IS NOT NULL",
	} {
		for sql, want := range map[string]string{
			"SELECT sku FROM item ORDER BY " + condition + " DESC, price":                 "tea\ncup\n",
			"SELECT sku FROM item ORDER BY " + condition + ", price":                      "tea\ncup\n",
			"SELECT n FROM (SELECT sku, count(*) n FROM item GROUP BY " + condition + ")": "2\n",
		} {
			if got := w.query(sql); got != want {
				t.Errorf("%s gives %q, want %q", sql, got, want)
			}
		}
	}

	if got := w.query("SELECT price FROM item ORDER BY 1"); got != "4\n9\n" {
		t.Errorf("the number of a column gives %q", got)
	}
}
