package cli

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestConflictsInTheBrowser has the conflicts of schema changes and of new rows. TestTheSecondMonthOfAList has those of cells.
func TestConflictsInTheBrowser(t *testing.T) {
	ann := newBrowser(t)
	m, first := newTeam(t)
	shop := m.host + "/ann/shop"
	sql := func(where, text string) { m.runs(where, "sql", "--yes", text) }
	m.runs("ann", "init", "shop")
	sql("ann/shop", "CREATE TABLE d.t (id INTEGER PRIMARY KEY, n INTEGER, x TEXT, y TEXT); INSERT INTO d.t VALUES (1, 10, 'a', 'a')")
	m.runs("ann", "join", first, "--name", "ann")
	m.runs("ann/shop", "publish", shop)
	link := joinLink.FindString(m.runs("ann/shop", "invite", "ben", "--role", "writer"))
	_, address, _ := strings.Cut(m.runs("ben", "join", link), "Next: aergo clone ")
	m.runs("ben", "clone", strings.TrimSpace(address))
	m.runs("ben/shop", "switch", "-c", "work")
	device := joinLink.FindString(m.runs("ann", "device", "add"))
	ann.does("ann's browser joins", chromedp.Navigate(device), sees("#invitation", "will sign for ann"), presses(joinForm), clicks(`a[href="/ann/shop/"]`))

	diverge := func(onWork, onMain string) {
		m.runs("ben/shop", "pull")
		sql("ben/shop", onWork)
		m.runs("ben/shop", "request", "open")
		sql("ann/shop", onMain)
	}
	mainHas := func(want, columns string) {
		t.Helper()
		m.runs("ann/shop", "pull")
		m.reads(want, "ann/shop", "query", "SELECT "+columns+" FROM d.t", "--format", "csv")
	}
	const finish = "form[data-step=finish]"

	diverge("ALTER TABLE d.t DROP y", "UPDATE d.t SET y = 'unseen'")
	ann.does("a drop would lose a value", chromedp.Navigate(shop+"/merge-requests/1"), sees("#conflicts .side", "unseen"), sees(finish+" button:enabled", "Merge"))
	ann.does("she accepts that", clicks("#conflicts input[value=theirs]"), submits(finish), sees("#state", "merged"))
	mainHas("id,n,x\n", "*")

	diverge("UPDATE d.t SET n = n - 1", "ALTER TABLE d.t RENAME n TO m")
	ann.does("her browser restates an edit", chromedp.Navigate(shop+"/merge-requests/2"), submits(finish), sees("#state", "merged"))
	mainHas("9", "m")

	sql("ann/shop", "CREATE TABLE d.note (body TEXT PRIMARY KEY, t INTEGER REFERENCES t (id))")
	diverge("INSERT INTO d.t VALUES (2, 20, 'ben'); INSERT INTO d.note VALUES ('of ben', 2)", "INSERT INTO d.t VALUES (2, 30, 'ann')")
	ann.does("two new rows have one number", chromedp.Navigate(shop+"/merge-requests/3"), sees("#conflicts", "Keep both rows"))
	ann.does("she keeps both, and the note follows", clicks("#conflicts input[value=both]"), submits(finish), sees("#state", "merged"))
	mainHas("2,ann,0\n3,ben,1\n", "id, x, (SELECT count(*) FROM d.note WHERE note.t = id)")

	m.runs("ben/shop", "fetch")
	m.runs("ben/shop", "verify", "--full")
}
