package audit

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Claims are the rights that the makers and signers of blocks need before a fast-forward can bring
// the blocks to a branch.
type Claims struct {
	branch branch.Record
	rights []claim
}

// claim is a right that an account needs on the branch.
type claim struct {
	dd.Right
	objectstore.Account
}

// ClaimsOf reads the blocks that a branch gets when its head moves from one block to a later block
// of the same line. These are the blocks in between and the blocks that they merged, because a
// merge by cell brings rows without their transactions. Blocks of other ledgers are left out: the
// origin's directory has checked them.
//
// It fails with AG0552 if no right can help: a call was made on a scratch branch; or a merge on the
// other branch included blocks of this branch and executed their calls again.
func ClaimsOf(history *branch.History, from, to, ledger objectstore.Hash, rec branch.Record) (Claims, error) {
	in, known := Claims{branch: rec}, map[claim]bool{}
	needs := func(c claim) {
		if !known[c] {
			known[c], in.rights = true, append(in.rights, c)
		}
	}
	blocks, err := history.Only(to, from)
	if err != nil {
		return in, err
	}
	for _, id := range blocks {
		b, err := history.Read(id)
		if err != nil {
			return in, err
		}
		if b.Ledger != ledger {
			continue
		}
		if b.Branch == rec.ID {
			if kept, err := history.OnLine(id, to); err != nil {
				return in, err
			} else if !kept {
				return in, fault.New(fault.FastForwardForbidden, "", "a fast-forward cannot bring block %s back to branch %s, because a merge on another branch replayed its calls, perhaps with other results; use a merge", id.Short(), rec.Name)
			}
		}
		needs(claim{dd.RightProduce, b.Producer})
		leaves, err := history.Leaves(b, objectstore.KindTransactionList)
		if err != nil {
			return in, err
		}
		for _, l := range leaves {
			h, err := sqlcontract.DecodeHeader(l.Data)
			if err != nil {
				return in, err
			}
			if h.Stays {
				return in, fault.New(fault.FastForwardForbidden, "", "block %s has a call that was made on a scratch branch, and such a call cannot leave its branch (a scratch branch is only for experiments)", id.Short())
			}
			if h.ProposedTo() != "" && !h.IsSignedFor(rec.ID) {
				return in, fault.New(fault.FastForwardForbidden, "", "block %s has a proposal, which only a merge can bring to another branch", id.Short())
			}
			needs(claim{dd.RightWrite, h.Account})
		}
	}
	return in, nil
}

// Allowed checks that a state of the directory permits the fast-forward: the branch is not
// protected, and the makers and signers of the blocks have the necessary rights on it.
func (in Claims) Allowed(state dd.State, may func(dd.State, dd.Right, objectstore.Account, branch.Record) error) error {
	if p, err := state.Protection(in.branch.ID); err != nil {
		return err
	} else if p != nil {
		return fault.New(fault.FastForwardForbidden, "", "branch %s is protected, so it takes blocks of other branches only by a merge", in.branch.Name)
	}
	if known, _, err := state.Branch(in.branch.ID); err != nil {
		return err
	} else if known.Price != nil {
		return fault.New(fault.FastForwardForbidden, "", "calls on branch %s pay a fee, so it takes blocks of other branches only by a merge", in.branch.Name)
	} else if machine, err := state.IsMachine(known.Producer); err != nil {
		return err
	} else if machine {
		return fault.New(fault.FastForwardForbidden, "", "the head of branch %s cannot be moved to blocks of another branch, because a server with the role machine makes its blocks: merge them", in.branch.Name)
	}
	for _, c := range in.rights {
		if err := may(state, c.Right, c.Account, in.branch); err != nil {
			return err
		}
	}
	return nil
}
