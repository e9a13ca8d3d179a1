package ledger

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

const RefHeads = "head/" // + branch id in hex => head of the branch; package branch writes this ref

// MovedHead is a branch head that differs from the last noted head.
type MovedHead struct {
	Id       branch.ID
	Was, Now objectstore.Hash // Was is zero if no head was noted
}

func ParentOf(b branch.Block) objectstore.Hash {
	if len(b.Parents) == 0 {
		return objectstore.Hash{}
	}
	return b.Parents[0]
}

// OnLine reports whether a block is on the first-parent line of a head. The block and the head may
// be missing in this store; a missing block is on no line.
func OnLine(h *branch.History, block, head objectstore.Hash) (bool, error) {
	ok, err := h.OnLine(block, head)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return ok, err
}

// Before reports whether a block is a head or one of its ancestors. The block and the head may be
// missing in this store.
func Before(h *branch.History, block, head objectstore.Hash) (bool, error) {
	if block == head {
		return true, nil
	}
	ok, err := h.IsAncestor(block, head)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return ok, err
}

// Within returns the function that a revocation needs for a transaction or signature in a block.
// The function reports whether the last accepted block is this block or a later one.
func (r *Ledger) Within(block objectstore.Hash) func(last objectstore.Hash) (bool, error) {
	return func(last objectstore.Hash) (bool, error) { return Before(r.history, block, last) }
}

// Keeps reports whether a branch still has a block: the block is on the line of the head, or the
// line was restarted at the block begin and the block is an ancestor of begin. On engine 2 it may also be an ancestor of the
// merge that follows begin. begin is zero if the line was never restarted.
func Keeps(h *branch.History, block, head, begin objectstore.Hash) (bool, error) {
	if ok, err := OnLine(h, block, head); err != nil || ok || begin.IsZero() {
		return ok, err
	}
	if ok, err := OnLine(h, begin, head); err != nil || !ok {
		return false, err
	}
	if ok, err := Before(h, block, begin); err != nil || ok || begin == head {
		return ok, err
	}
	number, err := h.Number(begin)
	if err != nil {
		return false, err
	}
	id, err := h.AtNumber(head, branch.Number(number+1))
	if err != nil {
		return false, err
	}
	first, err := h.Read(id)
	if err != nil || first.Engine < 2 {
		return false, err
	}
	return Before(h, block, id)
}

// MayHave returns the function that checks whether a head still has a block, for callers that do not know where the branch was
// restarted: OnLine for a Fixed branch, and Before for other branches.
func MayHave(known dd.Branch) func(h *branch.History, block, head objectstore.Hash) (bool, error) {
	if known.Fixed() {
		return OnLine
	}
	return Before
}

// Pin is a block that a branch must keep for ever, because others rely on it.
type Pin struct {
	Block  objectstore.Hash
	Number uint64
	Why    string // "was published", for a message
	Code   string // code of the error if a head lacks the block
}

// Pins returns the blocks that a branch must keep: its last anchor in a state of the directory, and
// the last head that its producer published after the anchor.
func (r *Ledger) Pins(s dd.State, id branch.ID) ([]Pin, error) {
	if _, deleted, err := s.Deleted(id); err != nil || deleted {
		return nil, err // a deleted branch has no pins
	}
	known, _, err := s.Branch(id)
	if err != nil {
		return nil, err
	}
	var list []Pin
	if a := known.Anchor; a != nil {
		list = append(list, Pin{a.Block, a.Number, fmt.Sprintf("was anchored by directory block %d", a.Since), fault.AnchorMissing})
	}
	st, _, err := r.directory.LatestStatement(id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return list, nil
	}
	if err != nil {
		return nil, err
	}
	if binds, err := s.Binds(st); err != nil || !binds {
		return list, err
	}
	return append(list, Pin{st.Block, st.Number, "was published", fault.BranchBehind}), nil
}

// Speaker returns the head of a branch, if this copy may show the head to others. An outdated copy
// may not publish, anchor, protect or tag a block.
func (r *Ledger) Speaker(s dd.State, rec branch.Record) (branch.Block, error) {
	head, err := r.history.ReadHead(r.db, rec.ID)
	if err != nil {
		return branch.Block{}, err
	}
	return head, r.MayContinue(s, rec, head)
}

// Remains returns the newest valid block of a branch: the head or an earlier block. A later block is invalid if its directory
// block was dropped from the chain (AG0513), or if a single producer made it before learning that a council had taken over the
// branch.
func (r *Ledger) Remains(s dd.State, rec branch.Record) (branch.Block, error) {
	id, err := branch.Head(r.db, rec.ID)
	if err == nil {
		id, err = r.handedOver(s, rec, id)
	}
	for err == nil {
		b, e := r.history.Read(id)
		if e != nil || b.Ledger != r.ledger || len(b.Parents) == 0 {
			return b, e
		}
		if on, e := s.Includes(b.Directory); e != nil || on {
			return b, e
		}
		id = b.Parents[0]
	}
	return branch.Block{}, err
}

