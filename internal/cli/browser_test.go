package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// browser is a person's browser, with a profile of its own.
type browser struct {
	*testing.T
	ctx context.Context
}

// leanBrowser turns off what costs CPU time and changes no page: the emulated graphics card, the browser's own pages, and a new
// process for each page that is opened.
var leanBrowser = []chromedp.ExecAllocatorOption{
	chromedp.DisableGPU,
	chromedp.Flag("disable-software-rasterizer", true),
	chromedp.Flag("disable-features", "Translate,BlinkGenPropertyTrees,BackForwardCache,ProactivelySwapBrowsingInstance,RenderDocument,"+
		"SpareRendererForSitePerProcess,PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,OptimizationHints,PaintHolding"),
}

// axeSource returns the script of axe-core, which judges whether everybody can read a page.
var axeSource = sync.OnceValues(func() ([]byte, error) {
	root, err := exec.Command("npm", "root", "--global").Output()
	if err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "axe-core", "axe.min.js"))
})

func newBrowser(t *testing.T) browser {
	t.Helper()
	tier.Needs(t)
	program, err := exec.LookPath("chromium-headless-shell") // the same engine, which starts faster without the browser's own windows
	if err != nil {
		program, err = exec.LookPath("chromium")
	}
	if err != nil {
		if os.Getenv("AERGO_REQUIRE_JUDGES") != "" {
			t.Fatal(err)
		}
		said := "NOT JUDGED: " + t.Name() + " needs a browser, and there is no chromium in the PATH"
		if terminal, err := os.OpenFile("/dev/tty", os.O_WRONLY, 0); err == nil { // go test shows nothing of tests that it skips
			fmt.Fprintln(terminal, said)
			_ = terminal.Close()
		}
		t.Skip(said)
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.WSURLReadTimeout(2*time.Minute), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true))
	options = append(options, leanBrowser...)
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	return browser{t, ctx}
}

// does runs steps in the browser.
func (b browser) does(what string, steps ...step) {
	b.Helper()
	if err := chromedp.Do(b.ctx, steps...); err != nil {
		text, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.body?.innerText")) // Text would wait for ever for a page that has not come
		b.Fatalf("%s: %v\n%s", what, err, text)
	}
}

// passesAxe checks the accessibility of the page as it is now.
func (b browser) passesAxe(what string) {
	b.Helper()
	axe, err := axeSource()
	if err != nil && os.Getenv("AERGO_REQUIRE_JUDGES") != "" {
		b.Fatal("npm install -g axe-core: ", err)
	}
	if err != nil {
		b.Skip("axe-core is missing, which judges whether everybody can read the pages: npm install -g axe-core")
	}
	found, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](string(axe)+`;
			axe.run({resultTypes: ["violations"]}).then(r => r.violations.map(v => v.help + ": " + v.nodes.map(n => n.html + " " + n.failureSummary).join("; ")).join("\n"))`, chromedp.EvalAwaitPromise))
	if err != nil || found != "" {
		b.Errorf("%s: %v %s", what, err, found)
	}
}

// reads looks at a page in light and dark colours for what keeps people from reading it, and for words that need scripts.
func (b browser) reads(url string) {
	b.Helper()
	set := func(scripts bool, colours string) step {
		return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
			_, err := cdp.Call(ctx, t, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: !scripts})
			if err == nil {
				_, err = cdp.Call(ctx, t, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: colours}}})
			}
			return err
		})
	}
	for i, colours := range []string{"light", "dark"} { // the second time on a telephone
		b.does(url, chromedp.EmulateViewport([]int64{1200, 375}[i], 800), set(true, colours), chromedp.Navigate(url))
		b.passesAxe(url + " in " + colours + " colours")
	}
	if wide, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool]("document.documentElement.scrollWidth > 375")); wide || err != nil {
		b.Errorf("%s is wider than a telephone: %v", url, err)
	}
	words := chromedp.Evaluate[string](`[...document.querySelectorAll("main :not(form, form *, [data-device], [data-device] *, noscript, noscript *)")].flatMap(e => [...e.childNodes].filter(n => n.nodeType == 3).map(n => n.data.trim())).join(" ")`)
	with, err := chromedp.Run(b.ctx, words)
	b.does(url, set(false, ""), chromedp.Navigate(url))
	without, err2 := chromedp.Run(b.ctx, words)
	if err != nil || err2 != nil || with != without || with == "" {
		b.Errorf("%s: %v %v\nwith scripts: %s\nwithout: %s", url, err, err2, with, without)
	}
}

