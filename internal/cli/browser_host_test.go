package cli

import (
	"bufio"
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

// team is a host and its people, each with a home folder of their own.
type team struct {
	*testing.T
	dir, host string
	commands  int
}

var joinLink = regexp.MustCompile(`http\S+/-/join/\S+`)

// newTeam starts a new host, and returns the link for its first admin.
func newTeam(t *testing.T) (*team, string) {
	m := &team{T: t, dir: t.TempDir()}
	return m, m.serves(joinLink, "operator", "--root", "ledgers")
}

// serves starts the server of the team, and returns a link that it prints.
func (m *team) serves(printed *regexp.Regexp, where string, flags ...string) string {
	serve := m.command(where, append([]string{"serve", "--listen", "localhost:0"}, flags...)...)
	serve.Env = append(serve.Env, "PATH="+filepath.Dir(serve.Path)) // without the browser of this machine
	out, err := serve.StdoutPipe()
	if err := cmp.Or(err, serve.Start()); err != nil {
		m.Fatal(err)
	}
	m.Cleanup(func() { _, _ = serve.Process.Signal(os.Interrupt), serve.Wait() })
	link := ""
	for lines := bufio.NewScanner(out); link == "" && lines.Scan(); {
		link = printed.FindString(lines.Text())
	}
	m.host, _, _ = strings.Cut(link, "/-/")
	return link
}

// command returns a command of a person. where is their name, and perhaps a folder in their home.
func (m *team) command(where string, args ...string) *exec.Cmd {
	who, _, _ := strings.Cut(where, "/")
	cmd := exec.Command("aergo", args...)
	cmd.Dir, cmd.Env = filepath.Join(m.dir, where), append(os.Environ(), "HOME="+filepath.Join(m.dir, who), "XDG_CONFIG_HOME=", "AERGO_KEYS=", "AERGO_KEY=")
	if err := os.MkdirAll(cmd.Dir, 0o700); err != nil {
		m.Fatal(err)
	}
	m.commands++
	return cmd
}

func (m *team) runs(where string, args ...string) string {
	m.Helper()
	out, err := m.command(where, args...).CombinedOutput()
	if err != nil {
		m.Fatalf("%s: aergo %v: %v\n%s", where, args, err, out)
	}
	return string(out)
}

func (m *team) reads(want, where string, args ...string) {
	m.Helper()
	if out, _ := m.command(where, args...).CombinedOutput(); !strings.Contains(string(out), want) {
		m.Errorf("%s: aergo %v lacks %q:\n%s", where, args, want, out)
	}
}

const (
	joinForm        = "form[data-host=join]"
	declineRecovery = "#recovery form button.quiet"
)

func TestATeamFinishesItsFirstMergeRequest(t *testing.T) {
	ann := newBrowser(t)
	m, first := newTeam(t)
	m.runs("ann", "init", "shop")
	m.runs("ann/shop", "contract", "new", "shop")
	m.runs("ann/shop", "deploy", "shop.sql", "--yes")
	m.runs("ann/shop", "put", "shop_test.sql", "/tests/")
	m.runs("ann/shop", "call", "shop.add_item", "sku=tea", "price=400", "stock=10")
	m.commands = 1 // the story begins with a ledger, and the host runs

	const title, comment = `Tea <img src=x onerror="document.title='hit'">`, "</blockquote><script>document.title='hit'</script> Why?"
	shop := m.host + "/ann/shop"
	m.runs("ann", "join", first, "--name", "ann")
	m.runs("ann/shop", "publish", shop)
	for _, who := range []string{"ben", "cat"} {
		link := joinLink.FindString(m.runs("ann/shop", "invite", who, "--role", "writer")) // the one string that they get
		_, address, _ := strings.Cut(m.runs(who, "join", link), "Next: aergo clone ")
		m.runs(who, "clone", strings.TrimSpace(address))
	}
	m.runs("ben/shop", "switch", "-c", "dearer")
	m.runs("ben/shop", "sql", "UPDATE shop.item SET price = 450")
	m.runs("ben/shop", "request", "open", "--title", title, "--description", "The supplier wants more.")
	m.runs("cat/shop", "request", "comment", "1", comment, "--row", "shop.item[tea]")
	device := joinLink.FindString(m.runs("ann", "device", "add"))

	ann.does("ann's browser joins", chromedp.Navigate(device), sees("#invitation", "will sign for ann"), presses(joinForm), clicks(`a[href="/ann/shop/"]`))
	ann.does("ann reviews", clicks(`nav a[href$="merge-requests"]`), sees("main .list", title), clicks("main .list a"), sees("h1", title), sees("blockquote", comment),
		sees("li", "cat commented on shop.item[tea]"), sees("td", "400 → 450"), sees("p.yes", "0 failed"), sees("li", "needs the approval of ann"),
		until(`!document.querySelector("main img") && document.title != "hit"`))
	ann.reads(shop + "/merge-requests/1")
	ann.does("ann approves and merges", enablesScripts(), chromedp.Reload(), submits("form[data-step=approve]"), sees("p", "Approved by ann"), submits("form[data-step=finish]"), sees("#state", "merged"))
	m.reads("still holds", "ann", "remove", "ben")
	if m.commands > 15 {
		t.Errorf("the story has %d commands", m.commands)
	}

	m.reads("AG0501", "ben/shop", "pull")
	m.reads("400 → 450", "cat/shop", "diff", "main...dearer")
	m.runs("cat/shop", "pull")
	m.reads("450", "cat/shop", "query", "SELECT price FROM shop.item")
	m.reads("ann merged", "cat/shop", "request", "show", "1")
	m.runs("cat/shop", "verify", "--full")

	m.runs("cat/shop", "switch", "-c", "cheaper")
	m.runs("cat/shop", "sql", "UPDATE shop.item SET price = 420")
	m.runs("cat/shop", "request", "open")
	ann.does("an approval of the comparison counts", chromedp.Navigate(shop+"/compare/main...cheaper?kind=automatic"), submits("form[data-approve]"), sees("p.yes", "You have approved"),
		chromedp.Navigate(shop+"/merge-requests/2"), sees("li", "ann approved"), sees("p", "Approved by ann"))
	ann.does("the link is used", chromedp.Navigate(device), sees("#invitation", "not valid"))
}

func TestAHostInTheBrowser(t *testing.T) {
	b := newBrowser(t)
	m, first := newTeam(t)
	ann := b.user(m.host, false)
	form := func(action string) string { return "form[data-host=" + action + "]" }
	fills := func(action, name string) {
		t.Helper()
		ann.does(action, types(form(action)+" [name=name]", name), submits(form(action)))
	}
	link := func() string {
		t.Helper()
		ann.does("a link appears", sees("output code", "/-/join/"))
		return must(chromedp.Run(ann.ctx, textOf("output code")))
	}
	ann.does("ann opens the link", chromedp.Navigate(first), sees("#invitation", "first admin"))
	ann.does("she joins", types(joinForm+" [name=name]", "ann"), presses(joinForm), clicks(declineRecovery))
	fills("create", "shop")
	ann.savesRecoveryFile()
	ann.does("she has a ledger", sees(".title", "It belongs to ann"), clicks(".tabs a:last-child"), clicks(`.tab-pages a[href$="people"]`))
	fills("invite", "ben")
	m.runs("ben", "join", link())
	m.runs("ben", "clone", m.host+"/ann/shop")
	m.runs("ben/shop", "switch", "-c", "notes")
	m.runs("ben/shop", "sql", "CREATE TABLE notes.note (id INTEGER PRIMARY KEY)", "--yes")
	m.runs("ben/shop", "push", "origin", "notes")

	ann.does("she asks for a review", chromedp.Navigate(m.host+"/ann/shop/compare/main...notes"), types("[name=title]", "Notes"), submits("form[data-step=open]"), finds("#state"), clicks(".technical summary"), sees("pre", "+CREATE TABLE"),
		types("textarea", "Later"), submits("form[data-step=comment]"), sees("blockquote", "Later"), submits("form[data-step=withdraw]"), sees("#state", "withdrawn"))
	m.runs("ben/shop", "request", "open")
	ann.does("she refuses", chromedp.Navigate(m.host+"/ann/shop/merge-requests/2"), types("form[data-step=refuse] input", "No"), submits("form[data-step=refuse]"), sees("#state", "refused"),
		chromedp.Navigate(m.host+"/ann/shop/compare/main...notes?kind=automatic"), submits("form[data-merge]"), sees("output", "merge request 2 is refused"),
		clicks(".tabs a:last-child"), clicks(`.tab-pages a[href$="people"]`))
	fills("remove", "ben")
	ann.does("ben is removed", sees("output", "still holds"), ann.opensDevices(), submits(form("device")))
	m.reads("AG0501", "ben/shop", "fetch")
	m.reads("signs for ann", "laptop", "join", link())

	ann.does("she manages the ledger", ann.opens("#home"), clicks("main summary"))
	fills("rename", "store")
	ann.does("she archives it", sees("li a", "ann/store"), clicks("main summary"), submits(form("archive")), sees(".chip", "archived"))
	m.reads("ann/store  archived", "laptop", "db", "list")
	ann.reads(m.host + "/")
	ann.does("she deletes it", enablesScripts(), chromedp.Reload(), clicks("main summary"))
	fills("delete", "ann/store")
	ann.does("it is gone", sees("p", "no ledger here"))
}

// enablesScripts undoes what browser.reads leaves behind.
func enablesScripts() step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{})
		return err
	})
}
