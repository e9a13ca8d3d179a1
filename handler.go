package aergo

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"
	gosync "sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Handler serves the ledger to clones, which may be Go programs or the aergo command. It admits only the keys to which [DB.Grant]
// has given a role, and runs the writes that they deliver. Mount it below a path other than "/", which is then
// their Options.Remote:
//
//	mux.Handle("/ledger/", db.Handler("office.example"))
//
// Clones also get the branches that you create or open with [DB.Branch], and can write on them. Other drafts in the folder stay private.
//
// hosts are the host names in that address. A client signs the name when it logs in, so that no other server can reuse its login.
// Without names, the handler accepts localhost. Between machines, clients require HTTPS.
func (db *DB) Handler(hosts ...string) http.Handler {
	node := servedNode{Node: db.repo.Node(db.Key()), db: db}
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

// A servedNode is a ledger as its clones see it. A Node alone keeps a branch from other accounts until its creator has pushed it, and a
// server has nowhere to push to.
type servedNode struct {
	repo.Node
	db *DB
}

// Readable implements sync.Repository.
func (n servedNode) Readable(key []byte) (sync.Readable, error) {
	offer, err := n.Node.Readable(key) // first, so that a stranger causes no signature
	if err != nil || n.db.Key() == nil {
		return offer, err
	}
	hasPublished, err := n.publishOwnBranches(offer.Heads)
	if err != nil || !hasPublished {
		return offer, err
	}
	return n.Node.Readable(key)
}

// publishOwnBranches signs the newest heads of the key's own branches that the program has named, or that are offered with an older head.
func (n servedNode) publishOwnBranches(offered []sync.Head) (hasPublished bool, err error) {
	l := n.db.repo.Ledger()
	account, err := l.AccountFor(n.db.Key())
	if err != nil {
		return false, err
	}
	branches, err := l.Branches()
	if err != nil {
		return false, err
	}

	for _, b := range branches {
		published := slicesx.Find(offered, func(h sync.Head) bool { return h.Name == b.Name }).Block
		isShared := !published.IsZero() || n.db.hasNamed(b.Name)
		if !isShared || published == b.Head || b.Scratch || !client.IsDraftOf(b, account) {
			continue
		}
		err := n.PublishHead(b.Name)
		if fault.Of(err) != nil { // as in a restored folder, which must still serve the other branches
			n.db.options.Log.Warn("clones do not get the newest blocks of a branch", "branch", b.Name, "error", err)
			continue
		}
		if err != nil {
			return false, err
		}
		hasPublished = true
	}
	return hasPublished, nil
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
