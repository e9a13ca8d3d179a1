package audit

import (
	"cmp"
	"context"
	"fmt"
	"iter"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MayStand decides whether the head of a branch may be at the block now, and gives the reason if not. was is an earlier head
// that was valid, or zero. Open calls it if another program moved a head. Verify checks every head in the same way, and a fetch
// checks each received head before the ref moves.
//
// The line of the head must have the published, anchored and protected blocks. Each block that is
// on this line, but not on the line of was, must have a producer, a signature, a directory block,
// approvals and a place that the newest local directory allows. MayStand does not check the
// content of blocks; Verify does. The cost depends on the number of blocks between was and now.
func MayStand(ctx context.Context, r *ledger.Ledger, rec branch.Record, was, now objectstore.Hash) error {
	v, err := standing(ctx, r)
	if err != nil {
		return err
	}
	defer v.close()
	return v.mayStand(rec, was, now)
}

func badHead(rec branch.Record, now objectstore.Hash, why error) error {
	return fault.New(fault.HeadMovedExternally, "Keep the present head, and ask the branch's producer.", "the head of branch %s cannot be block %s: %w", rec.Name, now.Short(), why)
}

// standing starts a verification of heads only. It uses the index, because its cost must not grow
// with the ledger.
func standing(ctx context.Context, r *ledger.Ledger) (v *run, err error) {
	v = verification(ctx, r, Options{})
	v.history = r.History()
	for _, p := range r.Parts() {
		if v.verified[p.Ledger], err = p.Directory.Head(); err != nil {
			return nil, err
		}
	}
	v.directory = v.verified[r.ID()]
	return v, nil
}

// mayStand is MayStand for a run that has started.
func (v *run) mayStand(rec branch.Record, was, now objectstore.Hash) error {
	known, registered, err := v.directory.Branch(rec.ID)
	if err != nil {
		return err
	}
	from, err := v.begins(rec, known, registered, now) // zero for main, because all blocks of its line are its own
	if err != nil {
		return err
	}
	b, err := v.history.Read(now)
	if err != nil {
		return err
	}
	if err := v.r.Stands(v.history, b, v.r.ID()); err != nil {
		return err
	}
	if err := v.holds(known, rec.ID, from, was, b); err != nil {
		return err
	}
	if err := v.wentOn(known.Protection, from, was, now); err != nil {
		return err
	}
	if err := v.final(rec, known, b); err != nil {
		return err
	}
	return v.line(v.r.Parts()[0], rec, from, was, now)
}

// final checks that a quorum has signed the head of a branch with several producers.
func (v *run) final(rec branch.Record, known dd.Branch, b branch.Block) error {
	if b.Together(rec.ID) {
		_, err := validatorset.HeadSigners(v.r, b)
		return err
	}
	p := known.Protection
	if p == nil || len(p.Council) == 0 || p.From == b.ID {
		return nil
	}
	if after, err := v.history.IsAncestor(p.From, b.ID); err != nil || !after {
		return err // the head is older than the council
	}
	return fault.New(fault.HeadMovedExternally, "Fetch from a validator of the branch.", "a validator set makes the blocks of %s after block %s, and no quorum has signed block %s", rec.Name, p.From.Short(), b.ID.Short())
}

// wentOn checks that a branch did not lose calls when its head moved from was to now. If was is an
// ancestor of now, it must be on the line of now. Otherwise a merge on another branch may have
// excluded calls that ran on this branch. If the branch was restarted at the block from, it must
// have kept was, and was must be older than the protection p, which may be nil. If the head moved back, as after undo, there is
// nothing to check.
func (v *run) wentOn(p *dd.Protection, from, was, now objectstore.Hash) error {
	if was.IsZero() {
		return nil
	}
	if kept, err := v.history.OnLine(was, now); err != nil || kept {
		return err
	}
	if has, err := v.history.IsAncestor(was, now); err != nil || !has {
		return err
	}
	mayRestart := !from.IsZero()
	if mayRestart && p != nil { // an outdated copy may still have to follow a restart from before the protection
		protected, err := ledger.OnLine(v.history, p.From, was)
		if err != nil {
			return err
		}
		mayRestart = !protected
	}
	if mayRestart {
		if before, err := ledger.Keeps(v.history, was, now, from); err != nil || before {
			return err
		}
	}
	return fmt.Errorf("its first-parent history does not have block %s, which was the head of the branch before", was.Short())
}

// line checks each block on the line of a branch in one part. It starts at head and ends at the
// block where the branch began, at the beginning of the part, or where it meets the line of was.
func (v *run) line(part *ledger.Part, rec branch.Record, from, was, head objectstore.Hash) error {
	protection, err := v.verified[part.Ledger].Protection(rec.ID)
	if err != nil {
		return err
	}
	if protection != nil { // a private branch may have begun before the protection, or this copy may be outdated
		if ok, err := ledger.OnLine(v.history, protection.From, head); err != nil {
			return err
		} else if !ok {
			protection = nil
		}
	}
	for b, err := range v.newOnLine(part, was, head, from) {
		if err := cmp.Or(err, v.ctx.Err()); err != nil {
			return err
		}
		if imported, err := v.importedOn(part, b, rec); imported || err != nil {
			return err // the directory vouches for the rest of the line
		}
		if protection != nil && b.ID == protection.From {
			protection = nil // older blocks are not protected
		}
		if err := v.onLine(part, b, rec, protection); err != nil {
			return fmt.Errorf("block %s on branch %s: %w", b.ID.Short(), rec.Name, err)
		}
	}
	return nil
}

// onLine checks one block of a line. protection is nil for blocks that are older than the
// protection.
func (v *run) onLine(part *ledger.Part, b branch.Block, rec branch.Record, protection *dd.Protection) error {
	if !v.checked[b.ID] {
		parents := make([]branch.Header, len(b.Parents))
		for i, id := range b.Parents {
			p, err := v.history.Read(id)
			if err != nil {
				return err
			}
			parents[i] = p.Header
		}
		err := b.CheckParents(parents, v.r.Origins()...)
		if err != nil {
			return err
		}
		state, err := v.permissions(part, b, parents)
		if err == nil {
			err = v.counts(part, b, nil, nil)
		}
		if err == nil {
			err = v.guarded(b, state)
		}
		if err != nil {
			return err
		}
	}
	if protection != nil {
		if err := v.since(*protection, b, rec); err != nil {
			return err
		}
	}
	if b.Branch == rec.ID {
		return nil
	}
	return v.forwarded(part, b, rec)
}

// newOnLine returns the blocks that are on the line of now but not on the line of was, newest
// first. It ends where the two lines meet, where the branch began, or at the beginning of the part.
func (v *run) newOnLine(part *ledger.Part, was, now, from objectstore.Hash) iter.Seq2[branch.Block, error] {
	read := func(id objectstore.Hash) (branch.Block, bool, error) {
		if id.IsZero() {
			return branch.Block{}, false, nil
		}
		b, err := v.history.Read(id)
		return b, err == nil, err
	}
	return func(yield func(branch.Block, error) bool) {
		old, below, err := read(was)
		if err != nil {
			yield(old, err)
			return
		}
		b, ok, err := read(now)
		for ; err == nil && ok && b.ID != from && b.Ledger == part.Ledger; b, ok, err = read(ledger.ParentOf(b)) {
			for below && old.Number > b.Number {
				if old, below, err = read(ledger.ParentOf(old)); err != nil {
					yield(old, err)
					return
				}
			}
			if below && old.ID == b.ID || !yield(b, nil) {
				return
			}
		}
		if err != nil {
			yield(b, err)
		}
	}
}
