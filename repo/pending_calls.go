package repo

import (
	"context"
	"crypto"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Ahead returns a view of the same open repository for a clone. If a branch has another producer, calls, deploys, SQL transactions, reverts
// and the calls of a Writer are tried here, and stored until Push sends them. Their results then name no block. The view's queries and SQL
// statements see the head of a branch as it will be after these transactions. Its Ledger shows only real blocks; see [Repository.Present].
func (r *Repository) Ahead() *Repository {
	v := r.view()
	v.includePending = true
	return v
}

// IsAhead reports whether the repository is a view of Ahead.
func (r *Repository) IsAhead() bool { return r.includePending }

// CallAhead signs a call or a deploy for the producer of a branch, and tries it here after the
// transactions that wait already. If it succeeds, CallAhead stores it until Push sends it. The
// result names no block, because the producer has not made one yet. If the request needs more
// signatures, CallAhead does not try it, and its status is not Ready.
func (r *Repository) CallAhead(ctx context.Context, key crypto.Signer, what RequestBody) (request.Status, Result, error) {
	r = r.live()
	if err := r.admitWrite(ctx); err != nil {
		return request.Status{}, Result{}, err
	}

	view := r.Via(Origin{})
	st, res, err := view.queueTransaction(ctx, courier{r: view, key: key, to: toWaiting}, what)
	if missing, ok := errors.AsType[*SignaturesMissing](err); ok {
		return missing.Request, Result{}, nil
	}
	return st, res, err
}

// queueTransaction signs a call or a deploy, tries it after the transactions that wait here, and hands it to a courier if it succeeds.
func (r *Repository) queueTransaction(ctx context.Context, to courier, what RequestBody) (st request.Status, res Result, err error) {
	endTurn, err := to.takeWritersTurn(ctx)
	if err != nil {
		return st, res, err
	}
	defer endTurn()

	if st, err = r.Ask(ctx, to.key, what, ""); err != nil {
		return st, res, err
	}
	if err := checkSigned(r.ledger, st); err != nil {
		return st, res, err
	}
	t, err := r.ledger.Verifier().Verify(st.Transaction())
	if err != nil {
		return st, res, err
	}
	if err := r.checkFilesStored(t.Arguments()); err != nil {
		return st, res, err
	}

	call, _ := what.(Call)
	if err := call.trialGate.checkPresent(ctx, r, st.Branch); err != nil {
		return st, res, err
	}
	trial, err := r.tryAfterPending(ctx, st.Branch, call, t)
	if err != nil {
		return st, res, err
	}
	if trial.state != txDone || trial.result.Repeated {
		return st, trial.result, trial.why
	}

	p := &parcel{Request: st.Request, outcome: trial}
	if err := to.send(ctx, p); err != nil {
		return st, p.result, err
	}
	return st, p.result, p.why
}

// maxPostponed is how far placeLast moves a time. Work from further in the future has come from a wrong clock.
const maxPostponed = time.Hour

// placeLast gives a new transaction a later time than those that wait, because these run in the order of their times. Otherwise one of the same
// millisecond could overtake them, and so could an SQL transaction, which has the time of its BEGIN. A zero time means now.
func (r *Repository) placeLast(on branch.ID, created *time.Time) error {
	if !r.includePending {
		return nil
	}
	waiting, err := r.queued(on)
	if err != nil || len(waiting.Steps) == 0 {
		return err
	}

	if created.IsZero() {
		*created = r.ledger.Now()
	}
	next := time.UnixMilli(waiting.Newest + 1)
	if created.Before(next) && next.Sub(*created) <= maxPostponed {
		*created = next
	}
	return nil
}

// tryAfterPending returns the outcome that a signed call would have after the transactions that wait for the producer of a branch.
func (r *Repository) tryAfterPending(ctx context.Context, name string, call Call, t sqlcontract.VerifiedTransaction) (out outcome, err error) {
	h := t.Header()
	call.Args = t.Arguments() // as the types of SQL
	err = r.afterPending(ctx, name, func(d *draft) (err error) {
		d.gate = call.trialGate
		if out, err = d.runCall(call, h.Account, h.Salt, signedAlready(t)); err != nil {
			return err
		}
		if err := d.addChanges(&out, h.Account, call.maxChanges()); err != nil {
			return err
		}
		return out.deferred.addTo(&out.result)
	})
	if err != nil || !out.result.Repeated || out.result.Block.IsZero() {
		return out, err
	}

	_, err = r.live().ledger.History().Read(out.result.Block)
	if errors.Is(err, objectstore.ErrNotFound) { // the first call waits too
		out.result.Block, err = objectstore.Hash{}, nil
	}
	return out, err
}

// afterPending runs try in a block that it discards, on the state after the waiting transactions of a branch. Its session may lack them, so try
// must prepare new transactions only with the draft's guard, and without needs of each other.
func (r *Repository) afterPending(ctx context.Context, name string, try func(*draft) error) error {
	d, err := r.live().beginOnPresent(ctx, name)
	if err != nil {
		return err
	}
	if d == nil {
		return r.afterOwnWork(ctx, name, try)
	}

	defer d.Abort()
	d.ignoresNeeds = true
	d.Session().LiftLimits()
	return try(d)
}

// beginOnPresent starts a preview on the provisional blocks of a branch. It returns nil if there are none, or if they leave out a transaction,
// which a later one may need or repeat.
func (r *Repository) beginOnPresent(ctx context.Context, name string) (*draft, error) {
	if !r.includePending {
		return nil, nil
	}
	work, err := r.waitingWork([]string{name})
	if err != nil || len(work) == 0 {
		return nil, err
	}
	return r.presents.beginAfter(ctx, r, work[0])
}

// Waiting returns the transactions that wait here for the producer of a branch (empty: the current
// one), with the answers that they would get on the present head. In a replica without all rows of the
// head, the error of each answer is AG0205.
func (r *Repository) Waiting(ctx context.Context, name string) ([]Answer, error) {
	r = r.live()
	rec, err := r.ledger.Record(name)
	if err != nil {
		return nil, err
	}
	all, err := new(request.Queue).Read(r.ledger, rec.ID)
	if err != nil {
		return nil, err
	}
	return r.answersTo(ctx, name, all)
}

// OwnWaiting is Waiting without the requests that this replica only relays.
func (r *Repository) OwnWaiting(ctx context.Context, name string) ([]Answer, error) {
	r = r.live()
	own, err := r.ownWorkOf(name)
	if err != nil {
		return nil, err
	}
	return r.answersTo(ctx, name, own)
}

// ownWorkOf is OwnWork for the name of a branch.
func (r *Repository) ownWorkOf(name string) (request.Queued, error) {
	rec, err := r.ledger.Record(name)
	if err != nil {
		return request.Queued{}, err
	}
	return r.OwnWork(rec.ID)
}

// answersTo returns the answers that waiting work would get on the head of its branch.
func (r *Repository) answersTo(ctx context.Context, name string, work request.Queued) ([]Answer, error) {
	if len(work.Steps) == 0 {
		return nil, nil
	}

	answers, why := r.runPending(ctx, name, work.Steps, nil)
	if !fault.Is(why, branch.ShallowCode) {
		return answers, why
	}
	answers, _ = verifyAll(r.ledger, work.Transactions())
	for i := range answers {
		answers[i].Err = why
	}
	return answers, nil
}

// afterOwnWork runs the replica's own waiting transactions, and then try in the same session, in a block that it discards.
func (r *Repository) afterOwnWork(ctx context.Context, name string, try func(*draft) error) error {
	r = r.live()
	own, err := r.ownWorkOf(name)
	if err != nil {
		return err
	}
	_, err = r.runPending(ctx, name, own.Steps, try)
	return err
}

// runPending runs waiting steps of a branch, and then more, in a block that it discards. If more is nil, it returns their answers.
func (r *Repository) runPending(ctx context.Context, name string, steps []request.Step, more func(*draft) error) ([]Answer, error) {
	by, err := r.previewSigner(name)
	if err != nil {
		return nil, err
	}

	run := pendingRun{steps: steps, listsChanges: more == nil, refusedUnits: map[objectstore.Hash]error{}}
	for {
		answers, err := run.once(ctx, by, more)
		if !errors.Is(err, errUnitRefused) {
			return answers, err
		}
	}
}

// A pendingRun runs the waiting steps of a branch in one session.
type pendingRun struct {
	steps        []request.Step
	listsChanges bool
	refusedUnits map[objectstore.Hash]error
}

// errUnitRefused ends a run that has a part of a refused unit. The next one leaves that unit out.
var errUnitRefused = errors.New("a waiting unit is refused")

func (p pendingRun) once(ctx context.Context, by signer, more func(*draft) error) ([]Answer, error) {
	d, err := by.r.begin(by, by.r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return nil, err
	}
	defer d.Abort()
	d.ignoresNeeds = true
	d.Session().LiftLimits()
	d.Session().Observe(nil)

	var all []Answer
	for _, step := range p.steps {
		answers, err := p.runStep(ctx, d, step)
		if err != nil {
			return nil, err
		}
		all = append(all, answers...)
	}
	if more == nil {
		return all, nil
	}
	d.Session().Observe(by.r.observed())
	return nil, more(d)
}

func (p pendingRun) runStep(ctx context.Context, d *draft, step request.Step) ([]Answer, error) {
	answers, verified := verifyAll(d.r.ledger, step.Transactions)
	for i, t := range verified {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		a := &answers[i]
		a.IsUnit = step.IsUnit && t.ID() == step.ID
		if why := p.refusedUnits[step.ID]; why != nil {
			a.Err = why
			continue
		}
		if a.Err == nil {
			if err := p.runTransaction(d, t, a); err != nil {
				return nil, err
			}
		}

		if why := outcomeOfAnswer(*a).why; why != nil && step.IsUnit {
			p.refusedUnits[step.ID] = why
			return nil, errUnitRefused
		}
	}
	return answers, nil
}

// runTransaction runs a waiting transaction, and completes its answer.
func (p pendingRun) runTransaction(d *draft, t sqlcontract.VerifiedTransaction, a *Answer) error {
	receipt, err := d.runSigned(t)
	if isNotAdmitted(err) {
		a.Err = err
		return nil
	}
	if err != nil {
		return err
	}

	h := t.Header()
	d.RecordKeyed(t.ID(), commit.KeyedCall{Contract: h.Contract, Action: h.Action, Args: t.Arguments(), Receipt: receipt})
	a.Result = Result{Transaction: t.ID(), Branch: string(d.record.Name), Receipt: receipt}
	if !p.listsChanges {
		return nil
	}
	a.Summary = ledger.Summary(d.Session(), ledger.Body{Id: t.ID(), Header: h, Args: t.Arguments()}, receipt)
	a.Changes, err = d.changes(h.Account)
	return err
}

// finalAnswer returns the answer to a request after a push, which has ended with the error cut. It fails if the request still waits.
func finalAnswer(l *ledger.Ledger, q request.Request, did Pushed, cut error) (Answer, error) {
	effects := changeReader{l: l}
	defer effects.close()
	a, ran, err := priorAnswer(l, q, effects.read)
	if err != nil || ran {
		return a, err
	}
	for _, a := range did.Answers {
		if a.Summary.Transaction == q.ID() && a.Err != nil {
			return a, nil
		}
	}
	if cut == nil {
		cut = fault.New(fault.OutcomeUnknown, "The server keeps the call. To get its block later: aergo fetch", "the validators have not agreed on a block with the call yet")
	}
	return Answer{Waiting: true}, cut
}

type awaitFunc = func(ctx context.Context, list []request.Request, answers []Answer) error
