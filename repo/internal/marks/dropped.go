package marks

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// refDropped, with the id of a branch, is the ref of its DroppedHead.
const refDropped = "dropped-head/"

// DroppedHead marks the work that waited when a branch last gave up its history for another one. That work names the block on which it was
// made only by a number, which means another block now.
type DroppedHead struct {
	Head    objectstore.Hash   `cbor:"1,keyasint"`
	Waiting []objectstore.Hash `cbor:"2,keyasint"` // the ids of the steps
}

// DroppedHeadOf returns the mark of a branch, which is zero if there is none.
func DroppedHeadOf(store *objectstore.DB, branch objectstore.Hash) (mark DroppedHead, err error) {
	data, err := store.Ref(refDropped + branch.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return mark, nil
	}
	if err != nil {
		return mark, err
	}
	return mark, wire.Unmarshal(data, &mark)
}

// SetDroppedHead replaces the mark of a branch.
func SetDroppedHead(b objectstore.Batch, store *objectstore.DB, branch objectstore.Hash, mark DroppedHead) error {
	data, err := wire.Marshal(mark)
	if err != nil {
		return err
	}
	return objectstore.ReplaceRef(b, store, refDropped+branch.String(), data)
}
