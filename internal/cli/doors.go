package cli

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/api"
	"github.com/aergo-git/aergo-git/internal/dav"
	"github.com/aergo-git/aergo-git/internal/gitgate"
	"github.com/aergo-git/aergo-git/internal/login"
	"github.com/aergo-git/aergo-git/internal/record"
	"github.com/aergo-git/aergo-git/internal/web"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// doors returns the handler for sync, the API and browsers. follows and door are nil on a host of many ledgers.
func (s *serving) doors(copies *sync.Server, follows *following, door *login.Door, failed func(string, error), o api.Options) http.Handler {
	s.copies = copies
	o.Certificate, o.Ending, o.Failed = s.cert, s.ending.Done(), failed
	server := ""
	if s.cert != nil {
		server = s.pin().String()
	}
	s.pages = web.New(web.Options{
		Options: o, Greeted: copies.Greeted, Server: server, Clone: s.address, Login: door,
		Copies: func(l *ledger.Ledger, who func(objectstore.Account) string) ([]record.Copy, error) {
			return connections(l, follows, copies, who)
		},
	})
	s.git = gitgate.NewServer(o)
	mux := http.NewServeMux()
	mux.Handle("/v1/session", api.AnyOrigin(copies))
	mux.Handle("/api/v1/", api.Handler(o))
	mux.Handle("/-/", s.pages)
	mux.Handle(sync.NamesPath, s.names(o))
	seen := o
	seen.Client = s.pages.Visitor // so pages can show files
	mux.Handle(dav.Prefix, dav.NewServer(seen))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if gitgate.Is(r) {
			s.git.ServeHTTP(w, r)
			return
		}
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			s.pages.ServeHTTP(w, r)
			return
		}
		copies.ServeHTTP(w, r)
	})
	return mux
}

// named returns sync.Options.Named. The server has the name that it prints or, without --address, the names of its certificate.
func (s *serving) named() func(host string) bool {
	at, err := url.Parse(s.url())
	switch {
	case err != nil || at.Scheme == "http":
		return nil
	case s.set.Serve.Certificate != "" && s.set.Serve.Address == "":
		return func(host string) bool {
			c, err := s.web.TLS.GetCertificate(nil)
			return err == nil && c.Leaf.VerifyHostname(host) == nil
		}
	}
	return func(host string) bool { return strings.EqualFold(host, at.Hostname()) }
}
