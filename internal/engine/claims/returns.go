package claims

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// A Return says that an insertion brings back a deleted row.
type Return struct {
	_        struct{}    `cbor:",toarray"`
	Position uint32      // of the insertion, counted as in a Row
	Block    object.Hash // has the row under the same key
}

// ReturnsOf reads only the claim of returned rows.
func ReturnsOf(e wire.Extensions) []Return { return read[[]Return](e, returnsKey) }

// ReturnsIn makes that claim for some encoded row changes. returnsFrom gets the key of each inserted row, and gives zero for a new one.
func ReturnsIn(rows []byte, returnsFrom func(key []byte) (object.Hash, error)) (returns []Return, err error) {
	changes, err := rowset.Changes(rows)
	if err != nil {
		return nil, err
	}
	for i, c := range changes {
		if len(c.Old) > 0 {
			continue
		}
		block, err := returnsFrom(c.Key)
		if err != nil {
			return nil, err
		}
		if !block.IsZero() {
			returns = append(returns, Return{Position: uint32(i + 1), Block: block})
		}
	}
	return returns, nil
}
