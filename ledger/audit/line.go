package audit

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// begins returns the block at which a branch begins, without trusting this copy. For a registered branch, this is the beginning
// that the producer published last, or else the first beginning in the directory. If the branch was restarted after this copy
// was made, begins falls back to the local branch record, and MayContinue prevents new blocks.
func (v *run) begins(rec branch.Record, known dd.Branch, registered bool, head objectstore.Hash) (objectstore.Hash, error) {
	if !registered {
		return rec.From, nil
	}
	begin := known.First
	st, _, err := v.r.DD().LatestStatement(rec.ID)
	if err == nil {
		var then dd.State
		if then, err = v.r.DD().At(st.Directory); err != nil {
			return begin, err
		}
		var since bool
		if _, since, err = then.Branch(rec.ID); since { // otherwise the beginning in the directory is newer
			begin = st.Begin
		}
	} else if errors.Is(err, objectstore.ErrNotFound) {
		err = nil
	}
	if err != nil || begin.IsZero() {
		return begin, err
	}
	here, err := v.r.Store().Has(begin)
	if err != nil {
		return begin, err
	}
	if older, err := beganSince(v.history, head, begin); err != nil || here && !older {
		return begin, err
	}
	return rec.From, nil
}

// beganSince reports whether a block reaches a head only through a merge. Then the head is on an
// old line that ended, and the branch was restarted at the block or before it.
func beganSince(h *branch.History, head, block objectstore.Hash) (bool, error) {
	if on, err := ledger.OnLine(h, head, block); err != nil || on {
		return false, err
	}
	return ledger.Before(h, head, block)
}

// holds checks that a head keeps the blocks that the branch must keep. begin is the block at which
// its line begins. If the branch was never at such a block in this copy, the copy is outdated. That
// is no error of its blocks, and MayContinue prevents new blocks. was is as in MayStand.
func (v *run) holds(known dd.Branch, id branch.ID, begin, was objectstore.Hash, head branch.Block) error {
	pins, err := v.r.Pins(v.directory, id)
	if err != nil {
		return err
	}
	fixed, err := v.fixed(known, head)
	if err != nil {
		return err
	}
	if fixed {
		begin = objectstore.Hash{}
	}
	for _, p := range pins {
		if ok, err := ledger.Keeps(v.history, p.Block, head.ID, begin); err != nil {
			return err
		} else if ok {
			continue
		}
		if stood, err := v.stoodAt(id, was, p.Block); err != nil {
			return err
		} else if stood || begin.IsZero() && uint64(head.Number) >= p.Number {
			return fault.New(p.Code, "Fetch the branch from another peer.", "the history of the branch's head %s lacks block %s, which %s. A branch must keep such a block, so this head is not accepted", head.ID.Short(), p.Block.Short(), p.Why)
		}
	}
	return v.anchors(known)
}

// stoodAt reports whether the branch has been at a block, or above it, in this copy. This is known
// from its earlier head (was, or zero), or because the block is here and was made on the branch. A
// block that was made on another branch may have come to this branch in another copy only.
func (v *run) stoodAt(id branch.ID, was, block objectstore.Hash) (bool, error) {
	if !was.IsZero() {
		if on, err := ledger.OnLine(v.history, block, was); err != nil || on {
			return on, err
		}
	}
	b, err := v.history.Read(block)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return b.Branch == id, err
}

// fixed reports whether a branch was already Fixed when its head was made here. A copy may know of
// a protection that is newer than its head.
func (v *run) fixed(known dd.Branch, head branch.Block) (bool, error) {
	if known.Protection == nil || known.Name == string(branch.Main) || head.Ledger != v.r.ID() {
		return known.Fixed(), nil
	}
	state, err := v.r.DD().At(head.Directory)
	if err != nil {
		return false, err
	}
	then, _, err := state.Branch(known.ID)
	return then.Fixed(), err
}

// anchors checks that each anchor of a branch has the previous anchor on its line, back to an
// anchor for which the admins allowed an exception. It skips anchors whose blocks are missing here.
func (v *run) anchors(known dd.Branch) error {
	for a := known.Anchor; a != nil && !a.Before.IsZero(); {
		s, err := v.r.DD().At(a.Before)
		if err != nil {
			return err
		}
		before, _, err := s.Branch(known.ID)
		if err != nil {
			return err
		}
		if here, err := v.r.Store().Has(a.Block); err != nil {
			return err
		} else if here {
			if ok, err := ledger.MayHave(before)(v.history, before.Anchor.Block, a.Block); err != nil {
				return err
			} else if !ok {
				return fault.New(fault.AnchorMissing, "An admin must choose the block from which the branch continues: aergo branch producer NAME WHO --at REV", "directory block %d anchored branch %s at block %d, %s, which does not descend from the previous anchor, block %d, %s (the branch must keep an anchored block)",
					a.Since, known.Name, a.Number, a.Block.Short(), before.Anchor.Number, before.Anchor.Block.Short())
			}
		}
		a = before.Anchor
	}
	return nil
}

// aboveAnchor checks that a block has the anchor of its branch on its line, as of the directory
// block that it names. An outdated copy that knows the anchor may not add blocks below it.
func (v *run) aboveAnchor(part *ledger.Part, b branch.Block, parents []branch.Header, state dd.State) error {
	known, _, err := state.Branch(b.Branch)
	if err != nil || known.Anchor == nil || len(parents) == 0 {
		return err
	}
	anchor := known.Anchor.Block
	if first := parents[0]; first.Branch == b.Branch && first.Ledger == b.Ledger {
		before, err := v.stateAt(part, first.Directory)
		if err != nil {
			return err
		}
		if was, _, err := before.Branch(b.Branch); err != nil || was.Anchor != nil && was.Anchor.Block == anchor {
			return err // this was checked for the parent already
		}
	}
	ok, err := ledger.MayHave(known)(v.history, anchor, b.Parents[0])
	if err == nil && !ok && !known.Fixed() && b.Engine >= 2 && len(b.Parents) == 2 { // the branch restarts with this block
		ok, err = ledger.Before(v.history, anchor, b.Parents[1])
	}
	if err == nil && !ok {
		err = fault.New(fault.AnchorMissing, "Fetch the branch from another peer.", "the block does not descend from the anchor of its branch: since directory block %d, branch %s is anchored at block %d, %s (the branch must keep an anchored block)",
			state.Block().Number, known.Name, known.Anchor.Number, anchor.Short())
	}
	return err
}
