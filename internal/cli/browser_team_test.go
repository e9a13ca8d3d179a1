package cli

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const (
	inviteForm = "form[data-host=invite]"
	teamNotice = "[data-team-keys]"
)

// picksOption chooses an option of a list.
func picksOption(selector, value string) step {
	return reaches(selector, fmt.Sprintf(`e.value = %q; e.dispatchEvent(new Event("change", {bubbles: true}))`, value))
}

func (u browserUser) joins(link string, then ...step) {
	u.Helper()
	u.does("the browser joins", chromedp.Navigate(link), presses(joinForm), inOrder(then...), finds("#account"))
}

// invitesAs sends the form of the page People, and returns the link. The steps fill in more of the form.
func (u browserUser) invitesAs(ledger, name, role string, steps ...step) (link string) {
	u.Helper()
	u.does("the invitation of "+name, chromedp.Navigate(ledger+"/people"), types(inviteForm+" [name=name]", name), picksOption(inviteForm+" [name=role]", role),
		inOrder(steps...), submits(inviteForm), sees("output code", "/-/join/"))
	return must(chromedp.Run(u.ctx, textOf("output code")))
}

// imports uploads a file into a table of the contract stock.
func (u browserUser) imports(ledger, table, content, outcome string) {
	u.Helper()
	u.does("the import of "+table, chromedp.Navigate(ledger+"/import?contract=stock&table="+table), dropsFile(table+".csv", content, 1),
		sees("#preview h2", "stock."+table), finds("#import[aria-busy=false]"), submits("#confirm"), sees("#done", outcome))
}

// setsPrice edits the second cell of the first row.
func (u browserUser) setsPrice(ledger, price string) {
	u.Helper()
	u.does("the price becomes "+price, chromedp.Navigate(ledger+"/tables/stock/item"), u.opens("#edit-rows"), finds(".sheet:focus-within"),
		chromedp.KeyEvent(kb.ArrowRight+price+"\r"), sees(".sheet [role=gridcell]", price), types("#save-rows [name=message]", "New price"),
		submits("#save-rows"), sees(".good", "Saved"))
}

// TestTeamTablesInBrowsers has an admin and an editor who have only browsers.
func TestTeamTablesInBrowsers(t *testing.T) {
	catsBrowser, bensBrowser := newBrowser(t), newBrowser(t)
	m, first := newTeam(t)
	cat, ben, shop := catsBrowser.user(m.host, false), bensBrowser.user(m.host, false), m.host+"/ann/shop"
	m.runs("ann", "join", first, "--name", "ann")
	m.runs("ann", "init", "shop")
	m.runs("ann/shop", "publish", shop)
	m.runs("dan", "clone", joinLink.FindString(m.runs("ann/shop", "invite", "dan", "--role", "editor")))
	m.runs("eve", "clone", joinLink.FindString(m.runs("ann/shop", "invite", "eve", "--role", "writer")))

	cat.does("an admin joins", chromedp.Navigate(joinLink.FindString(m.runs("ann/shop", "invite", "cat", "--role", "admin"))), presses(joinForm))
	cat.savesRecoveryFile()
	cat.does("she is in", finds("#account"))
	cat.imports(shop, "item", "sku,price\ntea,400\n", "1 row")
	m.runs("dan/shop", "pull")
	m.reads("by cat", "dan/shop", "log", "--verbose")
	m.runs("dan/shop", "sql", "UPDATE stock.item SET price = 410")

	ben.joins(cat.invitesAs(shop, "ben", "editor"), clicks(declineRecovery))
	ben.setsPrice(shop, "420")
	cat.imports(shop, "item", "sku,price,origin\nurn,900,Oslo\n", "1 row") // a new column

	m.runs("eve/shop", "sql", "CREATE TABLE own.note (id INTEGER PRIMARY KEY)", "--yes")
	m.runs("ann/shop", "branch", "protect", "main", "--require-review")
	m.runs("eve/shop", "pull")
	m.reads("420", "eve/shop", "query", "SELECT price FROM stock.item")
	m.runs("eve/shop", "switch", "-c", "units")
	m.runs("eve/shop", "sql", "ALTER TABLE stock.item ADD COLUMN unit TEXT", "--yes")
	m.runs("eve/shop", "sql", "UPDATE stock.item SET unit = 'kg'")
	m.runs("eve/shop", "request", "open")
	cat.does("she accepts a proposal", chromedp.Navigate(shop+"/merge-requests/1"), submits("form[data-step=approve]"), sees("p", "Approved by"),
		submits("form[data-step=finish]"), sees("#state", "merged"))
	m.runs("dan/shop", "pull")
	m.reads("urn,900,Oslo,kg", "dan/shop", "query", "SELECT * FROM stock.item", "--format", "csv")

	// The admins take over the account of somebody who leaves. At a threshold of 2, a new device cannot add itself to its keys.
	m.runs("ann/shop", "remove", "eve", "--yes")
	m.runs("ann/shop", "dd", "threshold", "2")
	m.reads("Invite the person as a writer", "ann/shop", "invite", "fay", "--role", "admin")
	ben.does("another profile", ben.clearsProfile())
	ben.joins(joinLink.FindString(m.runs("ann", "device", "add")))
	ben.does("the page says what to do", chromedp.Navigate(shop+"/people"), sees(teamNotice+":not([hidden])", "Update the team"))
	cat.does("she does it", chromedp.Navigate(shop+"/people"), submits("form[data-update-team]"), sees("output", "now sign for the team"))
	ben.does("the notice is gone", chromedp.Reload(), finds("form[data-update-team] button:enabled"), finds(teamNotice+"[hidden]"))
	m.runs("dan/shop", "pull")
	m.runs("dan/shop", "verify", "--full")
}

