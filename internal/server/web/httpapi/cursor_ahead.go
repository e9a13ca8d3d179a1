package httpapi

import (
	"crypto/sha256"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A readAhead has the rows after a cursor, in JSON.
type readAhead struct {
	columns []string
	rows    []string
	ends    bool // the result has no rows after these

	pool   *fairshare.Pool
	client string
	held   int // bytes
	expiry *time.Timer
}

// add reports false if the client has used up its share of the memory.
func (a *readAhead) add(row string) bool {
	size := len(row) + aheadRowCost
	if a.held == 0 {
		size += aheadCost
	}
	if !a.pool.Hold(a.client, size) {
		return false
	}
	a.rows, a.held = append(a.rows, row), a.held+size
	return true
}

func (a *readAhead) release() { a.pool.Hold(a.client, -a.held) }

// aheadKey has all that decides the rows. A change of rights and an erasure each make a directory block, so rows from before them are not used.
type aheadKey struct {
	directory objectstore.Hash
	rules     objectstore.Hash // see gateway.Session.RulesAt
	account   objectstore.Account
	query     [sha256.Size]byte
	at        cursor
}

// aheadCache keeps rows until their page is requested, or for aheadLifetime.
type aheadCache struct {
	memory fairshare.Pool

	mu   sync.Mutex
	kept map[aheadKey]*readAhead
}

// take removes the rows after a cursor. It returns them if they make a page of n rows or the last page.
func (c *aheadCache) take(key aheadKey, n int) *readAhead {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.kept[key]
	if a == nil {
		return nil
	}
	delete(c.kept, key)
	if a.expiry.Stop(); len(a.rows) < n && !a.ends {
		a.release()
		return nil
	}
	return a
}

func (c *aheadCache) keep(key aheadKey, a *readAhead) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(a.rows) == 0 || c.kept[key] != nil {
		a.release()
		return
	}
	c.kept[key], a.expiry = a, time.AfterFunc(aheadLifetime, func() {
		if a := c.take(key, 0); a != nil {
			a.release()
		}
	})
}
