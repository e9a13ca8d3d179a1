package aergo

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"
	gosync "sync"

	"github.com/aergo-git/aergo-git/sync"
)

// Handler serves the whole ledger to clones, which may be Go programs or the aergo command. It admits only the keys to which [DB.Grant]
// has given a role, and runs the writes that they deliver. Mount it below any path, which is then their Options.Remote:
//
//	mux.Handle("/ledger/", db.Handler("office.example"))
//
// hosts are the host names in that address. A client signs the name when it logs in, so that no other server can reuse its login.
// Without names, the handler accepts localhost. Between machines, clients require HTTPS.
func (db *DB) Handler(hosts ...string) http.Handler {
	node := db.repo.Node(db.Key())
	o := sync.Options{
		Find:   func(string, []byte) (sync.Repository, bool) { return node, true },
		Secret: sessionSecret(),
		Failed: func(_ string, err error) { db.options.Log.Error("a request of a clone has failed", "error", err) },
	}
	if len(hosts) > 0 {
		o.Named = acceptsHosts(slices.Clone(hosts))
	}
	server := sync.Handler(o)

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, sessionPath) {
			r = r.Clone(r.Context())
			r.URL.Path = sessionPath
		}
		server.ServeHTTP(w, r)
	})
}

// sessionPath is where package sync takes logins.
const sessionPath = "/v1/session"

// sessionSecret lets the handlers of a process accept each other's sessions, because a client logs in at the root of a host if a
// handler is there.
var sessionSecret = gosync.OnceValue(func() []byte { return []byte(rand.Text()) })

// acceptsHosts returns a function that accepts some host names, each with or without a port.
func acceptsHosts(hosts []string) func(*url.URL) bool {
	return func(at *url.URL) bool {
		return slices.ContainsFunc(hosts, func(host string) bool {
			return strings.EqualFold(host, at.Host) || strings.EqualFold(host, at.Hostname())
		})
	}
}
