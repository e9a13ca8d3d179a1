package webui

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// hostPage is the data of a page that belongs to the server, and to no ledger.
type hostPage struct {
	Server string
	Owner  string // of the page; empty on the front page
	Known  bool   // the browser has a session
	IsHost bool   // false: the server has one ledger
	hosting.Listing
	Inbox inbox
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
	page := hostPage{Server: p.Server, Owner: owner, Known: client.Key != nil, IsHost: true, Listing: list.Ordinary()}
	page.Inbox = p.inbox(r.Context(), client, page.Ledgers)
	p.writeHostPage(w, r, "front", page)
}

// accessPage serves a page about invitations or devices. It is the same for every visitor, because only its script has the keys.
func (p *Pages) accessPage(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		securityHeaders(w.Header())
		p.writeHostPage(w, r, name, hostPage{Server: p.Server, Owner: r.PathValue("owner"), IsHost: p.Host != nil})
	}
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

// MovedTo returns the place or the address that the ledger has now, or "" if the visitor has used that.
func (v *visit) MovedTo() (string, error) { return v.served.MovedTo() }

// InvitesTo returns the place of the ledger if this server keeps invitations to it, and otherwise "".
func (v *visit) InvitesTo() (string, error) {
	if v.Host != nil {
		return v.Hosted()
	}
	return url.PathUnescape(strings.TrimPrefix(v.Place, "/"))
}
