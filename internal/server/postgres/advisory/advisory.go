// Package advisory has PostgreSQL's advisory locks (https://www.postgresql.org/docs/15/explicit-locking.html#ADVISORY-LOCKS) for the sessions of one server.
package advisory

import (
	"context"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// maxHeld is how many locks a session holds, each as often as it has taken it.
const maxHeld = 10_000

// The errors of Acquire.
var (
	ErrDeadlock = pgvalue.Errorf("40P01", "deadlock detected")
	ErrTooMany  = pgvalue.Errorf("53200", "a session can hold at most %d advisory locks", maxHeld)
)

// Key names a lock.
type Key struct {
	Database string
	Number   int64
	Pair     bool // Number was given as two halves
}

// Lock is a way to hold a key.
type Lock struct {
	Key
	Shared      bool
	Transaction bool // Rewind releases it, and not Release
}

// Table has the locks of all sessions. The zero value is ready.
type Table struct {
	mu      sync.Mutex // also guards the fields of the holders
	held    map[Key]map[claim]int
	changed notify.Signal
}

type claim struct {
	holder *Holder
	shared bool
}

// Holder is a session. One goroutine calls its methods.
type Holder struct {
	table                *Table
	session, transaction []Lock
	wants                *Lock
}

// NewHolder returns a holder without locks.
func (t *Table) NewHolder() *Holder { return &Holder{table: t} }

// Acquire takes a lock. If others have it, it reports false, or else (wait) waits until they release it or ctx ends.
func (h *Holder) Acquire(ctx context.Context, l Lock, wait bool) (bool, error) {
	t := h.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(h.session)+len(h.transaction) == maxHeld {
		return false, ErrTooMany
	}
	h.wants = &l
	defer func() { h.wants = nil }()
	for len(h.blockers()) > 0 {
		if !wait || ctx.Err() != nil {
			return false, context.Cause(ctx)
		} else if h.waitsFor(h, map[*Holder]bool{}) {
			return false, ErrDeadlock
		}
		changed := t.changed.Next()
		t.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		t.mu.Lock()
	}
	if t.held == nil {
		t.held = map[Key]map[claim]int{}
	}
	if t.held[l.Key] == nil {
		t.held[l.Key] = map[claim]int{}
	}
	if t.held[l.Key][claim{h, l.Shared}]++; l.Transaction {
		h.transaction = append(h.transaction, l)
	} else {
		h.session = append(h.session, l)
	}
	return true, nil
}

// blockers returns those whose locks conflict with the one that h wants.
func (h *Holder) blockers() (list []*Holder) {
	if h.wants == nil {
		return nil
	}
	for c := range h.table.held[h.wants.Key] {
		if c.holder != h && !(c.shared && h.wants.Shared) {
			list = append(list, c.holder)
		}
	}
	return list
}

func (h *Holder) waitsFor(other *Holder, seen map[*Holder]bool) bool {
	seen[h] = true
	return slices.ContainsFunc(h.blockers(), func(b *Holder) bool { return b == other || !seen[b] && b.waitsFor(other, seen) })
}

// Release gives up a lock of the session once, and reports whether it was held.
func (h *Holder) Release(l Lock) bool {
	i := slices.Index(h.session, l)
	if i >= 0 {
		h.drop(&h.session, i, i+1)
	}
	return i >= 0
}

// ReleaseAll gives up all locks but those of the transaction.
func (h *Holder) ReleaseAll() { h.drop(&h.session, 0, len(h.session)) }

// Mark returns a point in the transaction for Rewind. Its beginning is 0.
func (h *Holder) Mark() int { return len(h.transaction) }

// Rewind gives up the locks that the transaction has taken since a mark.
func (h *Holder) Rewind(mark int) { h.drop(&h.transaction, mark, len(h.transaction)) }

func (h *Holder) drop(list *[]Lock, from, to int) {
	if from >= to {
		return
	}
	t := h.table
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range (*list)[from:to] {
		claims, c := t.held[l.Key], claim{h, l.Shared}
		if claims[c]--; claims[c] == 0 {
			delete(claims, c)
		}
		if len(claims) == 0 {
			delete(t.held, l.Key)
		}
	}
	*list = slices.Delete(*list, from, to)
	t.changed.Send()
}
