package request

import (
	"bytes"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// NoteTried notes that the author of a stored edit counts on it, because it has succeeded here on a head.
func NoteTried(l *ledger.Ledger, b objectstore.Batch, id, head objectstore.Hash) error {
	return objectstore.ReplaceRef(b, l.Store(), refTried+id.String(), head[:])
}

// Tried reports whether [NoteTried] has noted a stored request.
func Tried(l *ledger.Ledger, id objectstore.Hash) (bool, error) {
	return objectstore.Exists(l.Store().Ref(refTried + id.String()))
}

// Overtaken reports whether a block records an edit of [NoteTried] as failed, after other transactions have run since its head. That is no
// verdict on the edit, so it stays stored until its author's next push signs it again. An edit with an idempotency key has only one result.
func Overtaken(l *ledger.Ledger, st Status) (bool, error) {
	if !st.Ran() || st.Request.Kind != Transaction || st.header.Keyed {
		return false, nil
	}
	tried, err := l.Store().Ref(refTried + st.ID.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	head, err := branch.Head(l.Store(), st.Request.BranchID())
	if err != nil {
		return false, err
	}
	found, err := l.FindOn(head, st.ID, 0)
	if err != nil {
		return false, err
	}
	wasFirst := found.At.Position == 0 && bytes.Equal(found.Block.Parents[0][:], tried)
	return found.Receipt.Status != sqlcontract.StatusOK && !wasFirst, nil
}
