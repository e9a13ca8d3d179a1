package merge

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A clone shows its waiting transactions, which the producer has not accepted yet, in provisional blocks on top of the last real one. A new
// transaction must name what it relies on among them, such as the customer that an earlier one has inserted, see Guard.Prepare. This file
// keeps what that needs, so that the waiting transactions do not have to run again for each new one.

// A Backlog has what waiting transactions have done in provisional blocks. With it, a Guard on the last of these blocks prepares a new
// transaction as if all of them had run in its own session. It is not safe for concurrent use.
type Backlog struct {
	seen     uint64 // the number of the last real block
	ran      []ranTransaction
	inserted map[string]insertion // by state key
	missing  map[string]bool      // see noteFirstChanges
	work     *waitingWork         // nil until Prepare needs it
}

type ranTransaction struct {
	header  sqlcontract.Header
	changes []sqlcontract.RowChange
}

// NewBacklog returns an empty backlog on the real block with a number.
func NewBacklog(seen uint64) *Backlog {
	return &Backlog{seen: seen, inserted: map[string]insertion{}, missing: map[string]bool{}}
}

// Add appends the transactions of the next provisional block.
func (b *Backlog) Add(s *sqlcontract.Session) error {
	for i := range s.Len() {
		if err := b.AddTransaction(s.Transaction(i), s.Changes(i)); err != nil {
			return err
		}
	}
	return nil
}

// AddTransaction appends one transaction of a provisional block, with the rows that it has changed.
func (b *Backlog) AddTransaction(t sqlcontract.Transaction, changes []sqlcontract.RowChange) error {
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil {
		return err
	}
	list, err := insertionsOf(t, len(b.ran), changes)
	if err != nil {
		return err
	}

	for _, in := range list {
		b.inserted[string(in.row.Key)] = in
	}
	noteFirstChanges(b.missing, changes)
	b.ran = append(b.ran, ranTransaction{h, changes})
	if h.Kind == sqlcontract.KindDeploy { // the earlier changes must be read with the new tables
		b.work = nil
	}
	return nil
}

// workOf returns what the transactions of an account have done. s has the contracts after the backlog.
func (b *Backlog) workOf(s *sqlcontract.Session, account objectstore.Account) (*waitingWork, error) {
	w := b.work
	if w == nil || w.account != account {
		w = newWaitingWork(account)
	}

	b.work = nil // an error leaves it incomplete
	for _, t := range b.ran[w.read:] {
		if err := w.readNext(s, t); err != nil {
			return nil, err
		}
	}
	b.work = w
	return w, nil
}

// changesOf returns what the backlog has done to a row, or nil if it has neither inserted nor deleted it.
func (b *Backlog) changesOf(key string) *unseenChanges {
	wasMissing, isKnown := b.missing[key]
	if !isKnown {
		return nil
	}
	u := &unseenChanges{existed: !wasMissing}
	if in, isInserted := b.inserted[key]; isInserted {
		u.inserted = &in
	}
	return u
}

// Follow tells the guard that its block is on the provisional blocks of a backlog, which may be nil.
// New transactions then find their needs only there.
func (g *Guard) Follow(b *Backlog) { g.backlog = b }

// Seen returns the number of the last real block below the guard's.
func (g *Guard) Seen() (uint64, error) {
	if g.backlog != nil {
		return g.backlog.seen, nil
	}
	return g.past.History.Number(g.past.Target)
}

// hasWaitingInsertions reports whether the session or the backlog has inserted a numbered row.
func (g *Guard) hasWaitingInsertions() bool {
	return len(g.inserted) > 0 || g.backlog != nil && len(g.backlog.inserted) > 0
}

// waitingInsertion returns the last insertion of a numbered row in the session or the backlog.
func (g *Guard) waitingInsertion(key string) (in insertion, found bool, _ error) {
	if in, found = g.inserted[key]; !found && g.backlog != nil {
		in, found = g.backlog.inserted[key]
	}
	return in, found, nil
}
