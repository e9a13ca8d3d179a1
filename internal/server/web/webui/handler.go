package webui

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"embed"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/klauspost/compress/gzhttp"

	"github.com/aergo-git/aergo-git/clients"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/rowedit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// Options say what a Handler shows.
type Options struct {
	*gateway.Gateway
	// Greeted returns a session token if the request proves possession of a key.
	Greeted func(w http.ResponseWriter, r *http.Request) ([]byte, error)
	// Server is the pin of the server's certificate in hexadecimal digits, or empty.
	Server string
	// Clone returns the address for aergo clone.
	Clone func(place string, ledger objectstore.Hash) string
	// Login handles single sign-on; nil: it is not configured.
	Login *sso.Provider
	// Host lists the ledgers of an owner, or of all, for the holder of a key. It is nil unless the server is a multi-ledger host.
	Host func(owner string, key []byte) (hosting.Listing, error)
	// Test runs the contract tests of a merge request.
	Test mergerequest.Tester
	// Import serves the import page; nil: there is none.
	Import Importer
	// ReadTyped reads the numbers and dates that people type into the grid.
	ReadTyped rowedit.Reader
	// Copies compares this replica with those to which the server has a connection. who names an account.
	Copies func(l *ledger.Ledger, who func(objectstore.Account) string) ([]jsonview.Copy, error)
}

//go:embed pages static
var files embed.FS

// visit is one request for a page of a ledger.
type visit struct {
	context.Context
	*ledger.Ledger // as the visitor may read it
	repo           *repo.Repository
	served         gateway.Ledger
	r              *http.Request
	began          time.Time           // see timingQuantum
	Place          string              // address of the ledger, without a slash at its end
	Path           string              // of the page, below Place and without format
	format         string              // .json, .csv, .xlsx, .proof or empty
	Account        objectstore.Account // of the visitor; empty: anonymous
	Address        string              // for aergo clone
	ByLink         bool                // the session is that of a link of aergo serve --open
	Options
	units map[string]aergosql.Units // by contract; see Amount
	bytes int                       // see chargeBytes

	contractsByTable map[string][]string              // see TableLabel
	causes           map[[2]string]changelog.Sentence // by block and transaction; see Cause
	headers          map[[2]string]headers.Table      // by revision and table; see HeaderAt

	versions map[[2]string]*sqlcontract.Contract     // see contractAt
	calls    map[objectstore.Hash]sqlcontract.Header // see headerOfCall

	memory membudget.Hold // for the values of the page, until the request ends

	access *sqlcontract.Access // nil unless the visitor is restricted
	reader string              // identifies the visitor and the read rules in the keys of caches
	caches caches
}

// page is the response to a visit.
type page struct {
	name    string // of the template in pages/
	Title   string
	Data    any // a record
	list    any // the part of the data that .csv gives: a slice of records, or a table
	forever bool
	proof   func(by crypto.Signer) ([]byte, error) // what .proof gives
	to      string                                 // redirect target
	policy  string                                 // a Content-Security-Policy that replaces the default

	workbook []byte // what .xlsx gives
}

// pages are by their path in a ledger.
var pages = map[string]func(v *visit) (page, error){
	"GET /{$}":                           home,
	"GET /history":                       historyPage,
	"GET /history/{branch...}":           historyPage,
	"GET /blocks/{block}":                blockPage,
	"GET /transactions/{transaction}":    transactionPage,
	"GET /revert/{blocks}":               revertPage,
	"GET /files":                         filesPage,
	"GET /import":                        importPage,
	"GET /tables":                        tablesPage,
	"GET /tables/{contract}/{table}":     tablePage,
	"GET /rows/{contract}/{table}":       rowPage,
	"GET /branches":                      branchesPage,
	"GET /compare/{sides...}":            comparePage,
	"GET /requests":                      requestsPage,
	"GET /merge-requests":                mergeRequestsPage,
	"GET /merge-requests/{number}":       mergeRequestPage,
	"GET /contracts":                     contractsPage,
	"GET /contracts/{contract}":          contractPage,
	"GET /contracts/{contract}/{action}": answerPage,
	"GET /sql":                           sqlPage,
	"GET /people":                        peoplePage,
	"GET /people/{who}":                  personPage,
	"GET /activity":                      activityPage,
	"GET /settings":                      settingsPage,
	"GET /nodes":                         nodesPage,
	"GET /check":                         checkPage,
	"GET /trust":                         trustPage,
	"POST /trust":                        trustPage, // with a proof to check
	"POST /rows/{contract}/{table}":      rowPage,   // for a proof, see prove
	"POST /transactions/{transaction}":   transactionPage,
	"GET /search":                        searchPage,
	"GET /{other...}":                    noPage,

	"GET /tables/{contract}/{table}/settings": tableSettingsPage,
}

// Pages answers browsers.
type Pages struct {
	Options
	http.Handler
	invitations
	caches caches
}

