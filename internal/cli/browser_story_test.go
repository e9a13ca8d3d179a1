package cli

import (
	"regexp"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The stories lead from nothing to a merged change. After the server has started, only the checks use a terminal.

func TestStoryOnAHostByKeyboard(t *testing.T) {
	first, second := newBrowser(t), newBrowser(t)
	m, link := newTeam(t)
	ann, ben := first.user(m.host, true), second.user(m.host, true)
	const create = "form[data-host=create]"

	ann.arrives("ann opens her invitation", chromedp.Navigate(link), sees("#invitation", "first admin"))
	ann.does("she joins", ann.fills(joinForm+" [name=name]", "ann"), ann.uses(joinForm+" button:enabled"))
	recovery := ann.savesRecoveryFile()
	ann.arrives("she is in", sees("#account", "ann"))
	ann.does("markup is no name", ann.fills(create+" [name=name]", markup), ann.uses(create+" button:enabled"), sees("output.no", markup))
	ann.arrives("she creates a ledger", ann.fills(create+" [name=name]", "shop"), ann.signs(create, "shop"), sees(".title", "It belongs to ann"), sees(".empty a", "CSV"))

	ann.recovers(m.host+"/ann/shop/", recovery)
	ann.arrives("the host knows her again", sees("#account", "ann"))
	ann.does("the next ledger needs no new file", ann.fills(create+" [name=name]", "depot"), ann.signs(create), sees("h1", "depot"),
		ann.opens(`.logo a[href="/"]`), ann.opens(`a[href="/ann/shop/"]`))
	changesTogether(m, ann, ben, m.host+"/ann/shop", recovery)
	ann.changesSettings()
	m.runs("auditor", "clone", m.host+"/ann/depot", "--key", recovery)
}

func TestStoryOnASingleServer(t *testing.T) {
	first, second := newBrowser(t), newBrowser(t)
	m := &team{T: t, dir: t.TempDir()}
	m.runs("ann", "init", "shop")
	link := m.serves(regexp.MustCompile(`http\S+/-/open/\S+`), "ann/shop", "--open")
	ann, ben := first.user(m.host, false), second.user(m.host, false)

	ann.does("ann can read", chromedp.Navigate(link), finds("#read-only:not([hidden])"), until(`location.hash == ""`))
	ann.passesAxe("the offer to make changes")
	ben.does("the link is valid once", chromedp.Navigate(link), sees("h1", "no ledger here"), until(`location.hash == ""`))
	ann.does("her browser joins", ann.opens("#read-only a"), sees("#invitation", "will sign for owner"), presses(joinForm), sees("h1", "shop"))
	ann.does("she asks for a recovery file", ann.opensDevices(), ann.signs("form[data-host=recovery-file]"))
	recovery := ann.savesRecoveryFile()
	ann.does("it is her third key", finds("#keys li:nth-child(3)"))
	ann.passesAxe("the list of devices")

	ann.recovers(m.host+"/shop/", recovery)
	ann.does("she turns on merge requests", ann.opensTab("branches"), ann.signs("form[data-change=enable-merge-requests]"), until(`!document.querySelector("form[data-change=enable-merge-requests]")`))
	changesTogether(m, ann, ben, m.host+"/shop", recovery)

	id := regexp.MustCompile(`(\w+)\.pem$`).FindStringSubmatch(recovery)[1]
	ann.does("she removes the key of the file", ann.opensDevices(), ann.signs(`form:has([value="`+id+`"])`, id), until(`document.querySelectorAll("#keys li").length == 3`))
	ben.does("the file is worthless now", chromedp.Navigate(m.host+"/-/recover"), ben.picks(recovery), presses(recoverForm), sees("output", "opens no ledger"))
	m.reads("AG0501", "auditor/shop", "pull", "--key", recovery)
}

// changesTogether has an owner import a table, a new writer change it on a branch, and the owner merge that. A clone checks the result.
func changesTogether(m *team, owner, writer browserUser, ledger, recovery string) {
	m.Helper()
	owner.importsPrices()
	invitation := owner.invites("ben")
	writer.does("ben joins, and asks the browser to keep the key", chromedp.Navigate(invitation), sees("#invitation", "as ben, to be writer"),
		until(`!!(navigator.storage.persist = async () => window.asked = true)`), writer.uses(joinForm+" button:enabled"), until(`window.asked === true`))
	bensFile := writer.savesRecoveryFile()
	writer.does("ben is in", sees("#account", "ben"))
	writer.does("the browser evicts the key, and the file lets ben in", writer.clearsProfile(), chromedp.Navigate(m.host+"/-/recover"),
		writer.picks(bensFile), writer.signs(recoverForm, "shop"), sees("#account", "ben"), chromedp.Navigate(ledger+"/"))
	writer.createsBranch()
	writer.editsPrice()
	writer.asksForReview()

	m.runs("auditor", "clone", ledger, "--key", recovery)
	m.reads("4.75", "auditor/shop", "request", "show", "1", "--key", recovery)
	owner.merges()
	writer.does("ben deletes his branch", writer.opensTab("branches"), writer.signs("form[data-change=delete-branch]", "new/prices"),
		until(`document.querySelectorAll(".branches li").length == 1`))
	writer.does("his invitation is used", chromedp.Navigate(invitation), sees("#invitation", "not valid"))

	m.runs("auditor/later", "clone", ledger, "--key", recovery)
	m.reads("1,Tea "+markup+",4.75\n2,Cup,12.00\n", "auditor/later/shop", "query", "SELECT * FROM stock.item ORDER BY id", "--format", "csv")
	m.runs("auditor/later/shop", "verify", "--full")
}

const recoverForm = "form[data-host=recover]"

func (u browserUser) recovers(ledger, file string) {
	u.Helper()
	u.arrives("a cleared profile is locked out", u.clearsProfile(), chromedp.Navigate(ledger), sees("h1", "no ledger here"), sees("pre[data-key]", "ssh-ed25519"))
	u.arrives("another file is refused", u.opens(`a[href="/-/recover"]`), u.picks(u.hasFile(markup+".txt", "Milk")), u.uses(recoverForm+" button:enabled"),
		sees("output", markup+".txt is not a recovery file"))
	u.does("the recovery file lets her in", u.picks(file), u.signs(recoverForm, "shop"), finds("#account"))
}

func (u browserUser) opensDevices() step {
	return inOrder(u.uses("#account summary"), u.opens(`a[href="/-/devices"]`))
}

func (u browserUser) importsPrices() {
	u.Helper()
	file := u.hasFile("prices "+markup+".csv", "id,name,price\n1,Tea "+markup+",4.50\n2,Cup,12.00\n")
	u.does("she chooses a file", u.opensTab("tables"), u.opens(`main a[href*="/import"]`), u.picks(file), sees("#preview", "Tea "+markup))
	u.arrives("she confirms its types", u.fills("[name=contract]", "stock"), u.fills("[name=table]", "item"), u.fills("[name=message]", "Prices "+markup),
		sees("#preview h2", "stock.item"), sees(`[aria-label="Type of price"] :checked`, "2 decimals"), finds(`[aria-label="id is part of the key"]:checked`), finds("#import[aria-busy=false]"))
	u.does("she imports it", u.signs("#confirm", "stock.item", markup), sees(".good", "2 rows"))
}

func (u browserUser) invites(name string) (link string) {
	u.Helper()
	const form = "form[data-host=invite]"
	u.arrives("she invites "+name, u.opensTab("people"), u.fills(form+" [name=name]", name), u.signs(form, name, "writer"), sees("output code", "/-/join/"))
	return must(chromedp.Run(u.ctx, textOf("output code")))
}

func (u browserUser) createsBranch() {
	u.Helper()
	const form = "form[data-change=create-branch]"
	u.arrives("he hesitates", u.opensTab("branches"), u.fills(form+" [name=name]", "new/prices"), u.uses(form+" button:enabled"), sees("dialog.sign", "Create a branch"))
	u.does("Enter alone signs nothing", chromedp.KeyEvent("\r"), sees("output", "Nothing was signed"))
	u.does("he makes a branch", u.signs(form, "new/prices", "main"), sees(".branches", "new/prices"))
}

func (u browserUser) editsPrice() {
	u.Helper()
	u.does("he opens the grid", u.opensTab("tables"), u.opens(`main a[href*="/tables/stock/item"]`), u.opens("#edit-rows"), finds(".sheet:focus-within"))
	u.arrives("he changes a price", chromedp.KeyEvent(kb.ArrowRight+kb.ArrowRight+"4.75\r"), sees(".sheet [role=gridcell]", "4.75"))
	u.arrives("he saves it", u.fills("#save-rows [name=message]", "Dearer "+markup), u.signs("#save-rows", "new/prices", "4.75", markup), sees(".good", "Saved"))
}

func (u browserUser) asksForReview() {
	u.Helper()
	u.arrives("he compares", u.opensTab("branches"), u.opens(".branches a[href*=compare]"), u.fills("[name=title]", "New price "+markup))
	u.does("he opens a request, and cannot merge it", u.signs("form[data-step=open]", markup, "new/prices"), sees("#state", "open"),
		until(`!document.querySelector("form[data-step=finish]")`))
}

func (u browserUser) merges() {
	u.Helper()
	u.arrives("she reviews", u.opensTab("merge-requests"), u.opens(`main a[href$="/merge-requests/1"]`), sees("h1", markup), sees(".changes td", "4.50 → 4.75"),
		u.fills("textarea", "Fine "+markup), u.signs("form[data-step=comment]", markup), sees("blockquote", "Fine "+markup))
	u.arrives("she merges", u.signs("form[data-step=approve]", "new/prices"), sees("p", "Approved by"), u.signs("form[data-step=finish]", "main"), sees("#state", "merged"))
}
