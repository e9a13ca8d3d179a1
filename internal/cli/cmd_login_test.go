package cli

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/aergo-git/aergo-git/internal/testing/ssotest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// acme is the login server of a company, for documents and stories. The first line of the file people has the name of the
// only person and his groups; without a line, he has left.
func acme() {
	l, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	company := ssotest.New()
	company.URL = fmt.Sprintf("http://localhost:%d", l.Addr().(*net.TCPAddr).Port)
	fmt.Println(company.URL)
	_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, _ := os.ReadFile("people")
		words := strings.Fields(string(text))
		if company.Here.Gone = len(words) == 0; !company.Here.Gone {
			company.Here.Name, company.Here.Groups = words[0], words[1:]
		}
		company.ServeHTTP(w, r)
	}))
}

// TestLoginInBrowser: Chris has an account of the company, and a browser. Nobody has to know its key.
func TestLoginInBrowser(t *testing.T) {
	laptop, phone := newBrowser(t), newBrowser(t)
	company := ssotest.New("sales")
	server := httptest.NewServer(company)
	defer server.Close()
	company.URL = server.URL
	aergo, invited, _ := shopInBrowsers(t, func(aergo func(args ...string) string, dir string) {
		text := fmt.Sprintf("issuer = %q\nclient = %q\n[rights]\nsales = \"writer on main\"\n", company.URL, ssotest.Client)
		if err := os.WriteFile(filepath.Join(dir, ".aergo", "login.toml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		registrar, err := repo.RegistrarKey(dir)
		if err != nil {
			t.Fatal(err)
		}
		aergo("grant", "registrar", "--to", string(keys.Account(registrar)), "--branch", "main")
	})
	host, _, _ := strings.Cut(invited, "/-/")
	chris := company.Here

	company.Here = nil
	laptop.does("Chris says no at the company", chromedp.Navigate(host+"/shop/contracts/shop"), clicks("[data-login] p button:enabled"), sees("#refused", "The company did not let you in"))
	company.Here = chris
	laptop.does("Chris logs in, and is back where he wanted to be", clicks("#to"), clicks("[data-login] p button:enabled"), sees(`form[data-action="shop.sell"] button:enabled`, "Sign"))
	const form = `form[data-action="shop.sell"]`
	laptop.does("Chris sells", types(form+` input[name=sku]`, "tea"), types(form+` input[name=n]`, "3"), submits(form), sees(form+" output", "✓ Done"))
	if log := aergo("log", "-n", "1"); !regexp.MustCompile(`  chris .*ran shop\.sell\(sku=tea, n=3\)`).MatchString(log) {
		t.Error(log)
	}
	phone.does("Chris logs in with a second device", chromedp.Navigate(host+"/shop/"), clicks("[data-login] p button:enabled"), sees("#refused", "you are chris in this ledger already, on another device"))
	key, err := chromedp.Run(phone.ctx, chromedp.Evaluate[string](`document.querySelector("#refused").textContent.match(/ssh-ed25519 [^" ]+/)[0]`))
	if err != nil {
		t.Fatal(err)
	}
	laptop.does("the first one accepts it", chromedp.Navigate(host+"/shop/people/chris"), types("form[data-accept] input", key), submits("form[data-accept]", key), sees("form[data-accept] output", "✓"))
	phone.does("Chris is Chris there, too", chromedp.Navigate(host+"/shop/people/chris"), sees("h2", "Your next device"))
	laptop.reads(host + "/shop/people/chris")
	newBrowser(t).reads(host + "/elsewhere/")
}
