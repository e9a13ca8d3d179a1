package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func pastes(text string) step {
	return until(fmt.Sprintf(`(clipboardData => {
		clipboardData.setData("text/plain", %q)
		return !document.activeElement.dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true, cancelable: true}))
	})(new DataTransfer)`, text))
}

// TestGridInBrowser has the owner type, paste and delete, correct what is refused, and run an action of a row.
func TestGridInBrowser(t *testing.T) {
	owner := newBrowser(t)
	aergo, invited, _ := shopInBrowsers(t)
	host, _, _ := strings.Cut(invited, "/-/")
	owner.does("the owner comes in", chromedp.Navigate(invited), sees("h1", "shop"), chromedp.Navigate(host+"/shop/tables/shop/item?edit=rows"),
		sees("[data-key]", "ssh-ed25519"))
	aergo("identity", "add-key", "owner", strings.TrimSpace(must(chromedp.Run(owner.ctx, textOf("[data-key]")))))
	aergo("call", "shop.add_item", "sku=urn", "price=900")
	selected := func(cell string) step {
		return until(fmt.Sprintf(`document.activeElement.getAttribute("aria-activedescendant") == %q`, cell))
	}

	owner.does("the owner types a price", chromedp.Navigate(host+"/shop/tables/shop/item"), clicks("#edit-rows"),
		selected("cell-0-0"), chromedp.KeyEvent(kb.ArrowRight+"450\r"), selected("cell-1-1"))
	owner.does("clears a cell by mistake", chromedp.KeyEvent(kb.Delete), sees("#cell-1-1", "no value"), clicks("#undo"), sees("#cell-1-1", "900"))
	owner.does("deletes and pastes rows", clicks("#delete-rows"), clicks("#add-row"), selected("cell-2-0"),
		pastes("a\tb\tc\td"), sees("#sheet-problem", "do not fit"),
		pastes("<b>cup\t9007199254740993\t\r\n\"7\"\"\npot\"\t0\t2\r\n"), sees("#cell-2-0", "<b>cup"),
		sees("#save-rows", "1 row changed, 1 row deleted, 2 rows added"))
	owner.does("is warned before leaving", until(`!dispatchEvent(new Event("beforeunload", {cancelable: true}))`))

	aergo("call", "shop.set_price", "sku=tea", "price=410")
	owner.does("learns of another's change", types("[name=message]", "Spring prices\r"), sees("#cell-0-1", `changed this to "410"`))
	owner.does("and of a CHECK", submits("#save-rows", `"410" → "450"`), sees("#cell-3-1", "price > 0"), selected("cell-3-1"))
	owner.passesAxe("the grid with a refusal")
	owner.does("is asked what a number means", pastes("1.200"), clicks("#save-rows button"), sees("#cell-3-1", "may mean 1.2 or 1200"), selected("cell-3-1"))
	owner.does("saves", chromedp.KeyEvent("$5.00\r"), submits("#save-rows"), sees(".good", "Saved"), clicks(".good a"), sees("main", "Spring prices"))
	owner.does("and sells from a row", chromedp.Navigate(host+"/shop/rows/shop/item?key=tea"), clicks("details:has(#sell) summary"),
		types("#sell [name=n]", "2"), submits("#sell", "tea"), sees("#saved", "total: 900"), sees(".life ins", "8"))

	download := chromedp.Evaluate[string](`fetch("/shop/tables/shop/item.csv").then(r => r.text())`, chromedp.EvalAwaitPromise)
	const want = "sku,price,stock\n\"7\"\"\npot\",5,2\n<b>cup,9007199254740993,0\ntea,450,8\n"
	if got := must(chromedp.Run(owner.ctx, download)); got != want {
		t.Errorf("the table has %q, want %q", got, want)
	}
}
