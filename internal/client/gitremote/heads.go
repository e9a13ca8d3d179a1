package gitremote

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/sync"
)

// firstHeads returns those of some heads that a first push sends: main and the named ones, or without names the registered ones.
func firstHeads(l *ledger.Ledger, offered []sync.Head, named []string) ([]sync.Head, error) {
	for _, name := range named {
		if _, err := l.Record(name); err != nil {
			return nil, err
		}
	}
	branches, err := l.Branches()
	if err != nil {
		return nil, err
	}

	wanted := append([]string{string(branch.Main)}, named...)
	for _, b := range branches {
		if b.Registered && len(named) == 0 {
			wanted = append(wanted, b.Name)
		}
	}
	return sync.Wanted(offered, sync.Request{Branches: wanted}), nil
}

// putFirst publishes and stores the branches of a first push. It returns their heads.
func (w *writer) putFirst(named []string) ([]sync.Head, error) {
	heads, err := firstHeads(w.ledger, w.offer.Heads, named)
	if err != nil {
		return nil, err
	}
	for _, h := range heads {
		rec, err := w.ledger.BranchByID(idOf(h))
		if err != nil {
			return nil, err
		}
		err = w.local.Node(w.key).PublishHead(string(rec.Name))
		if err != nil && !isRefusal(err) { // another account may make its blocks
			return nil, err
		}
	}

	if w.offer, err = w.readable(); err != nil {
		return nil, err
	}
	if heads, err = firstHeads(w.ledger, w.offer.Heads, named); err != nil {
		return nil, err
	}
	return heads, w.putEach(heads)
}

// putEach is putHeads, but fails if one is refused.
func (w *writer) putEach(heads []sync.Head) error {
	for _, h := range heads {
		if err := w.putHead(h); err != nil {
			return err
		}
	}
	return nil
}

// putUnlessBehind is putEach for a replica that has not fetched. It skips the branches of which that lacks blocks.
func (w *writer) putUnlessBehind(heads []sync.Head) error {
	for _, h := range heads {
		old, isThere := w.heads[idOf(h)]
		isKnown, err := w.ledger.History().Whole(old.Head.Block)
		if err != nil {
			return err
		}
		if isThere && !isKnown {
			continue
		}
		if err := w.putHead(h); err != nil {
			return err
		}
	}
	return nil
}

// putHeads stores the branches of a push, and returns a verdict for each.
func (w *writer) putHeads(heads []sync.Head) (verdicts []sync.Verdict, err error) {
	for _, h := range heads {
		err := w.putHead(h)
		if isRefusal(err) {
			verdicts = append(verdicts, sync.Verdict{Word: sync.NotAdmitted, Err: err})
			continue
		}
		if err != nil {
			return nil, err
		}
		verdicts = append(verdicts, sync.Verdict{Word: sync.Included, Block: h.Block})
	}
	return verdicts, nil
}

// putHead moves, renames or deletes a branch.
func (w *writer) putHead(h sync.Head) error {
	old, isThere := w.heads[idOf(h)]
	isThere = isThere && !old.Head.Delete
	if h.Delete || h.Rename {
		if err := change.MayDeleteForOthers(w.ledger, w.state, w.account, h.Descriptor, h.Name); err != nil {
			return err
		}
	}
	if h.Delete {
		return w.deleteHead(old, isThere, h)
	}

	name := h.Name
	if isThere && !h.Rename {
		name = old.Head.Name
	} else if err := w.checkNameFree(h); err != nil {
		if len(h.Statement) > 0 || !isRefusal(err) {
			return err
		}
		name = string(branch.Name(name).Alias(idOf(h))) // it is only the source of a merge
	}

	if isThere {
		isNewer, err := w.replaces(h, old.Head)
		if err != nil {
			return err
		}
		if !isNewer {
			h = old.Head
		}
	}
	if h.Block != old.Head.Block || !isThere {
		if err := w.putBlocks(h.Block); err != nil {
			return err
		}
	}
	h.Name, h.Rename = name, false
	return w.storeHead(h)
}

func (w *writer) deleteHead(old storedHead, isThere bool, h sync.Head) error {
	if !isThere {
		return nil
	}
	if old.Head.Block != h.Block {
		return fault.New(fault.BranchChanged, "Fetch, and look at its new blocks first.", "branch %s has moved there meanwhile", h.Name)
	}
	return w.storeHead(deleted(h))
}

func deleted(h sync.Head) sync.Head {
	return sync.Head{Descriptor: h.Descriptor, Block: h.Block, Delete: true}
}

// storeHead writes the file of a branch, if that changes.
func (w *writer) storeHead(h sync.Head) error {
	id := idOf(h)
	known, isRegistered, err := w.state.Branch(id)
	if err != nil {
		return err
	}
	if isRegistered {
		h.Name = known.Name
	}
	stored := storedHead{Head: h, IsRegistered: isRegistered}
	before, err := wire.Marshal(w.heads[id])
	if err != nil {
		return err
	}
	data, err := wire.Marshal(stored)
	if err != nil || bytes.Equal(data, before) {
		return err
	}
	w.heads[id] = stored
	return w.change.Put(nameOf(headsFolder, id), data)
}