// TestPeopleComeAndGoInBrowsers has a founder who has only a browser.
func TestPeopleComeAndGoInBrowsers(t *testing.T) {
	browser := newBrowser(t)
	m, first := newTeam(t)
	ann, shop := browser.user(m.host, false), m.host+"/ann/shop"
	const create, remove, erase = "form[data-host=create]", "form[data-host=remove]", "form[data-host=delete]"
	ann.does("she joins", chromedp.Navigate(first), types(joinForm+" [name=name]", "ann"), presses(joinForm))
	ann.savesRecoveryFile()
	ann.does("she creates a ledger", types(create+" [name=name]", "shop"), submits(create), sees(".title", "It belongs to ann"))
	ann.imports(shop, "item", "sku,price\ntea,400\n", "1 row")

	m.runs("ben", "clone", ann.invitesAs(shop, "ben", "editor"))
	m.runs("ben/shop", "sql", "UPDATE stock.item SET price = 410")
	m.runs("ben/shop", "sql", "CREATE TABLE crm.lead (id INTEGER PRIMARY KEY)", "--yes")

	m.runs("laptop", "clone", ann.invitesAs(shop, "ben", "writer", clicks(inviteForm+" [name=same]")))
	m.reads("AG0501", "ben/shop", "pull")
	m.runs("laptop/shop", "sql", "UPDATE stock.item SET price = 420")

	ann.does("she removes him", types(remove+" [name=name]", "ben"), submits(remove), sees("output.yes", "crm"))
	m.reads("AG0501", "laptop/shop", "pull")
	m.runs("dan", "clone", ann.invitesAs(shop, "dan", "editor"))
	m.runs("dan/shop", "sql", "INSERT INTO crm.lead VALUES (1)")

	ann.does("she deletes the ledger", chromedp.Navigate(m.host+"/"), clicks("main summary"), types(erase+" [name=name]", "ann/shop"), submits(erase), sees("h2", "Deleted ledgers"))
	m.reads("AG0501", "dan/shop", "pull")
	ann.does("she restores it", submits("form[data-host=restore]"), sees("li a", "ann/shop"))
	m.runs("dan/shop", "sql", "UPDATE stock.item SET price = 430")
	m.runs("dan/shop", "verify", "--full")
}
