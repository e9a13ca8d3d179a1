package repo

import (
	"context"
	"crypto"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/gc"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// InitOn and OpenOn keep Pebble on a file system of the test's; the working tree
// stays on the disk.
func InitOn(fs vfs.FS, dir string, key crypto.Signer, o Options) (*Repository, error) {
	return initOn(fs, dir, key, o)
}

func OpenOn(fs vfs.FS, dir string, o Options) (*Repository, error) { return openOn(fs, dir, o) }

// ReplaceStore puts another store into the place of a closed repository's.
func ReplaceStore(dir, next string) error { return replaceStore(dir, next) }

// RoundTime is how long the producers of a branch wait for one of them in most tests.
const RoundTime = 300 * time.Millisecond

func init() { validator.RoundTime = RoundTime }

// SetRoundTime changes that until the test ends.
func SetRoundTime(t *testing.T, round time.Duration) { set(t, &validator.RoundTime, round) }

// SetFinalWait changes how long callers wait for the producers of a branch, until the test ends.
func SetFinalWait(t *testing.T, wait time.Duration) { set(t, &finalityTimeout, wait) }

// SetMaxGroupTime changes how long blocks follow each other without a pause, until the test ends.
func SetMaxGroupTime(t *testing.T, most time.Duration) { set(t, &commit.MaxGroupTime, most) }

func set(t *testing.T, what *time.Duration, now time.Duration) {
	was := *what
	*what = now
	t.Cleanup(func() { *what = was })
}

// SetBudget makes the blocks smaller that are made and taken from now on.
func (r *Repository) SetBudget(gas, bytes uint64) { r.ledger.Engine().SetBudget(gas, bytes) }

// Meet connects with another copy until both are alike, and returns the answers that came.
func (r *Repository) Meet(ctx context.Context, key crypto.Signer, to Peer) (answers []Answer, err error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	p := r.Node(key).Follow(to, func(did Pushed) { answers = append(answers, did.Answers...) }).Pair
	var there *sync.News
	if err := to.Watch(ctx, func(n sync.News) { there = &n; end() }); there == nil {
		return nil, err
	}
	return answers, p.Settle(context.WithoutCancel(ctx), there, true)
}

// Direct makes a directory block of one change.
func (r *Repository) Direct(key crypto.Signer, change dd.Change) error {
	return r.changeDirectory(context.Background(), key, change)
}

// Order makes a directory block by a producer of one change that an author
// signed.
func (r *Repository) Order(producer, author crypto.Signer, change dd.Change) error {
	defer r.pipeline.Exclusive()()
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	var salt objectstore.Hash
	if _, err := io.ReadFull(r.random, salt[:]); err != nil {
		return err
	}
	now := r.ledger.Now().UnixMilli()
	op, err := dd.Propose(state, change, now, salt, nil, author)
	if err != nil {
		return err
	}
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	if _, err := r.ledger.DD().Append(batch, now, []dd.SignedOperation{op}, nil, producer); err != nil {
		return err
	}
	return batch.Commit()
}

// ChangesAt is what one transaction of a block changed.
func (r *Repository) ChangesAt(block objectstore.Hash, position int) ([]ledger.RowDiff, error) {
	b, err := r.ledger.History().Read(block)
	if err != nil {
		return nil, err
	}
	groups, err := r.ledger.Changes(b)
	if err != nil {
		return nil, err
	}
	tree, err := r.ledger.TreeOf(b.State)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	l, err := ledger.LayoutsOf(tree, groups)
	if err != nil {
		return nil, err
	}
	return l.RowDiffs(position, groups[position])
}

// State is what the directory says now.
func (r *Repository) State() (dd.State, error) { return r.ledger.DD().Head() }

// Append makes a directory block of signed operations, by whoever may.
func (r *Repository) Append(producer crypto.Signer, ops ...dd.SignedOperation) error {
	defer r.pipeline.Exclusive()()
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	if _, err := r.ledger.DD().Append(batch, r.ledger.Now().UnixMilli(), ops, nil, producer); err != nil {
		return err
	}
	return batch.Commit()
}

// Store is where the ledger is kept.
func (r *Repository) Store() *objectstore.DB { return r.ledger.Store() }

// CheckStore does what Open does with heads that something else has moved.
func (r *Repository) CheckStore() error {
	return r.checkMovedHeads(false)
}

// Unseen writes to the store as another program would, which notes no heads.
func (r *Repository) Unseen(write func()) {
	r.ledger.Store().Watch(nil)
	defer r.ledger.Store().Watch(r.onRefChange)
	write()
}

// Contents is every ref of the store, and how many objects it holds.
func (r *Repository) Contents() (string, error) {
	ids, err := r.ledger.Store().Prefix("", 1<<20)
	if err != nil {
		return "", err
	}
	text := fmt.Sprintf("%d objects\n", len(ids))
	err = r.ledger.Store().Refs("", func(name string, value []byte) error {
		text += fmt.Sprintf("%s %x\n", name, value)
		return nil
	})
	return text, err
}

// Sign makes the transaction of a call without running it.
func (r *Repository) Sign(key crypto.Signer, c Call) (sqlcontract.Transaction, error) {
	by, err := r.signer(key, c.Branch)
	if err != nil {
		return sqlcontract.Transaction{}, err
	}
	t, err := by.sign(c.request())
	return t.Raw(), err
}

// Submit runs signed transactions on a branch, whatever they name.
func (r *Repository) Submit(ctx context.Context, producer crypto.Signer, branch string, txs []sqlcontract.Transaction) ([]Answer, error) {
	rec, err := r.ledger.Record(branch)
	if err != nil {
		return nil, err
	}
	return r.submit(ctx, producer, batch{on: rec, txs: txs})
}

// Inspect says what transactions ask for. Nothing runs.
func (r *Repository) Inspect(txs []sqlcontract.Transaction) []Answer {
	answers, _ := verifyAll(r.ledger, txs)
	return answers
}

// Propose signs a change of the directory without making a block of it.
func (r *Repository) Propose(key crypto.Signer, change dd.Change) (dd.SignedOperation, error) {
	st, err := r.Ask(context.Background(), key, Change{change}, "")
	if err != nil {
		return dd.SignedOperation{}, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return dd.SignedOperation{}, err
	}
	if state, err = r.ledger.StateFor(state, change); err != nil {
		return dd.SignedOperation{}, err
	}
	return st.Operation(state)
}

// SubmitOperation makes a directory block of an operation, with the seals that it has.
func (r *Repository) SubmitOperation(_ context.Context, key crypto.Signer, op dd.SignedOperation) (dd.Entry, error) {
	return r.commitOperation(context.Background(), key, r.ledger.Now().UnixMilli(), op, func(objectstore.Batch) error { return nil })
}

// Transactions gives what a block lists, as it was signed: to submit again what
// ran in a block that does not count any more. An excluded one is left out.
func (r *Repository) Transactions(rev string) ([]sqlcontract.Transaction, error) {
	id, err := r.ledger.Resolve(rev)
	if err != nil {
		return nil, err
	}
	b, err := r.ledger.History().Read(id)
	if err != nil {
		return nil, err
	}
	bodies, receipts, err := r.ledger.Bodies(b)
	if err != nil {
		return nil, err
	}
	var txs []sqlcontract.Transaction
	for i, t := range bodies {
		if receipts[i].Status != sqlcontract.StatusExcluded {
			txs = append(txs, t.Raw)
		}
	}
	return txs, nil
}

// Queued gives the number of calls of a branch that have no answer yet.
func (r *Repository) Queued(name string) int {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return 0
	}
	return r.pipeline.Queued(rec.ID)
}