// checkNameFree fails if an unregistered branch would get the name of another branch.
func (w *writer) checkNameFree(h sync.Head) error {
	_, isRegistered, err := w.state.Branch(idOf(h))
	if err != nil || isRegistered {
		return err
	}
	for id, other := range w.heads {
		if id == idOf(h) || other.Head.Name != h.Name {
			continue
		}
		_, isDeleted, err := w.state.Deleted(id)
		if err != nil {
			return err
		}
		if !isDeleted {
			return fault.New(fault.BranchNameTaken, "Rename yours, and push again: aergo branch -m "+h.Name+" NEW", "the name %s belongs to another branch there", h.Name)
		}
	}
	return nil
}

// replaces reports whether a head is newer than the stored one. It fails if each has blocks that the other lacks.
func (w *writer) replaces(h, old sync.Head) (bool, error) {
	oldStatement, isBinding, err := w.statementOf(old)
	if err != nil || !isBinding {
		return true, err
	}
	if h.Block == old.Block {
		st, _, err := w.statementOf(h)
		return st.Epoch > oldStatement.Epoch || st.Epoch == oldStatement.Epoch && st.Sequence >= oldStatement.Sequence, err
	}

	isAhead, err := ledger.Before(w.ledger.History(), old.Block, h.Block)
	if err != nil || isAhead {
		return isAhead, err
	}
	isBehind, err := ledger.Before(w.ledger.History(), h.Block, old.Block)
	if err != nil || isBehind {
		return false, err
	}
	return false, fault.New(fault.Diverged, "Run aergo pull on that branch, and push again.", "branch %s has blocks there that this replica lacks", h.Name)
}

// statementOf returns the statement of a head, or a zero one. isBinding is false if the directory has superseded it, as by a new producer.
func (w *writer) statementOf(h sync.Head) (st dd.Statement, isBinding bool, err error) {
	if len(h.Statement) == 0 {
		return st, true, nil
	}
	st, unreadable := dd.DecodeStatement(h.Statement)
	if unreadable != nil {
		return dd.Statement{}, false, nil
	}
	if !w.hasSameDirectory {
		return st, true, nil
	}
	isBinding, err = w.state.Binds(st)
	return st, isBinding, err
}

// followDirectory gives the stored branches their registered names. It deletes those that no reader would accept, and replaces the
// heads that the directory has superseded.
func (w *writer) followDirectory() error {
	for id, stored := range w.heads {
		if stored.Head.Delete {
			continue
		}
		isGone, err := w.isGone(id, stored.Head)
		if err != nil {
			return err
		}
		_, isBinding, err := w.statementOf(stored.Head)
		if err != nil {
			return err
		}

		local, isHere := w.offered(id)
		switch {
		case isGone:
			err = w.storeHead(deleted(stored.Head))
		case !isBinding && isHere:
			err = w.putHead(local)
		default:
			err = w.storeHead(stored.Head)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isGone reports whether the directory has deleted a branch, or has revoked a signature of an unregistered one.
func (w *writer) isGone(id branch.ID, h sync.Head) (bool, error) {
	_, isDeleted, err := w.state.Deleted(id)
	if err != nil || isDeleted || !w.state.AnyRevoked() {
		return isDeleted, err
	}
	_, isRegistered, err := w.state.Branch(id)
	if err != nil || isRegistered {
		return false, err
	}
	isHere, err := w.ledger.History().Whole(h.Block)
	if err != nil || !isHere {
		return false, err
	}
	rec, err := w.ledger.BranchByID(id)
	if err != nil {
		return false, err
	}
	rejected, err := audit.FirstRejected(w.ledger, w.state, rec, h.Block)
	return rejected != nil, err
}

// offered returns the published head of a local branch.
func (w *writer) offered(id branch.ID) (h sync.Head, isHere bool) {
	h = slicesx.Find(w.offer.Heads, func(h sync.Head) bool { return idOf(h) == id })
	return h, !h.Block.IsZero()
}

// restore stores the published heads of the branches that the repository has lost.
func (w *writer) restore(lost Loss) error {
	heads := slices.DeleteFunc(slices.Clone(w.offer.Heads), func(h sync.Head) bool {
		return !slices.ContainsFunc(lost.heads, func(old seenHead) bool { return old.Branch == idOf(h) })
	})
	for _, h := range heads {
		if fault.Is(w.checkNameFree(h), fault.BranchNameTaken) {
			h.Name = string(branch.Name(h.Name).Alias(idOf(h)))
		}
		if err := w.putHead(h); err != nil {
			return err
		}
	}
	return nil
}
