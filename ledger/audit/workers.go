package audit

import (
	"context"
	"runtime"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	// maxWorkers bounds the copies of a contract's rows in memory.
	maxWorkers = 4
	// The workers lag behind the other checks by at most maxLagBlocks. Beyond one block for each worker, they also lag by at most maxLag transactions
	// and changed rows.
	maxLagBlocks = 64
	maxLag       = 4096

	// A verification of more blocks or rows is bulk work, see gcpace.Bulk.
	bulkBlocks = 1000
	bulkRows   = 100_000
)

// isLarge reports whether a block changes so many rows that nothing else should need memory while it is executed.
func isLarge(receipts []sqlcontract.Receipt) bool {
	return slicesx.Sum(receipts, func(r sqlcontract.Receipt) int { return int(r.Changed) }) > bulkRows
}

// workers execute ordinary blocks in the background, while Verify goes on with the other checks. Executing a block needs only the state of its parent,
// which the change lists give. So blocks can be executed in any order, and every root is still compared. The blocks of one contract go to one worker,
// whose tree has its rows already.
//
// A worker gives no verdict: if it does not confirm a block, Verify executes the block itself. The methods are for the goroutine of Verify, and do
// nothing on nil.
type workers struct {
	v       *run
	stop    context.CancelFunc
	all     []*worker      // the first has the tree of v
	of      map[string]int // index in all, by contract
	pending []*job         // in the order of verification
	added   int            // transactions and changed rows of all jobs so far
}

type worker struct {
	tree      *sqlcontract.Tree
	jobs      chan *job
	unpin     []func() // for the states that the databases of its tree may have
	refreshed int      // workers.added at its last job with refresh
}

type job struct {
	*execution
	block   sqlcontract.Block
	at      int      // workers.added before it
	refresh bool     // bring all databases of the tree to the parent's state first
	unpin   []func() // for the states that are not needed after it

	done      chan struct{}
	confirmed bool
}

// startWorkers returns nil if blocks have to be executed one after another.
func (v *run) startWorkers() (*workers, error) {
	n := min(runtime.GOMAXPROCS(0), maxWorkers)
	if !v.full || n == 1 || v.activity != nil { // the activity must end at the first false block
		return nil, nil
	}
	ctx, stop := context.WithCancel(v.ctx)
	w := &workers{v: v, stop: stop, of: map[string]int{}}
	for range n {
		tree, err := v.r.TreeOf(sqlcontract.EmptyState())
		if err != nil {
			w.close()
			return nil, err
		}
		k := &worker{tree: tree, jobs: make(chan *job, maxLagBlocks+1)}
		w.all = append(w.all, k)
		go func() {
			for j := range k.jobs {
				j.confirmed = ctx.Err() == nil && k.confirm(j)
				close(j.done)
			}
		}()
	}
	v.trees[v.r.ID()] = w.all[0].tree
	return w, nil
}

// confirm reports whether executing a block gives its roots.
func (k *worker) confirm(j *job) bool {
	if j.refresh {
		k.tree.Refresh(j.block.Parent)
	}
	return j.confirm(k.tree, j.block, func(*sqlcontract.Session, *sqlcontract.Sealed) error { return nil }) == nil
}

// take gives a block to a worker. If it returns false, the workers are idle, and the caller has to execute the block.
func (w *workers) take(e *execution) bool {
	if w == nil {
		return false
	}
	block, err := w.v.blockOf(e)
	if err != nil || !w.v.isPlain(e) || isLarge(e.receipts) {
		w.wait()
		if j := w.newJob(w.all[0], e); j.refresh {
			w.all[0].tree.Refresh(e.parent.State)
			callAll(j.unpin)
		}
		return false
	}
	k := w.workerFor(e.txs)
	j := w.newJob(k, e)
	j.block, w.pending = block, append(w.pending, j)
	k.jobs <- j
	return true
}

// newJob pins the states of a block that will run on the tree of a worker.
func (w *workers) newJob(k *worker, e *execution) *job {
	j := &job{execution: e, at: w.added, done: make(chan struct{})}
	if w.added-k.refreshed > maxLag {
		j.refresh, j.unpin, k.unpin, k.refreshed = true, k.unpin, nil, w.added
	}
	k.unpin = append(k.unpin, w.v.r.States().Pin(e.parent.State), w.v.r.States().Pin(e.b.State))
	w.added++
	for _, r := range e.receipts {
		w.added += 1 + int(r.Changed)
	}
	return j
}

// workerFor returns the first of the workers of the called contracts.
func (w *workers) workerFor(txs []sqlcontract.VerifiedTransaction) *worker {
	first := len(w.all) - 1
	for _, t := range txs {
		name := t.Header().Contract
		if _, known := w.of[name]; !known {
			w.of[name] = len(w.of) % len(w.all)
		}
		first = min(first, w.of[name])
	}
	return w.all[first]
}

// wait waits until the workers are idle.
func (w *workers) wait() {
	for _, j := range w.pending {
		<-j.done
	}
}

// catchUp settles blocks while the workers lag too far.
func (w *workers) catchUp() error {
	return w.settleWhile(func(j *job) bool {
		return len(w.pending) > maxLagBlocks || len(w.pending) > len(w.all) && w.added-j.at > maxLag
	})
}

// settle settles all pending blocks.
func (w *workers) settle() error {
	return w.settleWhile(func(*job) bool { return true })
}

// settleWhile adds the oldest pending blocks to the report, and returns the error of the first false one.
func (w *workers) settleWhile(due func(oldest *job) bool) error {
	for w != nil && len(w.pending) > 0 && due(w.pending[0]) {
		j := w.pending[0]
		if <-j.done; j.confirmed {
			w.v.report.Executed += len(j.txs)
		} else if w.wait(); w.v.ctx.Err() != nil {
			return w.v.ctx.Err()
		} else if err := w.v.executeOrSkip(j.execution); err != nil {
			return ledger.Failed("block "+j.b.ID.Short(), err)
		}
		callAll(j.unpin)
		w.pending = slices.Delete(w.pending, 0, 1)
	}
	return nil
}

func (w *workers) close() {
	if w == nil {
		return
	}
	w.stop()
	w.wait()
	for _, j := range w.pending {
		callAll(j.unpin)
	}
	for _, k := range w.all {
		close(k.jobs)
		callAll(k.unpin)
		_ = k.tree.Close() // it is in memory
	}
}

func callAll(list []func()) {
	for _, fn := range list {
		fn()
	}
}
