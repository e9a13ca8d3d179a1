package change

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
)

// CheckLastBlocks fails with AG0605 if a revocation makes one of its own last blocks invalid. That happens if it cuts off blocks of
// one branch that another branch contains. before and after are the states of the directory around the revocation. Branches and
// blocks that this replica lacks are not checked.
func CheckLastBlocks(r *ledger.Ledger, before, after dd.State, c dd.RevokeKey) error {
	records, err := branch.Branches(r.Store())
	if err != nil {
		return err
	}
	local := map[branch.ID]branch.Record{}
	for _, rec := range records {
		local[rec.ID] = rec
	}

	for _, last := range c.Last {
		here, err := r.History().Whole(last.Block)
		if err != nil {
			return err
		}
		if !here {
			continue
		}
		id, err := branchOf(r, last)
		if err != nil {
			return err
		}
		rec, isLocal := local[id]
		if !isLocal {
			continue
		}

		rejected, err := audit.NewlyRejected(r, before, after, rec, last.Block)
		if err != nil {
			return err
		}
		if rejected != nil {
			return cutOffError(r, c, rec, *rejected)
		}
	}
	return nil
}

// branchOf returns the branch of an entry whose block is stored.
func branchOf(r *ledger.Ledger, last dd.Last) (branch.ID, error) {
	if !last.IsOpen() {
		return last.Branch, nil
	}
	b, err := r.History().Read(last.Block)
	return b.Branch, err
}

// cutOffError refuses a revocation because the branch rec contains a block that it cuts off from another branch.
func cutOffError(r *ledger.Ledger, c dd.RevokeKey, rec branch.Record, rejected audit.Rejection) error {
	invalid := rejected.Invalid
	if err := CheckHasLastBlock(r, c, invalid); err != nil {
		return err
	}
	source, err := r.BranchByID(invalid.Branch)
	if err != nil {
		return err
	}
	known, _, err := r.DD().Branch(rec.ID)
	if err != nil {
		return err
	}

	next := fmt.Sprintf("Nothing was changed. To keep that block valid, choose a later block of %s, and undo its calls with aergo revert.", source.Name)
	if !known.Together() { // validators cannot drop blocks
		next += fmt.Sprintf("\nTo give up the blocks of %[1]s from #%[2]d on as well, revoke again and add: --last %[1]s=%[3]s",
			rec.Name, rejected.Block.Number, rejected.Block.Parents[0].Short())
	}
	return fault.New(fault.StaleBranch, next, "the revocation cuts off block #%d %s of branch %s, and would make branch %s invalid, which contains that block since its block #%d %s",
		invalid.Number, invalid.ID.Short(), source.Name, rec.Name, rejected.Block.Number, rejected.Block.ID.Short())
}

// CheckHasLastBlock fails with AG0605 if a revocation may reject the block invalid only because this replica lacks the last block
// of its branch.
func CheckHasLastBlock(r *ledger.Ledger, c dd.RevokeKey, invalid branch.Block) error {
	for _, last := range lastBlocksFor(c, invalid.Branch) {
		here, err := r.History().Whole(last)
		if err != nil {
			return err
		}
		if here {
			continue
		}

		rec, err := r.BranchByID(invalid.Branch)
		if err != nil {
			return err
		}
		return fault.New(fault.StaleBranch, fmt.Sprintf("Nothing was changed. The producer lacks your newest blocks of %s. Push that branch, and revoke again.", rec.Name),
			"the revocation was planned on other blocks than the producer has, and would make block #%d %s of branch %s invalid", invalid.Number, invalid.ID.Short(), rec.Name)
	}
	return nil
}

// lastBlocksFor returns the last block of a listed branch. For another branch it returns the blocks of the open entries.
func lastBlocksFor(c dd.RevokeKey, id branch.ID) (blocks []objectstore.Hash) {
	for _, last := range c.Last {
		if last.Branch == id {
			return []objectstore.Hash{last.Block}
		}
		if last.IsOpen() {
			blocks = append(blocks, last.Block)
		}
	}
	return blocks
}
