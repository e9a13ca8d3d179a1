package objectstore

import "slices"

// maxLoggedRefs limits the changes of refs that a store remembers.
const maxLoggedRefs = 4096

// A refLog has the names of the refs that the latest batches have set. It is guarded by smallValues.mu.
type refLog struct {
	dropped int // the number of earlier changes
	names   []string
}

func (l *refLog) add(set []smallValue) {
	for _, v := range set {
		if v.key[0] == spaceRef {
			l.names = append(l.names, v.key[1:])
		}
	}
	if len(l.names) > maxLoggedRefs {
		old := len(l.names) - maxLoggedRefs/2
		l.dropped, l.names = l.dropped+old, slices.Clone(l.names[old:])
	}
}

// A RefCursor is a position in the changes of the refs of one open store. The zero value is before all that the store remembers.
type RefCursor struct {
	db   *DB
	next int
}

// ChangedRefs returns the names of the refs that committed batches have set or deleted since a cursor, and the cursor after them. A name
// may appear several times. If isComplete is false, any ref may have changed. The caller must not change the list.
func (db *DB) ChangedRefs(since RefCursor) (names []string, next RefCursor, isComplete bool) {
	db.small.mu.Lock()
	defer db.small.mu.Unlock()

	log := &db.small.log
	next = RefCursor{db, log.dropped + len(log.names)}
	if since.db != db || db.over != nil || since.next < log.dropped {
		return nil, next, false
	}
	return slices.Clip(log.names[since.next-log.dropped:]), next, true
}
