package repo

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
)

// A link gives the edits that have waited in this replica the plan of a push. It does not plan the calls of actions alone, because a push sends
// them in any case. It plans again only when the waiting work has changed, when its conflicts are resolved, or when a
// new block may have ended them.

// workMadeHere returns the transactions and units among some requests that were made in this replica, and that no server has.
func (p linkRequests) workMadeHere(list []request.Status) ([]request.Status, error) {
	var work []request.Status
	for _, st := range list {
		if !st.Ready || !st.Request.HasTransactions() {
			continue
		}
		isOnlyHere, err := p.isOnlyHere(st.Request.BranchID(), st.ID)
		if err != nil {
			return nil, err
		}
		if isOnlyHere {
			work = append(work, st)
		}
	}
	return work, nil
}

// hasWaitingEdits reports whether some requests need a plan.
func (p linkRequests) hasWaitingEdits(list []request.Status) (bool, error) {
	edits := slices.DeleteFunc(slices.Clone(list), func(st request.Status) bool { return !waiting.IsEditRequest(st.Request) })
	edits, err := p.workMadeHere(edits)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(edits, func(st request.Status) bool { return !p.outbox.isAwaited(st.ID) }), nil
}

// planAndSend is Forward for requests that include edits which have waited.
func (p linkRequests) planAndSend(ctx context.Context, offered []request.Status) (Fetched, map[objectstore.Hash]error, error) {
	work, err := p.workMadeHere(offered)
	if err != nil {
		return Fetched{}, nil, err
	}
	heads, err := p.headsOf(work) // before the plan, so that a block which arrives meanwhile leads to another one
	if err != nil {
		return Fetched{}, nil, err
	}
	hasOutdatedConflicts, err := p.hasOutdatedConflicts(heads)
	if err != nil {
		return Fetched{}, nil, err
	}
	if p.outbox.holdsExactly(work) && !hasOutdatedConflicts {
		isHeld := slicesx.Set(idsOf(work))
		return p.send(ctx, slices.DeleteFunc(slices.Clone(offered), func(st request.Status) bool { return isHeld[st.ID] }))
	}

	p.yieldToSender(ctx)
	x, err := p.beginExchange(ctx, p.key, p.to, PushOptions{})
	if err != nil {
		return Fetched{}, nil, err
	}
	defer x.end(ctx)
	ready, err := p.replica().ReadyToPush(p.key) // another sender may have replaced the offered ones meanwhile
	if err != nil {
		return Fetched{}, nil, err
	}

	retry := map[objectstore.Hash]error{}
	x.isLink = true
	x.refused = p.storingRefusals(retry)
	x.narrow = p.planOthersWork
	err = x.run(ctx, ready)
	isRefused := map[objectstore.Hash]bool{} // in the last try, because an earlier refusal may have led to a new plan
	for _, a := range x.did.Answers {
		isRefused[a.Summary.Transaction] = a.Err != nil
	}
	maps.DeleteFunc(retry, func(id objectstore.Hash, _ error) bool { return !isRefused[id] })

	if news := p.unreported(x.planned); len(news.Answers)+len(news.Plans) > 0 {
		p.tell(news)
	}
	p.outbox.hold(x.planned.held, heads)
	p.changed.Send() // for AwaitForwarded
	return x.did.Fetched, retry, errors.Join(err, p.reportAnswers(x.did, retry))
}

// headsOf returns the present heads of the branches of some requests.
func (p linkRequests) headsOf(work []request.Status) (map[branch.ID]objectstore.Hash, error) {
	heads := map[branch.ID]objectstore.Hash{}
	for _, st := range work {
		id := st.Request.BranchID()
		if _, isRead := heads[id]; isRead {
			continue
		}
		head, err := branch.Head(p.ledger.Store(), id)
		if err != nil {
			return nil, err
		}
		heads[id] = head
	}
	return heads, nil
}

// hasOutdatedConflicts reports whether a branch with open conflicts of a push has moved since the link's last plan. A branch whose
// conflicts the user has put off with an abort does not count, because a plan would open them again.
func (p linkRequests) hasOutdatedConflicts(heads map[branch.ID]objectstore.Hash) (bool, error) {
	for id, head := range heads {
		if p.outbox.plannedHead(id) == head {
			continue
		}
		plan, _, err := openPlanOf(p.ledger, id)
		if err != nil {
			return false, err
		}
		if plan.Operation == opPush {
			return true, nil
		}
	}
	return false, nil
}

// planOthersWork plans the edits that were made here with other keys than the link's. The link cannot sign for them, so their work stays here
// unless it can be sent as it is.
func (p linkRequests) planOthersWork(ctx context.Context, push *plannedPush) error {
	own, err := p.ledger.AccountFor(p.key)
	if err != nil {
		return err
	}
	work, err := p.workMadeHere(push.ready)
	if err != nil {
		return err
	}

	var planned []request.Status
	for _, st := range work {
		isPlanned := slices.ContainsFunc(planned, func(other request.Status) bool { return other.Account == st.Account && other.Branch == st.Branch })
		isOwn, err := p.ledger.SignsFor(own, st.Account)
		if err != nil {
			return err
		}
		if isPlanned || isOwn || !waiting.IsEditRequest(st.Request) {
			continue
		}
		planned = append(planned, st)

		by, err := p.previewSigner(st.Branch)
		if err != nil {
			return err
		}
		by.account, by.choosers = st.Account, []objectstore.Account{st.Account}
		plan, err := p.planWork(ctx, by, startMerge(MergeOptions{DryRun: true}))
		if err != nil {
			return err
		}
		if plan.restates || len(plan.Conflicts) > 0 {
			plan.Err = by.lacksKeyError()
		}
		if err := p.holdBack(ctx, by, &plan, push); err != nil {
			return err
		}
		push.plans = append(push.plans, plan)
	}
	return nil
}

// lacksKeyError is the error of a preview signer whose account's waiting work must be signed again.
func (s signer) lacksKeyError() error {
	return fault.New(fault.ReplayDiffers, "Run with their key: aergo push",
		"the changes of %s stay in this clone, because they must be merged with %s, and this process lacks their key", s.r.ledger.Called(s.account), s.record.Name)
}

func hasNoEffect(v ledger.Verdict) bool { return v.NoEffect }

// unreported returns what a push overwrites or sends in vain, and the reasons for the work that the last plan has not held already.
func (p linkRequests) unreported(push plannedPush) (news Pushed) {
	for _, a := range push.failing {
		if !p.outbox.isHeld(a.Summary.Transaction) {
			news.Answers = append(news.Answers, a)
		}
	}
	for _, plan := range push.plans {
		holdsMore := slices.ContainsFunc(push.held, func(st request.Status) bool { return st.Branch == plan.Branch && !p.outbox.isHeld(st.ID) })
		isStopped := plan.Err != nil
		if isStopped && holdsMore || !isStopped && (len(plan.Overwritten) > 0 || slices.ContainsFunc(plan.Verdicts, hasNoEffect)) {
			news.Plans = append(news.Plans, plan)
		}
	}
	return news
}