// Overfill brings more calls to the current branch than can wait for it, and returns the refusal.
func Overfill(r *Repository, key crypto.Signer) error {
	by, err := r.signer(key, "")
	if err == nil {
		_, err = r.enqueue(context.Background(), by, commit.Submission{Len: commit.MaxQueued + 1}, nil)
	}
	return err
}

// Beside waits for what runs beside calls.
func (r *Repository) Beside() { r.collector.Wait() }

// InBatches has a fetch store what arrives in batches of so many bytes.
func InBatches(o FetchOptions, bytes int) FetchOptions { return replicate.WithBatchSize(o, bytes) }

// ServedPatience is how long what others push may run.
func (r *Repository) ServedPatience() time.Duration { return r.Node(nil).timeout }

// Tag gives a block a permanent name in the directory.
func (r *Repository) Tag(ctx context.Context, key crypto.Signer, name, rev, message string) (ledger.Tag, error) {
	change, err := change.Tag(r.ledger, name, rev, message)
	if err != nil {
		return ledger.Tag{}, err
	}
	if err := r.changeDirectory(ctx, key, change); err != nil {
		return ledger.Tag{}, err
	}
	return r.ledger.Tag(name)
}

const KeepUndone = gc.Retention

// Losing returns the options with a function that drops nodes of states, see states.Store.Lose.
func (o Options) Losing(lose func() bool) Options {
	o.loseNodes = lose
	return o
}

func (o Options) Loses() func() bool { return o.loseNodes }

// MergeUnseen makes a requested merge as if its choices had been made for the present head of the branch.
func (r *Repository) MergeUnseen(machine crypto.Signer, q request.Request) (MergeResult, error) {
	st, err := request.Look(r.ledger, q)
	if err != nil {
		return MergeResult{}, err
	}
	by, err := r.signer(machine, st.Branch)
	if err != nil {
		return MergeResult{}, err
	}
	o := optionsOf(st.Merging())
	if o.choicesAt, err = r.ledger.Resolve(st.Branch); err != nil {
		return MergeResult{}, err
	}
	by.choosers, by.mergeRequest = []objectstore.Account{st.Account}, &st
	return r.mergeBlock(context.Background(), by, st.Merging().Source, "", o)
}

// FillQueue stops the current branch, and uses up an account's share of its queue until the test ends.
func FillQueue(t *testing.T, r *Repository, key crypto.Signer, account objectstore.Account) {
	by, err := r.signer(key, "")
	if err != nil {
		t.Fatal(err)
	}
	running, ended := make(chan struct{}, commit.MaxQueued), make(chan error)
	submit := func(n int) {
		s := commit.Submission{Account: account, Len: n, Stored: func(int, objectstore.Hash) {}}
		_, err := r.enqueue(context.Background(), by, s, func(*draft, int) error {
			running <- struct{}{}
			<-t.Context().Done()
			return nil
		})
		ended <- err
	}
	t.Cleanup(func() {
		for range 2 {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	})

	go submit(1)
	<-running
	go submit(commit.MaxQueued / 2)
	for r.pipeline.Queued() == 1 {
		time.Sleep(time.Millisecond)
	}
}

// IsFirstTry reports whether a transaction has made the call without a trial.
func (c Call) IsFirstTry() bool { return c.isFirstTry }

// MergeBehindWriters merges into main without waiting for its open transactions, as another replica would.
func MergeBehindWriters(t testing.TB, r *Repository, key crypto.Signer, source string) {
	t.Helper()
	by, err := r.signer(key, "main")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.merge(t.Context(), by, source, startMerge(MergeOptions{Into: "main"})); err != nil {
		t.Fatal(err)
	}
}
