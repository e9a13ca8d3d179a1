package repo

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// watched tells the store to note the heads of branches and of the directory outside its database,
// each with the number of its block. With this note, Open finds heads that another program has
// moved, and blocks that were lost.
func (r *Repository) watched(name string, head objectstore.Hash) (number uint64, ok bool) {
	if strings.HasPrefix(name, ledger.RefHeads) || name == dd.RefHead {
		r.changed.Send()
	}
	switch {
	case name == dd.RefHead && r.ledger.DD() != nil:
		b, _ := r.ledger.DD().Block(head) // the note is useful without the number, too
		return b.Number, true
	case strings.HasPrefix(name, ledger.RefHeads) && !head.IsZero():
		number, _ := r.ledger.History().Number(head)
		return number, true
	}
	return 0, name == dd.RefHead || strings.HasPrefix(name, ledger.RefHeads)
}

// openLost explains why a store with lost blocks did not open. It only reads.
func (r *Repository) openLost(open func(objectstore.Options) (*objectstore.DB, error)) error {
	db, err := open(objectstore.Options{Lost: true, ReadOnly: true})
	if err != nil {
		return err
	}
	return errors.Join(ledger.Lost(db), db.Close())
}

// note makes the store confirm the current heads.
func (r *Repository) note(b objectstore.Batch) error {
	set := func(name string, value []byte) error { return b.SetRef(name, value, value) }
	head, err := r.ledger.Store().Ref(dd.RefHead)
	if err != nil {
		return err
	}
	return errors.Join(set(dd.RefHead, head), r.ledger.Store().Refs(ledger.RefHeads, set))
}
