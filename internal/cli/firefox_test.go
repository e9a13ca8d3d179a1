package cli

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// firefox is a person's Firefox, driven by its own protocol (https://firefox-source-docs.mozilla.org/testing/marionette/Protocol.html).
type firefox struct {
	*testing.T
	to   net.Conn
	from *bufio.Reader
}

func newFirefox(t *testing.T) firefox {
	tier.Needs(t)
	if _, err := exec.LookPath("firefox"); os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: make judges runs Firefox")
	} else if err != nil {
		t.Fatal("apt-get install firefox-esr: ", err)
	}
	f, profile := firefox{T: t}, t.TempDir()
	f.must(os.WriteFile(filepath.Join(profile, "user.js"), []byte(`user_pref("marionette.port", 0);`), 0o600))
	program := exec.Command("firefox", "--headless", "--marionette", "--no-remote", "--profile", profile)
	f.must(program.Start())
	t.Cleanup(func() { _ = program.Process.Signal(os.Interrupt); _ = program.Wait() })
	for end := time.Now().Add(time.Minute); f.to == nil; time.Sleep(50 * time.Millisecond) {
		port, err := os.ReadFile(filepath.Join(profile, "MarionetteActivePort"))
		if err == nil {
			f.to, err = net.Dial("tcp", "127.0.0.1:"+string(port))
		}
		if err != nil && time.Now().After(end) {
			t.Fatal(err)
		}
	}
	f.from = bufio.NewReader(f.to)
	f.must(f.read(new(any))) // a greeting
	f.must(f.ask("NewSession", map[string]any{}, nil))
	return f
}

// read reads a message, which has its length and a colon before it.
func (f firefox) read(message any) error {
	var n int
	if _, err := fmt.Fscanf(f.from, "%d:", &n); err != nil {
		return err
	}
	data := make([]byte, n)
	_, err := io.ReadFull(f.from, data)
	return errors.Join(err, json.Unmarshal(data, message))
}

func (f firefox) ask(command string, with map[string]any, answer any) error {
	data, err := json.Marshal([]any{0, 1, "WebDriver:" + command, with})
	f.must(err)
	_, err = fmt.Fprintf(f.to, "%d:%s", len(data), data)
	f.must(err)
	var problem map[string]any
	f.must(f.read(&[]any{new(int), new(int), &problem, &struct{ Value any }{answer}}))
	if problem != nil {
		return fmt.Errorf("%s: %v", command, problem["message"])
	}
	return nil
}

// element waits for an element that says a text, and gives its id.
func (f firefox) element(selector, text string) string {
	f.Helper()
	find := fmt.Sprintf("return [...document.querySelectorAll(%q)].find(e => e.innerText.includes(%q) || !%[2]q)", selector, text)
	var found map[string]string
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		found = nil
		if err := f.ask("ExecuteScript", map[string]any{"script": find, "args": []any{}}, &found); err == nil && len(found) > 0 {
			for _, id := range found {
				return id
			}
		}
	}
	var page string
	_ = f.ask("ExecuteScript", map[string]any{"script": "return document.body.innerText", "args": []any{}}, &page)
	f.Fatalf("%s does not say %q:\n%s", selector, text, page)
	return ""
}

func (f firefox) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f firefox) goes(url string) {
	f.Helper()
	f.must(f.ask("Navigate", map[string]any{"url": url}, nil))
}

func (f firefox) clicks(selector string) {
	f.Helper()
	f.must(f.ask("ElementClick", map[string]any{"id": f.element(selector, "")}, nil))
}

func (f firefox) types(selector, text string) {
	f.Helper()
	f.must(f.ask("ElementSendKeys", map[string]any{"id": f.element(selector, ""), "text": text}, nil))
}

// TestFirefox has a clerk sell tea who has only Firefox. Its key is one that the browser cannot give away.
func TestFirefox(t *testing.T) {
	f := newFirefox(t)
	aergo, invited, _ := shopInBrowsers(t)
	host, _, _ := strings.Cut(invited, "/-/")
	f.goes(host + "/shop/")
	var key string
	f.must(f.ask("GetElementText", map[string]any{"id": f.element("pre[data-key]", "ssh-ed25519")}, &key))
	aergo("identity", "add", "anna", strings.TrimSpace(key))
	aergo("grant", "writer", "--to", "anna", "--branch", "main")
	f.clicks("#again")
	f.element(".log", "shop.add_item")
	const form = `form[data-action="shop.sell"]`
	f.clicks(`a[href$="#sell"]`)
	f.types(form+" input[name=sku]", "tea")
	f.types(form+" input[name=n]", "3")
	f.clicks(form + " button:enabled")
	f.clicks("dialog.sign [value=sign]")
	f.element(form+" output", "✓ Done")
	if log := aergo("log", "-n", "1"); !regexp.MustCompile(`  anna .*ran shop\.sell\(sku=tea, n=3\)`).MatchString(log) {
		t.Error(log)
	}
	aergo("verify", "--full")
}
