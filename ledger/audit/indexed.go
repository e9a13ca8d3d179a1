package audit

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// indexed takes the index entries of a block and compares them with the stored ones. No signature covers the index, and queries
// of the history trust it.
type indexed struct {
	objectstore.Batch // nil: only SetIndex is called
	db                *objectstore.DB
	of                objectstore.Hash
}

// SetIndex implements objectstore.Batch.
func (i indexed) SetIndex(key, value []byte) error {
	is, err := i.db.Index(key)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	if err == nil && bytes.Equal(is, value) {
		return nil
	}
	return fault.Mark(fmt.Errorf("the index of this replica lacks entries for block %s, so history queries can be incomplete. The blocks themselves are valid", i.of.Short()),
		fault.Damaged, "Make a clone, which builds a new index: aergo clone . ../COPY")
}
