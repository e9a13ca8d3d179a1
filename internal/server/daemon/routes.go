package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/gateway"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/internal/server/web/webdav"
	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// routes returns the handler for sync, the API and browsers. pages has the options that depend on the kind of server. The follower is nil on a
// host of many ledgers.
func (s *server) routes(copies *sync.Server, pages webui.Options, follows *Follower) http.Handler {
	s.replication = copies
	g := s.gateway
	server := ""
	if s.cert != nil {
		server = s.pin().String()
	}
	s.pages = webui.New(webui.Options{
		Gateway: g, Greeted: copies.Greeted, Server: server, Clone: s.address, Login: pages.Login, Host: pages.Host, Test: s.Test, Import: s.Import,
		ReadTyped: s.ReadTyped,
		Copies: func(l *ledger.Ledger, who func(objectstore.Account) string) ([]jsonview.Copy, error) {
			return CompareReplicas(l, follows, copies, who)
		},
	})
	s.git = gitbridge.NewServer(g)
	mux := http.NewServeMux()
	mux.Handle("/v1/session", httpapi.AnyOrigin(copies))
	mux.Handle("/api/v1/", httpapi.Handler(g))
	mux.Handle("/-/", s.pages)
	mux.Handle(sync.NamesPath, s.serveNames(g))
	mux.Handle(webdav.Prefix, webdav.NewServer(g, s.pages.Visitor)) // so pages can show files
	mux.HandleFunc("OPTIONS /{$}", webdav.Announce)
	replication := s.chargeReplication(g.LimitReplication(copies))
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
	return s.restorePort(mux)
}

// restorePort puts the port of the server's address back into the Host header, from which a proxy may have dropped it. Logins,
// cookies and WebDAV's destinations depend on it.
func (s *server) restorePort(next http.Handler) http.Handler {
	own, err := url.Parse(s.Settings.Serve.Address)
	if err != nil || own.Port() == "" || own.Port() == "443" {
		return next
	}
	name := strings.TrimSuffix(own.Host, ":"+own.Port())
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.EqualFold(r.Host, name) {
			r.Host += ":" + own.Port()
		}
		next.ServeHTTP(w, r)
	})
}

// serveNames serves sync.NamesPath with the ledger that is asked for, if it is public. A private ledger looks like none.
func (s *server) serveNames(g *gateway.Gateway) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		name, names := r.URL.Query().Get("name"), sync.Names{Ledgers: map[string]string{}}
		session, rest, err := g.OpenFor(gateway.Readers, gateway.Client{}, name+"/")
		if err != nil && !errors.Is(err, sync.Denied()) {
			refusal := g.Refuse(r.URL.Path, gateway.Client{}, err)
			refusal.SetHeaders(w.Header())
			http.Error(w, refusal.Fault.Error(), refusal.Status)
			return
		}
		if err == nil {
			defer session.Close()
			if rest == "/" {
				names.Ledgers[name] = s.address(name, session.View.Ledger().ID())
			}
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-cache")
		_ = json.NewEncoder(w).Encode(names) // fails only if the client has disconnected
	}
}

// syncOptions returns the options of the sync handler.
func (s *server) syncOptions() sync.Options {
	return sync.Options{
		Server: s.pin(),
		Named:  s.ownURL(),
		Signer: s.endorser,
		Ending: s.ending,
		Failed: s.logFailure,

		TokenKey: s.tokenKey,
	}
}

// tokenKey is sync.Options.TokenKey.
func (s *server) tokenKey(r *http.Request) ([]byte, error) {
	client, err := s.gateway.Authenticate(r)
	if err == nil && client.Signed != nil { // it is only for signed messages
		return nil, sync.Denied()
	}
	return client.Key, err
}

// logFailure logs why a request got no complete response. It is no error of this server if the client has disconnected.
func (s *server) logFailure(place string, err error) {
	if errors.Is(err, context.Canceled) {
		s.Log.Info("a request was cancelled", "place", place, "cause", err)
		return
	}
	s.Log.Error("a response was cut off", "place", place, "error", err)
}

// handshake returns the key for which the replication protocol has given a request its token, or nil.
func (s *server) handshake(r *http.Request) ([]byte, error) { return s.replication.Key(r) }