// handedOver returns the block at which a council took over a branch, if the head is a later block of the previous single
// producer. Otherwise it returns the head.
func (r *Ledger) handedOver(s dd.State, rec branch.Record, head objectstore.Hash) (objectstore.Hash, error) {
	p, err := s.Protection(rec.ID)
	if err != nil || p == nil || len(p.Council) == 0 {
		return head, err
	}
	b, err := r.history.Read(head)
	if err != nil || b.Together(rec.ID) {
		return head, err
	}
	if on, err := OnLine(r.history, p.From, head); err != nil || !on {
		return head, err
	}
	return p.From, nil
}

// Counts returns AG0513 if a block names a directory block that was dropped from the chain.
func (r *Ledger) Counts(s dd.State, b branch.Block) error {
	return r.checkDirectory(s, b, "Fetch the blocks of the present producer.")
}

// checkDirectory is Counts with next as the advice in the error.
func (r *Ledger) checkDirectory(s dd.State, b branch.Block, next string) error {
	if b.Ledger != r.ledger {
		return nil
	}
	on, err := s.Includes(b.Directory)
	if err == nil && !on {
		err = fault.New(fault.DirectoryBlockDropped, next, "block %s names directory block %s, which is not part of the directory's chain any more, so the block relies on rights that were dropped", b.ID.Short(), b.Directory.Short())
	}
	return err
}

// MayMerge returns AG0513 if the source names a directory block that was dropped from the chain.
func (r *Ledger) MayMerge(source objectstore.Hash) error {
	b, err := r.history.Read(source)
	if err != nil {
		return err
	}
	s, err := r.directory.Head()
	if err != nil {
		return err
	}
	return r.checkDirectory(s, b, "Make its calls again on a new branch. Or sign them again with: aergo cherry-pick .."+source.Short())
}

// MayContinue refuses to add a block to a branch, or to show a block of it to others, in three
// cases. The producer published two heads with the same number, and the admins have not decided
// (AG0606). The block lacks a block that the branch must keep, because this copy is outdated, for
// example a backup (AG0512). The directory block of the block is not part of the chain any more
// (AG0513).
func (r *Ledger) MayContinue(s dd.State, rec branch.Record, at branch.Block) error {
	if err := r.directory.CheckContested(s, rec.ID); err != nil {
		return err
	}
	if err := r.checkDirectory(s, at, "Remove the block with aergo undo, and submit its calls again. If others have the block already, continue on a new branch that starts before it."); err != nil {
		return err
	}
	known, _, err := s.Branch(rec.ID)
	if err != nil {
		return err
	}
	pins, err := r.Pins(s, rec.ID)
	if err != nil {
		return err
	}
	for _, p := range pins {
		if ok, err := Keeps(r.history, p.Block, at.ID, Begin(known, rec)); err != nil {
			return err
		} else if !ok {
			return fault.New(fault.BranchBehind, "This replica may be an old backup. Clone the ledger from a machine that has the block. If only this replica has some calls, submit them in the clone.",
				"block %s of branch %s %s, but the branch does not have this block here", p.Block.Short(), rec.Name, p.Why)
		}
	}
	return nil
}

// Begin returns the block at which a branch was restarted, or zero if it was never restarted.
func Begin(known dd.Branch, rec branch.Record) objectstore.Hash {
	if known.Fixed() || rec.Name == branch.Main {
		return objectstore.Hash{}
	}
	return rec.From
}

// PublishedBy finds a branch whose head has a block. It prefers a registered branch, because its
// name and producer are the same for everybody, then the current branch, then the first by name.
// has decides whether a head has the block. For a proof, has is OnLine: if a merge brought the
// block, the merge executed its calls again, and their results may differ.
func (r *Ledger) PublishedBy(block objectstore.Hash, has func(h *branch.History, block, head objectstore.Hash) (bool, error)) (branch.Record, objectstore.Hash, error) {
	fail := func(err error) (branch.Record, objectstore.Hash, error) {
		return branch.Record{}, objectstore.Hash{}, err
	}
	state, err := r.state()
	if err != nil {
		return fail(err)
	}
	records, err := r.records()
	if err != nil {
		return fail(err)
	}
	if cur, err := r.Record(""); err == nil {
		records = append([]branch.Record{cur}, records...)
	}
	var local *branch.Record
	var localHead objectstore.Hash
	var deleted error
	for _, rec := range records {
		head, err := branch.Head(r.db, rec.ID)
		if err != nil {
			return fail(err)
		}
		if ok, err := has(r.history, block, head); err != nil {
			return fail(err)
		} else if !ok {
			continue
		}
		_, registered, err := state.Branch(rec.ID)
		if err != nil {
			return fail(err)
		}
		if registered {
			return rec, head, nil
		}
		if _, ok, err := state.Deleted(rec.ID); err != nil {
			return fail(err)
		} else if ok { // the head of a deleted branch is not published
			deleted = dd.Decide(state, Question(dd.RightProduce, rec.Creator, rec))
			continue
		}
		if local == nil || local.Scratch {
			local, localHead = &rec, head
		}
	}
	if local != nil {
		return *local, localHead, nil
	}
	if deleted != nil {
		return fail(deleted)
	}
	return fail(fault.New(fault.NoSuchObject, "To prove the results of the block itself, create a branch at it: aergo branch NAME "+block.Short(),
		"block %s belongs to no branch here; a merge has run its calls again, perhaps with other results", block.Short()))
}
