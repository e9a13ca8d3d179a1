package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestFileInBrowser has a clerk who has only a browser hand a paper to an action.
func TestFileInBrowser(t *testing.T) {
	clerk := newBrowser(t)
	paper := filepath.Join(t.TempDir(), "acme.txt")
	aergo, invited, _ := shopInBrowsers(t, func(aergo func(args ...string) string, dir string) {
		source := "DIALECT 1;\nCREATE TABLE deal (id INTEGER PRIMARY KEY, paper FILE NOT NULL);\n" +
			"CREATE ACTION sign(:id INTEGER, :paper FILE) PUBLIC AS BEGIN INSERT INTO deal VALUES (:id, :paper); END;\n"
		if err := os.WriteFile(filepath.Join(dir, "trade.sql"), []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		aergo("deploy", "--yes", "trade.sql")
	})
	if err := os.WriteFile(paper, []byte("We pay 100."), 0o600); err != nil {
		t.Fatal(err)
	}
	host, _, _ := strings.Cut(invited, "/-/")
	clerk.enters(aergo, host+"/shop/", "anna", "writer", "main")
	const form = `form[data-action="trade.sign"]`
	clerk.does("the clerk signs", chromedp.Navigate(host+"/shop/contracts/trade"), types(form+` input[name=id]`, "7"), chooses(form+` input[name=paper]`, paper), submits(form), sees(form+" output", "✓ Done"))
	if got := aergo("cat", "trade.deal[7].paper"); got != "We pay 100." {
		t.Errorf("the paper is %q", got)
	}
	clerk.does("the table leads to the paper", chromedp.Navigate(host+"/shop/tables/trade/deal"), sees(`a[href*="file="]`, "11 bytes"), clicks(`a[href*="file="]`), sees("body", "We pay 100."))
}
