package webui

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/hex"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
)

// invitations give read access to a user who can see this server's terminal but has no key in the browser.
type invitations struct {
	mu     sync.Mutex
	links  map[string]loginLink // by their token; each is valid once
	opened map[string][]byte    // public keys by the token of a session, until the server ends
}

// loginLink is what a link of aergo serve --open grants.
type loginLink struct {
	key  []byte             // the browser reads as its holder
	once ed25519.PrivateKey // of an invitation for a device, or nil
}

// Invite returns a path that lets a browser read as the holder of a key. It is valid once. That browser also gets once, the key of an
// invitation for a device, which may be nil. The path does not contain that key, so a link that was opened is worthless in a log.
func (p *Pages) Invite(key []byte, once ed25519.PrivateKey, place string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	token := rand.Text()
	p.links[token] = loginLink{key, once}
	return "/-/open/" + token + "/" + place + "/"
}

// open begins the session of an invitation.
func (p *Pages) open(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	link := p.links[r.PathValue("token")]
	if key := link.key; key != nil {
		delete(p.links, r.PathValue("token"))
		session := rand.Text()
		p.opened[session] = key
		activity.From(r.Context()).Proved(key)
		activity.From(r.Context()).Login("", activity.Accepted)
		p.setCookie(w, r, session)
	}
	fragment := ""
	if link.once != nil {
		fragment = "device=" + hex.EncodeToString(link.once.Seed()) // for static/js/read-only.js
	}
	redirectToPlace(w, r, fragment)
}

// endSession logs a browser out.
func (p *Pages) endSession(w http.ResponseWriter, r *http.Request) {
	if c, err := r.Cookie(cookieOf(r)); err == nil {
		p.mu.Lock()
		delete(p.opened, c.Value)
		p.mu.Unlock()
	}
	http.SetCookie(w, &http.Cookie{Name: cookieOf(r), Path: "/", MaxAge: -1})
	redirectToPlace(w, r, "")
}

// redirectToPlace leads to the path that ends the request's own.
func redirectToPlace(w http.ResponseWriter, r *http.Request, fragment string) {
	to := url.URL{Path: "/" + strings.TrimLeft(r.PathValue("place"), "/"), Fragment: fragment} // so that the redirect cannot lead to another host
	http.Redirect(w, r, to.String(), http.StatusSeeOther)
}

// beginSession begins the session of a browser that has proven that it has a key.
func (p *Pages) beginSession(w http.ResponseWriter, r *http.Request) {
	token, err := p.Greeted(w, r)
	if err != nil {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		_ = jsonview.Write(w, jsonview.Problem(err))
		return
	}
	p.setCookie(w, r, hex.EncodeToString(token))
}

// cookieOf names the cookie with a visitor's session. Browsers give a cookie to all ports of a host, and each can have a server.
func cookieOf(r *http.Request) string {
	_, port, _ := net.SplitHostPort(r.Host)
	return "aergo-session" + port
}

// setCookie gives the browser a session cookie. The session only allows reading; each change needs a signature.
func (p *Pages) setCookie(w http.ResponseWriter, r *http.Request, token string) {
	secure := strings.HasPrefix(p.Clone("", objectstore.Hash{}), "https://") // also where a proxy has the certificate
	http.SetCookie(w, &http.Cookie{Name: cookieOf(r), Value: token, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: secure})
}

// invited returns the key of the person who invited a visitor, or nil. The visitor reads with the rights of that key.
func (p *Pages) invited(r *http.Request) []byte {
	c, err := r.Cookie(cookieOf(r))
	if err != nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.opened[c.Value]
}

// Visitor identifies the sender of a request, as the gateway does, and also accepts the cookie of a browser session. Such a
// session is read-only: it has no signing key.
func (p *Pages) Visitor(r *http.Request) (gateway.Client, error) {
	c, err := r.Cookie(cookieOf(r))
	if err != nil || r.Header.Get("Authorization") != "" {
		return p.Authenticate(r)
	}
	if key := p.invited(r); key != nil {
		return gateway.KeyClient(r, key), nil
	}
	r.Header.Set("Authorization", "Bearer "+c.Value)
	client, err := p.Authenticate(r)
	if err != nil {
		return gateway.KeyClient(r, nil), nil //nolint:nilerr // the session has ended, so the visitor sees what everybody does
	}
	return client, nil
}
