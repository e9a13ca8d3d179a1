package request

import (
	"bytes"
	"cmp"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Waiting returns the stored transactions for a branch that can run, the oldest first. The members of a unit
// follow each other, at the place of the oldest one. Waiting does not verify signatures, so that the caller can verify many
// transactions together.
func Waiting(l *ledger.Ledger, branch objectstore.Hash) (list []sqlcontract.Transaction, err error) {
	steps, err := WaitingSteps(l, branch)
	return transactionsOf(steps), err
}

func transactionsOf(steps []Step) (list []sqlcontract.Transaction) {
	list = slices.Grow(list, len(steps))
	for _, s := range steps {
		list = append(list, s.Transactions...)
	}
	return list
}

// A Backlog lists the waiting transactions of one branch repeatedly. It checks a request again only if its bytes, the directory or
// the head have changed. The zero value is ready, and safe for concurrent use.
type Backlog struct {
	mu              sync.Mutex
	directory, head objectstore.Hash
	known           map[string]*waiting // of the last list, by ref
}

type waiting struct {
	Step
	created int64
	expiry  int64
	salt    objectstore.Hash
	stored  []byte // nil if the request has to be checked each time
	note    string // of KeepTogether; only a Queue sets it
}

// continues reports whether a request belongs to the step of the one before it.
func (w *waiting) continues(previous *waiting) bool { return w.note != "" && w.note == previous.note }

func compareWaiting(a, b *waiting) int { return compareAge(a.created, b.created, a.salt, b.salt) }

// Advance notes that the head has moved, and that the requests which ran in the new blocks are deleted. So the others still wait.
func (b *Backlog) Advance(from, to objectstore.Hash) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.head == from {
		b.head = to
	}
}

// Requests is like the function Waiting, with a step for each request: a single transaction or a unit. head is the present head of the
// branch. The caller must not change the transactions.
func (b *Backlog) Requests(l *ledger.Ledger, branch, head objectstore.Hash) (list []Step, err error) {
	found, err := b.list(l, branch, head)
	list = slices.Grow(list, len(found))
	for _, w := range found {
		list = append(list, w.Step)
	}
	return list, err
}

// list returns the waiting requests, the oldest first.
func (b *Backlog) list(l *ledger.Ledger, branch, head objectstore.Hash) ([]*waiting, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	known := b.known
	if b.directory != state.Block().ID || b.head != head {
		known = nil
	}
	b.directory, b.head, b.known = state.Block().ID, head, make(map[string]*waiting, len(known))
	var found []*waiting // by id
	err = l.Store().Refs(refRequest, func(name string, data []byte) (err error) {
		w := known[name]
		if w == nil || !bytes.Equal(w.stored, data) {
			w, err = readWaiting(l, state, branch, data)
		}
		if w != nil {
			b.known[name], found = w, append(found, w)
		}
		return err
	})
	slices.SortStableFunc(found, compareWaiting)
	return found, err
}

// compareAge orders two transactions by their creation, the older one first. Within a millisecond, salts increase.
func compareAge(createdA, createdB int64, saltA, saltB objectstore.Hash) int {
	return cmp.Or(cmp.Compare(createdA, createdB), bytes.Compare(saltA[:], saltB[:]))
}

// readWaiting returns nil unless a stored request is a transaction or a unit that can run on a branch.
func readWaiting(l *ledger.Ledger, state dd.State, branch objectstore.Hash, data []byte) (*waiting, error) {
	r, err := Parse(data)
	if err != nil {
		return nil, err
	}
	if r.Kind == Unit {
		return readWaitingUnit(l, state, branch, r, data)
	}
	if r.Kind != Transaction {
		return nil, nil
	}
	t, quick, err := r.Quick(state)
	if fault.Is(err, fault.KeyRotated) { // the account has changed its keys; this must not block other calls
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	h, err := sqlcontract.DecodeHeader(r.Data) // t is empty unless the request is quick
	if err != nil || !bytes.Equal(h.Branch, branch[:]) {
		return nil, err
	}
	if !quick {
		st, err := Look(l, r)
		if err != nil || !st.Ready {
			return nil, err
		}
		return &waiting{Step: stepOf(st.Transaction()), created: h.Created, expiry: h.Expiry, salt: h.Salt}, nil
	}
	if ran, err := l.Ran(t.ID(), branch); err != nil || ran {
		return nil, err
	}
	return &waiting{Step: stepOf(t), created: h.Created, expiry: h.Expiry, salt: h.Salt, stored: data}, nil
}

func stepOf(t sqlcontract.Transaction) Step {
	return Step{ID: t.ID(), Transactions: []sqlcontract.Transaction{t}}
}

// readWaitingUnit is readWaiting for a unit, whose stored form is data.
func readWaitingUnit(l *ledger.Ledger, state dd.State, branch objectstore.Hash, r Request, data []byte) (*waiting, error) {
	_, on, _, err := r.sender()
	if err != nil || on != branch {
		return nil, err
	}
	step := Step{ID: r.ID(), Transactions: r.Members(), IsUnit: true}
	if ran, err := l.Ran(step.ID, branch); err != nil || ran {
		return nil, err
	}

	unit, err := summarize(step.Transactions)
	if err != nil {
		return nil, err
	}
	for account, signedWith := range unit.keysOf {
		by, err := state.By(account)
		if err != nil || by != signedWith { // the account has changed its keys; this must not block other calls
			return nil, err
		}
	}
	return &waiting{Step: step, created: unit.oldest.Created, expiry: unit.expiry, salt: unit.oldest.Salt, stored: data}, nil
}
