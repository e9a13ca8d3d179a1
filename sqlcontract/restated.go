package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// originalExtension is the key of an Original in Header.Extensions. It is odd, so programs that do not know it ignore it.
const originalExtension = 11

// Original names the transaction that another one restates. A merge restates an edit whose replay would lose data: it records the
// original as excluded, and the merging account signs the merged change in its place.
//
// It is a claim of the signer, and decides no result. Look the transaction up before you name its account as an author.
type Original struct {
	_           struct{} `cbor:",toarray"`
	Transaction objectstore.Hash
	Account     objectstore.Account // who signed the original
	Created     int64               // of the original, in ms since 1970
}

// Restates returns the transaction that this one restates. ok is false if there is none, or if the claim is malformed.
func (h Header) Restates() (original Original, ok bool) {
	data := h.Extensions[originalExtension]
	if data == nil || wire.Unmarshal(data, &original) != nil {
		return Original{}, false
	}
	return original, true
}

// Restatements calls fn for each transaction recorded so far that restates another one.
func (s *Session) Restatements(fn func(tx, original objectstore.Hash) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.done {
		original, restates := r.tx.header.Restates()
		if !restates {
			continue
		}
		if err := fn(r.tx.id, original.Transaction); err != nil {
			return err
		}
	}
	return nil
}

// withOriginal returns extensions with an original added, unless that is nil.
func withOriginal(e wire.Extensions, original *Original) (wire.Extensions, error) {
	if original == nil {
		return e, nil
	}
	return e.With(originalExtension, original)
}
