package sqlcontract

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A role with MAY WRITE may not sign the patch of a revert, but it may sign the same change as row changes.

// undoesExtension is the key of the ids of Header.Undoes in Header.Extensions. It is odd, so programs that do not know it ignore it.
const undoesExtension = 15

// Undoes returns the ids that row changes revert, in the form of TakenBack. Row changes have them only if they revert a change of a column
// with MERGE RULE DELTA, which must not be subtracted twice. The result is nil for other transactions, and if the list is malformed.
//
// It is a claim of the signer, and decides no result.
func (h Header) Undoes() []objectstore.Hash {
	data := h.Extensions[undoesExtension]
	if data == nil || !h.HasRowChanges() {
		return nil
	}
	var ids []objectstore.Hash
	if wire.UnmarshalLimit(data, &ids, MaxPatch) != nil {
		return nil
	}
	return ids
}

// withUndone returns extensions with the ids of Header.Undoes added, if there are any.
func withUndone(e wire.Extensions, ids []objectstore.Hash) (wire.Extensions, error) {
	if len(ids) == 0 {
		return e, nil
	}
	with, err := e.With(undoesExtension, ids)
	if err != nil {
		return nil, fmt.Errorf("encoding the reverted transactions: %w", err)
	}
	return with, nil
}
