package request

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Queue follows the WaitingSteps of one branch. As long as requests are only added at its end, it reads only those. The zero value is ready,
// and safe for concurrent use.
type Queue struct {
	// OnlyOwn leaves out the requests that have come from a client or another replica. Those of dropped blocks stay, because this
	// replica has shown their rows as committed, and its own work may build on them. Set it before the first Read.
	OnlyOwn bool

	mu      sync.Mutex
	cursor  objectstore.RefCursor
	now     Queued
	known   map[string]*waiting // the requests of the steps, by ref
	last    *waiting
	isTimed bool // a request has to be checked each time
}

// Queued is the content of a Queue at one moment. The caller must not change its steps.
type Queued struct {
	Head      objectstore.Hash // of the branch
	Directory objectstore.Hash // the head of the directory
	Steps     []Step
	Newest    int64 // when the last request was created, in ms since 1970
	Expiry    int64 // the earliest one
	// Version increases with each change of the head, the directory or the steps, except for new steps at the end.
	Version int
}

// Transactions returns the transactions of all steps in order.
func (q Queued) Transactions() []sqlcontract.Transaction { return transactionsOf(q.Steps) }

// Read returns the steps that wait now.
func (q *Queue) Read(l *ledger.Ledger, on branch.ID) (Queued, error) {
	if err := l.CheckUnrestricted("read the calls that wait"); err != nil {
		return Queued{}, err
	}
	q.mu.Lock()
	defer q.mu.Unlock()

	changed, next, isComplete := l.Store().ChangedRefs(q.cursor)
	q.cursor = objectstore.RefCursor{} // after an error, all is read again
	state, err := l.DD().Head()
	if err != nil {
		return Queued{}, err
	}
	head, err := branch.Head(l.Store(), on)
	if err != nil {
		return Queued{}, err
	}
	if q.now.Directory != state.Block().ID || q.now.Head != head {
		q.now, isComplete = Queued{Head: head, Directory: state.Block().ID, Version: q.now.Version + 1}, false
	}

	isCurrent := false
	if isComplete && !q.isTimed {
		if isCurrent, err = q.readNew(l, state, on, changed); err != nil {
			return Queued{}, err
		}
	}
	if !isCurrent {
		if err := q.readAll(l, on); err != nil {
			return Queued{}, err
		}
	}
	q.cursor = next
	return q.now, nil
}

// readNew appends the new requests among some changed refs. It returns false if the steps have changed in another way.
func (q *Queue) readNew(l *ledger.Ledger, state dd.State, on branch.ID, changed []string) (isCurrent bool, err error) {
	var added []*waiting
	for _, name := range requestRefsAmong(changed) {
		w, err := readWaitingRef(l, state, on, name)
		if err != nil {
			return false, err
		}
		isLeftOut, err := q.leavesOut(l, w)
		if err != nil {
			return false, err
		}
		if isLeftOut {
			w = nil
		}
		if known := q.known[name]; known != nil {
			if w == nil || !bytes.Equal(w.stored, known.stored) || w.note != known.note {
				return false, nil
			}
		} else if w != nil {
			added = append(added, w)
		}
	}
	if len(added) == 0 {
		return true, nil
	}

	slices.SortStableFunc(added, compareWaiting)
	if q.last != nil && (compareWaiting(q.last, added[0]) >= 0 || added[0].continues(q.last)) {
		return false, nil
	}
	q.add(added)
	return true, nil
}

// leavesOut reports whether OnlyOwn excludes a request, which may be nil.
func (q *Queue) leavesOut(l *ledger.Ledger, w *waiting) (bool, error) {
	if !q.OnlyOwn || w == nil {
		return false, nil
	}
	from, err := l.Store().Ref(refRelayed + w.ID.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return string(from) == fromElsewhere, err
}

// requestRefsAmong returns the refs of the requests that have changed, or whose notes of KeepTogether have, in order.
func requestRefsAmong(changed []string) (names []string) {
	for _, name := range changed {
		if id, isNote := strings.CutPrefix(name, refStep); isNote {
			name = refRequest + id
		}
		if strings.HasPrefix(name, refRequest) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// readWaitingRef is readWaiting for the name of a ref, which may be absent. The result has its note.
func readWaitingRef(l *ledger.Ledger, state dd.State, on branch.ID, name string) (*waiting, error) {
	data, err := l.Store().Ref(name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	w, err := readWaiting(l, state, on, data)
	if err != nil || w == nil {
		return nil, err
	}

	note, err := l.Store().Ref(refStep + w.ID.String())
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, err
	}
	w.note = string(note)
	return w, nil
}

// readAll replaces the steps by the stored ones.
func (q *Queue) readAll(l *ledger.Ledger, on branch.ID) error {
	all, err := new(Backlog).list(l, on, objectstore.Hash{})
	if err != nil {
		return err
	}
	notes, err := stepNotes(l)
	if err != nil {
		return err
	}
	var included []*waiting
	for _, w := range all {
		isLeftOut, err := q.leavesOut(l, w)
		if err != nil {
			return err
		}
		if !isLeftOut {
			w.note = notes[w.ID.String()]
			included = append(included, w)
		}
	}

	old := q.now.Steps
	q.now.Steps, q.known, q.last, q.isTimed = nil, map[string]*waiting{}, nil, false
	q.add(included)
	hasGrown := len(old) <= len(q.now.Steps) && slices.EqualFunc(old, q.now.Steps[:len(old)], isSameStep)
	if !hasGrown {
		q.now.Version++
	}
	return nil
}

func isSameStep(a, b Step) bool {
	return a.ID == b.ID && slices.EqualFunc(a.Transactions, b.Transactions, isSameTransaction)
}

func isSameTransaction(a, b sqlcontract.Transaction) bool { return bytes.Equal(a.Data, b.Data) }

// add appends requests, of which the first one begins a step.
func (q *Queue) add(list []*waiting) {
	for _, w := range list {
		if q.last != nil && w.continues(q.last) {
			step := &q.now.Steps[len(q.now.Steps)-1]
			step.ID, step.Transactions = w.ID, append(step.Transactions, w.Transactions...)
		} else {
			q.now.Steps = append(q.now.Steps, w.Step)
		}
		if q.last == nil || w.expiry < q.now.Expiry {
			q.now.Expiry = w.expiry
		}
		q.known[refRequest+w.ID.String()], q.last, q.now.Newest = w, w, w.created
		q.isTimed = q.isTimed || w.stored == nil
	}
}
