package cli

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The author of a merge request can withdraw or update it while somebody resolves its conflicts. So the replica notes to which request an open
// merge belongs, and looks at that request again before it completes the merge.

// A mergingRequest is that note.
type mergingRequest struct {
	Number int64            `cbor:"1,keyasint"`
	Asked  string           `cbor:"2,keyasint"` // the source of the request
	Source objectstore.Hash `cbor:"3,keyasint"` // of the open merge
}

func mergingRequestRef(into string) string { return "merging-request/" + into }

func storeMergingRequest(l *ledger.Ledger, into string, data []byte) error {
	return l.Store().Update(func(b objectstore.Batch) error {
		return objectstore.ReplaceRef(b, l.Store(), mergingRequestRef(into), data)
	})
}

// noteMergingRequest stores the note if the merge of a request has stayed open.
func noteMergingRequest(l *ledger.Ledger, q mergerequest.Request, source objectstore.Hash) error {
	open, _, err := l.OpenMerge(q.Into)
	if err != nil || open != source {
		return err
	}
	data, err := wire.Marshal(mergingRequest{q.Number, q.Source, source})
	if err != nil {
		return err
	}
	return storeMergingRequest(l, q.Into, data)
}

// forgetMergingRequest deletes the note of an aborted merge.
func forgetMergingRequest(l *ledger.Ledger, into string) error {
	return storeMergingRequest(l, cmp.Or(into, l.Current()), nil)
}

// checkMergingRequest fails if the open merge into a branch belongs to a request that is withdrawn, or that asks for another block now.
func (a *app) checkMergingRequest(l *ledger.Ledger, into string) error {
	into = cmp.Or(into, l.Current())
	data, err := l.Store().Ref(mergingRequestRef(into))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	var note mergingRequest
	if err := wire.Unmarshal(data, &note); err != nil {
		return err
	}
	if source, _, err := l.OpenMerge(into); err != nil || source != note.Source {
		return err
	}

	e, err := a.reviews()
	if err != nil {
		return err
	}
	q, err := e.get(note.Number, true)
	if err != nil {
		return err
	}
	abort := "Give up its merge: aergo merge --abort" + a.intoFlag(into)
	if q.State == string(mergerequest.Withdrawn) {
		return fault.New(fault.MergeRequestClosed, abort, "merge request %d is withdrawn", q.Number)
	}
	if q.Source != note.Asked {
		next := fmt.Sprintf("%s, then: aergo request merge %d", abort, q.Number)
		return fault.New(fault.MergeRequestOutdated, next, "merge request %d was updated after you began to merge it", q.Number)
	}
	return nil
}
