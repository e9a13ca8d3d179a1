package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// dropsFile drops a file on the page, with a text that is repeated.
func dropsFile(name, text string, times int) step {
	return reaches(".drop input:enabled", fmt.Sprintf(`const dataTransfer = new DataTransfer()
		dataTransfer.items.add(new File([%q.repeat(%d)], %q))
		e.dispatchEvent(new DragEvent("drop", {dataTransfer, bubbles: true, cancelable: true}))`, text, times, name))
}

// TestImportInBrowser has a clerk turn one file into a table, and store another as it is.
func TestImportInBrowser(t *testing.T) {
	clerk := newBrowser(t)
	aergo, invited, _ := shopInBrowsers(t)
	host, _, _ := strings.Cut(invited, "/-/")
	clerk.enters(aergo, host+"/shop/", "anna", "writer", "main")

	clerk.does("a large file is refused", chromedp.Navigate(host+"/shop/import"), dropsFile("big.csv", "a", 11<<20), sees(".problem", "larger than 10 MB"))
	clerk.does("she answers a question", dropsFile("<b>visits.csv", "name,day,zip\n<i>Ann,01/02/2026,10115\n", 1), sees("#file-name", "<b>visits.csv"),
		sees("#attention", "It is 1 February 2026"), presses("#attention"), sees("#preview", "<i>Ann"))
	clerk.passesAxe("the preview")
	clerk.does("she takes the likely key, and changes a type", sees(".key-question label:has(:checked)", "<i>Ann"),
		reaches(`[aria-label="Type of zip"]`, `e.value = "TEXT"; e.dispatchEvent(new Event("change", {bubbles: true}))`),
		submits("#confirm", "zip TEXT"), sees("#done", "1 row imported"), clicks("#done a"), sees("td", "2026-02-01"))
	if got := aergo("query", "SELECT * FROM b_visits.b_visits"); !strings.Contains(got, "<i>Ann") || strings.Contains(got, "row_number") {
		t.Errorf("the table has:\n%s", got)
	}

	clerk.does("her next file has only the key and one column", chromedp.Navigate(host+"/shop/import"), dropsFile("<b>visits.csv", "name,zip\n<i>Ann,<u>1\n", 1),
		sees("#attention", "Update them"), reaches("[name=mode]", `e.value = "update"; e.dispatchEvent(new Event("change", {bubbles: true}))`),
		sees("#change del", "10115"), sees("#change ins", "<u>1"), submits("#confirm"), sees("#done", "1 updated"))

	aergo("grant", "editor", "--to", "anna") // a writer cannot store files on main
	clerk.does("she stores a file", chromedp.Navigate(host+"/shop/files"), types("[name=folder]", "letters"), dropsFile("<b>.txt", "Dear Ann", 1),
		sees("dialog.sign", "/letters/<b>.txt"), clicks("dialog.sign [value=sign]"), sees("td a", "<b>.txt"))
	if got := aergo("cat", "/letters/<b>.txt"); got != "Dear Ann" {
		t.Errorf("the file has %q", got)
	}
}
