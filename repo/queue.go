package repo

import (
	"context"
	"crypto"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	answers "github.com/aergo-git/aergo-git/sync"
)

// Goroutines that write to a branch at the same time share blocks, and so share the sync of the disk.
// Their calls wait in a queue. One goroutine makes a block of all queued calls, while new calls queue
// for the next block. It never waits for a block to fill: a single caller gets a block at once.

// line is the queue of entries for the blocks that one key signs on a branch.
type line struct {
	waiting *fairshare.Queue[queued]
	open    atomic.Int64  // entries without an answer
	busy    bool          // a goroutine makes blocks; guarded by Repository.mu
	each    atomic.Int64  // ns that the last block took for each entry
	arrived chan struct{} // signals a new entry
	eager   atomic.Bool   // a waiting caller wants a promise
}

// brought has the entries that one goroutine submits to a branch: a call, or transactions that others signed.
type brought struct {
	by      signer
	account objectstore.Account // the queue takes turns between accounts
	at      time.Time
	n       int
	// signed has transactions that others signed. Before entry i runs, checked gets the result of the
	// check of its signatures.
	signed  []sqlcontract.Transaction
	checked func(i int, t sqlcontract.VerifiedTransaction, err error)
	run     func(d *draft, i int) error         // executes entry i; returns only errors of this machine
	made    func(i int, block objectstore.Hash) // the block with entry i is durable

	mu       sync.Mutex // guards the following fields
	answered int
	err      error // error of this machine; later entries do not run
	left     int
	done     chan struct{}
}

// queued is entry i of a brought.
type queued struct {
	*brought
	i int
}

// bring queues the entries and waits until all are in durable blocks, or until this machine has an error.
// It returns the number of answered entries. If the queue is full, it fails with a Busy of package sync.
func (r *Repository) bring(b *brought) (answered int, err error) {
	b.at, b.left, b.done = r.ledger.Now(), b.n, make(chan struct{})
	entries := make([]queued, b.n)
	for i := range entries {
		entries[i] = queued{b, i}
	}
	on, by := r.branch(b.by.record.ID), string(b.by.sealer.account)+string(b.by.sealer.keys)
	r.mu.Lock()
	l := on.lines[by]
	if l == nil {
		l = &line{waiting: fairshare.NewQueue[queued](maxWaiting), arrived: make(chan struct{}, 1)}
		on.lines[by] = l
	}
	if !l.waiting.Add(string(b.account), entries...) {
		r.mu.Unlock()
		after := time.Duration(l.each.Load()*l.open.Load()).Round(time.Millisecond) + time.Millisecond // before the first block, each is 0
		return 0, &answers.Busy{After: after, Why: fault.New(fault.TooManyRequests, fmt.Sprintf("Try again in %v.", after), "too many calls wait for branch %s", b.by.record.Name)}
	}
	l.open.Add(int64(b.n))
	if b.by.r.ordered != nil {
		l.eager.Store(true)
	}
	if !l.busy {
		l.busy = true
		go r.work(l)
	}
	r.mu.Unlock()
	select {
	case l.arrived <- struct{}{}:
	default:
	}
	<-b.done
	return b.answered, b.err
}

// idle is how long the goroutines that make and store blocks stay alive while the queue is empty. New
// goroutines would first have to grow their stacks for SQLite and Pebble.
const idle = 10 * time.Millisecond

// work makes blocks until the queue has been empty for a while.
func (r *Repository) work(l *line) {
	disk := make(chan func(), 1)
	defer close(disk)
	go func() {
		for store := range disk {
			store()
		}
	}()
	for {
		if list := l.waiting.Take(DefaultBlockSize); len(list) > 0 {
			r.stretch(l, disk, list)
			continue
		}
		select {
		case <-l.arrived:
			continue
		case <-time.After(idle):
		}
		r.mu.Lock()
		l.busy = l.waiting.Len() > 0
		busy := l.busy
		r.mu.Unlock()
		if !busy {
			return
		}
	}
}

// more returns the next entries when the earlier blocks are stored, or sooner if many entries wait or a caller
// wants a promise. Waiting pays, because signatures that are verified together take a third of the time.
func (l *line) more(stored <-chan struct{}) []queued {
	take := func() []queued {
		runtime.Gosched() // let runnable callers queue first: a block costs about the same whatever its size
		return l.waiting.Take(DefaultBlockSize)
	}
	for {
		if l.eager.Swap(false) || l.waiting.Len() >= much {
			if list := take(); len(list) > 0 { // empty if the eager caller is in an earlier block
				return list
			}
		}
		select {
		case <-l.arrived:
		case <-stored:
			return take()
		}
	}
}

