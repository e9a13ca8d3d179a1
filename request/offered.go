package request

import (
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// An offered request may have reached its producer, although no server is known to keep it. It has left in a file, the answer to its push
// has not arrived, or the place where it waited has lost it.

// NoteOffered notes that a stored request is about to leave this replica. It skips a relayed one, which nobody can undo here.
func NoteOffered(l *ledger.Ledger, b objectstore.Batch, id objectstore.Hash) error {
	isStored, _, err := Has(l, id)
	if err != nil || !isStored {
		return err
	}
	isRelayed, err := Relayed(l, id)
	if err != nil || isRelayed {
		return err
	}
	return objectstore.ReplaceRef(b, l.Store(), refOffered+id.String(), []byte{1})
}

// ForgetOffered notes that the recipient of some requests has said whether it keeps them.
func ForgetOffered(l *ledger.Ledger, b objectstore.Batch, ids ...objectstore.Hash) error {
	return dropIn(l, b, []string{refOffered}, ids)
}

// Offered tells whether a stored request is offered.
func Offered(l *ledger.Ledger, id objectstore.Hash) (bool, error) {
	return objectstore.Exists(l.Store().Ref(refOffered + id.String()))
}

// NoteLost notes that some requests no longer wait where they were sent. It skips those that this replica has not stored as sent.
func NoteLost(l *ledger.Ledger, b objectstore.Batch, ids []objectstore.Hash) error {
	for _, id := range ids {
		isSent, err := Sent(l, id)
		if err != nil {
			return err
		}
		if !isSent {
			continue
		}
		if err := ForgetSent(l, b, id); err != nil {
			return err
		}
		if err := NoteOffered(l, b, id); err != nil {
			return err
		}
	}
	return nil
}
