package webui

import (
	"net/http"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/hosting"
)

// hostPage is the data of a page that belongs to the host, and to no ledger.
type hostPage struct {
	Server string
	Owner  string // of the page; empty on the front page
	Known  bool   // the browser has a session
	Member bool   // its key has a role on the host
	hosting.Listing
}

// Manages reports whether the visitor administers the organisation of a ledger.
func (h hostPage) Manages(l hosting.Ledger) bool {
	return slices.Contains(h.Owners, hosting.OwnerOf(l.Place))
}

// frontPage lists the ledgers of the host, or of one owner, that the visitor may read.
func (p *Pages) frontPage(w http.ResponseWriter, r *http.Request, client gateway.Client, owner string) {
	list, err := p.Host(owner, client.Key)
	if err != nil {
		p.refuse(w, r, client, err)
		return
	}
	member := len(list.Owners) > 0 || slices.ContainsFunc(list.Ledgers, func(l hosting.Ledger) bool { return l.Member })
	p.writeHostPage(w, r, "front", hostPage{p.Server, owner, client.Key != nil, member, list.Ordinary()})
}

// joinPage is the same for every invitation. Only its script sees the secret.
func (p *Pages) joinPage(w http.ResponseWriter, r *http.Request) {
	securityHeaders(w.Header())
	p.writeHostPage(w, r, "join", hostPage{Server: p.Server, Owner: r.PathValue("owner")})
}

func (p *Pages) writeHostPage(w http.ResponseWriter, r *http.Request, name string, data any) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	if err := templates()["host"].ExecuteTemplate(w, name, data); err != nil {
		p.Failed(r.URL.Path, err)
	}
}

// Hosted returns the place of the ledger if this server is a host that makes its blocks, and otherwise "".
func (v *visit) Hosted() (string, error) {
	if hosted, err := v.Ledger.Hosted(); !hosted || v.Host == nil {
		return "", err
	}
	return strings.TrimPrefix(v.Place, "/"), nil
}