// back puts entries back into the queue, in front of the other entries of their accounts.
func (l *line) back(list []queued) {
	for _, q := range slices.Backward(list) {
		l.waiting.Requeue(string(q.account), q)
	}
}

// answer reports the block of the entries, or an error of this machine, to their callers.
func (l *line) answer(list []queued, block objectstore.Hash, err error) {
	for _, q := range list {
		q.mu.Lock()
		if q.err == nil && err == nil {
			q.made(q.i, block)
			q.answered++
		}
		if q.err == nil {
			q.err = err
		}
		l.open.Add(-1)
		if q.left--; q.left == 0 {
			close(q.done)
		}
		q.mu.Unlock()
	}
}

func (b *brought) failed() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.err != nil
}

// check verifies the signatures of entries in one batch, which takes a third of the time. One invalid signature forces
// all to be verified singly. So for a second after that, callers verify their own signatures before they enter the queue.
func (r *Repository) check(list []queued) {
	var txs []sqlcontract.Transaction
	var of []queued
	for _, q := range list {
		if q.signed != nil && q.signed[q.i].Data != nil {
			txs, of = append(txs, q.signed[q.i]), append(of, q)
		}
	}
	good, errs := r.ledger.Verifier().VerifyAll(txs)
	for i, q := range of {
		if errs[i] != nil {
			r.forged.Store(q.at.UnixMilli() + 1000)
		}
		q.checked(q.i, good[i], errs[i])
		q.signed[q.i] = sqlcontract.Transaction{} // do not check the entry again if it returns to the queue
	}
}

// Call executes one action as a signed transaction, and returns when its block is synced to disk. key
// signs the call, and makes the block unless Options.Sealer does. Calls that run at the same time may
// share a block; each has its own answer. If
// the contract refuses the call, the block has the transaction with a failed receipt, and the error
// has the receipt's code. If the call is not admitted (permission, expiry, a reused idempotency
// key), no block has it. A READONLY action makes no transaction and no block: it reads the branch's
// head, and its rows are in the receipt.
func (r *Repository) Call(ctx context.Context, key crypto.Signer, c Call) (Result, error) {
	by, err := r.signer(key, c.Branch)
	if err != nil {
		return Result{}, err
	}
	if at, err := r.ledger.Engine().ContractAt(by.state, c.Contract); err == nil {
		if a := at.Action(c.Action); a != nil && a.ReadOnly {
			receipt, err := r.CallReadOnly(ctx, c.Branch, by.account, c)
			return Result{Branch: string(by.record.Name), Receipt: receipt}, err
		}
	}
	q, err := by.complete(c.request())
	if err == nil {
		err = r.stored(q.Args)
	}
	if err != nil {
		return Result{}, err
	}
	c.Args = q.Args // converted to SQL types
	sign := sync.OnceValues(func() (sqlcontract.VerifiedTransaction, error) {
		return r.ledger.Verifier().Sign(q, key, r.random)
	})
	if c.IdempotencyKey == "" { // otherwise it may have run before, and needs no signature
		if _, err := sign(); err != nil {
			return Result{}, err
		}
	}
	if together, err := r.sits(by.record.ID); err != nil {
		return Result{}, err
	} else if together {
		t, err := sign()
		if err != nil {
			return Result{}, err
		}
		return r.callTogether(ctx, t)
	}
	var a answer
	_, err = r.bring(&brought{by: by, n: 1, account: by.account, run: func(d *draft, _ int) (err error) {
		if a = (answer{err: ctx.Err()}); a.err != nil {
			return nil
		}
		d.session.Observe(r.observed())
		a, err = d.line(c, by.account, q.Salt, sign)
		if err == nil && a.err == nil && !a.res.Repeated {
			a.res.Changes, err = d.changes()
		}
		return err
	}, made: func(_ int, block objectstore.Hash) { a.settle(block) }})
	if err != nil {
		return Result{}, err
	}
	if sqlcontract.IsTyped(c.Action) {
		a.res.Receipt.Columns = sqlcontract.NamesWithValues(a.res.Receipt.Columns, c.Args)
	}
	return a.res, a.err
}
