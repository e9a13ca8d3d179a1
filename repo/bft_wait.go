package repo

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/request"
)

// A finalityWait waits for the validators' answers to stored requests. It gives up after finalityTimeout without progress. The
// requests then stay stored. Defer close.
type finalityWait struct {
	r       *Repository
	ctx     context.Context // ends when the wait gives up
	cancel  context.CancelFunc
	timeout *time.Timer
	effects changeReader
}

func (r *Repository) newFinalityWait(ctx context.Context) *finalityWait {
	ctx, cancel := context.WithCancel(ctx)
	return &finalityWait{r: r, ctx: ctx, cancel: cancel, timeout: time.AfterFunc(finalityTimeout, cancel), effects: changeReader{l: r.ledger}}
}

func (w *finalityWait) close() {
	w.timeout.Stop()
	w.cancel()
	w.effects.close()
}

func (w *finalityWait) noteProgress() { w.timeout.Reset(finalityTimeout) }

// answerIfValidating waits for the final answer to a request if this repository has a validator on its branch. Otherwise it returns a.
func (w *finalityWait) answerIfValidating(q request.Request, a Answer) (Answer, error) {
	if q.Kind == request.Merge {
		return w.r.awaitMergeIfValidating(w.ctx, q, a)
	}
	if !q.HasTransactions() {
		return a, nil
	}
	if bft, err := w.r.validates(q.BranchID()); err != nil || !bft {
		return a, err
	}
	return w.answer(q)
}

// answer waits until a final block has a transaction or a unit, or this validator has refused it. Otherwise the answer is Waiting.
func (w *finalityWait) answer(q request.Request) (a Answer, err error) {
	id, on := q.ID(), q.BranchID()
	round := w.r.validators.UnitRound(on)
	done, err := w.r.validators.Await(w.ctx, id, func(refusal error) (done bool, err error) {
		if now := w.r.validators.UnitRound(on); now != round {
			round = now
			w.noteProgress()
		}
		if a, done, err = w.answerOfBlock(q, on); done || err != nil {
			return done, err
		}
		a = Answer{Err: refusal}
		return refusal != nil, nil
	})
	if err != nil {
		return Answer{}, err
	}
	if !done {
		return Answer{Waiting: true}, nil
	}
	w.noteProgress()
	return a, nil
}

// answerOfBlock returns the answer to a request if the branch has a transaction with its id.
func (w *finalityWait) answerOfBlock(q request.Request, on branch.ID) (a Answer, found bool, err error) {
	if ran, err := w.r.ledger.Ran(q.ID(), on); err != nil || !ran {
		return a, false, err
	}
	if a, found, err = priorAnswer(w.r.ledger, q, w.effects.read); found || err != nil {
		return a, found, err
	}

	st, err := request.Look(w.r.ledger, q) // the last member of a unit has run without the others
	return Answer{Err: st.Problem}, st.Problem != nil, err
}
