package cli

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/gitbridge"
	"github.com/aergo-git/aergo-git/internal/server/httpapi"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/sso"
	"github.com/aergo-git/aergo-git/internal/server/webdav"
	"github.com/aergo-git/aergo-git/internal/server/webui"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// doors returns the handler for sync, the API and browsers. follows and door are nil on a host of many ledgers.
func (s *serving) doors(copies *sync.Server, follows *following, door *sso.Door) http.Handler {
	s.copies = copies
	g := s.gateway
	server := ""
	if s.cert != nil {
		server = s.pin().String()
	}
	s.pages = webui.New(webui.Options{
		Gateway: g, Greeted: copies.Greeted, Server: server, Clone: s.address, Login: door,
		Copies: func(l *ledger.Ledger, who func(objectstore.Account) string) ([]jsonview.Copy, error) {
			return connections(l, follows, copies, who)
		},
	})
	s.git = gitbridge.NewServer(g)
	mux := http.NewServeMux()
	mux.Handle("/v1/session", httpapi.AnyOrigin(copies))
	mux.Handle("/api/v1/", httpapi.Handler(g))
	mux.Handle("/-/", s.pages)
	mux.Handle(sync.NamesPath, s.names(g))
	mux.Handle(webdav.Prefix, webdav.NewServer(g, s.pages.Visitor)) // so pages can show files
	replication := g.LimitReplication(copies)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if gitbridge.Is(r) {
			s.git.ServeHTTP(w, r)
			return
		}
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			s.pages.ServeHTTP(w, r)
			return
		}
		replication.ServeHTTP(w, r)
	})
	return mux
}

// named returns sync.Options.Named. The server has the port that it prints. It has the host name that it prints or, without --address, those
// of its certificate. A wildcard does not count, because it also stands for the servers of others.
func (s *serving) named() func(*url.URL) bool {
	if s.web == nil { // the server does not listen, so it has no URL
		return nil
	}
	own, err := url.Parse(s.url())
	if err != nil || own.Scheme == "http" {
		return nil
	}
	return func(at *url.URL) bool {
		names := []string{own.Hostname()}
		if s.set.Serve.Certificate != "" && s.set.Serve.Address == "" {
			c, err := s.web.TLS.GetCertificate(nil)
			if err != nil {
				return false
			}
			names = slices.Clone(c.Leaf.DNSNames)
			for _, ip := range c.Leaf.IPAddresses {
				names = append(names, ip.String())
			}
		}
		return cmp.Or(at.Port(), "443") == cmp.Or(own.Port(), "443") && slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, at.Hostname()) })
	}
}
