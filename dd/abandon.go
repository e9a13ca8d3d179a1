package dd

import (
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Abandon makes a stored block the head, although the present chain may be better. It also forgets the head statements of some branches,
// and the evidence about them. It is for a replica whose user has accepted that the producer has lost blocks and continues without them.
func (d *Directory) Abandon(b object.Batch, newHead object.Hash, branches []object.Hash) error {
	if _, err := d.At(newHead); err != nil {
		return err
	}
	if err := object.ReplaceRef(b, d.refs, RefHead, newHead[:]); err != nil {
		return err
	}

	forget := func(name string, value []byte) error { return b.SetRef(name, value, nil) }
	for _, id := range branches {
		for _, prefix := range []string{refStatement, refStated, refEvidence} {
			if err := d.refs.Refs(prefix+id.String(), forget); err != nil {
				return err
			}
		}
	}
	return nil
}
