package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestValuesInBrowser has a clerk enter an amount, a date and a boolean into the form of an action.
func TestValuesInBrowser(t *testing.T) {
	clerk := newBrowser(t)
	aergo, invited, _ := shopInBrowsers(t, func(aergo func(args ...string) string, dir string) {
		const source = `DIALECT 2;
CREATE TABLE bill (total DECIMAL(30,2) PRIMARY KEY, "isPaid" BOOLEAN, due DATE, weight REAL, at TIMESTAMPTZ);
CREATE ACTION add(:total DECIMAL(30,2), :paid BOOLEAN, :due DATE, :weight REAL, :at TIMESTAMPTZ) PUBLIC RETURNS (total DECIMAL(30,2)) AS
BEGIN INSERT INTO bill VALUES (:total, :paid, :due, :weight, :at); RETURN :total; END;`
		if err := os.WriteFile(filepath.Join(dir, "books.sql"), []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		aergo("deploy", "--yes", "books.sql")
	})
	host, _, _ := strings.Cut(invited, "/-/")
	clerk.enters(aergo, host+"/shop/", "anna", "writer", "main")
	const form, total = `form[data-action="books.add"]`, "-123456789012345678901234.5"
	clerk.does("the clerk adds a bill", chromedp.Navigate(host+"/shop/contracts/books"), types(form+" [name=total]", total),
		reaches(form+" [name=paid]", "e.value = 'false'"), reaches(form+" [name=due]", "e.value = '2026-03-01'"), types(form+" [name=weight]", "0.1"),
		types(form+" [name=at]", "2026-03-01 12:00+09"), submits(form), sees(form+" output", "✓ Done. total: "+total+"0"))
	clerk.does("the table shows it", chromedp.Navigate(host+"/shop/tables/books/bill"), sees("thead", "isPaid"), sees("td.number", total+"0"),
		sees("tbody", "false"), sees("tbody", "2026-03-01 03:00:00+00"), clicks("td a"),
		sees(".life", "anna ran books.add("), sees(".life", "isPaid false due 2026-03-01 weight 0.1"))
	const exportKey = `indexedDB.open('aergo').onsuccess = open => {
		open.target.result.transaction('keys').objectStore('keys').get('default').onsuccess = get =>
			crypto.subtle.exportKey('pkcs8', get.target.result.privateKey).catch(refusal => { e.textContent = refusal.name })
	}`
	clerk.does("no script can export the key that signed", reaches(".life", exportKey), sees(".life", "InvalidAccessError"))
}
