package replicate

import (
	"os"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A fetch executes blocks in the working trees that the replica has already. A clone has none, so it keeps the one in which it has
// executed its first blocks, and completes it.

// lendTree serves audit.Arrival.BorrowTrees. A block runs in the tree of its own branch, which then has the new rows for the next query. The
// blocks of new branches share a tree, so that they delay no other branch.
func (r *Replica) lendTree(b branch.Block, use func(*ledger.Ledger, *sqlcontract.Tree)) {
	on, of := b.Branch, b.Branch
	if _, err := branch.Head(r.ledger.Store(), b.Branch); err != nil {
		main, err := branch.Lookup(r.ledger.Store(), branch.Main)
		if err != nil {
			return // the verifier builds its own tree
		}
		on, of = commit.SourceLane, main.ID
	}
	_ = r.pipeline.WithTree(on, of, nil, func(tree *sqlcontract.Tree) error { // as above
		use(r.ledger, tree)
		return nil
	})
}

// chooseTree decides where a receiver executes blocks.
func (r *Replica) chooseTree(in *receiver, o FetchOptions) (err error) {
	if len(in.erased) > 0 { // the source may send erased values, which must not reach a file
		return nil
	}
	if !o.cloning {
		in.audit.BorrowTrees(r.lendTree)
		return nil
	}
	if hasAllRows := !o.Headers && o.Contract == ""; hasAllRows {
		in.audit.TreeDir, err = r.pipeline.NewTreeDir()
	}
	return err
}

// closeReceiver closes the receiver of a fetch. After a complete clone, its tree becomes that of the clone's current branch.
func (r *Replica) closeReceiver(in *receiver, isComplete bool) error {
	dir := in.audit.TreeDir
	if dir == "" {
		in.close()
		return nil
	}

	var id branch.ID
	isBuilt := false
	if isComplete {
		// The tree is only a cache. If it cannot be built, the first query tries again and reports why.
		var err error
		id, err = in.buildTree()
		isBuilt = err == nil
	}
	in.close()
	if !isBuilt {
		return os.RemoveAll(dir)
	}
	return r.pipeline.AdoptTree(id, dir)
}

// buildTree brings the receiver's tree to the head of the branch with which a clone begins, and returns that branch.
func (a *receiver) buildTree() (branch.ID, error) {
	records, err := branch.Branches(a.db)
	if err != nil {
		return branch.ID{}, err
	}
	id := firstBranch(records).ID
	head, err := a.ledger.History().ReadHead(a.db, id)
	if err != nil {
		return branch.ID{}, err
	}
	return id, a.audit.BuildTree(head)
}
