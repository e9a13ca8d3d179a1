package audit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxKeptSources limits the cache for the source blocks of cherry-picks, in transactions (about 40
// MB). When the cache is full, blocks are read again.
const maxKeptSources = 1 << 18

// HeadAhead is how far the time of a block may be ahead of this machine's clock.
const HeadAhead = 2 * time.Minute

// If the caller of Replay sets cheap, these limit the number of earlier transactions in the block
// and the rows of the contract. Both together take about half a second.
const cheapTransactions = 1000

const cheapRows = 100_000

// Options select how much Verify checks.
type Options struct {
	Full     bool // re-execute every transaction
	Activity bool // fill in Report.Activity
	Progress func(done, total int)
}

// Report has the counts of a verification.
type Report struct {
	Blocks       int
	Shallow      int // blocks that could not be checked, because their lists or their parent's state are missing
	Signatures   int
	Transactions int
	Executed     int // transactions re-executed
	OtherEngine  int // blocks of an engine that this program does not have
	Rows         uint64
	Erased       int // transactions without arguments
	Renewed      int // SQLite files that were deleted, so that they are made again from the verified state
	Unchecked    int // SQLite files that were kept because the repository must not be modified; they were not verified
	Unexecuted   int // blocks that Options.Full could execute only in part, because arguments or rows were erased
	WithoutEVM   int // blocks that Options.Full could not execute, because this machine lacks their EVM module; then Verify fails
	WithoutGas   int // blocks whose rows and results were compared, but whose gas was not recomputed: see sqlcontract.CheckSQLite
	Unjudged     int // merges and cherry-picks whose record was not checked: only the headers of their sources are here
	Imported     int // blocks of a migration from format 0; the owner vouches for their rights and results, so they are never executed
	MissingFiles int // versions of files whose contents are missing or damaged; only the verification of a repository with Options.Full counts them
	DirBlocks    int
	Unproven     []string              // contracts whose rows were changed by those transactions of Unexecuted that did not run; ascending
	Liars        []objectstore.Account // producers whom a block proves to have lied
	Activity     *Activity             // nil unless Options.Activity is set; after a failure, covers the blocks up to the error
	// Notices has the problems that the newest directories of the origins show with the origins'
	// blocks.
	Notices []ledger.Notice
}

// Verify is Repository.Verify, but does not check the working trees.
func Verify(ctx context.Context, r *ledger.Ledger, o Options) (Report, error) {
	if err := r.CheckUnrestricted("verify the ledger"); err != nil {
		return Report{}, err
	}
	v := verification(ctx, r, o)
	defer v.close()
	err := v.all(o)
	if o.Activity {
		v.report.Activity = v.activity.result()
		v.report.Activity.Verified = v.checked
	}
	return v.report, err
}

func (v *run) all(o Options) error {
	if err := ledger.Lost(v.r.Store()); err != nil {
		return err
	}
	if err := v.directories(); err != nil {
		return err
	}
	heads, err := v.heads()
	if err != nil {
		return ledger.Failed("the history", err)
	}
	if err := v.blocks(heads, o.Progress); err != nil {
		return err
	}
	if v.ahead > 0 {
		v.report.Notices = append(v.report.Notices, ledger.Notice{Code: fault.ClockSkew, Text: fmt.Sprintf("the newest blocks are dated up to %v ahead of this machine's clock", v.ahead), Next: "Compare the clocks. Other machines accept these blocks once their own clocks reach that time."})
	}
	if err := v.lines(); err != nil {
		return err
	}
	if err := v.originLines(v.r.Parts()[1:]); err != nil {
		return err
	}
	if err := v.published(); err != nil {
		return err
	}
	if err := v.contested(); err != nil {
		return err
	}
	return v.incomplete()
}

func verification(ctx context.Context, r *ledger.Ledger, o Options) *run {
	v := &run{
		r: r, full: o.Full, checksIndex: o.Full, ctx: ctx, outdated: map[branch.ID]bool{}, branches: map[branch.ID]branch.Record{}, checked: map[objectstore.Hash]bool{}, unlisted: map[objectstore.Hash][]objectstore.Hash{}, reverts: map[objectstore.Hash][]objectstore.Hash{}, states: map[objectstore.Hash]dd.State{},
		history:  branch.Distrusting(r.Store()),
		verified: map[objectstore.Hash]dd.State{}, trees: map[objectstore.Hash]*sqlcontract.Tree{},
	}
	if o.Activity {
		v.activity = &recorder{signers: map[objectstore.Account]*Signer{}}
	}
	return v
}

func (v *run) close() {
	v.workers.close()
	for _, t := range v.trees {
		_ = t.Close() // it is in memory
	}
}

// blocks verifies all blocks that the heads reach, parents first.
func (v *run) blocks(heads []objectstore.Hash, progress func(done, total int)) error {
	order, err := v.reachable(heads)
	if err != nil {
		return ledger.Failed("the history", err)
	}
	if v.workers, err = v.startWorkers(); err != nil {
		return err
	}
	for i, c := range v.readAhead(order) {
		id := order[i]
		if err := v.ctx.Err(); err != nil {
			return err
		}
		if err := v.block(id, c); err != nil {
			return cmp.Or(v.workers.settle(), ledger.Failed("block "+id.Short(), err))
		}
		if err := v.workers.catchUp(); err != nil {
			return err
		}
		v.checked[id] = true
		if progress != nil {
			progress(i+1, len(order))
		}
	}
	return v.workers.settle()
}

// reachable returns all blocks that the heads reach, parents first.
func (v *run) reachable(heads []objectstore.Hash) ([]objectstore.Hash, error) {
	var order []objectstore.Hash
	for b, err := range v.history.Walk(false, heads...) {
		if err := cmp.Or(err, v.ctx.Err()); err != nil {
			return nil, err
		}
		order = append(order, b.ID)
	}
	slices.Reverse(order)
	return order, nil
}

type run struct {
	r           *ledger.Ledger
	ctx         context.Context
	full        bool
	checksIndex bool
	proposal    *Proposal // if set, it gets the block in place of the checks of its results
	arriving    bool      // see Arrival
	arrival     *Arrival  // nil unless the run is that of an Arrival
	late        bool      // see Execute
	erases      bool      // a directory is known to have erased something
	branches    map[branch.ID]branch.Record
	maker       objectstore.Hash          // the block whose seal was verified last
	makerSeal   []byte                    // that seal
	ahead       time.Duration             // how far the latest block is ahead of this machine's clock
	unsure      map[objectstore.Hash]bool // blocks whose revocation names a last accepted block that has not arrived yet
	history     *branch.History
	lineage     branch.Lineage
	workers     *workers // nil unless Verify executes blocks in parallel
	report      Report
	missing     error                                   // why a block was counted in Report.WithoutEVM
	work        int                                     // executed work, in units of callGas
	activity    *recorder                               // nil unless Options.Activity is set
	directory   dd.State                                // the verified chain's end
	verified    map[objectstore.Hash]dd.State           // the verified chain's end of each part, by ledger
	trees       map[objectstore.Hash]*sqlcontract.Tree  // working trees for re-execution, by ledger
	outdated    map[branch.ID]bool                      // unregistered branches that heads has skipped
	checked     map[objectstore.Hash]bool               // blocks
	reverts     map[objectstore.Hash][]objectstore.Hash // reverts in verified blocks, by the id that they revert
	unlisted    map[objectstore.Hash][]objectstore.Hash // blocks that list a transaction but are missing in the index, by transaction
	states      map[objectstore.Hash]dd.State

	lendTree func(branch.Block, func(*ledger.Ledger, *sqlcontract.Tree)) // see Arrival.BorrowTrees
	progress func(bytes int)                                             // see Arrival.OnProgress
}

// block verifies a block. c is nil unless its contents were read ahead.
func (v *run) block(id objectstore.Hash, c *contents) error {
	r := v.r
	b, err := r.History().ReadStored(id)
	if err != nil {
		return err
	}
	parents := make([]branch.Header, len(b.Parents))
	for i, p := range b.Parents {
		pb, err := r.History().ReadStored(p)
		if err != nil {
			return fmt.Errorf("parent %s: %w", p.Short(), err)
		}
		parents[i] = pb.Header
		if err := r.Stands(v.history, pb, b.Ledger); err != nil {
			return err
		}
	}
	part, err := r.PartOf(b.Ledger)
	if err != nil {
		return err
	}
	if err := b.CheckParents(parents, r.Origins()...); err != nil {
		return err
	}
	state, err := v.permissions(part, b, parents)
	if err != nil {
		return err
	}
	if err := v.ancestors(b, parents); err != nil {
		return err
	}
	if ahead := time.UnixMilli(b.Time).Sub(r.Now()).Round(time.Second); ahead > HeadAhead { // a cherry-pick can name a source block with a later time, but such blocks are not checked here
		if v.arriving {
			return fault.New(fault.ClockSkew, "Compare the clocks of both machines.", "its time is %v ahead of this machine's clock", ahead)
		}
		v.ahead = max(v.ahead, ahead)
	}
	if err := v.guarded(b, state); err != nil {
		return err
	}
	if shallow, err := v.history.Shallow(id); err != nil {
		return err
	} else if shallow {
		v.report.Shallow++
		return errors.Join(v.counts(part, b, nil, nil), v.noted(b, nil, nil))
	}
	if c == nil {
		c = v.readContents(b)
	}
	if err := v.transactions(c); err != nil {
		return err
	}
	txs, receipts, verified := c.txs, c.receipts, c.verified
	if err := v.place(id, txs); err != nil {
		return err
	}
	if err := v.admitted(b, state, txs, verified, receipts); err != nil {
		return err
	}
	if err := v.counts(part, b, verified, receipts); err != nil {
		return err
	}
	if len(parents) == 0 {
		return errors.Join(v.genesis(b), v.noted(b, txs, receipts))
	}
	if err := r.States().Need(branch.Block{ID: b.Parents[0], Header: parents[0]}); fault.Is(err, branch.ShallowCode) && !v.arriving {
		v.report.Shallow++ // a value was erased from the base state of this shallow copy
		return v.noted(b, txs, receipts)
	} else if err != nil {
		return err
	}
	e := &execution{part: part, b: b, parent: parents[0], state: state, txs: verified, receipts: receipts}
	if v.proposal != nil {
		return v.executed(e, txs)
	}
	if err := v.results(e, txs); err != nil {
		return err
	}
	return v.counted(b, c)
}

// results checks the state of a block by its change list, and what depends on the results of its transactions.
func (v *run) results(e *execution, bodies []ledger.Body) (err error) {
	large := isLarge(e.receipts)
	if large && v.full {
		v.r.States().Shed()
	}
	needsState := v.arriving && !e.b.MergeRecord.IsZero() // the checks of a merge read its state, which is not here yet
	if !large || needsState {
		if e.rebuilt, err = v.rebuild(e.b, e.parent, bodies, e.receipts); err != nil {
			return err
		}
		return v.executed(e, bodies)
	}

	// The rebuilt state and the executed rows would take too much memory together.
	executionErr := v.executed(e, bodies)
	if _, err := v.rebuild(e.b, e.parent, bodies, e.receipts); err != nil {
		return err // it is more specific than that of the execution
	}
	return executionErr
}

// ancestors checks the root of a block's first-parent history.
func (v *run) ancestors(b branch.Block, parents []branch.Header) error {
	var first branch.Header
	if len(parents) > 0 {
		first = parents[0]
	}
	return v.lineage.Check(b.Header, v.history, first)
}

// counted adds a verified block to the report.
func (v *run) counted(b branch.Block, c *contents) error {
	if c.index != nil {
		return c.index
	}
	for _, receipt := range c.receipts {
		v.report.Rows += receipt.Changed
	}
	if v.report.Blocks++; v.report.Blocks > bulkBlocks || v.report.Rows > bulkRows {
		gcpace.Bulk()
	}
	return v.noted(b, c.txs, c.receipts)
}

// rebuild checks that the change lists lead from the state of the parent to the state of the block.
func (v *run) rebuild(b branch.Block, parent branch.Header, txs []ledger.Body, receipts []sqlcontract.Receipt) (*sqlcontract.Sealed, error) {
	changes, err := branch.OpenList(v.r.Store(), objectstore.KindChangeList, b.Changes)
	if err != nil {
		return nil, err
	}
	if v.progress != nil {
		changes = changes.Metered(v.progress)
	}
	raw := slicesx.Map(txs, func(t ledger.Body) sqlcontract.Transaction { return t.Raw })
	rebuilt, err := v.r.Engine().RebuildList(&sqlcontract.Sealed{State: parent.State}, b.Time, raw, receipts, changes)
	if err != nil {
		return nil, err
	}
	if rebuilt.NeedsEngine2 && b.Engine < 2 {
		return nil, errors.New("it has engine 1, but a transaction, a result or a row that only engine 2 allows")
	}
	if rebuilt.State != b.State {
		return nil, fmt.Errorf("its changes lead to state %s, but the block names state %s", rebuilt.State.Short(), b.State.Short())
	}
	if err := definitions.Check(v.r.Engine(), b.Header, parent, rebuilt); err != nil {
		return nil, err
	}
	return rebuilt, v.r.States().Hold(branch.Block{ID: b.Parents[0], Header: parent}, b, rebuilt)
}

// executed checks the merge record of a block. With Options.Full it also executes the block again.
func (v *run) executed(e *execution, bodies []ledger.Body) error {
	b, parent, state, receipts := e.b, e.parent, e.state, e.receipts
	if b.Engine > sqlcontract.MaxEngine {
		v.report.OtherEngine++
		return nil
	}
	if imported, err := v.imported(b, state); imported || err != nil {
		v.report.Imported++
		return err
	}
	if err := CheckParent(v.r, state, b.Branch, branch.Block{ID: b.Parents[0], Header: parent}); err != nil {
		return err
	}
	var m *merged
	if !b.MergeRecord.IsZero() {
		var err error
		if m, err = v.record(b, bodies, receipts); err == nil {
			err = v.accepted(b, parent, state, m.MergeRecord, bodies)
		}
		if fault.Is(err, branch.ShallowCode) {
			v.report.Unjudged++
			return nil
		}
		if err != nil {
			return err
		}
		if err := judgedAlike(state, m.Verdicts); err != nil {
			return err
		}
	}
	if err := v.patches(b, parent, state, m, bodies, receipts); err != nil {
		return err
	}
	if !v.full {
		return nil
	}
	e.m = m
	if v.proposal != nil {
		v.proposal.execution = e
		return nil
	}
	if v.workers.take(e) {
		return nil
	}
	return v.executeOrSkip(e)
}

// place notes in which block each transaction is, if the index does not have it. The index is
// derived data, and a later merge needs all blocks of a transaction.
func (v *run) place(block objectstore.Hash, txs []ledger.Body) error {
	if v.arriving { // the index was just made from the block
		return nil
	}
	for _, t := range txs {
		for _, id := range t.Header.TakenBack() {
			v.reverts[id] = append(v.reverts[id], t.Id)
		}
		listed, err := branch.Placed(v.r.Store(), t.Id, block)
		if err != nil {
			return err
		}
		if !listed {
			v.unlisted[t.Id] = append(v.unlisted[t.Id], block)
		}
	}
	return nil
}

// pastOf is Ledger.PastFor with the blocks that this run has verified.
func (v *run) pastOf(target objectstore.Hash, directory dd.State) *merge.Past {
	past := v.r.PastFor(directory, target)
	places, reverts := past.Places, past.Reverts
	past.History = v.history
	past.Places = func(tx objectstore.Hash) ([]objectstore.Hash, error) {
		blocks, err := places(tx)
		return append(blocks, v.unlisted[tx]...), err
	}
	past.Reverts = func(id objectstore.Hash) ([]objectstore.Hash, error) {
		list, err := reverts(id)
		return append(list, v.reverts[id]...), err
	}
	return past
}

// genesis checks the first block of main, which is empty.
func (v *run) genesis(b branch.Block) error {
	if b.State != prolly.FormatOf(b.Engine).EmptyRoot() || b.HasDefinitions() || b.Transactions.Count != 0 || b.Changes.Count != 0 {
		return fmt.Errorf("the first block of a ledger must have an empty state and no transactions")
	}
	v.report.Blocks++
	return nil
}

// permissions checks the directory block that a block names, its engine, its producer and the
// producer's signature.
func (v *run) permissions(part *ledger.Part, b branch.Block, parents []branch.Header) (dd.State, error) {
	r := v.r
	state, err := v.stateAt(part, b.Directory)
	if err != nil {
		return state, err
	}
	if state.Ledger() != b.Ledger { // the cached state belongs to another ledger
		return state, fmt.Errorf("it names directory block %s, which belongs to ledger %s", b.Directory.Short(), state.Ledger().Short())
	}
	for _, p := range parents {
		if p.Ledger != b.Ledger && p.Engine > b.Engine {
			return state, fmt.Errorf("it was made with engine %d, but its parent in the origin with engine %d", b.Engine, p.Engine)
		}
		if p.Ledger != b.Ledger { // another directory
			continue
		}
		before, err := v.stateAt(part, p.Directory)
		if err != nil {
			return state, fmt.Errorf("its parent: %w", err)
		}
		if before.Block().Number > state.Block().Number {
			return state, fmt.Errorf("it names directory block %d, but its parent names a later one, %d", state.Block().Number, before.Block().Number)
		}
	}
	if err := ledger.CheckEngine(state, b.Header); err != nil {
		return state, err
	}
	rec, err := v.branch(b.Branch)
	if err != nil {
		return state, err
	}
	if err := v.mayMake(part, b, rec, state); err != nil {
		return state, err
	}
	data, err := r.Store().Seal(b.ID)
	if err != nil {
		return state, fmt.Errorf("its signature: %w", err)
	}
	present, err := state.Present(b.Producer)
	if err != nil {
		return state, err
	}
	if v.maker != b.ID || !bytes.Equal(v.makerSeal, data) { // otherwise the seal was just verified
		if err := branch.VerifySeal(b, present, data); err != nil {
			return state, err
		}
		v.report.Signatures++
		v.maker, v.makerSeal = b.ID, data
	}
	return state, v.aboveAnchor(part, b, parents, state)
}

// branch is Ledger.BranchByID, which searches all names for a branch without one.
func (v *run) branch(id branch.ID) (branch.Record, error) {
	rec, ok := v.branches[id]
	if ok {
		return rec, nil
	}
	rec, err := v.r.BranchByID(id)
	if err == nil {
		v.branches[id] = rec
	}
	return rec, err
}

// mayMake checks that the producer of a block had the right to make it: alone, or in a round of a council.
func (v *run) mayMake(part *ledger.Part, b branch.Block, rec branch.Record, state dd.State) error {
	if imported, err := v.imported(b, state); imported || err != nil {
		return err
	}
	if len(b.Parents) == 0 {
		return ledger.May(state, dd.RightProduce, b.Producer, rec)
	}
	parent, err := v.history.Read(b.Parents[0])
	if errors.Is(err, objectstore.ErrNotFound) { // the source block of a cherry-pick arrives without its parents
		return ledger.May(state, dd.RightProduce, b.Producer, rec)
	} else if err != nil {
		return err
	}
	by, together, err := quorum.After(v.history.Read, b.Branch, parent, b.Directory, func(id objectstore.Hash) (dd.State, error) { return v.stateAt(part, id) }, func() int64 { return b.Time })
	switch {
	case err != nil:
		return err
	case together:
		equivocator, err := by.CheckRound(b.Header, parent.Header)
		if equivocator != "" && !slices.Contains(v.report.Liars, equivocator) {
			v.report.Liars = append(v.report.Liars, equivocator)
		}
		return err
	case b.Round > 0:
		return fmt.Errorf("it has round %d, but one producer makes the blocks of the branch", b.Round)
	}
	return ledger.May(state, dd.RightProduce, b.Producer, rec)
}

// stateAt returns the state of the directory after one of its blocks.
func (v *run) stateAt(part *ledger.Part, id objectstore.Hash) (dd.State, error) {
	state, ok := v.states[id]
	if ok {
		return state, nil
	}
	known, err := v.verified[part.Ledger].Includes(id)
	if err != nil {
		return state, err
	}
	if !known {
		return state, fmt.Errorf("it names directory block %s, which is not in the directory's chain", id.Short())
	}
	if state, err = part.Directory.At(id); err != nil {
		return state, fmt.Errorf("directory block %s: %w", id.Short(), err)
	}
	v.states[id] = state
	return state, nil
}
