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

// DeletedRows tells which insertions bring back deleted rows.
type DeletedRows interface {
	// BlockWith returns a block with the row that an insertion under a key brings back. It returns zero for a new row.
	BlockWith(key []byte) (object.Hash, error)
}

// ReturnsIn makes the claim of returned rows for some encoded row changes.
func ReturnsIn(rows []byte, deleted DeletedRows) (returns []Return, err error) {
	changes, err := rowset.Changes(rows)
	if err != nil {
		return nil, err
	}
	for i, c := range changes {
		if len(c.Old) > 0 {
			continue
		}
		block, err := deleted.BlockWith(c.Key)
		if err != nil {
			return nil, err
		}
		if !block.IsZero() {
			returns = append(returns, Return{Position: uint32(i + 1), Block: block})
		}
	}
	return returns, nil
}
