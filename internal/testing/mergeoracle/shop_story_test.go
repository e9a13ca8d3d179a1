package mergeoracle

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

const (
	refersToCustomer = "customer INTEGER REFERENCES customer (id) ON UPDATE CASCADE ON DELETE "
	defaultFee       = "5"
	sharedMail       = "office" // the only value that two people may give to different rows
)

var shopTables = map[string]string{
	"customer": "id INTEGER PRIMARY KEY, tag TEXT, mail TEXT UNIQUE, city TEXT, credit INTEGER, " +
		"fee REAL DEFAULT " + defaultFee + ", latest INTEGER, total INTEGER DEFAULT 0",
	"sale":  "id INTEGER PRIMARY KEY, tag TEXT, note TEXT, qty INTEGER, " + refersToCustomer + "CASCADE",
	"phone": "id INTEGER, tag TEXT, note TEXT, " + refersToCustomer + "CASCADE, PRIMARY KEY (customer, id)",
	"visit": "id INTEGER PRIMARY KEY, tag TEXT, note TEXT, " + refersToCustomer + "SET NULL",
	"audit": "id INTEGER PRIMARY KEY AUTOINCREMENT, note TEXT",
	"loan":  "id INTEGER PRIMARY KEY, tag TEXT, note TEXT, " + refersToCustomer + "RESTRICT",
}

// shopTriggers has the statements of the triggers on sale, by what they write and by their event.
var shopTriggers = map[string]map[string]string{
	"total": {
		"INSERT": "UPDATE customer SET total = total + NEW.qty WHERE id = NEW.customer; ",
		"DELETE": "UPDATE customer SET total = total - OLD.qty WHERE id = OLD.customer; ",
		// If the old parent is gone, it has only got another key.
		"UPDATE": "UPDATE customer SET total = total - OLD.qty WHERE id = OLD.customer; " +
			"UPDATE customer SET total = total + NEW.qty WHERE id = NEW.customer AND OLD.customer IN (SELECT id FROM customer); ",
	},
	"latest": {"INSERT": "UPDATE customer SET latest = NEW.qty WHERE id = NEW.customer; "},
	"audit":  {"UPDATE": "INSERT INTO audit (note) SELECT NEW.note WHERE NEW.note <> OLD.note; "},
}

// A shopStory has the edits of main, and then those of the branches a and b. Any part of a story is a story, because an edit that
// does not fit its branch is skipped.
type shopStory []shopEdit

func newShopStory(seed uint64) shopStory {
	random := rand.New(rand.NewPCG(seed, 0))
	var s shopStory
	for _, name := range slices.Sorted(maps.Keys(shopTriggers)) {
		if random.IntN(2) == 0 {
			s = append(s, shopEdit{branch: "main", kind: addTrigger, column: name})
		}
	}
	third := oneOf(random, "phone", "visit", "loan")
	for i, table := range []string{"customer", "customer", "customer", "sale", "sale", "sale", third, third} {
		s = append(s, shopEdit{branch: "main", kind: insertRow, number: i + 1, row: newTag(table, i+1), other: newTag("customer", 1+i%2)})
	}

	for _, name := range []string{"a", "b"} {
		for range 1 + random.IntN(3) {
			s = s.withUnit(random, name)
		}
	}
	if random.IntN(3) == 0 {
		s = append(s, shopEdit{branch: "main", kind: addRule})
	}
	return s
}

func newTag(table string, number int) tag { return tag(fmt.Sprintf("%s-%d", table, number)) }

// withUnit adds a migration, or a transaction that a revert may follow.
func (s shopStory) withUnit(random *rand.Rand, name string) shopStory {
	unit := len(s)
	migration := oneOf(random, renameCity, convertFee, addRemark)
	hasRun := slices.ContainsFunc(s, func(e shopEdit) bool { return e.kind == migration })
	if !hasRun && random.IntN(10) == 0 {
		return append(s, shopEdit{branch: name, unit: unit, kind: migration})
	}

	for range oneOf(random, 1, 1, 1, 2, 2, 3) {
		e := drawShopEdit(random, s.branches()[name].now, len(s)+10)
		e.branch, e.unit = name, unit
		s = append(s, e)
	}
	if random.IntN(8) == 0 {
		s = append(s, shopEdit{branch: name, unit: len(s), kind: revertUnit, number: oneOf(random, unit, unit, s[unit-1].unit)})
	}
	return s
}

func drawShopEdit(random *rand.Rand, now shop, number int) shopEdit {
	customers := now.rowsOf("customer")
	if len(customers) == 0 {
		return shopEdit{kind: insertRow, number: number, row: newTag("customer", number)}
	}

	e := shopEdit{number: number, row: oneOf(random, now.rows()...), other: oneOf(random, customers...), isUpsert: random.IntN(6) == 0}
	e.kind = oneOf(random, setCell, setCell, setCell, setCell, setCell, saveRow, addCredit, addCredit, takeMail,
		insertRow, insertRow, insertRow, deleteRow, deleteRow, deleteRow, changeKey, changeKey, swapKeys, moveChild, reuseKey)
	switch e.kind {
	case insertRow:
		e.row = newTag(oneOf(random, "sale", e.row.table()), number)
	case reuseKey:
		e.row, e.other = newTag("customer", number), newTag("customer", 1+random.IntN(3))
	case addCredit, takeMail:
		e.row = e.other
	case swapKeys:
		e.other = oneOf(random, now.rowsOf(e.row.table())...)
	}

	switch e.row.table() {
	case "customer":
		e.column = oneOf(random, "city", "city", "mail", "credit", "fee", "latest")
	case "sale":
		e.column = oneOf(random, "note", "qty")
	default:
		e.column = "note"
	}
	return e
}

// branches returns the model of main, a and b.
func (s shopStory) branches() map[string]*shopBranch {
	main := &shopBranch{name: "main", now: shop{}}
	main.follow(s)
	a, b := main.fork("a"), main.fork("b")
	a.follow(s)
	b.follow(s)
	return map[string]*shopBranch{"main": main, "a": a, "b": b}
}

// contract declares only what the story uses, so that a short story has a short script.
func (s shopStory) contract() string {
	source := "DIALECT 2;\n"
	for _, table := range slices.Sorted(maps.Keys(shopTables)) {
		uses := func(e shopEdit) bool {
			return e.row.table() == table || e.kind == addTrigger && (table == "sale" || table == e.column)
		}
		if table == "customer" || slices.ContainsFunc(s, uses) {
			source += fmt.Sprintf("CREATE TABLE %s (%s);\n", table, shopTables[table])
		}
	}

	main := s.branches()["main"]
	if main.hasRule {
		source += "MERGE RULE ON customer (city) BY MAX;\n"
	}

	for _, event := range []string{"INSERT", "UPDATE", "DELETE"} {
		body := ""
		for _, name := range main.triggers {
			body += shopTriggers[name][event]
		}
		if body != "" {
			source += fmt.Sprintf("CREATE TRIGGER on_%s AFTER %s ON sale BEGIN %sEND;\n", strings.ToLower(event), event, body)
		}
	}
	return source
}
