package gitremote

import (
	"context"
	"errors"
	"io"
	"maps"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// Rewrite replaces all commits by one that has the same branches and files, as the local replica has them, and so without erased values.
// It returns the number of waiting requests that it has removed, because their arguments may have such values too. Their authors send
// them again with their next push.
func (t *Target) Rewrite(ctx context.Context) (removed int, err error) {
	c, err := t.contents(ctx)
	if err != nil {
		return 0, err
	}
	if id := t.local.Ledger().ID(); c.ledger != id {
		return 0, otherLedgerError(c.ledger, id)
	}
	return t.MirrorAnew(ctx, nil)
}

// MirrorAnew is Rewrite and Mirror in one commit. A repository of another ledger loses that.
func (t *Target) MirrorAnew(ctx context.Context, added []sync.Head) (removed int, err error) {
	if err := t.fetchMissing(ctx); err != nil {
		return 0, err
	}
	if err := t.checkNothingHeld(); err != nil {
		return 0, err
	}
	err = t.commit(ctx, true, func(w *writer) (err error) {
		if w.base.ledger == w.ledger.ID() {
			if removed, err = w.carryOver(); err != nil {
				return err
			}
		}
		return w.putEach(added)
	})
	return removed, err
}

// fetchMissing fetches if the repository has blocks or files that the local replica lacks.
func (t *Target) fetchMissing(ctx context.Context) error {
	l := t.local.Ledger()
	c, err := t.contents(ctx)
	if err != nil || c.ledger != l.ID() {
		return err
	}
	wanted, err := l.WantedFiles()
	if err != nil {
		return err
	}
	isComplete, err := l.Store().Has(c.chain[len(c.chain)-1])
	if err != nil {
		return err
	}
	for _, h := range c.liveHeads() {
		isHere, err := l.History().Whole(h.Block)
		if err != nil {
			return err
		}
		isComplete = isComplete && isHere
	}
	if isComplete && len(wanted) == 0 {
		return nil
	}
	_, err = t.local.Fetch(ctx, t.Remote, repo.FetchOptions{AllFiles: true})
	return err
}

// carryOver writes the branches and files of the old commit again. It returns the number of its waiting requests.
func (w *writer) carryOver() (waiting int, err error) {
	for stored := range maps.Values(w.base.heads) {
		if err := w.carryHead(stored.Head); err != nil {
			return 0, err
		}
	}
	if w.base.isOrigin {
		if err := w.change.Put(originFile, nil); err != nil {
			return 0, err
		}
	}
	if err := w.base.files.Each(partsFolder, w.carryPart); err != nil {
		return 0, err
	}

	err = w.base.eachRequest(func(q request.Request, _ []byte) error {
		if q.Refused == nil {
			waiting++
		}
		return nil
	})
	return waiting, err
}

func (w *writer) carryHead(h sync.Head) error {
	if h.Delete {
		return w.storeHead(h)
	}
	isHere, err := w.ledger.History().Whole(h.Block)
	if err != nil {
		return err
	}
	if !isHere {
		return fault.New(fault.BranchChanged, "Fetch, and try again. If the fetch refuses that branch, delete it there first.",
			"nothing was rewritten, because this replica lacks blocks of branch %q, which would be lost", h.Name)
	}
	if err := w.putBlocks(h.Block); err != nil {
		return err
	}
	return w.storeHead(h)
}

// carryPart keeps a part of a file, unless the local replica has erased it, or no block there names it.
func (w *writer) carryPart(file io.Reader) error {
	stored, err := readAll(file, maxPart)
	if err != nil {
		return err
	}
	if len(stored) == 0 {
		return gitstore.Invalid("a part of a file is empty")
	}
	kind, data := objectstore.Kind(stored[0]), stored[1:]
	id, err := files.ID(kind, data)
	if err != nil {
		return gitstore.Invalid("a part of a file cannot be read: %v", err)
	}
	isHere, err := w.local.Files().Has(id)
	if err != nil || !isHere {
		return err
	}
	return putPart(w.change, kind, data)
}

// checkNotReduced fails if a rewrite would replace a whole block by its header.
func (w *writer) checkNotReduced(id objectstore.Hash) error {
	isShallow, err := w.ledger.History().Shallow(id)
	if err != nil || !isShallow {
		return err
	}
	old, err := w.base.stored().Header(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil || old.Part != sync.Whole {
		return err
	}
	return fault.New(branch.ShallowCode, "Get them first: aergo fetch --unshallow", "nothing was rewritten, because this replica lacks transactions that would be lost")
}
