package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// TestSQLInBrowser has the owner write a query with completion, draw it, save it and delete it.
func TestSQLInBrowser(t *testing.T) {
	owner := newBrowser(t)
	aergo, invited, _ := shopInBrowsers(t)
	host, _, _ := strings.Cut(invited, "/-/")
	owner.does("the owner opens the editor", chromedp.Navigate(invited), sees("h1", "shop"), chromedp.Navigate(host+"/shop/sql"),
		clicks(".sql-save summary"), sees("[data-key]", "ssh-ed25519"))
	aergo("identity", "add-key", "owner", strings.TrimSpace(must(chromedp.Run(owner.ctx, textOf("[data-key]")))))

	const suggestion = `document.querySelector(".sql-editor").shadowRoot.querySelector("[role=option][aria-selected]")?.innerText`
	owner.does("the editor completes a table", chromedp.Navigate(host+"/shop/sql"), clicks("label[for=query]"),
		chromedp.KeyEvent("SELECT sku, price, stock FROM ite"), until(suggestion+`.startsWith("shop.item") ?? false`),
		chromedp.Sleep(300*time.Millisecond), // CodeMirror ignores keys just after its list opens
		chromedp.KeyEvent("\t"), chromedp.KeyEvent("\r", chromedp.KeyModifiers(chromedp.ModifierCtrl)), sees("tbody", "tea"))
	owner.does("the owner draws the stock", clicks(`.sql-views [href*="chart=bars"]`), clicks("[name=y][value=price]"), presses(".sql-axes"),
		finds(`.plot[aria-label*="of stock by sku"] canvas[width]`))

	const name = "<b>Tea & cups"
	owner.does("and saves it", clicks(".sql-save summary"), types("#query-name", name), submits("#save-query", "FROM shop.item"),
		sees("h1", name), finds(`.plot[aria-label*="of stock by sku"] canvas[width]`))
	if got := aergo("cat", "/queries/"+name+".sql"); got != "-- chart=bars&x=sku&y=stock\nSELECT sku, price, stock FROM shop.item" {
		t.Errorf("the saved file has %q", got)
	}
	owner.does("and deletes it", submits(`form[data-change="delete-file"]`, name), sees(".sql-side", "none yet"))
}
