// Package ssotest is the login server of a company, for tests: OpenID Connect in memory, without a page to type a password.
//
//	company := logintest.New("sales")
//	server := httptest.NewServer(company)
//	company.URL = server.URL
//
// Every login is for Company.Here. The server makes the checks of a real one: the client, the redirect URL, PKCE, and that each
// code and each refresh token is used only once.
package ssotest

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"
)

// Client is the only client of a Company.
const Client = "aergo"

// Person is somebody with an account of the company.
type Person struct {
	Subject, Name string
	Groups        []string
	Gone          bool // has left the company
}

// Company is the login server. The fields may change between two requests.
type Company struct {
	URL  string
	Here *Person // the user of the next login; nil: the user declines
	Alg  string  // of ID tokens: RS256 or ES256
	// Spoil changes what the next ID tokens say. The result is signed.
	Spoil func(claims map[string]any)
	// Forge replaces the next ID tokens.
	Forge func(token string) string
	// InUserInfo leaves the groups out of ID tokens.
	InUserInfo bool
	// Plain leaves out the ID token for a refresh token.
	Plain bool
	// NeedsConsent gives a refresh token for a code only after prompt=consent. NoRefresh never gives one.
	NeedsConsent, NoRefresh bool

	mu   sync.Mutex
	keys map[string]crypto.Signer
	open map[string]grant // by code, device code, refresh token and access token
}

// grant is an authorization that a user has given.
type grant struct {
	kind                    string
	who                     *Person
	nonce, challenge, sends string
	consented               bool
}

// New returns a company whose next login is for Chris, a member of the given groups.
func New(groups ...string) *Company {
	rs, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		panic(err)
	}
	es, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err)
	}
	return &Company{Alg: "RS256", Here: &Person{Subject: "4711", Name: "Chris@example.org", Groups: groups},
		keys: map[string]crypto.Signer{"RS256": rs, "ES256": es}, open: map[string]grant{}}
}

// ServeHTTP implements http.Handler.
func (c *Company) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	answer := func(status int, v any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(v)
	}
	no := func(code string) { answer(http.StatusBadRequest, map[string]string{"error": code}) }
	if r.FormValue("client_id") != Client && (r.URL.Path == "/auth" || r.URL.Path == "/device") {
		no("invalid_client")
		return
	}
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		answer(http.StatusOK, map[string]any{
			"issuer": c.URL, "authorization_endpoint": c.URL + "/auth", "token_endpoint": c.URL + "/token", "device_authorization_endpoint": c.URL + "/device",
			"userinfo_endpoint": c.URL + "/userinfo", "jwks_uri": c.URL + "/keys",
			"scopes_supported": []string{"openid", "profile", "groups", "offline_access"}, "id_token_signing_alg_values_supported": []string{"RS256", "ES256", "HS256", "none"},
		})
	case "/keys":
		s := &oidctest.Server{}
		for alg, key := range c.keys {
			s.PublicKeys = append(s.PublicKeys, oidctest.PublicKey{PublicKey: key.Public(), KeyID: alg, Algorithm: alg})
		}
		s.ServeHTTP(w, r)
	case "/auth":
		back, _ := url.Parse(r.FormValue("redirect_uri"))
		q := url.Values{"state": {r.FormValue("state")}}
		if c.Here == nil {
			q.Set("error", "access_denied")
		} else {
			q.Set("code", c.grant(grant{"authorization_code", c.Here, r.FormValue("nonce"), r.FormValue("code_challenge"), back.String(), r.FormValue("prompt") == "consent"}))
		}
		back.RawQuery = q.Encode()
		http.Redirect(w, r, back.String(), http.StatusFound)
	case "/device":
		answer(http.StatusOK, map[string]any{"device_code": c.grant(grant{kind: "urn:ietf:params:oauth:grant-type:device_code", who: c.Here}), "user_code": "WDJB-MJHT", "verification_uri": c.URL + "/activate", "expires_in": 600, "interval": 1})
	case "/token":
		c.token(r, answer, no)
	case "/userinfo":
		g, ok := c.open[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]
		if !ok || g.kind != "access" {
			answer(http.StatusUnauthorized, map[string]string{"error": "invalid_token"})
			return
		}
		answer(http.StatusOK, map[string]any{"sub": g.who.Subject, "preferred_username": g.who.Name, "groups": g.who.Groups})
	default:
		http.NotFound(w, r)
	}
}

func (c *Company) grant(g grant) (code string) {
	code = rand.Text()
	c.open[code] = g
	return code
}

func (c *Company) token(r *http.Request, answer func(int, any), no func(string)) {
	if id, _, ok := r.BasicAuth(); ok && id != Client || !ok && r.FormValue("client_id") != Client {
		no("invalid_client")
		return
	}
	kind := r.FormValue("grant_type")
	code := cmp.Or(r.FormValue("code"), r.FormValue("device_code"), r.FormValue("refresh_token"))
	g, known := c.open[code]
	sum := sha256.Sum256([]byte(r.FormValue("code_verifier")))
	switch {
	case !known || g.kind != kind,
		g.challenge != "" && g.challenge != base64.RawURLEncoding.EncodeToString(sum[:]),
		g.sends != r.FormValue("redirect_uri"):
		no("invalid_grant")
		return
	case g.who == nil:
		if g.who = c.Here; g.who == nil {
			no("authorization_pending")
			return
		}
	}
	delete(c.open, code)
	if g.who.Gone {
		no("invalid_grant")
		return
	}
	says := map[string]any{"iss": c.URL, "aud": Client, "sub": g.who.Subject, "exp": time.Now().Add(time.Minute).Unix(), "iat": time.Now().Unix(), "preferred_username": g.who.Name}
	if g.nonce != "" {
		says["nonce"] = g.nonce
	}
	if !c.InUserInfo {
		says["groups"] = g.who.Groups
	}
	if c.Spoil != nil {
		c.Spoil(says)
	}
	text, _ := json.Marshal(says)
	id := oidctest.SignIDToken(c.keys[c.Alg], c.Alg, c.Alg, string(text))
	if c.Forge != nil {
		id = c.Forge(id)
	}
	out := map[string]any{"token_type": "Bearer", "expires_in": 60, "access_token": c.grant(grant{kind: "access", who: g.who}), "refresh_token": c.grant(grant{kind: "refresh_token", who: g.who}), "id_token": id}
	if c.Plain && kind == "refresh_token" {
		delete(out, "id_token")
	}
	lacksConsent := c.NeedsConsent && kind == "authorization_code" && !g.consented
	if c.NoRefresh || lacksConsent {
		delete(out, "refresh_token")
	}
	answer(http.StatusOK, out)
}
