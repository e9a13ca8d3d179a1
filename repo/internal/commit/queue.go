package commit

import (
	"crypto"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	protocol "github.com/aergo-git/aergo-git/sync"
)

// A Submission has the transactions that one caller queues for a branch. They run in order, perhaps in several blocks, which they
// may share with other submissions. The functions are called on the pipeline's goroutines, with the index of a transaction.
type Submission struct {
	// Block describes an ordinary block that could hold the transactions. Submit sets its time. A shared block follows the Spec of
	// the submission that began the group commit.
	Block   Spec
	Account objectstore.Account // whose share of the queue the submission uses
	Len     int
	// Contract is set if all transactions are calls to this contract. Only then can they pass a long call to another one.
	Contract string
	// WantsPromises is set if Run calls Builder.Promise. The block then does not wait for more transactions.
	WantsPromises bool

	// Unverified has the transactions if their signatures are not verified yet; it is nil for those that this process signs.
	// Verified gets the result for each of them, before Run.
	Unverified []sqlcontract.Transaction
	Verified   func(i int, t sqlcontract.VerifiedTransaction, err error)

	// Run executes a transaction. It returns only sqlcontract.ErrFull, a sqlcontract.LongCall, and local errors, which end the submission.
	// It is called again if its block is given up, and must then run the same transaction.
	Run func(b *Builder, i int) error
	// Stored is called when the block is durable. The block is zero if it admitted no transaction and was not made.
	Stored func(i int, block objectstore.Hash)
}

// A ticket tracks a queued submission.
type ticket struct {
	Submission
	verified []bool        // for each of Unverified, so that a requeued entry is not verified again
	done     chan struct{} // closed when pending is zero

	// Only the worker uses the following fields.
	long   *sqlcontract.LongCall // set once its call has yielded
	serial bool                  // its call must not yield

	mu      sync.Mutex // guards the following fields
	pending int
	stored  int
	err     error // the first local error; later transactions do not run
}

func (t *ticket) failed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err != nil
}

// An entry is one transaction of a submission.
type entry struct {
	*ticket
	i int
}

// A queue has the entries for the blocks that one producer signs on a branch.
type queue struct {
	waiting      *fairshare.Queue[entry]
	arrived      chan struct{} // signals a new entry
	pending      atomic.Int64  // entries without a response
	timePerEntry atomic.Int64  // of the last block, in ns
	promiseDue   atomic.Bool   // a waiting caller wants a promise
	mixed        atomic.Bool   // it has had calls to different contracts within mixedTime, so long calls yield
	isMixed      func() bool   // mixed.Load, allocated once
	gatherer     gatherer

	// Pipeline.mu guards the following fields.
	hasWorker  bool
	contract   string // of the last call
	mixedUntil time.Time
}

// noteContract updates mixed for a new submission.
func (q *queue) noteContract(t *ticket) {
	if t.Contract == "" {
		return
	}
	if q.contract != "" && q.contract != t.Contract {
		q.mixedUntil = t.Block.Time.Add(mixedTime)
	}
	q.contract = t.Contract
	q.mixed.Store(t.Block.Time.Before(q.mixedUntil))
}

// Submit queues transactions for the group commit, and waits until all are in durable blocks or a local error occurs. It returns
// for how many of them it has called Stored. If the queue is full, it fails with a Busy of package sync.
func (p *Pipeline) Submit(s Submission) (stored int, err error) {
	if s.Len == 1 && IsRemote(s.Block.Producer.Key) { // several transactions may be stored in part, so they cannot be repeated
		return p.submitRemote(s)
	}
	return p.submit(s, p.ledger.Now)
}

// submitRemote is Submit for a producer whose key is remote.
func (p *Pipeline) submitRemote(s Submission) (stored int, err error) {
	now := sync.OnceValue(p.ledger.Now)
	err = SignUnlocked(s.Block.Producer.Key, func(key crypto.Signer) (err error) {
		s.Block.Producer.Key = key
		stored, err = p.submit(s, now)
		return err
	})
	return stored, err
}

func (p *Pipeline) submit(s Submission, now func() time.Time) (stored int, err error) {
	t := &ticket{Submission: s, verified: make([]bool, len(s.Unverified)), pending: s.Len, done: make(chan struct{})}
	entries := make([]entry, s.Len)
	for i := range entries {
		entries[i] = entry{t, i}
	}
	if s.Unverified != nil && p.ledger.Now().UnixMilli() < p.verifySinglyUntil.Load() {
		p.verify(entries)
	}
	t.Block.Time = now()
	if err := p.enqueue(t, entries); err != nil {
		return 0, err
	}
	<-t.done
	return t.stored, t.err
}

