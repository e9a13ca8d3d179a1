package pgschema

import (
	"cmp"
	"context"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// position is the state of a sequence.
type position struct {
	last   int64
	called bool // last was given out
}

// positionColumns are those of a sequence's table. It has no row while the sequence is at its start.
const positionColumns = "(id INTEGER PRIMARY KEY, last_value INTEGER NOT NULL, is_called INTEGER NOT NULL)"

// after returns the position of a sequence after one more value.
func (q *Sequence) after(at position) (position, error) {
	next := at.last + q.Increment
	switch overflows := next < at.last != (q.Increment < 0); {
	case !at.called:
		next = at.last
	case !overflows && q.Min <= next && next <= q.Max:
	case !q.Cycle:
		return at, q.exhausted()
	case q.Increment > 0:
		next = q.Min
	default:
		next = q.Max
	}
	return position{next, true}, nil
}

func (q *Sequence) exhausted() error {
	return pgvalue.Errorf("2200H", "nextval: reached the last value of sequence %q", q.Name)
}

// Counters has the positions of the sequences that are tables. They are kept outside of transactions, so that neither a concurrent one nor a rollback repeats a
// value. A transaction that moves a sequence also writes its row, from which another server continues. The zero value is ready for use.
type Counters struct {
	mu       sync.Mutex // guards the map and its counters
	counters map[counterKey]*counter
}

type counterKey struct {
	branch        objectstore.Hash
	schema, table string
}

type counter struct {
	at     position
	stored position // at the head of the branch, when it was last read
}

// maxCounters bounds the memory of Counters.
const maxCounters = 1 << 20

// counterOf returns the counter of a sequence, which has caught up with what merges and other servers have stored.
func counterOf(h Host, q *Sequence) (*counter, error) {
	r, revision, _ := h.Branch()
	stored, err := committedPosition(r, revision, q)
	if err != nil {
		return nil, err
	}
	record, noBranch := r.Ledger().Record(revision)
	if noBranch != nil {
		return &counter{stored, stored}, nil
	}
	all, key := h.Counters(), counterKey{record.ID, q.schema, q.row.StoredAs()}
	all.mu.Lock()
	defer all.mu.Unlock()
	c := all.counters[key]
	if c == nil {
		if all.counters == nil || len(all.counters) >= maxCounters {
			all.counters = map[counterKey]*counter{}
		}
		c = &counter{stored, stored}
		all.counters[key] = c
	}
	if ahead := cmp.Compare(stored.last, c.at.last) * cmp.Compare(q.Increment, 0); stored != c.stored && (ahead > 0 || ahead == 0 && stored.called) {
		c.at = stored
	}
	c.stored = stored
	return c, nil
}

// committedPosition returns the position of a sequence without what open transactions have drawn from a counter.
func committedPosition(r *repo.Repository, revision string, q *Sequence) (position, error) {
	if q.keys != nil {
		key, err := r.NextKey(revision, *q.keys)
		if key.Called {
			return position{key.Next - 1, true}, err
		}
		return position{last: key.Next}, err
	}

	access, err := r.Ledger().Access()
	if err != nil {
		return position{}, err
	}
	if access.Hides(q.schema, q.row) { // all sessions share the counter
		return position{}, access.Refuse("use the sequences of " + q.schema)
	}
	return storedPosition(r, revision, q)
}

// storedPosition reads the committed row of a sequence.
func storedPosition(r *repo.Repository, revision string, q *Sequence) (position, error) {
	at := position{last: q.Start}
	s, err := schemaAt(r, revision, q.schema)
	if err != nil || s == nil {
		return at, err
	}
	committed := slicesx.Find(s.Sequences, func(x *Sequence) bool { return x.row != nil && x.row.StoredAs() == q.row.StoredAs() })
	if committed == nil {
		return at, nil
	}
	rows, err := r.Query(context.Background(), revision, "SELECT last_value, is_called FROM "+qualified(q.schema, committed.row.Name)+" WHERE id = 1")
	if err != nil {
		return at, err
	} else if rows.Next() {
		at.last, _ = rows.Values()[0].(int64)
		at.called = rows.Values()[1] != int64(0)
	}
	return at, cmp.Or(rows.Err(), rows.Close())
}

// locked runs a function that uses counters.
func (all *Counters) locked(fn func()) {
	all.mu.Lock()
	defer all.mu.Unlock()
	fn()
}

// store writes the row of a sequence. With onward it stays if a concurrent transaction has come further.
func store(h Host, q *Sequence, at position, onward bool) error {
	last, called := "?1", int64(0)
	if onward && !q.Cycle {
		if last = "max(last_value, ?1)"; q.Increment < 0 {
			last = "min(last_value, ?1)"
		}
	}
	if at.called {
		called = 1
	}

	table := qualified(q.schema, q.row.Name)
	write := func() error {
		_, _, err := h.Run("INSERT INTO "+table+" VALUES (1, ?1, ?2) ON CONFLICT (id) DO UPDATE SET last_value = "+last+", is_called = ?2", at.last, called)
		return err
	}
	if onward { // or each transaction that draws a value would wait for the end of the one before it
		return h.Postpone(table, write)
	}
	if err := h.Postpone(table, nil); err != nil {
		return err
	}
	return write()
}

func keyCounter(h Host, q *Sequence) (repo.KeyCounter, error) {
	r, revision, account := h.Branch()
	return r.KeyCounter(revision, account, *q.keys)
}

func positionOf(h Host, q *Sequence) (at position, err error) {
	if q.keys != nil {
		r, revision, _ := h.Branch()
		return committedPosition(r, revision, q)
	}
	c, err := counterOf(h, q)
	if err != nil {
		return at, err
	}
	h.Counters().locked(func() { at = c.at })
	return at, nil
}

// mayMove checks the right to a sequence. No transaction does, because counters are outside of them.
func mayMove(h Host, q *Sequence) error {
	r, revision, account := h.Branch()
	return cmp.Or(h.MayWrite(q.schema), r.MayWriteRows(revision, account, q.schema))
}

// move sets the position of a sequence, but does not store it.
func move(h Host, q *Sequence, to position, isNew bool) (undo func(), err error) {
	if q.keys != nil {
		return moveKeys(h, q, to, isNew)
	}
	c, err := counterOf(h, q)
	if err != nil {
		return nil, err
	}
	swap := func() { h.Counters().locked(func() { c.at, to = to, c.at }) }
	swap()
	return swap, nil
}

func moveKeys(h Host, q *Sequence, to position, isNew bool) (undo func(), err error) {
	next := to.last
	if to.called {
		next++
	}
	if next < q.keys.Start || to.last > q.keys.Max {
		return nil, pgvalue.Unsupported("a generated key outside of %d to %d", q.keys.Start, q.keys.Max)
	}
	keys, err := keyCounter(h, q)
	if err != nil {
		return nil, err
	}
	undo, ok, err := keys.Set(repo.KeyPosition{Next: next, Called: to.called}, isNew)
	if ok || err != nil {
		return undo, err
	} else if !isNew {
		staysInRange(h, q)
	}
	return func() {}, nil
}
