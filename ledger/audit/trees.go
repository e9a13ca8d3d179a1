package audit

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// keepsTree reports whether a key of run.trees is that of the tree in Arrival.TreeDir.
func (v *run) keepsTree(key objectstore.Hash) bool {
	return v.arrival != nil && v.arrival.TreeDir != "" && key == v.r.ID()
}

// openTree opens the tree for a key of run.trees, at the parent's state of a block.
func (v *run) openTree(e *execution, key objectstore.Hash) (*sqlcontract.Tree, error) {
	if v.keepsTree(key) {
		return v.openKeptTree(e.parent.State)
	}
	return v.r.TreeIn(e.part, e.parent.State)
}

func (v *run) openKeptTree(root objectstore.Hash) (*sqlcontract.Tree, error) {
	return sqlcontract.OpenTree(sqlcontract.Options{Engine: v.r.Engine(), Ledger: v.r.ID(), Owner: v.r.Owner(), Dir: v.arrival.TreeDir, Root: root})
}

// BuildTree brings the working tree in TreeDir to the state of a verified block. The rows that execution has put there stay.
func (a *Arrival) BuildTree(head branch.Block) error {
	v := a.run
	if err := v.r.States().Need(head); err != nil {
		return err
	}
	if v.trees[v.r.ID()] == nil {
		tree, err := v.openKeptTree(head.State)
		if err != nil {
			return err
		}
		v.trees[v.r.ID()] = tree
	}
	return v.trees[v.r.ID()].Build(v.ctx, head.State)
}

// confirmsInBorrowedTree executes a block in a tree of Arrival.BorrowTrees, and reports whether that gives the roots of the block. A failure
// is no verdict, because the lender may lack a state. The run then has to execute the block in a tree of its own.
func (v *run) confirmsInBorrowedTree(e *execution) bool {
	canBorrow := v.lendTree != nil && e.b.Ledger == v.r.ID()
	if !canBorrow || v.trees[e.b.Ledger] != nil {
		return false
	}

	confirmed := false
	v.lendTree(e.b, func(lender *ledger.Ledger, tree *sqlcontract.Tree) {
		confirmed = v.executeInTreeOf(lender, tree, e) == nil
	})
	return confirmed
}

// executeInTreeOf executes a block in a tree that reads the states of another ledger than the run's. That ledger gets the new state.
func (v *run) executeInTreeOf(lender *ledger.Ledger, tree *sqlcontract.Tree, e *execution) error {
	defer lender.States().Pin(e.parent.State)()
	if err := lender.States().Ready(branch.Block{ID: e.b.Parents[0], Header: e.parent}); err != nil {
		return err
	}
	block, err := v.blockOf(e)
	if err != nil {
		return err
	}
	s, err := tree.Begin(block)
	if err != nil {
		return err
	}
	return v.executeIn(s, e, lender)
}
