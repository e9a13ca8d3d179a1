package webdav

import (
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
)

// scope is what a lock protects or a request changes. For a folder that includes the names of its members.
type scope struct {
	path string // a result of clean
	deep bool   // with everything below it
}

func (s scope) covers(path string) bool {
	return path == s.path || s.deep && strings.HasPrefix(path, strings.TrimSuffix(s.path, "/")+"/")
}

func (s scope) overlaps(other scope) bool { return s.covers(other.path) || other.covers(s.path) }

// lock is a write lock (RFC 4918, sections 6 and 7).
type lock struct {
	scope
	shared  bool
	token   string
	account objectstore.Account // nobody else can use the token
	owner   string              // XML
	expires time.Time
}

// change is a request that writes.
type change struct {
	scopes  []scope
	account objectstore.Account
	tokens  []string // of the locks that the client claims to hold
}

func (c *change) holds(l lock) bool {
	return l.account == c.account && slices.Contains(c.tokens, l.token)
}

func (c *change) touches(l lock) bool { return slices.ContainsFunc(c.scopes, l.overlaps) }

// replacesSame reports whether two changes replace the same file or folder.
func (c *change) replacesSame(other *change) bool {
	return slices.ContainsFunc(c.scopes, func(s scope) bool { return s.deep && slices.Contains(other.scopes, s) })
}

// lockTable has the locks of a ledger. Those of package webdav do not protect a file from requests for its folder, belong to no
// account, and cannot be listed.
type lockTable struct {
	mu      sync.Mutex
	locks   []lock    // read them through current
	running []*change // no lock is granted on what these touch
}

const errLocked = statusError(http.StatusLocked)

// current drops the expired locks, and returns the others. The caller holds mu.
func (t *lockTable) current() []lock {
	now := time.Now()
	t.locks = slices.DeleteFunc(t.locks, func(l lock) bool { return !now.Before(l.expires) })
	return t.locks
}

// on returns the locks that overlap any of the scopes.
func (t *lockTable) on(scopes ...scope) (list []lock) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.current() {
		if slices.ContainsFunc(scopes, l.overlaps) {
			list = append(list, l)
		}
	}
	return list
}

// begin admits a change if it holds the locks that it touches. Of several shared locks, one is enough. The caller must call end.
func (t *lockTable) begin(c *change) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.current() {
		opens := func(own lock) bool { return c.holds(own) && c.touches(own) && own.overlaps(l.scope) }
		if c.touches(l) && !slices.ContainsFunc(t.locks, opens) { // an exclusive lock overlaps only itself
			return errLocked
		}
	}
	if slices.ContainsFunc(t.running, c.replacesSame) {
		return errLocked
	}
	t.running = append(t.running, c)
	return nil
}

func (t *lockTable) end(c *change) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = slices.DeleteFunc(t.running, func(other *change) bool { return other == c })
}

// grant adds the lock that the request c asks for.
func (t *lockTable) grant(c *change, l lock) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	held := 0
	for _, other := range t.current() {
		if other.overlaps(l.scope) && !(other.shared && l.shared) {
			return errLocked
		}
		if other.account == l.account {
			held++
		}
	}
	if slices.ContainsFunc(t.running, func(other *change) bool { return other != c && other.touches(l) }) {
		return errLocked
	}
	if held >= maxLocks {
		return statusError(http.StatusInsufficientStorage)
	}
	t.locks = append(t.locks, l)
	return nil
}

// refresh extends the lock that c holds on a path.
func (t *lockTable) refresh(c *change, path string, expires time.Time) (lock, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.IndexFunc(t.current(), func(l lock) bool { return l.covers(path) && c.holds(l) })
	if i < 0 {
		return lock{}, errPrecondition
	}
	t.locks[i].expires = expires
	return t.locks[i], nil
}

// release ends the lock with a token on a path.
func (t *lockTable) release(account objectstore.Account, path, token string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.IndexFunc(t.current(), func(l lock) bool { return l.covers(path) && l.token == token })
	switch {
	case i < 0:
		return statusError(http.StatusConflict)
	case t.locks[i].account != account:
		return statusError(http.StatusForbidden)
	}
	t.locks = slices.Delete(t.locks, i, i+1)
	return nil
}

// releaseBelow ends the locks of a file or folder that is gone.
func (t *lockTable) releaseBelow(path string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.locks = slices.DeleteFunc(t.locks, func(l lock) bool { return scope{path, true}.covers(l.path) })
}
