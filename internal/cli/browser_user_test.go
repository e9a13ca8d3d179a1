package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	chrome "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/storage"
	"github.com/chromedp/chromedp"
)

// browserUser has no terminal, and perhaps no mouse.
type browserUser struct {
	browser
	origin    string
	downloads string
	keyboard  bool
}

// user returns the user of a browser. The test fails if a page throws, breaks its content security policy, or asks another origin.
func (b browser) user(origin string, keyboard bool) browserUser {
	b.Helper()
	u := browserUser{b, origin, b.TempDir(), keyboard}
	b.does("the browser starts", chromedp.EmulateViewport(1200, 800), sends(chrome.SetDownloadBehavior, chrome.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: u.downloads}))
	if err := chromedp.Listen(b.ctx, u.checkEvent); err != nil {
		b.Fatal(err)
	}
	return u
}

func (u browserUser) checkEvent(event any) {
	switch e := event.(type) {
	case *network.EventRequestWillBeSent:
		// Chromium's own controls have icons with data: addresses.
		if to := e.Request.URL; !strings.HasPrefix(to, u.origin+"/") && !strings.HasPrefix(to, "data:") {
			u.Errorf("%s requests %s", e.DocumentURL, to)
		}
	case *log.EventEntryAdded:
		if strings.Contains(e.Entry.Text, "Content Security Policy") {
			u.Error(e.Entry.URL, e.Entry.Text)
		}
	case *runtime.EventExceptionThrown:
		u.Errorf("a script throws: %s %+v", e.ExceptionDetails.URL, e.ExceptionDetails.Exception)
	}
}

// sends sends a command of the DevTools protocol.
func sends[In, Out any](command cdp.Command[In, Out], in In) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, command, in)
		return err
	})
}

// tabsTo presses Tab until an element has the focus.
func tabsTo(selector string) step {
	const maxPresses = 100
	focused := chromedp.Evaluate[bool](fmt.Sprintf("document.activeElement.matches(%q)", selector))
	ready := until(fmt.Sprintf(`document.readyState == "complete" && !!document.querySelector(%q)?.checkVisibility()`, selector))
	return inOrder(ready, chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		for range maxPresses {
			if is, err := focused(ctx, t); is || err != nil {
				return err
			}
			if _, err := chromedp.KeyEvent("\t")(ctx, t); err != nil {
				return err
			}
		}
		return fmt.Errorf("the Tab key does not reach %s", selector)
	}))
}

// uses follows a link or presses a button.
func (u browserUser) uses(selector string) step {
	if u.keyboard {
		return inOrder(tabsTo(selector), chromedp.KeyEvent("\r"))
	}
	return clicks(selector)
}

// opens follows a link, and waits for the next page.
func (u browserUser) opens(link string) step {
	return inOrder(finds(link), until("window.left = true"), u.uses(link), until(`!window.left && document.readyState == "complete"`))
}

// opensTab goes to a page by its name in the path: through its tab, and then through the row of that tab's pages.
func (u browserUser) opensTab(name string) step {
	const dataTab, settingsTab = ".tabs a:first-child", ".tabs a:last-child"
	link := `a[href*="/` + name + `"]`
	switch name {
	case "tables", "files", "contracts":
		return inOrder(u.opens(dataTab), u.opens(".tab-pages "+link))
	case "people", "trust":
		return inOrder(u.opens(settingsTab), u.opens(".tab-pages "+link))
	}
	return u.opens(".tabs " + link)
}

func (u browserUser) fills(field, text string) step {
	if u.keyboard {
		return inOrder(tabsTo(field), chromedp.KeyEvent(text)) // Tab selects the old text
	}
	return types(field, text)
}

// picks gives a file to the field of the page. The system's own dialog is out of a test's reach.
func (u browserUser) picks(file string) step {
	const field = "[type=file]:enabled"
	if u.keyboard {
		return inOrder(tabsTo(field), chooses(field, file))
	}
	return chooses(field, file)
}

// signs submits a form, reads some texts in the dialog, and signs.
func (u browserUser) signs(form string, texts ...string) step {
	steps := []step{u.uses(form + " button:enabled:not([type=button])")}
	for _, text := range texts {
		steps = append(steps, sees("dialog.sign", text))
	}
	return inOrder(append(steps, staysText(), u.uses("dialog.sign [value=sign]"))...)
}

// markup is in every text that a story enters.
const markup = "<img src=x>"

func staysText() step { return until(`!document.querySelector("img[src=x]")`) }

// arrives runs steps, and checks the page to which they lead. The pages are the same for a mouse, so axe-core judges them only once.
func (u browserUser) arrives(what string, steps ...step) {
	u.Helper()
	u.does(what, append(steps, staysText())...)
	if u.keyboard {
		u.passesAxe(what)
	}
}

// savesRecoveryFile answers the dialog that offers the file, and returns its path.
func (u browserUser) savesRecoveryFile() string {
	u.Helper()
	u.arrives("the download comes first", finds("#recovery [value=saved]:disabled"))
	u.does("the file is downloaded", u.uses("#recovery a"))
	file := u.awaitsDownload("aergo-recovery-*.pem")
	u.does("the file is saved", u.uses("#recovery [value=saved]"))
	if err := os.Chmod(file, 0o600); err != nil { // as the command demands of a key
		u.Fatal(err)
	}
	return file
}

// awaitsDownload returns the path of the one downloaded file whose name matches a pattern.
func (u browserUser) awaitsDownload(pattern string) string {
	u.Helper()
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if found, _ := filepath.Glob(filepath.Join(u.downloads, pattern)); len(found) == 1 {
			return found[0]
		}
	}
	u.Fatalf("no file %s has arrived", pattern)
	return ""
}

// clearsProfile deletes the browser's key and cookies.
func (u browserUser) clearsProfile() step {
	return inOrder(chromedp.Navigate("about:blank"), sends(storage.ClearDataForOrigin, storage.ClearDataForOriginParams{Origin: u.origin, StorageTypes: "all"}))
}

func (u browserUser) hasFile(name, content string) string {
	u.Helper()
	path := filepath.Join(u.downloads, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		u.Fatal(err)
	}
	return path
}
