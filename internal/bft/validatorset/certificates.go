package validatorset

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// keepEvery is the interval, in blocks, at which old certificates are kept, so that the proof of an old block needs few headers.
const keepEvery = 16

func refKept(id branch.ID, number uint64) string {
	return fmt.Sprintf("%s%s/%d", refFinal, id, number/keepEvery)
}

// keep stores a superseded certificate if it is the first in its interval of keepEvery blocks.
func keep(l *ledger.Ledger, b objectstore.Batch, id branch.ID, data []byte) error {
	x, err := Decode(data)
	if err != nil {
		return nil //nolint:nilerr // a damaged certificate is simply replaced
	}
	number, err := l.History().Number(objectstore.Hash(x.Block))
	if err != nil {
		return err
	}
	name := refKept(id, number)
	if _, err = l.Store().Ref(name); errors.Is(err, objectstore.ErrNotFound) {
		return b.SetRef(name, nil, data)
	}
	return err
}

// Above returns a certificate that covers a block of a branch: the next kept certificate at or after it, or else the newest.
func Above(l *ledger.Ledger, id branch.ID, block objectstore.Hash) ([]byte, error) {
	number, err := l.History().Number(block)
	if err != nil {
		return nil, err
	}
	newest, err := Certificate(l, id)
	if err != nil {
		return nil, err
	}
	head, err := Decode(newest)
	if err != nil {
		return nil, err
	}
	last, err := l.History().Number(objectstore.Hash(head.Block))
	if err != nil {
		return nil, err
	}
	for n := number; n < last; n += keepEvery {
		data, err := l.Store().Ref(refKept(id, n))
		if errors.Is(err, objectstore.ErrNotFound) {
			continue // a copy has only the certificates of the heads that it fetched
		}
		if err != nil {
			return nil, err
		}
		x, err := Decode(data)
		if err != nil {
			return nil, err
		}
		if at, err := l.History().OnLine(block, objectstore.Hash(x.Block)); err != nil || at {
			return data, err
		}
	}
	return newest, nil
}

// Signed returns the producers that have signed the certificate of b, the head of a branch with several
// producers. It fails with AG0556 if they are not a quorum.
func Signed(l *ledger.Ledger, b branch.Block) ([]objectstore.Account, error) {
	data, err := Certificate(l, b.Branch)
	if err != nil {
		return nil, err
	}
	x, err := Decode(data)
	if err != nil {
		return nil, err
	}
	if later, err := ledger.OnLine(l.History(), b.ID, objectstore.Hash(x.Block)); err != nil {
		return nil, err
	} else if later { // perhaps the head has just moved
		if b, err = l.History().Read(objectstore.Hash(x.Block)); err != nil {
			return nil, err
		}
	}
	by, err := For(l, b)
	if err != nil {
		return nil, err
	}
	return by.Signers(x), by.Certify(b.ID, x)
}

// Final reports whether a quorum has signed a block of a branch, or a later one on its line. Then nothing replaces it.
func Final(l *ledger.Ledger, id branch.ID, block objectstore.Hash) (bool, error) {
	data, err := Certificate(l, id)
	if err != nil || data == nil {
		return false, err
	}
	x, err := Decode(data)
	if err != nil {
		return false, err
	}
	return ledger.OnLine(l.History(), block, objectstore.Hash(x.Block))
}

// Certified is Final for a ledger that nobody has verified: it checks the certificate, too. Any error means no.
func Certified(l *ledger.Ledger, id branch.ID, block objectstore.Hash) bool {
	data, _ := Certificate(l, id)
	x, err := Decode(data)
	if err != nil {
		return false
	}
	b, err := l.History().Read(objectstore.Hash(x.Block))
	if err != nil || !b.Together(id) {
		return false
	}
	if _, err := Signed(l, b); err != nil {
		return false
	}
	final, err := Final(l, id, block)
	return final && err == nil
}

// CheckFinal returns AG0736 if several producers have made a block, and it can still be replaced.
func CheckFinal(l *ledger.Ledger, b branch.Block) error {
	if b.Round == 0 || b.Ledger != l.ID() {
		return nil
	}
	if final, err := Final(l, b.Branch, b.ID); err != nil || final {
		return err
	}
	return fault.New(fault.NotFinal, "Name a block that is final. The head of a branch always is.", "block %s is not final: no quorum of its producers has signed it", b.ID.Short())
}

// CheckMerge calls CheckFinal for each block that a merge of source into target would bring.
func CheckMerge(l *ledger.Ledger, source, target objectstore.Hash) error {
	blocks, err := l.History().Only(source, target)
	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err == nil {
			err = CheckFinal(l, b)
		}
		if err != nil {
			return err
		}
	}
	return err
}
