package gitremote

import (
	"context"
	"io"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// A writer makes one commit from the local replica.
type writer struct {
	*Target
	ctx    context.Context
	change *gitstore.Change
	base   *contents

	ledger  *ledger.Ledger
	state   dd.State
	account objectstore.Account
	offer   sync.Readable // what the user may read, with the heads that are published

	heads            map[branch.ID]storedHead // with the edits so far
	hasSameDirectory bool                     // the commit has the directory of the local replica
}

func (t *Target) newWriter(ctx context.Context, change *gitstore.Change) (_ *writer, err error) {
	w := &writer{Target: t, ctx: ctx, change: change, ledger: t.local.Ledger(), heads: map[branch.ID]storedHead{}}
	if w.base, err = t.contentsOf(change.Base); err != nil {
		return nil, err
	}
	if !change.IsFresh() {
		if w.base.ledger != w.ledger.ID() {
			return nil, otherLedgerError(w.base.ledger, w.ledger.ID())
		}
		w.heads = maps.Clone(w.base.heads)
	}
	if err := t.encrypt(change); err != nil {
		return nil, err
	}

	if w.state, err = w.ledger.DD().Head(); err != nil {
		return nil, err
	}
	if w.account, err = w.ledger.AccountFor(t.key); err != nil {
		return nil, err
	}
	w.offer, err = t.readable()
	return w, err
}

func otherLedgerError(there, here objectstore.Hash) error {
	return fault.New(fault.VerificationFailed, "Name another repository. Each has one ledger.", "the Git repository has ledger %s, not %s", there.Short(), here.Short())
}

// putDirectory stores the local directory, unless the repository has got a newer one meanwhile.
func (w *writer) putDirectory() error {
	if w.base.ledger == w.ledger.ID() {
		newest := w.base.chain[len(w.base.chain)-1]
		isKnown, err := w.ledger.Store().Has(newest) // then the replica has chosen between the two, if they differ
		if err != nil {
			return err
		}
		isNewer := !isKnown && slices.Contains(w.base.chain, w.state.Block().ID)
		if isNewer && !w.change.IsFresh() {
			return nil
		}
		if !isKnown {
			return fault.New(fault.Diverged, "Run aergo pull, and try again.", "the Git repository has changes of the directory that this replica lacks")
		}
	}
	w.hasSameDirectory = true
	return w.change.Write(directoryFile, func(to io.Writer) error { return sync.WriteDirectories(w.ctx, to, w.offer) })
}

// markOrigin records that the team works through the repository, if an admin pushes from a replica that follows it.
func (w *writer) markOrigin() error {
	admins, err := w.state.Admins()
	if err != nil || w.IsCopy || !slices.Contains(admins, w.account) {
		return err
	}
	return w.change.Put(originFile, nil)
}

// putBlocks stores a block and its ancestors, as far as the repository lacks them.
func (w *writer) putBlocks(head objectstore.Hash) error {
	known := map[objectstore.Hash]bool{}
	for _, stored := range w.heads {
		known[stored.Head.Block] = !stored.Head.Delete // a rewrite drops the blocks of deleted branches
	}
	ids, err := w.ledger.History().Unknown(head, known)
	if err != nil {
		return err
	}

	for _, id := range ids {
		name := nameOf(blocksFolder, id)
		has, err := w.change.Has(name)
		if err != nil {
			return err
		}
		if has {
			continue
		}
		if err := w.checkNotReduced(id); err != nil {
			return err
		}
		if err := w.change.Write(name, func(to io.Writer) error { return sync.WriteBlock(w.ctx, to, w.offer, id) }); err != nil {
			return err
		}
	}
	return nil
}

// tidy removes what the local replica knows to be outdated.
func (w *writer) tidy() error {
	if !w.hasSameDirectory {
		return nil
	}
	if err := w.followDirectory(); err != nil {
		return err
	}
	return w.settleRequests()
}
