package sso

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/ssotest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

var ctx = context.Background()

func keyOf(name string) crypto.Signer {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

func public(name string) []byte { return keyOf(name).Public().(ed25519.PublicKey) }

// office is a ledger of alice, whose server lets people of a company in.
type office struct {
	*testing.T
	*ssotest.Company
	*Provider
	server *httptest.Server
}

func open(t *testing.T) *office {
	t.Helper()
	r, err := repo.InMemory(keyOf("alice"), repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	o := &office{T: t, Company: ssotest.New("sales")}
	o.server = httptest.NewServer(o.Company)
	t.Cleanup(o.server.Close)
	o.Company.URL = o.server.URL
	o.must(r.Change(ctx, keyOf("alice"), dd.Grant{Role: dd.Registrar, Pattern: "eu/*", Account: keys.Account(keyOf("registrar"))}))
	o.starts(Config{Issuer: o.server.URL, Client: ssotest.Client, Rights: map[string]string{
		"sales": "writer on eu/*", "audit": "reader on eu/*, reader on eu/books", "legal": "reader on eu/books",
	}}, t.TempDir(), r)
	return o
}

// starts opens the door, as the server does when it starts.
func (o *office) starts(c Config, dir string, r *repo.Repository) {
	o.Helper()
	d, err := Open(Options{Config: c, Dir: dir, Repository: r, Registrar: keyOf("registrar"), Producer: keyOf("alice"), URL: "http://localhost:7070", Log: slog.New(slog.DiscardHandler)})
	o.must(err)
	o.Provider = d
}

func (o *office) must(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

func (o *office) refused(code string, err error) {
	o.Helper()
	if !fault.Is(err, code) || fault.Of(err).Next == "" {
		o.Errorf("got %v, want %s with a next step", err, code)
	}
}

// visits sends a browser to the company, and returns with what it brings back.
func (o *office) visits(key string) (Response, error) {
	o.Helper()
	step, err := o.Begin(ctx, public(key), false)
	if err != nil {
		return Response{}, err
	}
	return o.follows(step), nil
}

// follows sends a browser to the address of a step.
func (o *office) follows(step Step) Response {
	o.Helper()
	browser := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	r, err := browser.Get(step.URL)
	o.must(err)
	_ = r.Body.Close()
	back, err := url.Parse(r.Header.Get("Location"))
	o.must(err)
	if !strings.HasPrefix(back.String(), "http://localhost:7070/-/login?") || back.Query().Get("state") != step.State {
		o.Errorf("the browser comes back to %s", back)
	}
	return Response{State: step.State, Code: back.Query().Get("code")}
}

// logs lets a device log in with a browser.
func (o *office) logs(key string) (Identity, error) {
	o.Helper()
	a, err := o.visits(key)
	if err != nil {
		return Identity{}, err
	}
	return o.End(ctx, public(key), a)
}

// has returns the roles of a key's account, and who gave them.
func (o *office) has(key string) (list []string) {
	o.Helper()
	grants, err := o.Repository.Ledger().Grants()
	o.must(err)
	for _, g := range grants {
		if g.Account == keys.Account(keyOf(key)) {
			list = append(list, fmt.Sprintf("%s on %s", g.Role, g.Pattern))
		}
	}
	slices.Sort(list)
	return list
}

func (o *office) wants(key string, roles ...string) {
	o.Helper()
	if got := o.has(key); !slices.Equal(got, roles) {
		o.Errorf("%s is %q, want %q", key, got, roles)
	}
}

// blocks is how many changes of the directory there were.
func (o *office) blocks() uint64 {
	o.Helper()
	s, err := o.Repository.Ledger().DD().Head()
	o.must(err)
	return s.Block().Number
}

func TestChrisLogsIn(t *testing.T) {
	tier.Slow(t)
	for _, alg := range []string{"RS256", "ES256"} {
		o := open(t)
		o.Alg = alg
		before := o.blocks()
		w, err := o.logs("laptop")
		o.must(err)
		if w.Name != "chris" || !slices.Equal(w.Roles, []string{"writer of eu/*"}) {
			t.Errorf("welcome %+v", w)
		}
		o.wants("laptop", "writer on eu/*")
		if o.blocks() != before+1 {
			t.Errorf("%d blocks for one login", o.blocks()-before)
		}
		if info, err := os.Stat(o.path()); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("the tokens are in a file of mode %v %v", info.Mode(), err)
		}
		// A second login of the same device changes nothing.
		_, err = o.logs("laptop")
		o.must(err)
		if o.blocks() != before+1 {
			t.Error("a login without news made a block")
		}
	}
}

func TestChrisLogsInFromATerminal(t *testing.T) {
	tier.Slow(t)
	o := open(t)
	chris := o.Here
	o.Here = nil // he has to find the browser first
	step, err := o.Begin(ctx, public("laptop"), true)
	o.must(err)
	if step.Code != "WDJB-MJHT" || step.URL != o.Company.URL+"/activate" {
		t.Errorf("he is told %+v", step)
	}
	soon, cancel := context.WithCancel(ctx)
	cancel()
	if _, err := o.End(soon, public("laptop"), Response{State: step.State}); err == nil {
		t.Error("he is in before he has logged in")
	}
	o.Here = chris
	_, err = o.End(ctx, public("mallory"), Response{State: step.State})
	o.refused("AG0807", err)
	w, err := o.End(ctx, public("laptop"), Response{State: step.State})
	o.must(err)
	if w.Name != "chris" {
		t.Errorf("welcome %+v", w)
	}
	o.wants("laptop", "writer on eu/*")
	_, err = o.End(ctx, public("laptop"), Response{State: step.State})
	o.refused("AG0807", err) // a code counts once
}

// TestForgedLogins: none of these answers lets anybody in, or changes anything.
func TestForgedLogins(t *testing.T) {
	tier.Slow(t)
	part := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }
	for what, forge := range map[string]func(o *office){
		"for another client": func(o *office) { o.Spoil = func(says map[string]any) { says["aud"] = "other" } },
		"of another issuer":  func(o *office) { o.Spoil = func(says map[string]any) { says["iss"] = "https://login.example.org" } },
		"that has expired":   func(o *office) { o.Spoil = func(says map[string]any) { says["exp"] = 1_700_000_000 } },
		"without a nonce":    func(o *office) { o.Spoil = func(says map[string]any) { delete(says, "nonce") } },
		"of another login":   func(o *office) { o.Spoil = func(says map[string]any) { says["nonce"] = "other" } },
		"about nobody":       func(o *office) { o.Spoil = func(says map[string]any) { delete(says, "sub") } },
		"that is not there":  func(o *office) { o.Forge = func(string) string { return "" } },
		"with another content": func(o *office) {
			o.Forge = func(token string) string {
				head, rest, _ := strings.Cut(token, ".")
				_, seal, _ := strings.Cut(rest, ".")
				return head + "." + part(`{"iss":"`+o.Company.URL+`","aud":"aergo","sub":"boss","exp":99999999999}`) + "." + seal
			}
		},
		"that nobody signed": func(o *office) {
			o.Forge = func(token string) string {
				_, rest, _ := strings.Cut(token, ".")
				says, _, _ := strings.Cut(rest, ".")
				return part(`{"alg":"none"}`) + "." + says + "."
			}
		},
		"that is signed with what everybody knows": func(o *office) {
			o.Forge = func(token string) string {
				_, rest, _ := strings.Cut(token, ".")
				says, _, _ := strings.Cut(rest, ".")
				text := part(`{"alg":"HS256","kid":"RS256"}`) + "." + says
				h := hmac.New(sha256.New, []byte(ssotest.Client))
				_, _ = h.Write([]byte(text))
				return text + "." + base64.RawURLEncoding.EncodeToString(h.Sum(nil))
			}
		},
		"of an issuer that pretends": func(o *office) { o.Company.URL = "https://login.example.org" },
	} {
		t.Run(what, func(t *testing.T) {
			o := open(t)
			forge(o)
			before := o.blocks()
			_, err := o.logs("laptop")
			o.refused("AG0801", err)
			if o.blocks() != before || len(o.users) > 0 {
				t.Error("something has changed")
			}
		})
	}
}

// TestStolenLogin: a login belongs to the key with which it began.
func TestStolenLogin(t *testing.T) {
	o := open(t)
	// mallory begins a login, and sends Chris the link. His browser ends it, with its own key.
	hers, err := o.visits("mallory")
	o.must(err)
	_, err = o.End(ctx, public("laptop"), hers)
	o.refused("AG0807", err)
	// She finds the code of Chris.
	his, err := o.visits("laptop")
	o.must(err)
	_, err = o.End(ctx, public("mallory"), his)
	o.refused("AG0807", err)
	// She sends her own code with his state.
	his, err = o.visits("laptop")
	o.must(err)
	hers, err = o.visits("mallory")
	o.must(err)
	_, err = o.End(ctx, public("mallory"), Response{State: his.State, Code: hers.Code})
	o.refused("AG0807", err)
	_, err = o.End(ctx, public("laptop"), his)
	o.must(err)
	// A code counts once, and his second device is not accepted by a login.
	_, err = o.End(ctx, public("laptop"), his)
	o.refused("AG0807", err)
	o.wants("mallory")
	o.Here = nil
	a, err := o.visits("phone")
	o.must(err)
	if a.Code != "" {
		t.Error("he said no")
	}
}

func TestDevicesOfOnePerson(t *testing.T) {
	o := open(t)
	_, err := o.logs("laptop")
	o.must(err)
	_, err = o.logs("phone")
	o.refused("AG0807", err)
	if next := fault.Of(err).Next; !strings.Contains(next, `aergo identity add-key chris "ssh-ed25519 `) {
		t.Errorf("he learns only: %s", next)
	}
	// The first device accepts the next one. From then on it is Chris, too.
	descriptor, _, err := keys.Joint(1, []string{keys.PublicLine(keyOf("laptop"), ""), keys.PublicLine(keyOf("phone"), "")})
	o.must(err)
	st, err := o.Repository.Ask(ctx, keyOf("laptop"), repo.Change{Change: dd.SetKeys{Account: keys.Account(keyOf("laptop")), Descriptor: descriptor}}, "")
	o.must(err)
	_, err = o.Repository.Run(ctx, keyOf("alice"), st.Request)
	o.must(err)
	w, err := o.logs("phone")
	o.must(err)
	if w.Name != "chris" {
		t.Errorf("welcome %+v", w)
	}
	// Dora uses the laptop of Chris.
	o.Here = &ssotest.Person{Subject: "4712", Name: "dora", Groups: []string{"sales"}}
	_, err = o.logs("laptop")
	o.refused("AG0807", err)
	// Another Chris is somebody else, whatever he calls himself.
	o.Here = &ssotest.Person{Subject: "4713", Name: "Chris@example.org", Groups: []string{"sales"}}
	w, err = o.logs("tablet")
	o.must(err)
	if w.Name != "chris-2" {
		t.Errorf("welcome %+v", w)
	}
}

// TestGroupsBecomeRights: the directory follows the groups, and a block is made only if something differs.
func TestGroupsBecomeRights(t *testing.T) {
	tier.Slow(t)
	o := open(t)
	_, err := o.logs("laptop")
	o.must(err)
	chris := o.Here
	// An admin gives him more. That is not the company's to take.
	o.must(o.Repository.Change(ctx, keyOf("alice"), dd.Grant{Role: dd.Reader, Pattern: "main", Account: keys.Account(keyOf("laptop"))}))
	o.must(o.Repository.Change(ctx, keyOf("alice"), dd.Grant{Role: dd.Reader, Pattern: "eu/books", Account: keys.Account(keyOf("laptop"))}))
	for _, step := range []struct {
		change func()
		blocks uint64
		roles  []string
	}{
		{func() {}, 0, []string{"reader on eu/books", "reader on main", "writer on eu/*"}},
		{func() { chris.Groups = []string{"sales", "audit"} }, 1, []string{"reader on eu/*", "reader on eu/books", "reader on main", "writer on eu/*"}},
		{func() { chris.Groups = []string{"audit", "football"} }, 1, []string{"reader on eu/*", "reader on eu/books", "reader on main"}},
		{func() { chris.Groups = nil }, 1, []string{"reader on eu/books", "reader on main"}},
		{func() { chris.Groups = []string{"sales", "audit", "legal"} }, 1, []string{"reader on eu/*", "reader on eu/books", "reader on main", "writer on eu/*"}},
		{func() { chris.Gone = true }, 1, []string{"reader on eu/books", "reader on main"}},
		{func() {}, 0, []string{"reader on eu/books", "reader on main"}},
	} {
		step.change()
		before := o.blocks()
		o.must(o.SyncRoles(ctx))
		o.wants("laptop", step.roles...)
		if made := o.blocks() - before; made != step.blocks {
			t.Errorf("%d blocks for the groups %v, want %d", made, chris.Groups, step.blocks)
		}
	}
	// He comes back.
	chris.Gone = false
	_, err = o.logs("laptop")
	o.must(err)
	o.wants("laptop", "reader on eu/*", "reader on eu/books", "reader on main", "writer on eu/*")
}

// TestTroubleTakesNoRights: only a clear answer does.
func TestTroubleTakesNoRights(t *testing.T) {
	tier.Slow(t)
	for what, trouble := range map[string]func(o *office){
		"it does not answer":                   func(o *office) { o.server.Close() },
		"it has another key":                   func(o *office) { o.Forge = func(token string) string { return token[:len(token)-8] + "AAAAAAAA" } },
		"it tells about somebody else":         func(o *office) { o.Spoil = func(says map[string]any) { says["sub"] = "4712" } },
		"the page about him has somebody else": func(o *office) { o.InUserInfo = true; o.Here.Subject = "4712" },
	} {
		t.Run(what, func(t *testing.T) {
			o := open(t)
			_, err := o.logs("laptop")
			o.must(err)
			trouble(o)
			before := o.blocks()
			if err := o.SyncRoles(ctx); err == nil {
				t.Error("nobody hears of it")
			}
			o.wants("laptop", "writer on eu/*")
			if o.blocks() != before {
				t.Error("it made a block")
			}
		})
	}
}

// TestGroupsElsewhere: some issuers tell the groups on another page, or send no ID token later.
func TestGroupsElsewhere(t *testing.T) {
	tier.Slow(t)
	o := open(t)
	o.InUserInfo, o.Plain = true, true
	_, err := o.logs("laptop")
	o.must(err)
	o.wants("laptop", "writer on eu/*")
	o.Here.Groups = []string{"legal"}
	o.must(o.SyncRoles(ctx))
	o.wants("laptop", "reader on eu/books")
}

// TestTheServerStartsAgain: it knows who has logged in, and takes each token once.
func TestTheServerStartsAgain(t *testing.T) {
	o := open(t)
	_, err := o.logs("laptop")
	o.must(err)
	o.must(o.SyncRoles(ctx))
	o.starts(o.Config, o.Dir, o.Repository)
	o.must(o.SyncRoles(ctx))
	o.wants("laptop", "writer on eu/*")
	// Without the file it cannot ask. It says so, and takes nothing.
	o.starts(o.Config, t.TempDir(), o.Repository)
	if err := o.SyncRoles(ctx); err == nil || !strings.Contains(err.Error(), "chris keeps the roles until") {
		t.Errorf("it says %v", err)
	}
	o.wants("laptop", "writer on eu/*")
	_, err = o.logs("laptop")
	o.must(err)
	o.must(o.SyncRoles(ctx))
	// Who logged in at another company than the present one has left.
	c := o.Config
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	c.Issuer = other.URL
	o.starts(c, o.Dir, o.Repository)
	o.must(o.SyncRoles(ctx))
	o.wants("laptop")
}

func TestWhoIsNotLetIn(t *testing.T) {
	tier.Slow(t)
	o := open(t)
	o.Here.Groups = []string{"football"}
	_, err := o.logs("laptop")
	o.refused("AG0807", err)
	o.Here.Groups = []string{"sales"}
	_, err = o.logs("laptop")
	o.must(err)

	// An admin revokes the account. The company cannot give it rights again.
	o.must(o.Repository.Change(ctx, keyOf("alice"), dd.RevokeKey{Account: keys.Account(keyOf("laptop"))}))
	o.Here.Groups = []string{"sales", "audit"}
	o.must(o.SyncRoles(ctx))
	o.wants("laptop", "writer on eu/*")
	if _, err = o.logs("laptop"); err == nil {
		t.Error("a revoked account comes back")
	}

	// The server has no right to give what its table says.
	o.must(o.Repository.Change(ctx, keyOf("alice"), dd.Revoke{Role: dd.Registrar, Pattern: "eu/*", Account: keys.Account(keyOf("registrar"))}))
	needs, err := o.SetupCommands()
	o.must(err)
	if by := string(keys.Account(keyOf("registrar"))); !slices.Equal(needs, []string{"aergo grant registrar --to " + by + " --branch 'eu/*'", "aergo grant registrar --to " + by + " --branch 'eu/books'"}) {
		t.Errorf("it needs %q", needs)
	}
	o.Here = &ssotest.Person{Subject: "4712", Name: "dora", Groups: []string{"sales"}}
	_, err = o.logs("tablet")
	o.refused("AG0807", err)
}

// TestTheOwnerLogsIn: he has every right already, so his groups change nothing.
func TestTheOwnerLogsIn(t *testing.T) {
	o := open(t)
	before := o.blocks()
	w, err := o.logs("alice")
	o.must(err)
	o.Here.Groups = nil
	o.must(o.SyncRoles(ctx))
	if w.Name != "owner" || o.blocks() != before {
		t.Errorf("welcome %+v, %d blocks", w, o.blocks()-before)
	}
}

func TestNamesOfPeople(t *testing.T) {
	tier.Slow(t)
	o := open(t)
	s, err := o.Repository.Ledger().DD().Head()
	o.must(err)
	for wish, want := range map[string]string{
		"Chris.Meyer@example.org": "chris-meyer", "owner": "owner-2", "": "person", "../x": "x", "ag1qxyz": "person", "müller": "m-ller", "CORP\\eva": "corp-eva", "日本": "person", strings.Repeat("x", 200): strings.Repeat("x", 60),
	} {
		if got, err := freeName(s, wish); err != nil || got != want {
			t.Errorf("%q becomes %q %v, want %q", wish, got, err, want)
		}
		op := dd.AddIdentity{Name: want}
		if _, err := dd.Propose(s, op, 1, [32]byte{1}, nil, keyOf("alice")); fault.Is(err, "AG0102") {
			t.Errorf("%q is no name: %v", want, err)
		}
	}
}

func TestConfigurations(t *testing.T) {
	secret := t.TempDir() + "/secret"
	if err := os.WriteFile(secret, []byte("x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for what, c := range map[string]Config{
		"nothing":                    {},
		"both":                       {Issuer: "https://a.example", Client: "a", LDAP: "ldaps://a.example"},
		"an issuer in the open":      {Issuer: "http://a.example", Client: "a"},
		"no client":                  {Issuer: "https://a.example"},
		"another protocol":           {LDAP: "https://a.example", Reader: "a", People: "b", Groups: "c", Secret: secret},
		"a reader without password":  {LDAP: "ldaps://a.example", Reader: "a", People: "b", Groups: "c"},
		"a secret that is not there": {Issuer: "https://a.example", Client: "a", Secret: secret + "2"},
		"too high a role":            {Issuer: "https://a.example", Client: "a", Rights: map[string]string{"sales": "admin on *"}},
		"no pattern":                 {Issuer: "https://a.example", Client: "a", Rights: map[string]string{"sales": "writer"}},
		"a pattern that is none":     {Issuer: "https://a.example", Client: "a", Rights: map[string]string{"sales": "writer on eu*"}},
	} {
		if _, err := Open(Options{Config: c, Dir: t.TempDir(), Registrar: keyOf("registrar")}); !fault.Is(err, "AG0102") {
			t.Errorf("%s: %v", what, err)
		}
	}
}