// enqueue adds the entries of a ticket to their queue, and starts its worker if necessary.
func (p *Pipeline) enqueue(t *ticket, entries []entry) error {
	producer := string(t.Block.Producer.Account) + string(t.Block.Producer.Keys)
	if _, remote := t.Block.Producer.Key.(*presigned); remote { // its first block fails, and the account's other keys must not share that
		producer += " remote"
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.laneLocked(t.Block.Branch.ID)
	q := l.queues[producer]
	if q == nil {
		q = &queue{waiting: fairshare.NewQueue[entry](MaxQueued), arrived: make(chan struct{}, 1)}
		q.isMixed, l.queues[producer] = q.mixed.Load, q
		if id := t.Block.Branch.ID; p.config.Approaching != nil {
			q.gatherer.approaching = func() bool { return p.config.Approaching(id) }
		}
		if id := t.Block.Branch.ID; p.config.Stalled != nil {
			q.gatherer.stalled = func() (int, <-chan struct{}) { return p.config.Stalled(id) }
		}
	}
	q.noteContract(t)
	if !q.waiting.Add(string(t.Account), entries...) {
		after := time.Duration(q.timePerEntry.Load()*q.pending.Load()).Round(time.Millisecond) + time.Millisecond // never 0
		return &protocol.Busy{After: after, Why: fault.New(fault.TooManyRequests, fmt.Sprintf("Try again in %v.", after), "too many calls are queued for branch %s", t.Block.Branch.Name)}
	}
	q.pending.Add(int64(len(entries)))
	q.gatherer.callers.Add(1)
	if t.WantsPromises {
		q.promiseDue.Store(true)
	}
	if !q.hasWorker {
		q.hasWorker = true
		go p.work(q)
	}
	q.signal()
	return nil
}

// signal wakes the worker.
func (q *queue) signal() {
	select {
	case q.arrived <- struct{}{}:
	default:
	}
}

// Queued returns the number of submitted transactions that have no response yet, on some branches or else on all.
func (p *Pipeline) Queued(on ...branch.ID) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, l := range p.lanes {
		if len(on) == 0 || slices.Contains(on, id) {
			for _, q := range l.queues {
				n += int(q.pending.Load())
			}
		}
	}
	return n
}

// work runs group commits until the queue has been empty for idleTimeout.
func (p *Pipeline) work(q *queue) {
	disk := make(chan func(), 1)
	defer close(disk)
	go func() {
		for store := range disk {
			store()
		}
	}()
	ticker := time.NewTicker(idleTimeout) // cheaper than a timer after each block
	defer ticker.Stop()
	for worked := false; ; {
		if entries := q.waiting.Take(BlockSize); len(entries) > 0 {
			p.runGroupCommit(q, disk, entries)
			worked = true
			continue
		}
		select {
		case <-q.arrived:
			continue
		case <-ticker.C:
		}
		if worked {
			worked = false
			continue
		}
		q.gatherer.expectCallers() // the earlier ones have left
		p.mu.Lock()
		more := q.waiting.Len() > 0
		q.hasWorker = more
		p.mu.Unlock()
		if !more {
			return
		}
	}
}

// verify verifies the signatures of entries in one batch, which takes a third of the time. One invalid signature forces all to be
// verified singly. So for a second after that, Submit verifies each submission by itself, before it enters the queue.
func (p *Pipeline) verify(entries []entry) (allValid bool) {
	var txs []sqlcontract.Transaction
	var owners []entry
	for _, e := range entries {
		if e.Unverified != nil && !e.verified[e.i] {
			txs, owners = append(txs, e.Unverified[e.i]), append(owners, e)
		}
	}
	verified, errs := p.ledger.Verifier().VerifyAll(txs)
	for i, e := range owners {
		e.Verified(e.i, verified[i], errs[i])
		e.verified[e.i] = true
	}
	return errors.Join(errs...) == nil
}

// next returns more entries when the earlier blocks are stored, or sooner if many entries wait or a caller wants a promise.
// Waiting pays, because signatures are verified faster in large batches.
func (q *queue) next(stored <-chan struct{}) []entry {
	take := func() []entry {
		if q.gatherer.concurrent() {
			runtime.Gosched() // let runnable callers queue first: a block costs about the same whatever its size
		}
		return q.waiting.Take(BlockSize)
	}
	for {
		if q.promiseDue.Swap(false) || q.waiting.Len() >= pipelineDepth {
			if entries := take(); len(entries) > 0 { // empty if the promise was for an earlier block
				return entries
			}
		}
		select {
		case <-q.arrived:
		case <-stored:
			return take()
		}
	}
}

// more is next for a block that has entries already. It also waits for the callers that are expected back.
func (q *queue) more(stored <-chan struct{}) []entry {
	entries := q.next(stored)
	for len(entries) == 0 && q.gatherer.wait(q.arrived) {
		entries = q.next(stored)
	}
	return entries
}

// requeue puts entries back, in front of the other entries of their accounts.
func (q *queue) requeue(entries []entry) {
	for _, e := range slices.Backward(entries) {
		q.waiting.Requeue(string(e.Account), e)
	}
}

// respond reports the block of the entries, or a local error, to their callers.
func (q *queue) respond(entries []entry, block objectstore.Hash, err error) {
	for _, e := range entries {
		e.mu.Lock()
		if e.err == nil {
			e.err = err
		}
		if e.err == nil {
			e.Stored(e.i, block)
			e.stored++
		}
		q.pending.Add(-1)
		if e.pending--; e.pending == 0 {
			q.gatherer.callers.Add(-1)
			close(e.done)
		}
		e.mu.Unlock()
	}
}
