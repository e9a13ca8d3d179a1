package repo

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// verdictBatch is how many requests are answered at a time. The client gets the answers early,
// and others can write in between.
const verdictBatch = 1000

// Judge implements sync.Repository.
func (s Node) Judge(key []byte) (sync.Judge, error) {
	if err := s.admitWrite(context.Background()); err != nil {
		return nil, err
	}

	account, err := s.replica().Member(key)
	if ledger.IsDenial(err) {
		err = s.checkSender(account)
	}
	if err != nil {
		return nil, err
	}
	ac := s.newAcceptor(account, s.options)
	return ac.withCondition(func(ctx context.Context, list [][]byte, tell func([]sync.Verdict) error) error {
		ac := *ac
		ac.isPush = true
		ac.waitsIfBusy = func() bool { return ctx.Err() == nil }
		for part := range slices.Chunk(list, verdictBatch) {
			if err := ctx.Err(); err != nil {
				return err
			}
			requests, unread := make([]request.Request, len(part)), make([]error, len(part))
			for i, data := range part {
				if requests[i], unread[i] = request.Parse(data); unread[i] != nil {
					requests[i] = request.Request{}
				}
			}
			// If the client has gone, it gets the same answers when it pushes the requests again.
			answers, err := ac.acceptRouted(context.WithoutCancel(ctx), requests, (*acceptor).acceptPushed)
			verdicts := make([]sync.Verdict, len(answers))
			for i, a := range answers {
				if fault.Is(unread[i], fault.NewerFormat) {
					a.Err = unread[i]
				}
				verdicts[i] = verdictOf(a)
				if a.Err != nil && err == nil && !errors.Is(a.Err, errTurnedAway) {
					verdicts[i].Refusal, err = ac.encodedRefusal(requests[i], a.Err)
				}
			}
			if err == nil {
				err = tell(verdicts)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}), nil
}

// Accept is like Run, for requests that a client sends over a network. account is the client; if it is empty, each request
// counts as sent by its signer. A request that ran before gets its first answer again (Result.Repeated), and so does a call with
// the idempotency key and content of an earlier call. A request for another producer is stored (Answer.Waiting). Branches that
// the account cannot read are treated as nonexistent. If too many calls are queued, Accept fails with a Busy of package sync.
func (s Node) Accept(ctx context.Context, account objectstore.Account, list []request.Request) ([]Answer, error) {
	if err := s.admitWrite(ctx); err != nil {
		return nil, err
	}

	return s.accept(ctx, account, list, s.options)
}

// accept is Accept with options.
func (s Node) accept(ctx context.Context, account objectstore.Account, list []request.Request, o CallOptions) ([]Answer, error) {
	answers := make([]Answer, 0, len(list))
	for len(list) > 0 {
		by, n := account, len(list)
		if account == "" {
			by = list[0].Account()
			if other := slices.IndexFunc(list[1:], func(q request.Request) bool { return q.Account() != by }); other >= 0 {
				n = 1 + other
			}
		}
		if err := s.checkSender(by); fault.Of(err) != nil && account == "" { // refuse only this account's requests
			answers, list = append(answers, slices.Repeat([]Answer{{Err: err}}, n)...), list[n:]
			continue
		} else if err != nil {
			return answers, err
		}
		ac := s.newAcceptor(by, o)
		ac.unauthenticated = account == ""
		more, err := ac.acceptRouted(ctx, list[:n], (*acceptor).acceptOrRepeat)
		if answers = append(answers, more...); err != nil {
			return answers, err
		}
		list = list[n:]
	}
	return answers, nil
}

type acceptor struct {
	Node
	account objectstore.Account // the client
	visible *ledger.Ledger      // the ledger as the client may read it
	asked   CallOptions         // how the client wants to be answered
	// unauthenticated is set if only the signature of a request shows who has sent it.
	unauthenticated bool
	isPush          bool
	callsOnly       bool // see withoutView
	fileCheck       *replicate.FileCheck
	// waitsIfBusy reports whether the client still waits for a busy branch. If it is nil, the client gets the Busy.
	waitsIfBusy func() bool
}

func (s Node) newAcceptor(account objectstore.Account, o CallOptions) *acceptor {
	return &acceptor{Node: s, account: account, visible: s.ledger.For(account), asked: o, fileCheck: s.replica().FileCheck(account)}
}

// acceptOrRepeat is acceptAll, but a call with the idempotency key and content of an earlier one gets its answer.
func (ac *acceptor) acceptOrRepeat(ctx context.Context, list []request.Request) ([]Answer, error) {
	answers, err := ac.acceptAll(ctx, list)
	if err != nil {
		return answers, err
	}
	return answers, ac.answerAllRepeated(list, answers)
}

// answerAllRepeated applies answerRepeated to each answer. It returns only local errors.
func (ac *acceptor) answerAllRepeated(list []request.Request, answers []Answer) error {
	for i := range answers {
		if list[i].Kind == request.Unit { // the earlier call says nothing about the other members
			continue
		}
		err := answerRepeated(ac.ledger, ac.visible, list[i], &answers[i])
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
			answers[i].Err = err
		} else if err != nil {
			return err
		}
	}
	return nil
}

// acceptAll answers requests in order. It runs a request if the server's key can produce the branch, and
// otherwise stores it for the producer, after all others have run. No request runs after a later one.
func (ac *acceptor) acceptAll(ctx context.Context, requests []request.Request) ([]Answer, error) {
	answers := make([]Answer, 0, len(requests))
	for len(answers) < len(requests) {
		err := ac.repeatWhileBusy(func() error {
			more, err := ac.acceptLeading(ctx, requests[len(answers):])
			answers = append(answers, more...)
			return err
		})
		if err != nil {
			return nil, err
		}
	}

	if err := ac.storeWaiting(ctx, requests, answers); err != nil {
		return answers, err
	}
	if slices.ContainsFunc(answers, freesStored) {
		return answers, ac.repeatWhileBusy(func() error { return ac.runStored(ctx, ac.key) })
	}
	return answers, nil
}

// repeatWhileBusy runs a step again as long as the branch is busy and the client waits.
func (ac *acceptor) repeatWhileBusy(step func() error) error {
	for {
		err := step()
		busy, isBusy := errors.AsType[*sync.Busy](err)
		if !isBusy || ac.waitsIfBusy == nil || !ac.waitsIfBusy() {
			return err
		}
		time.Sleep(busy.After)
	}
}

// acceptLeading answers the transactions at the beginning of a list that can share a block, or else the first request.
func (ac *acceptor) acceptLeading(ctx context.Context, list []request.Request) ([]Answer, error) {
	answers, err := ac.submitLeading(ctx, list)
	if err != nil {
		return nil, err
	}
	if len(answers) == 0 {
		a, err := ac.acceptOne(ctx, list[0])
		if err != nil {
			return nil, err
		}
		return []Answer{a}, nil
	}

	for i, a := range answers {
		if a.Err == nil {
			continue
		}
		if answers[i], err = ac.explainRefusal(list[i], a); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// explainRefusal returns the client's answer to a transaction that a batch has not admitted. It reveals only data that the client may read, and
// gives a repeated transaction its first answer. It does not run the transaction, because the later ones of the batch have run by now.
func (ac *acceptor) explainRefusal(q request.Request, refused Answer) (Answer, error) {
	_, a, isAnswered, err := ac.check(q)
	if err == nil && !isAnswered {
		a = refused
	}
	return withRefusal(a, err)
}

// freesStored reports whether stored requests may run after an answer: a merge that has waited for this approval, or the calls of
// the blocks that this epoch has dropped.
func freesStored(a Answer) bool {
	_, begins := a.Operation.Change.(dd.BeginEpoch)
	return a.Approval != nil || begins && a.Err == nil && !a.Repeated
}

// storeWaiting stores the requests whose answers are Waiting for their producer, and updates these answers. A validator waits until
// they are final.
func (ac *acceptor) storeWaiting(ctx context.Context, list []request.Request, answers []Answer) error {
	var waiting []request.Request
	var pending []*Answer // of waiting
	for i := range answers {
		if answers[i].Waiting {
			waiting, pending = append(waiting, list[i]), append(pending, &answers[i])
		}
	}
	if len(waiting) == 0 {
		return nil
	}

	refused, err := ac.storeForeignRequests(waiting)
	wait := ac.newFinalityWait(ctx)
	defer wait.close()
	for i, why := range refused {
		if a := pending[i]; why != nil {
			*a = Answer{Err: why}
		} else if err == nil {
			*a, err = wait.answerIfValidating(waiting[i], *a)
		}
	}
	return err
}

// mayBatch reports whether a request can go to submitBatch. If not, acceptOne says why.
func (ac *acceptor) mayBatch(q request.Request) bool {
	return ac.key != nil && q.Kind == request.Transaction && ac.fileCheck.Check(q) == nil
}

// submitLeading runs the requests at the beginning of a list that can share a block: transactions with a single
// signature, for one branch of this producer.
func (ac *acceptor) submitLeading(ctx context.Context, list []request.Request) ([]Answer, error) {
	if !ac.mayBatch(list[0]) {
		return nil, nil
	}
	txs, on, err := leadingTransactions(ac.ledger, list[:min(DefaultBlockSize, len(list))])
	if err != nil || len(txs) == 0 {
		return nil, err
	}

	n := 1
	for n < len(txs) && ac.mayBatch(list[n]) {
		n++
	}
	return ac.submitBatch(ctx, batch{on: on, txs: txs[:n]})
}

// submitBatch runs a batch for the client. It gives no answers if the client cannot read the branch, or if the server does not
// produce it.
func (ac *acceptor) submitBatch(ctx context.Context, b batch) ([]Answer, error) {
	state, err := ac.ledger.DD().Head()
	if err != nil {
		return nil, err
	}
	reads, err := ledger.Reads(state, ac.account, b.on)
	if err != nil {
		return nil, err
	}
	if !reads && !ac.callsOnly { // acceptOne gives the denial
		return nil, nil
	}

	b.brief, b.isDirect = ac.asked.Brief, !ac.isPush
	answers, err := ac.submit(ctx, ac.key, b)
	if fault.Is(err, fault.NotProducer) || fault.Is(err, fault.NotDirectoryProducer) { // another producer, or none
		return nil, nil
	}
	if fault.Is(err, fault.NeedsEngine2) { // the push goes on, because a later request may upgrade the ledger
		return slices.Repeat([]Answer{{Err: err}}, len(b.txs)), nil
	}
	return answers, err
}

// produces reports whether the server's key makes the blocks of a branch that the client can read.
func (ac *acceptor) produces(state dd.State, scope []byte) (bool, error) {
	rec := ac.visible.SignedFor(scope)
	if ac.key == nil || rec.Name == "" {
		return false, nil
	}
	by, err := ac.signer(ac.key, string(rec.Name))
	if err == nil {
		err = ac.ledger.MayProduce(state, by.sealer.account, by.record)
	}
	if fault.Of(err) != nil {
		return false, nil
	}
	return err == nil, err
}

// acceptOne answers one request. It returns only local errors and Busy; other errors are in the answer.
func (ac *acceptor) acceptOne(ctx context.Context, q request.Request) (Answer, error) {
	return withRefusal(ac.checkAndRun(ctx, q))
}

// withRefusal moves an error into the answer, unless it is a local one or Busy.
func withRefusal(a Answer, err error) (Answer, error) {
	if fault.Local(a.Err) { // the client would drop a request that is not admitted
		err = a.Err
	}
	if busy := (*sync.Busy)(nil); fault.Of(err) == nil || fault.Local(err) || errors.As(err, &busy) {
		return a, err
	}
	return Answer{Err: err}, nil
}

// check looks at a request as the client sees the ledger, and fails if it cannot run. isAnswered is set if the request has run before, or must
// wait for its source.
func (ac *acceptor) check(q request.Request) (st request.Status, a Answer, isAnswered bool, err error) {
	if q.Version == 0 {
		return st, a, false, fault.New(fault.InvalidRequest, "Make a new request.", "this is not a valid request")
	}
	if q.Refused != nil {
		return st, a, false, ac.storeRefusal(q)
	}
	if ac.unauthenticated {
		if st, err = request.Look(ac.ledger, q); err != nil {
			return st, a, false, err
		}
		if !slices.Contains(st.Signed, st.Account) { // do not say more about the ledger
			return st, a, false, fault.New(fault.MalformedTransaction, "Sign the request again.", "the signature of account %s is not valid", st.Account)
		}
	}

	if prior, hasRun, err := priorAnswer(ac.visible, q, nil); hasRun || err != nil {
		prior.Repeated = true
		return st, prior, hasRun, err
	}
	if st, err = request.Look(ac.visible, q); err != nil {
		return st, a, false, err
	}
	if st.LacksSource() {
		return st, Answer{Waiting: true}, true, nil
	}
	if err := st.Whole(ac.visible); err != nil {
		return st, a, false, err
	}
	return st, a, false, ac.fileCheck.Check(q)
}

func (ac *acceptor) checkAndRun(ctx context.Context, q request.Request) (Answer, error) {
	st, a, isAnswered, err := ac.check(q)
	if err != nil || isAnswered {
		return a, err
	}
	state, err := ac.ledger.DD().Head()
	if err != nil {
		return a, err
	}
	may := ac.key != nil
	if q.Kind != request.Change {
		rec, err := ac.visible.Record(st.Branch)
		if err != nil {
			return a, err
		}
		if may, err = ac.produces(state, rec.ID[:]); err == nil && !may && q.Kind == request.Approval {
			may, err = ac.validates(rec.ID) // the validator forwards the approval to the other validators
		}
		if err != nil {
			return a, err
		}
	} else if may {
		if may, err = withinChangeLimit(ac.ledger, state, st.Account); err != nil {
			return a, err
		}
	}
	if q.Kind == request.Merge && may {
		// The choices of the merge can discard other people's changes. So a person must read it before it
		// runs, unless the account that asks has the right to merge.
		by, err := ac.signer(ac.key, st.Branch)
		if err != nil {
			return a, err
		}
		if err := ac.checkStillWanted(ctx, by, st); err != nil {
			return a, err
		}
		if may, err = ac.mayMergeUnattended(by, st); err != nil {
			return a, err
		}
	}
	if may {
		answers, err := ac.Run(ctx, ac.key, q)
		if q.Kind == request.Change && isUndecided(state, cmp.Or(err, Pushed{Answers: answers}.Err())) {
			return Answer{Waiting: true}, nil
		}
		if err == nil && q.Kind == request.Unit && answers[0].Err != nil { // the same unit may have run at the same time
			if a, ok, err := priorAnswer(ac.visible, q, nil); ok || err != nil {
				a.Repeated = true
				return a, err
			}
		}
		if err == nil {
			if waits, err := waitsForApproval(state, st, answers[0].Err); err != nil || !waits {
				return answers[0], err
			}
		}
		if err != nil && !fault.Is(err, fault.NotProducer) && !fault.Is(err, fault.NotDirectoryProducer) {
			return a, err
		}
	}
	if err := request.CheckStranded(ac.ledger, state, q); err != nil {
		return a, err
	}
	return Answer{Waiting: true}, ac.mayQueue(st.Branch)
}

// waitsForApproval reports whether a request is stored after a refusal. Approvers see the choices of a merge only in its stored request. A mere
// review is of the source, and needs no choices.
func waitsForApproval(state dd.State, st request.Status, refusal error) (bool, error) {
	if st.Request.Kind != request.Merge {
		return false, nil
	}
	if !fault.Is(refusal, fault.ApprovalsMissing) || len(st.Chosen) == 0 {
		return fault.Is(refusal, fault.ProposalNotAccepted), nil
	}
	protection, err := state.Protection(st.Merging().Branch)
	return protection != nil && protection.Approvals > 0, err
}

// mayQueue fails if the client does not want a request to be stored for a branch that the server's key does not produce.
func (ac *acceptor) mayQueue(name string) error {
	if !ac.asked.NoQueue {
		return nil
	}
	rec, err := ac.ledger.Record(name)
	if err != nil {
		return err
	}
	if validates, err := ac.validates(rec.ID); err != nil || validates {
		return err
	}
	return fault.New(fault.ProducerNotConnected, "Try again when this server is connected to the producer, or write to the producer's server.",
		"nothing was written, because this server does not make the blocks of %s and is not connected to their producer", rec.Name)
}

// isUndecided reports whether a change of the directory can still run after an error: its validators have not agreed yet, or this
// replica has the producer's key but only a copy of the directory.
func isUndecided(state dd.State, err error) bool {
	return state.HasValidators() && fault.Is(err, fault.OutcomeUnknown) || fault.Is(err, fault.RestoredFolder)
}

// RunStored runs the stored requests for the node's key as a server does when they arrive: a merge that needs a person keeps waiting,
// and a request that cannot run gets a signed refusal. It is for a producer whose remote runs no program.
func (s Node) RunStored(ctx context.Context) ([]Answer, error) {
	if err := s.admitWrite(ctx); err != nil {
		return nil, err
	}
	return s.answerStored(ctx, s.key)
}

// runStored is answerStored for a server.
func (r *Repository) runStored(ctx context.Context, producer crypto.Signer) error {
	_, err := r.answerStored(ctx, producer)
	return err
}

// answerStored runs the stored requests for this producer, and stores a signed refusal with each request that cannot run.
func (r *Repository) answerStored(ctx context.Context, producer crypto.Signer) ([]Answer, error) {
	var list []request.Request
	for _, key := range []crypto.Signer{producer, r.sealer} {
		if key == nil {
			continue
		}
		account, err := r.ledger.AccountFor(key)
		if err != nil {
			return nil, err
		}
		own, err := request.For(r.ledger, account)
		if err != nil {
			return nil, err
		}
		for _, st := range own {
			list = append(list, st.Request)
		}
	}
	accept := func(ctx context.Context, key crypto.Signer, list []request.Request) ([]Answer, error) {
		return r.Node(key).Accept(ctx, "", list)
	}
	answers, err := runInParts(ctx, producer, list, r.checkingContributions(r.storedPlanRule(ctx), accept))
	return answers, errors.Join(err, r.pipeline.Update(func(b objectstore.Batch) error {
		for i, a := range answers {
			why, err := r.signRefusal(producer, list[i], a.Err)
			if err != nil {
				return err
			}
			if why != nil {
				if err := request.Refuse(r.ledger, b, list[i].ID(), why); err != nil {
					return err
				}
			}
		}
		return nil
	}))
}

// withinChangeLimit reports whether a server may run another directory change for an account today. Every replica
// stores all changes forever, and any account may change its own keys. So changes above maxDailyChanges
// wait for a person, unless the account is an admin of all branches.
func withinChangeLimit(l *ledger.Ledger, state dd.State, account objectstore.Account) (bool, error) {
	err := dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: "*"})
	if fault.Of(err) == nil {
		return err == nil, err
	}
	day := l.Now().AddDate(0, 0, -1).UnixMilli()
	n := 0
	for b, err := range l.DD().Log() {
		if err != nil || b.Time < day {
			return err == nil, err
		}
		entries, err := dd.OperationsOf(b)
		if err != nil {
			return false, err
		}
		for _, e := range entries {
			if e.Account == account {
				n++
			}
		}
		if n >= maxDailyChanges {
			return false, nil
		}
	}
	return true, nil
}

// storeForeignRequests stores requests from another replica or client, within each account's quota. refused[i] says
// why request i was not stored, or is nil.
func (r *Repository) storeForeignRequests(list []request.Request) (refused []error, err error) {
	if len(list) == 0 {
		return nil, nil
	}
	r.validators.ForgetRefusals(list...)
	refused = make([]error, len(list))
	return refused, r.pipeline.Update(func(b objectstore.Batch) error { // nobody else stores requests meanwhile
		box, err := request.OpenBox(r.ledger)
		if err != nil {
			return err
		}
		kept := map[objectstore.Hash]bool{}
		for i, q := range list {
			if kept[q.ID()] { // it came twice
				continue
			}
			_, err := box.Keep(b, q)
			if err != nil && (fault.Of(err) == nil || fault.IsLocalFailure(err)) {
				return err
			}
			refused[i], kept[q.ID()] = err, err == nil
		}
		return nil
	})
}

func verdictOf(a Answer) sync.Verdict {
	switch {
	case a.Err != nil:
		if fault.Of(a.Err) == nil {
			a.Err = fault.New(fault.InvalidRequest, "Make a new request.", "the request is not valid: %w", a.Err)
		}
		return sync.Verdict{Word: sync.NotAdmitted, Err: a.Err}
	case a.Waiting:
		return sync.Verdict{Word: sync.Waiting}
	case a.Approval != nil || a.Merge != nil:
		return sync.Verdict{Word: sync.Included}
	case a.Operation.Change != nil:
		return sync.Verdict{Word: sync.Included, Block: a.Operation.Block}
	case a.Receipt.Status != sqlcontract.StatusOK:
		return sync.Verdict{Word: sync.Failed, Block: a.Block, Err: fault.New(a.Receipt.Code, "", "%s", sqlcontract.Explain(a.Receipt))}
	}
	return sync.Verdict{Word: sync.Included, Block: a.Block}
}