// New makes the pages. They answer all paths that no other handler serves.
func New(o Options) *Pages {
	p := &Pages{Options: o, caches: newCaches(), invitations: invitations{links: map[string]loginLink{}, opened: map[string][]byte{}}}
	inside := http.NewServeMux()
	for pattern, show := range pages {
		inside.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			v := r.Context().Value(visitKey{}).(*visit)
			v.r, v.began = r, time.Now()
			if r.URL.Query().Has(dayParameter) {
				http.Redirect(w, r, v.Pick(v.Revision().Name, v.pickedTime()), http.StatusSeeOther)
				return
			}
			if !v.mayOpen(pattern) {
				v.write(w, page{}, v.access.Refuse("open this page"))
				return
			}
			p, err := show(v)
			v.write(w, p, err)
		})
	}
	mux := http.NewServeMux()
	mux.Handle("GET /-/static/", http.StripPrefix("/-/", cached(http.FileServerFS(files))))
	mux.Handle("GET /-/static/aergo.js", cached(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "aergo.js", time.Time{}, bytes.NewReader(clients.JavaScript))
	})))
	mux.HandleFunc("GET /-/open/{token}/{place...}", p.open)
	mux.HandleFunc("POST /-/session", p.beginSession)
	mux.HandleFunc("POST /-/logout/{place...}", p.endSession)
	changes := edit.Changes(p.ReadTyped)
	if p.Import != nil {
		changes["import"] = p.Import(mux, p.Gateway)
	}
	(&signing.Server{Gateway: p.Gateway, Changes: changes, Restricted: restrictedChanges}).Mount(mux)
	mux.HandleFunc("GET "+hosting.JoinPath+"{owner}", p.accessPage("join"))
	mux.HandleFunc("GET /-/devices", p.accessPage("devices"))
	mux.HandleFunc("GET /-/recover", p.accessPage("recover"))
	if p.Login != nil {
		p.logins(mux)
	}
	show := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		securityHeaders(w.Header())
		r.Body = http.MaxBytesReader(w, r.Body, maxProof)
		ctx, cancel := context.WithTimeout(r.Context(), p.RequestTimeout)
		defer cancel()
		slot, err := p.Acquire(ctx, fairshare.Sender(r))
		if err != nil {
			return // the visitor has left
		}
		defer slot.Release()
		if r.Method == http.MethodPost { // a slow sender must not hold its slot
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(formTimeout))
		}
		client, err := p.Visitor(r)
		if err != nil { // the visitor gets the page on which to log in
			p.refuse(w, r, client, sync.Denied())
			return
		}
		asked := strings.TrimPrefix(r.URL.EscapedPath(), "/")
		if owner := strings.TrimSuffix(asked, "/"); p.Host != nil && !strings.Contains(owner, "/") {
			p.frontPage(w, r, client, owner)
			return
		}
		session, rest, err := p.OpenFor(gateway.Readers, client, asked)
		if err != nil {
			p.refuse(w, r, client, err)
			return
		}
		defer session.Close()
		v, err := p.visit(ctx, session, strings.TrimSuffix(asked, rest), rest)
		if err != nil {
			p.refuse(w, r, client, err)
			return
		}
		v.ByLink = p.invited(r) != nil
		u := *r.URL
		u.Path, u.RawPath = v.Path, ""
		r = r.WithContext(context.WithValue(ctx, visitKey{}, v))
		r.URL = &u
		inside.ServeHTTP(w, r)
	})
	mux.Handle("GET /", show)
	mux.Handle("POST "+postPrefix+"/", http.StripPrefix(postPrefix, show)) // other handlers take POSTs to a ledger's own path
	p.Handler = http.NewCrossOriginProtection().Handler(mux)               // otherwise another site could begin a session for its own key
	return p
}

type visitKey struct{}

// policy is what a page may load: nothing from elsewhere.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// securityHeaders sets the security headers that isolate a page from other sites.
func securityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

// cached lets browsers keep styles and scripts until the server starts again: a newer program has pages that need newer ones.
// It also compresses them. Pages are not compressed, because their size would then betray private data beside a reflected query.
func cached(next http.Handler) http.Handler {
	started := `W/"` + rand.Text() + `"`
	next = gzhttp.GzipHandler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		securityHeaders(w.Header())
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("ETag", started)
		w.Header().Set("Service-Worker-Allowed", "/") // worker.js is for pages of ledgers
		next.ServeHTTP(w, r)
	})
}

// visit starts a visit to a ledger. place and rest are the parts of the escaped path.
func (p *Pages) visit(ctx context.Context, s *gateway.Session, place, rest string) (v *visit, err error) {
	v = &visit{
		Context: ctx, Ledger: s.View.Ledger(), repo: s.View, served: s.Ledger, Options: p.Options, caches: p.caches, memory: membudget.HoldFor(ctx),
		Place: "/" + place, Account: s.Account, Address: p.Clone(place, s.View.Ledger().ID()),
	}
	rules, err := s.RulesAt()
	if err == nil {
		v.access, err = v.Access()
	}
	if err != nil {
		return nil, err
	}
	v.reader = string(v.Account) + rules.String()
	v.Path, err = url.PathUnescape(rest)
	if v.format = path.Ext(v.Path); v.format != ".json" && v.format != ".csv" && v.format != ".proof" && !asksForWorkbook(v.Path) {
		v.format = ""
	}
	if v.Path = strings.TrimSuffix(v.Path, v.format); v.Path == "" || v.Path == "/index" {
		v.Path = "/"
	}
	return v, err
}
