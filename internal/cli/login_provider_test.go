package cli

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// dialogue is a running program with which a test exchanges lines.
type dialogue struct {
	*testing.T
	input  io.Writer
	output *bufio.Scanner
}

func startDialogue(t *testing.T, cmd *exec.Cmd) dialogue {
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() }) // it may have ended
	return dialogue{t, input, bufio.NewScanner(output)}
}

// awaits returns the next match of a pattern in the output.
func (d dialogue) awaits(pattern string) string {
	d.Helper()
	var skipped []string
	for wanted := regexp.MustCompile(pattern); d.output.Scan(); skipped = append(skipped, d.output.Text()) {
		if found := wanted.FindString(d.output.Text()); found != "" {
			return found
		}
	}
	d.Fatalf("the output lacks %s:\n%s", pattern, strings.Join(skipped, "\n"))
	return ""
}

func (d dialogue) enters(line string) {
	if _, err := fmt.Fprintln(d.input, line); err != nil {
		d.Fatal(err)
	}
}

// ssoOffice is a ledger whose server lets people in through oidc-provider.
type ssoOffice struct {
	*team
	issuer string
	server *exec.Cmd
}

func newSSOOffice(t *testing.T, kind string) *ssoOffice {
	provider := startDialogue(t, exec.Command("node", "testdata/oidc/provider.mjs", kind))
	o := &ssoOffice{team: &team{T: t, dir: t.TempDir()}, issuer: provider.awaits(`^http://127\S+`)}
	o.runs("ann", "init", "shop")
	dir := filepath.Join(o.dir, "ann", "shop")
	settings := fmt.Sprintf("issuer = %q\nclient = \"aergo\"\nsecret = \"secret\"\n[rights]\nsales = \"writer on main\"\n", o.issuer)
	for name, text := range map[string]string{"login.toml": settings, "secret": "a+secret/word"} {
		if err := os.WriteFile(filepath.Join(dir, ".aergo", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	registrar, err := repo.RegistrarKey(dir)
	if err != nil {
		t.Fatal(err)
	}
	o.runs("ann/shop", "grant", "registrar", "--to", string(keys.Account(registrar)), "--branch", "main")

	o.host = o.starts().awaits(`http://localhost:\d+`)
	provider.enters(o.host + "/-/login")
	provider.awaits("^ready")
	return o
}

// starts starts the server, or starts it again. It then checks all logins.
func (o *ssoOffice) starts() dialogue {
	if o.server != nil {
		_, _ = o.server.Process.Signal(os.Interrupt), o.server.Wait() // the next server reports what this one has left undone
	}
	o.server = o.command("ann/shop", "serve", "--listen", "localhost:0")
	return startDialogue(o.T, o.server)
}

func (o *ssoOffice) revokesAfterLeaving() {
	o.Helper()
	response, err := http.Get(o.issuer + "/leave")
	if err != nil {
		o.Fatal(err)
	}
	defer response.Body.Close()

	o.starts().awaits("roles of a login were revoked")
	if status := o.runs("ann/shop", "status"); strings.Contains(status, "AG057") {
		o.Error("a user who has left is reported as a problem:", status)
	}
}

// TestLoginsAtACertifiedProvider needs the npm package oidc-provider in NODE_PATH.
func TestLoginsAtACertifiedProvider(t *testing.T) {
	if os.Getenv("AERGO_OIDC_PROVIDER") == "" {
		t.Skip("NOT JUDGED: make logins installs oidc-provider, and runs this")
	}
	for kind, isComplete := range map[string]bool{"usual": true, "basic": true, "restricted": false, "minimal": false} {
		t.Run(kind+"/browser", func(t *testing.T) {
			b, o := newBrowser(t), newSSOOffice(t, kind)
			b.does("Chris logs in", chromedp.Navigate(o.host+"/shop/"), clicks("[data-login] p button:enabled"))
			if !isComplete {
				b.does("the page says for how long", sees("#refused", "no refresh token"), clicks("#to"))
			}
			b.does("Chris is in", sees("#account", "chris"))
			if isComplete {
				o.revokesAfterLeaving()
			}
		})

		t.Run(kind+"/terminal", func(t *testing.T) {
			b, o := newBrowser(t), newSSOOffice(t, kind)
			login := startDialogue(t, o.command("chris", "login", o.host+"/shop"))
			b.does("Chris opens the address", chromedp.Navigate(login.awaits(`http://127\S+`)))
			if isComplete {
				b.does("Chris confirms the code", sees("h1", "Confirm"), clicks("button"), sees("h1", "Done"))
			} else {
				b.does("the page shows a code", finds("#refused code"))
				login.enters(must(chromedp.Run(b.ctx, textOf("#refused code"))))
			}
			login.awaits("You are chris in this ledger: writer of main")
			o.runs("chris", "clone", o.host+"/shop")
			if isComplete {
				o.revokesAfterLeaving()
			} else {
				login.awaits("no refresh token")
			}
		})
	}
}
