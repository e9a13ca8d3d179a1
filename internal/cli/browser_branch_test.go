package cli

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// proposedItem is a name with markup, which must stay text.
const proposedItem = "<img src=x>"

// proposesItem has a mere writer add an item on a new branch, and open a merge request.
func (b browser) proposesItem(ledger string) {
	b.Helper()
	const create, add = "form[data-change=create-branch]", `form[data-action="shop.add_item"]`
	b.does("the writer hesitates", chromedp.Navigate(ledger+"branches"), types(create+" [name=name]", "new/items"), presses(create), sees("dialog.sign", "Create a branch"))
	b.passesAxe("the dialog")
	b.does("Enter alone signs nothing", chromedp.KeyEvent("\r"), sees("output", "Nothing was signed"))
	b.does("the writer makes a branch", submits(create, "new/items", "main"), sees(".branches", "new/items"))
	b.does("the writer proposes an item", clicks(`nav a[href*="/contracts"]`), clicks(`main a[href*="/contracts/shop"]`),
		types(add+" [name=sku]", proposedItem), types(add+" [name=price]", "250"), types(add+" [name=stock]", "5"),
		submits(add, "shop.add_item", "new/items", proposedItem), sees("output", "as a proposal"))
	b.does("the writer asks for a review", chromedp.Navigate(ledger+"branches"), clicks(`.branches a[href*=compare]`), types("[name=title]", "One more"),
		submits("form[data-step=open]", "One more", "new/items"), sees("#state", "open"), until(`!document.querySelector("form[data-step=finish]")`))
}

// mergesItem has the owner review and merge that request.
func (b browser) mergesItem(ledger string) {
	b.Helper()
	b.does("the owner merges", chromedp.Navigate(ledger+"merge-requests/1"), sees(".changes td", proposedItem),
		submits("form[data-step=approve]", "new/items"), sees("p", "Approved by"), submits("form[data-step=finish]", "main"), sees("#state", "merged"))
}

func (b browser) deletesBranch(ledger string) {
	b.Helper()
	b.does("the writer deletes the branch", chromedp.Navigate(ledger+"branches"), submits("form[data-change=delete-branch]", "new/items"),
		until(`document.querySelectorAll(".branches li").length == 1`))
}

func TestFromBranchToMergeOnAHost(t *testing.T) {
	ann, ben := newBrowser(t), newBrowser(t)
	m, first := newTeam(t)
	shop := m.host + "/ann/shop"
	m.runs("ann", "init", "shop")
	m.runs("ann/shop", "contract", "new", "shop")
	m.runs("ann/shop", "deploy", "shop.sql", "--yes")
	m.runs("ann", "join", first, "--name", "ann")
	m.runs("ann/shop", "publish", shop)
	ben.does("ben joins", chromedp.Navigate(joinLink.FindString(m.runs("ann/shop", "invite", "ben", "--role", "writer"))), presses(joinForm), finds(".log"))
	ann.does("ann's browser joins", chromedp.Navigate(joinLink.FindString(m.runs("ann", "device", "add"))), presses(joinForm), finds(`a[href="/ann/shop/"]`))

	ben.proposesItem(shop + "/")
	m.runs("cat", "join", joinLink.FindString(m.runs("ann/shop", "invite", "cat", "--role", "writer")))
	m.runs("cat", "clone", shop)
	m.reads(proposedItem, "cat/shop", "request", "show", "1")
	ann.mergesItem(shop + "/")
	ben.deletesBranch(shop + "/")

	m.runs("cat/again", "clone", shop)
	m.reads(proposedItem, "cat/again/shop", "query", "SELECT sku FROM shop.item")
	m.runs("cat/again/shop", "verify", "--full")
}

func TestFromBranchToMergeOnASingleServer(t *testing.T) {
	owner, ben := newBrowser(t), newBrowser(t)
	aergo, invited, _ := shopServed(t, []string{"--appoint", "--yes"})
	host, _, _ := strings.Cut(invited, "/-/")
	shop := host + "/shop/"
	owner.does("the owner opens the ledger", chromedp.Navigate(invited), chromedp.Navigate(shop+"branches"), sees("[data-key]", "ssh-ed25519"))
	aergo("identity", "add-key", "owner", must(chromedp.Run(owner.ctx, textOf("[data-device] [data-key]"))))
	owner.does("the owner turns on merge requests", submits("form[data-change=enable-merge-requests]"), finds(`nav a[href$="merge-requests"]`))
	ben.enters(aergo, shop, "ben", "writer", "*")

	ben.proposesItem(shop)
	owner.mergesItem(shop)
	ben.deletesBranch(shop)

	if rows := aergo("query", "SELECT sku FROM shop.item"); !strings.Contains(rows, proposedItem) {
		t.Error(rows)
	}
	aergo("verify", "--full")
}