// shopInBrowsers serves a shop with some tea. It returns the owner's command, the link with which his browser gets in, and what ends
// the server. What is in before happens first, and gets the folder.
func shopInBrowsers(t *testing.T, before ...func(aergo func(args ...string) string, dir string)) (aergo func(args ...string) string, invited string, stop func()) {
	t.Helper()
	return shopServed(t, nil, before...)
}

// shopServed is shopInBrowsers with more flags for aergo serve.
func shopServed(t *testing.T, flags []string, before ...func(aergo func(args ...string) string, dir string)) (aergo func(args ...string) string, invited string, stop func()) {
	t.Helper()
	dir := t.TempDir()
	env := append(os.Environ(), "AERGO_KEYS="+filepath.Join(dir, "keys"), "AERGO_KEY=")
	aergo = func(args ...string) string {
		t.Helper()
		cmd := exec.Command("aergo", append([]string{"-C", filepath.Join(dir, "shop")}, args...)...)
		cmd.Env = env
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
		return string(out)
	}
	source, err := os.ReadFile("../tool/templates/shop.sql")
	if err == nil {
		err = os.Mkdir(filepath.Join(dir, "shop"), 0o700)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "shop", "shop.sql"), source, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	aergo("init")
	aergo("deploy", "--yes", "shop.sql")
	aergo("call", "shop.add_item", "sku=tea", "price=400", "stock=10")

	for _, do := range before {
		do(aergo, filepath.Join(dir, "shop"))
	}
	serve := exec.Command("aergo", "-C", filepath.Join(dir, "shop"), "serve", "--listen", "localhost:0", "--open")
	serve.Args = append(serve.Args, flags...)
	serve.Env = append(env, "PATH="+filepath.Dir(must(exec.LookPath("aergo")))) // without the browser of this machine
	out, err := serve.StdoutPipe()
	if err == nil {
		err = serve.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceFunc(func() { _ = serve.Process.Signal(os.Interrupt); _ = serve.Wait() })
	t.Cleanup(stop)
	for lines := bufio.NewScanner(out); invited == "" && lines.Scan(); {
		_, invited, _ = strings.Cut(lines.Text(), "One-time login link for your browser: ")
	}
	return aergo, invited, stop
}

// enters has somebody open the ledger who has only a browser. The owner gives its key a name and a role.
func (b browser) enters(aergo func(args ...string) string, ledger, name, role, on string) {
	b.Helper()
	b.does(name+" does not get in", chromedp.Navigate(ledger), sees("h1", "no ledger here that you can read"), sees("pre[data-key]", "ssh-ed25519"))
	key, err := chromedp.Run(b.ctx, textOf("pre[data-key]"))
	if err != nil {
		b.Fatal(err)
	}
	aergo("identity", "add", name, strings.TrimSpace(key))
	aergo("grant", role, "--to", name, "--branch", on)
	b.does(name+" gets in", clicks("#again"), sees(".log", "shop."))
}

// TestBrowser has the owner of a shop look at it, and a clerk who has only a browser sell tea. The server has a key of its own.
func TestBrowser(t *testing.T) {
	owner, clerk := newBrowser(t), newBrowser(t)
	aergo, invited, _ := shopServed(t, []string{"--appoint", "--yes"})
	host, _, _ := strings.Cut(invited, "/-/")

	owner.does("the owner opens the ledger", chromedp.Navigate(invited), sees("h1", "shop"), sees(".log", "shop.add_item(sku=tea, price=400, stock=10)"))

	owner.does("a wrong address does not end his session", chromedp.Navigate(host), sees("pre[data-key]", "ssh-ed25519"), chromedp.Sleep(300*time.Millisecond), chromedp.Navigate(host+"/shop/"), sees("h1", "shop"))
	const form = `form[data-action="shop.sell"]`
	owner.does("the owner's browser has no right to write", chromedp.Navigate(host+"/shop/contracts/shop"), types(form+` input[name=sku]`, "tea"), types(form+` input[name=n]`, "1"), presses(form), sees(form+" output", "does not know the key of your browser"), sees("[data-device]", "aergo identity add-key owner"))
	key, err := chromedp.Run(owner.ctx, textOf("[data-device] [data-key]"))
	if err != nil {
		t.Fatal(err)
	}
	aergo("identity", "add-key", "owner", key)
	owner.does("the owner sells", submits(form), sees(form+" output", "✓ Done"))
	owner.does("his browser needs no more rights", chromedp.Reload(), finds("[data-device][hidden]"))
	if log := aergo("log", "-n", "1"); !strings.Contains(log, "shop.sell(sku=tea, n=1)") {
		t.Error(log)
	}

	clerk.does("the clerk does not get in", chromedp.Navigate(host+"/shop/"), sees("pre[data-key]", "ssh-ed25519"))
	if key, err = chromedp.Run(clerk.ctx, textOf("pre[data-key]")); err != nil {
		t.Fatal(err)
	}
	const admit = "form[data-admit]"
	owner.does("the owner lets her in", chromedp.Navigate(host+"/shop/people"), types(admit+" [name=person]", "anna"), types(admit+" [name=key]", key), submits(admit), sees(admit+" output", "✓ anna is in"))
	clerk.does("the clerk gets in", clicks("#again"), sees(".log", "shop.add_item"))
	clerk.does("the clerk finds out how to sell", clicks(`a[href$="#sell"]`), sees(form+" button:enabled", "Sign"))
	clerk.does("the clerk sells", types(form+` input[name=sku]`, "tea"), types(form+` input[name=n]`, "3"), submits(form), sees(form+" output", "✓ Done"))
	clerk.does("the clerk sells too much", types(form+` input[name=sku]`, "tea"), types(form+` input[name=n]`, "8"), submits(form), sees(form+" output", "✗"))
	const price = `form[data-action="shop.set_price"]`
	clerk.does("the clerk learns how to get a role", types(price+` input[name=sku]`, "tea"), types(price+` input[name=price]`, "1"), submits(price), sees(price+" output", "aergo grant manager --contract shop"))

	if log := aergo("log", "-n", "3"); !regexp.MustCompile(`  anna .*ran shop\.sell\(sku=tea, n=3\)`).MatchString(log) {
		t.Error(log)
	}
	owner.does("the owner sees who has sold", chromedp.Navigate(host+"/shop/"), sees(".log", "anna ran shop.sell(sku=tea, n=3)"))
	owner.does("the owner looks at the tea", chromedp.Navigate(host+"/shop/rows/shop/item?key=tea"), sees(".life", "anna"), sees(".life", "10 → 9"), sees(".life", "9 → 6"))

	proof := filepath.Join(t.TempDir(), "tea.proof")
	aergo("proof", "row", "shop.item", "tea", "-o", proof)
	owner.does("the owner checks a proof", chromedp.Navigate(host+"/shop/trust"), chooses("input[name=proof]", proof), clicks("form[method=post] button"), sees(".good", "The proof is good"))
	picture, err := filepath.Abs("../server/web/webui/static/icon.svg")
	if err != nil {
		t.Fatal(err)
	}
	aergo("put", picture, "/2026/tea.svg")
	owner.does("the owner looks at a picture", chromedp.Navigate(host+"/shop/files?path=/2026"), clicks(`main td a`), sees("h2", "Versions"), shows("img.preview"))
	aergo("branch", "new", "eu/west")
	aergo("verify", "--full")
	for _, path := range []string{
		"/", "/history", "/history/eu/west", "/blocks/main", "/blocks/main~1", "/transactions/" + sold(aergo("show", "main~1", "--json")), "/tables", "/tables/shop/item?at=2100-01-01", "/tables/shop/item?at=eu/west&sort=-price",
		"/tables/nothing/here", "/files", "/files?path=/2026/tea.svg", "/rows/shop/item?key=tea", "/compare/main...eu/west", "/contracts", "/contracts/shop", "/branches", "/requests", "/sql", "/sql?q=SELECT+1+AS+one", "/sql?q=nonsense", "/activity", "/settings", "/tables/shop/item/settings", "/people", "/people/anna", "/people/owner", "/nothing", "/trust", "/check", "/rows/shop/item?key=tea&code=yes",
	} {
		owner.reads(host + "/shop" + path)
	}
	stranger := newBrowser(t)
	stranger.reads(host + "/elsewhere/")

	const create, add = "form[data-change=create-branch]", `form[data-action="shop.add_item"]`
	clerk.does("the clerk makes a branch", chromedp.Navigate(host+"/shop/branches"), types(create+" [name=name]", "new/items"), submits(create), sees(".branches", "new/items"))
	clerk.does("there she can propose an item", clicks(".tabs a:first-child"), sees("h1", "shop"), clicks(`.tab-pages a[href*="/contracts"]`), clicks(`main a[href*="/contracts/shop"]`),
		types(add+" [name=sku]", markup), types(add+" [name=price]", "250"), types(add+" [name=stock]", "5"),
		submits(add, "shop.add_item", "new/items", markup), sees("output", "as a proposal"))
	owner.does("the owner turns on merge requests", enablesScripts(), chromedp.Navigate(host+"/shop/branches"), submits("form[data-change=enable-merge-requests]"), until(`!document.querySelector("form[data-change=enable-merge-requests]")`))
	link := owner.user(host, false).invites("ben")
	stranger.does("the server's own key lets ben in", enablesScripts(), chromedp.Navigate(link), presses(joinForm), clicks(declineRecovery), sees("#account", "ben"))
}

// sold returns the id of the only call of a block.
func sold(block string) string {
	var b jsonview.Block
	if json.Unmarshal([]byte(block), &b) != nil || len(b.Calls) == 0 {
		return ""
	}
	return b.Calls[0].Transaction
}

// TestMergeInBrowser has a manager ask for merges into a protected branch, and two people approve them. One merge leaves out a
// call, and the other one has a conflict. The server has no key of a person.
func TestMergeInBrowser(t *testing.T) {
	cora, anna, ben := newBrowser(t), newBrowser(t), newBrowser(t)
	aergo, invited, _ := shopServed(t, []string{"--appoint", "--yes"}, func(aergo func(args ...string) string, dir string) {
		notes := "DIALECT 1; CREATE TABLE note (sku TEXT PRIMARY KEY, note TEXT); MERGE RULE ON note (note) BY MANUAL RESOLVE ROLE (editor);"
		if err := os.WriteFile(filepath.Join(dir, "notes.sql"), []byte(notes), 0o600); err != nil {
			t.Fatal(err)
		}
		aergo("deploy", "--yes", "notes.sql")
		aergo("sql", "INSERT INTO notes.note VALUES ('tea', 'green')")
	})
	host, _, _ := strings.Cut(invited, "/-/")
	ledger := host + "/shop/"
	aergo("branch", "eu")
	aergo("branch", "prices")
	aergo("call", "--branch", "eu", "shop.sell", "sku=tea", "n=2")
	aergo("call", "--branch", "eu", "shop.sell", "sku=tea", "n=7")
	aergo("call", "--branch", "prices", "shop.set_price", "sku=tea", "price=450")
	aergo("call", "shop.sell", "sku=tea", "n=4")
	aergo("call", "shop.set_price", "sku=tea", "price=420")
	aergo("sql", "--branch", "prices", "UPDATE notes.note SET note = 'dear'")
	aergo("sql", "UPDATE notes.note SET note = 'cheap'")
	aergo("branch", "protect", "main", "--approvals", "2")
	cora.enters(aergo, ledger, "cora", "producer", "*")
	aergo("grant", "editor", "--contract", "notes", "--to", "cora")
	anna.enters(aergo, ledger, "anna", "writer", "*")
	ben.enters(aergo, ledger, "ben", "writer", "*")

	const ask, approve = "form[data-merge]", "form[data-approve]"
	approved := func(what string) {
		t.Helper()
		anna.does("anna approves "+what, chromedp.Navigate(ledger+"requests"), sees("main li", "2 approvals are missing"), clicks("main li a"), submits(approve), sees("main", "✓ You have approved it"), sees("main", "1 approval is missing"))
		ben.does("ben approves "+what, chromedp.Navigate(ledger+"merge-requests"), clicks("main li a"), sees("main", "Approved by anna"), submits(approve), sees("main", "✓ Nothing is left to merge"))
		cora.does("cora sees that it has happened", chromedp.Navigate(ledger+"requests"), sees("main", "Nothing waits"))
	}
	cora.does("cora sees which sale falls out", chromedp.Navigate(ledger+"compare/main...eu"), sees("td", "CHECK would break: stock >= 0"))
	cora.does("cora asks for the merge", submits(ask), sees("main", "✓ You have asked for this merge"), sees("main li", "cora"))
	approved("the sales")
	cora.does("cora sees a conflict", chromedp.Navigate(ledger+"compare/main...prices?kind=consistent"), sees("legend", "item › tea › price"), sees(ask+" button:enabled", "Ask")) // only then nothing moves any more
	cora.does("cora takes the new price, and no note", clicks(`input[name$=price][value=theirs]`), clicks(`input[value=null]`), submits(ask), sees("main", "✓ You have asked for this merge"),
		finds(`input[name$=note][value=null]:checked`), chromedp.Navigate(ledger+"requests"), sees("main li", "gets no value"))
	anna.does("anna sees the rows of these choices", chromedp.Navigate(ledger+"compare/main...prices"), sees("main", "the choices that were asked for"), sees("main", "420 → 450"))
	approved("the price")

	if rows := aergo("query", "SELECT price, stock, note IS NULL FROM shop.item, notes.note", "--format", "csv"); !strings.Contains(rows, "450,4,1") {
		t.Error(rows)
	}
	if merge := aergo("show", "main"); !strings.Contains(merge, "approved by anna, ben") {
		t.Error(merge)
	}
	aergo("verify", "--full")
}

// TestCodeOnPaper has the owner of a shop print a code, and an inspector check it where there is no network.
func TestCodeOnPaper(t *testing.T) {
	owner, inspector := newBrowser(t), newBrowser(t)
	aergo, invited, stop := shopInBrowsers(t)
	host, _, _ := strings.Cut(invited, "/-/")
	aergo("visibility", "public", "--yes")
	inspector.does("the inspector opens the page before he leaves", chromedp.Navigate(host+"/shop/check"), sees("h1", "Check a QR code"))
	if _, err := chromedp.Run(inspector.ctx, chromedp.Evaluate[bool]("navigator.serviceWorker.ready.then(() => true)", chromedp.EvalAwaitPromise)); err != nil {
		t.Fatal(err)
	}

	owner.does("the owner looks at the tea", chromedp.Navigate(host+"/shop/rows/shop/item?key=tea"), clicks(`form[action*="code=yes"] button`), sees("figcaption", "price 400"))
	picture, err := chromedp.Run(owner.ctx, photograph(".code svg"))
	paper := filepath.Join(t.TempDir(), "paper.png")
	if err == nil {
		err = os.WriteFile(paper, picture, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	stop()

	const is = "shop.item"
	began := time.Now()
	inspector.does("he takes a picture of the code", chooses("#picture", paper), sees(".good", is))
	t.Log("from the picture to the answer:", time.Since(began))
	inspector.does("he reads the answer", sees(".good td", "400"), sees(".good", "the branch main of shop"), sees(".good", "block 2,"), sees(".good", "owner"))
	inspector.does("another picture has no code", chromedp.Evaluate[chromedp.Void]("show('https://elsewhere')"), sees(".problem", "another kind of code"))
	tier.Needs(t, "zbarimg") // reads the code as a phone's camera does
	address, err := exec.Command("zbarimg", "-q", "--raw", paper).Output()
	if err != nil {
		t.Fatal(err)
	}
	inspector.does("his telephone opens what its camera reads", chromedp.Navigate("about:blank"), chromedp.Navigate(strings.TrimSpace(string(address))), sees(".good", is))
}

func must[T any](s T, err error) T {
	if err != nil {
		panic(err)
	}
	return s
}
