package audit

import (
	"context"
	"errors"
	"math"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Arrival verifies received blocks, one after another. Before you call Block, write the block with
// its lists to the store of the ledger. Use a store from objectstore.DB.Over, which can drop an
// invalid block. Older blocks and the directories must have been verified before.
type Arrival struct {
	// NeedsEVM makes Block refuse (AG0446) a block that it should execute, if this machine lacks the EVM module for that.
	NeedsEVM bool

	// Charged counts the execution of the blocks against the memory budget of the server's client that the context belongs to.
	Charged bool

	// TreeDir is an empty folder for the working tree that executes the blocks. The files stay after Close, see BuildTree. If it is "",
	// the tree is in memory.
	TreeDir string

	run  *run
	most int
}

// callGas is the gas of a typical transaction. The limit on re-executed transactions is counted in this unit.
const callGas = 1000

// Arriving starts to verify received blocks. It executes at most the given number of transactions
// again, or fewer if they need much gas; it checks the states of all blocks by their changes. math.MaxInt means all:
// then Block fails (AG0930) if this machine lacks an EVM module.
func Arriving(ctx context.Context, r *ledger.Ledger, execute int) (*Arrival, error) {
	v, err := standing(ctx, r)
	if err != nil {
		return nil, err
	}
	v.arriving, v.unsure = true, map[objectstore.Hash]bool{}
	v.arrival = &Arrival{run: v, most: execute}
	return v.arrival, nil
}

// BorrowTrees sets a function that may call use with an idle working tree for a block, and with the ledger whose states that tree
// reads. Then the block is executed there, and no tree has to be built for it.
func (a *Arrival) BorrowTrees(lend func(b branch.Block, use func(*ledger.Ledger, *sqlcontract.Tree))) {
	a.run.lendTree = lend
}

// OnProgress sets a function that is called with the size in bytes of each part of a change list that is checked.
func (a *Arrival) OnProgress(progress func(bytes int)) { a.run.progress = progress }

// Close frees the working trees.
func (a *Arrival) Close() { a.run.close() }

// Report returns the counts of the verification so far.
func (a *Arrival) Report() Report { return a.run.report }

// Block verifies a block and writes its state. Its parents have to be verified before. executed tells
// whether all its transactions ran again.
func (a *Arrival) Block(id objectstore.Hash) (executed bool, err error) {
	v := a.run
	v.full = v.work < a.most
	skipped, before := v.report.WithoutEVM, v.report.skipped()
	if err := errors.Join(v.ctx.Err(), v.block(id, nil)); err != nil {
		if v.full { // its receipts may understate its gas, so charge a full block
			v.work += sqlcontract.BlockGas / callGas
		}
		return false, err
	}
	switch {
	case v.report.WithoutEVM == skipped:
	case a.most == math.MaxInt:
		return false, evm.Stopped(v.missing)
	case a.NeedsEVM:
		v.report.WithoutEVM = skipped
		return false, evm.Refused(v.missing)
	}
	if isLastExecuted := v.full && v.work >= a.most; isLastExecuted && a.TreeDir != "" {
		if err := v.r.States().Save(); err != nil { // the tree stays at this state, and BuildTree would have to compute it again
			return false, err
		}
	}
	v.checked[id] = true
	return v.full && v.report.skipped() == before, nil
}

// Execute re-executes blocks that were not executed on arrival, parents first. No session may be using tree. Execute leaves the
// tree at another state. It returns the blocks that it could not execute in full, mostly because of an erasure. Their results may be false.
func Execute(ctx context.Context, r *ledger.Ledger, tree *sqlcontract.Tree, blocks []objectstore.Hash) (skipped []objectstore.Hash, err error) {
	v, err := standing(ctx, r)
	if err != nil {
		return nil, err
	}
	v.full, v.late, v.trees[r.ID()] = true, true, tree
	defer func() {
		delete(v.trees, r.ID())
		v.close()
	}()
	for _, id := range blocks {
		before := v.report.skipped()
		err := errors.Join(ctx.Err(), v.later(id))
		if fault.Is(err, branch.ShallowCode) || err == nil && v.report.skipped() > before {
			skipped = append(skipped, id)
		} else if err != nil {
			return nil, ledger.Failed("block "+id.Short(), err)
		}
	}
	return skipped, nil
}

// later executes a block. All other checks were done when the block arrived.
func (v *run) later(id objectstore.Hash) error {
	if shallow, err := v.history.Shallow(id); err != nil || shallow {
		v.report.Shallow++
		return err
	}
	b, err := v.r.History().Read(id)
	if err != nil {
		return err
	}
	parent, err := v.r.History().Read(b.Parents[0])
	if err != nil {
		return err
	}
	part, err := v.r.PartOf(b.Ledger)
	if err != nil {
		return err
	}
	state, err := v.stateAt(part, b.Directory)
	if err != nil {
		return err
	}
	c := v.readContents(b)
	if err := v.transactions(c); err != nil {
		return err
	}
	if err := v.r.States().Need(parent); err != nil {
		return err
	}
	return v.executed(&execution{part: part, b: b, parent: parent.Header, state: state, txs: c.verified, receipts: c.receipts}, c.txs)
}

// Maker verifies that the producer of a block had the right to make it. It reads only the header
// and the seal.
func (a *Arrival) Maker(b branch.Block) error {
	part, err := a.run.r.PartOf(b.Ledger)
	if err == nil {
		_, err = a.run.permissions(part, b, nil)
	}
	return err
}

// Signed verifies the signatures of the transactions of a block that came without receipts, as the
// source of a cherry-pick.
func (a *Arrival) Signed(b branch.Block) error {
	leaves, err := branch.ReadList(a.run.r.Store(), objectstore.KindTransactionList, b.Transactions)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	part, err := a.run.r.PartOf(b.Ledger)
	if err != nil {
		return err
	}
	raw := make([]sqlcontract.Transaction, len(leaves))
	for i, l := range leaves {
		if raw[i], err = sqlcontract.FromLeaf(l); err != nil {
			return err
		}
	}
	_, errs := part.Verifier.VerifyAll(raw)
	return errors.Join(errs...)
}

// Head is MayStand for a branch whose new blocks were verified here.
func (a *Arrival) Head(rec branch.Record, was, now objectstore.Hash) error {
	v := a.run
	v.arriving = false
	defer func() { v.arriving = true }()
	err := v.sure()
	if err == nil {
		err = v.mayStand(rec, was, now)
	}
	if err != nil {
		return badHead(rec, now, err)
	}
	return nil
}

// Origin checks that the block from which a private branch continues was on a branch in the
// directory of the origin.
func (a *Arrival) Origin() error {
	v := a.run
	v.arriving = false
	defer func() { v.arriving = true }()
	if err := v.sure(); err != nil {
		return err
	}
	return v.originLines(v.r.Parts())
}

// sure repeats the revocation checks that were postponed because a block had not arrived yet.
func (v *run) sure() error {
	for id := range v.unsure {
		b, err := v.history.Read(id)
		if err != nil {
			return err
		}
		part, err := v.r.PartOf(b.Ledger)
		if err != nil {
			return err
		}
		state, err := v.stateAt(part, b.Directory)
		if err == nil {
			err = v.guarded(b, state)
		}
		if err == nil {
			err = unrevokedBlock(v.r, v.verified[b.Ledger], b)
		}
		if err != nil {
			return fault.New(fault.KeyRevoked, "", "block %s is not valid: %w", id.Short(), err)
		}
	}
	clear(v.unsure)
	return nil
}
