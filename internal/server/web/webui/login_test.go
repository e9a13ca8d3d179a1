package webui

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/testing/ssotest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

// TestWhoMayLogIn: a login is for a key that the visitor has. What only lets him read is not enough, and no other site can
// begin one.
func TestWhoMayLogIn(t *testing.T) {
	s := open(t)
	company := ssotest.New("sales")
	server := httptest.NewServer(company)
	defer server.Close()
	company.URL = server.URL
	door, err := sso.Open(sso.Options{
		Config: sso.Config{Issuer: company.URL, Client: ssotest.Client, Rights: map[string]string{"sales": "writer on main"}},
		Dir:    t.TempDir(), Repository: s.Repository, Registrar: keyOf("registrar"), Producer: keyOf("alice"), URL: "https://host", Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	o := s.pages.Options
	o.Login = door
	var logged error
	o.Failed = func(_ string, err error) { logged = err }
	o.Authenticate = func(r *http.Request) (c gateway.Client, err error) {
		if name, _, ok := r.BasicAuth(); ok {
			c.Signer = keyOf(name)
		}
		switch r.Header.Get("Authorization") {
		case "": // nobody in particular
		case "Bearer session of bob":
			c.Key, err = keys.PublicKey(keyOf("bob"))
		default:
			if c.Signer == nil {
				err = sync.Denied()
			}
		}
		return c, err
	}
	s.pages = New(o)
	ask := func(change func(r *http.Request)) (status int, text string) {
		r := httptest.NewRequest("POST", "/-/login/begin", strings.NewReader("{}"))
		change(r)
		w := httptest.NewRecorder()
		s.pages.ServeHTTP(w, r)
		return w.Code, w.Body.String()
	}
	invited := httptest.NewRecorder()
	s.pages.ServeHTTP(invited, httptest.NewRequest("GET", s.pages.Invite(must(keys.PublicKey(keyOf("alice"))), nil, "shop"), nil))
	bob := func(r *http.Request) { r.Header.Set("Authorization", "Bearer session of bob") }
	for who, change := range map[string]func(r *http.Request){
		"nobody":                       func(*http.Request) {},
		"who has a link of the server": func(r *http.Request) { r.AddCookie(invited.Result().Cookies()[0]) },
		"a token":                      func(r *http.Request) { r.SetBasicAuth("excel", "secret") },
		"the page of another site":     func(r *http.Request) { bob(r); r.Header.Set("Sec-Fetch-Site", "cross-site") },
	} {
		if status, text := ask(change); status != http.StatusForbidden || strings.Contains(text, company.URL) {
			t.Errorf("%s: %d %s", who, status, text)
		}
	}
	if status, text := ask(bob); status != http.StatusOK || !strings.Contains(text, company.URL+"/auth?") {
		t.Errorf("bob: %d %s", status, text)
	}
	// What is wrong with the company, and where it is, only the log says.
	server.Close()
	r := httptest.NewRequest("POST", "/-/login/begin", strings.NewReader(`{"terminal": true}`))
	bob(r)
	w := httptest.NewRecorder()
	s.pages.ServeHTTP(w, r)
	if w.Code != http.StatusForbidden || strings.Contains(w.Body.String(), "127.0.0.1") || logged == nil || !strings.Contains(logged.Error(), "127.0.0.1") {
		t.Errorf("%d %s, logged %v", w.Code, w.Body, logged)
	}
}
