package request

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Step has the waiting transactions that one command has stored: a single one, a unit, or those of one KeepTogether.
type Step struct {
	ID           objectstore.Hash // of the last transaction
	Transactions []sqlcontract.Transaction
	IsUnit       bool
}

// WaitingSteps returns the transactions of Waiting in the same order, grouped into steps. If another request lies between the
// transactions of one KeepTogether, they form a step before it and a step after it.
func WaitingSteps(l *ledger.Ledger, branch objectstore.Hash) ([]Step, error) {
	queued, err := new(Queue).Read(l, branch)
	return queued.Steps, err
}

// stepNotes returns the notes of KeepTogether by the ids of their requests.
func stepNotes(l *ledger.Ledger) (map[string]string, error) {
	notes := map[string]string{}
	err := l.Store().Refs(refStep, func(name string, note []byte) error {
		notes[name[len(refStep):]] = string(note)
		return nil
	})
	return notes, err
}

// KeepTogether is KeepNew for single transactions, and notes in this replica that they are one step. They are no unit, so each runs or
// is refused by itself. Drop deletes the note of a transaction.
func KeepTogether(l *ledger.Ledger, b objectstore.Batch, list []Request) error {
	if slices.ContainsFunc(list, func(r Request) bool { return r.Kind != Transaction }) {
		return errors.New("only single transactions can be stored as one step")
	}
	if err := KeepNew(l, b, list); err != nil {
		return err
	}
	if len(list) < 2 {
		return nil
	}

	last := list[len(list)-1].ID()
	for _, r := range list {
		if err := b.SetRef(refStep+r.ID().String(), nil, last[:]); err != nil {
			return err
		}
	}
	return nil
}

// Replace is Drop for the old requests and KeepNew for the others, in one batch. An id may be in both lists. Its notes are then deleted, too.
func Replace(l *ledger.Ledger, b objectstore.Batch, old []objectstore.Hash, with []Request) error {
	replaced := map[objectstore.Hash][]byte{}
	for _, id := range old {
		data, err := l.Store().Ref(refRequest + id.String())
		if errors.Is(err, objectstore.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		replaced[id] = data
	}
	if more := len(with) - len(replaced); more > 0 {
		if err := new(Tally).checkRoom(l, more); err != nil {
			return err
		}
	}

	for _, r := range with {
		id := r.ID()
		if err := putOver(b, r, replaced[id]); err != nil {
			return err
		}
		delete(replaced, id)
	}
	for id, data := range replaced {
		if err := b.SetRef(refRequest+id.String(), data, nil); err != nil {
			return err
		}
	}
	return dropIn(l, b, notePlaces, old)
}
