package objectstore

import (
	"slices"
	"strings"
)

const (
	maxListings     = 100     // prefixes in memory
	maxListingBytes = 1 << 19 // of the keys and values of one prefix
	maxUnread       = 32      // updates after which a listing that nobody reads is dropped, so that writes stop paying for it
)

// A listing has all refs with some prefix, in order. It spares Pebble a scan, which steps over every ref that was deleted lately. Its refs are
// not modified once it is cached.
type listing struct {
	refs   []smallValue
	bytes  int
	unread int // updates since the last scan; guarded by smallValues.mu
}

// add appends a ref. A listing that has grown too large only counts it.
func (l *listing) add(ref smallValue) {
	if l.bytes += len(ref.key) + len(ref.value); l.fits() {
		l.refs = append(l.refs, ref)
	}
}

func (l *listing) fits() bool { return l.bytes <= maxListingBytes }

// with returns the listing after some changes, which it sorts. The last change of a key counts.
func (l *listing) with(changes []smallValue) *listing {
	slices.SortStableFunc(changes, func(a, b smallValue) int { return strings.Compare(a.key, b.key) })
	next, old := &listing{refs: make([]smallValue, 0, len(l.refs)+len(changes)), unread: l.unread + 1}, l.refs
	for i, change := range changes {
		for ; len(old) > 0 && old[0].key <= change.key; old = old[1:] {
			if old[0].key != change.key {
				next.add(old[0])
			}
		}
		if last := i+1 == len(changes) || changes[i+1].key != change.key; last && change.value != nil {
			next.add(change)
		}
	}
	for _, ref := range old {
		next.add(ref)
	}
	return next
}

// refsWithPrefix selects the values that belong into the listing of a prefix.
func refsWithPrefix(values []smallValue, prefix string) (refs []smallValue) {
	for _, v := range values {
		if v.key[0] == spaceRef && strings.HasPrefix(v.key[1:], prefix) {
			refs = append(refs, v)
		}
	}
	return refs
}
