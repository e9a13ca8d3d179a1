package proof

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
)

// replica is the check.Replica of a ledger.
type replica struct{ *ledger.Ledger }

func (r replica) Has(block objectstore.Hash) (bool, error) { return r.Store().Has(block) }

func (r replica) Before(block, head objectstore.Hash) (bool, error) {
	return ledger.Before(r.History(), block, head)
}

func (r replica) OnLine(block, head objectstore.Hash) (bool, error) {
	return ledger.OnLine(r.History(), block, head)
}

func (r replica) OnBranch(block, id objectstore.Hash) (bool, error) {
	head, err := branch.Head(r.Store(), id)
	if err != nil || head.IsZero() {
		return false, err
	}
	return r.OnLine(block, head)
}

func (r replica) Undisputed(h *check.Head, newest dd.State) error {
	st := h.Statement
	if h.Final != nil {
		return r.agreesWithFinal(st)
	}
	if err := r.DD().CheckContested(newest, st.Branch); err != nil {
		return err
	}
	if h.Unpublished {
		return r.notUndone(st)
	}
	other, err := r.DD().Contradicts(st)
	if err != nil || other == nil {
		return err
	}
	if binds, err := newest.Binds(st); err != nil || !binds {
		return err // a newer anchor has decided
	}
	return fault.New(fault.BranchEquivocation, "To store both as evidence: aergo dd import FILE", "the producer published two heads with the same number %d: this replica has %s, the proof has %s, so the producer has signed two conflicting histories",
		st.Sequence, other.Block.Short(), st.Block.Short())
}

func (r replica) agreesWithFinal(st dd.Statement) error {
	head, rival, err := r.rival(st)
	if err != nil || rival.IsZero() || !head.Together(st.Branch) {
		return err
	}
	return fault.New(fault.BranchEquivocation, "Keep the proof, and ask an admin of the ledger.", "validators have signed two final blocks with the same number %d: this replica has %s, the proof has %s", st.Number, rival.Short(), st.Block.Short())
}

func (r replica) notUndone(st dd.Statement) error {
	_, rival, err := r.rival(st)
	if err != nil || rival.IsZero() {
		return err
	}
	return check.Invalid(fmt.Errorf("it rests on the unpublished block %s, and this replica has block %s in its place", st.Block.Short(), rival.Short()))
}

// rival returns the local head of a statement's branch, and the block that it has in place of the stated one, or zero.
func (r replica) rival(st dd.Statement) (head branch.Block, rival objectstore.Hash, err error) {
	id, err := branch.Head(r.Store(), st.Branch)
	if err != nil || id.IsZero() {
		return head, rival, err
	}
	if head, err = r.History().Read(id); err != nil || uint64(head.Number) < st.Number {
		return head, rival, err
	}
	if id, err = r.History().AtNumber(id, branch.Number(st.Number)); id != st.Block {
		rival = id
	}
	return head, rival, err
}
