package repo

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The push of a contribution is planned on the blocks that the server has, while the creator of the branch may have newer ones. So the
// creator plans it again. Only its author can restate it, so it is returned unless a merge would replay it as it is. The same
// holds for the producer of a registered branch, if the work has waited in a Git repository.

// isUnregistered reports whether the waiting work of a branch goes to its creator.
func isUnregistered(l *ledger.Ledger, id branch.ID) (bool, error) {
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	_, isRegistered, err := state.Branch(id)
	return !isRegistered, err
}

// returnsCollisions reports whether the producer of a branch is known to plan this replica's work again. A push then signs the work
// for the head of its plan. Otherwise the producer would return it for the same cause.
func returnsCollisions(l *ledger.Ledger, id branch.ID) (bool, error) {
	return request.HasReturnedAny(l, id)
}

// isJudgedByBase reports whether the producer of a branch judges this replica's edits by the block which they have seen.
func isJudgedByBase(l *ledger.Ledger, id branch.ID) (bool, error) {
	isContribution, err := isUnregistered(l, id)
	if err != nil || isContribution {
		return isContribution, err
	}
	return returnsCollisions(l, id)
}

// A contributedWork has consecutive contributions that one account has made on one block of a branch.
type contributedWork struct {
	draftedWork
	on       branch.Record
	author   objectstore.Account
	requests []request.Status // one for each step
}

// A planRule reports whether the producer must plan a request before it runs it.
type planRule func(request.Request) (bool, error)

// isReceived is the planRule of contributions.
func (r *Repository) isReceived(q request.Request) (bool, error) {
	return request.Received(r.ledger, q.ID())
}

// checkingContributions returns a runner that plans the contributions at the beginning of a list, before another one runs them.
func (r *Repository) checkingContributions(needsPlan planRule, run partRunner) partRunner {
	return func(ctx context.Context, key crypto.Signer, list []request.Request) ([]Answer, error) {
		unplanned, err := beforeNextPlanned(needsPlan, list)
		if err != nil {
			return nil, err
		}
		if len(unplanned) > 0 {
			return runInParts(ctx, key, unplanned, run)
		}

		ctx, resume, err := r.pauseForPeers(ctx, list[0].BranchID())
		if err != nil {
			return nil, err
		}
		defer resume()
		work, err := leadingContributions(r.ledger, needsPlan, list)
		if err != nil {
			return nil, err
		}
		if len(work.steps) == 0 { // it cannot run, and its answer says why
			return runInParts(ctx, key, list[:1], run)
		}
		refusals, err := r.refusalsOf(ctx, work)
		if err != nil || len(refusals) > 0 {
			return refusals, err
		}
		return runInParts(ctx, key, list[:len(work.steps)], run)
	}
}

// beforeNextPlanned returns the requests at the beginning of a list that need no plan.
func beforeNextPlanned(needsPlan planRule, list []request.Request) ([]request.Request, error) {
	for i, q := range list {
		if !q.HasTransactions() {
			continue
		}
		isPlanned, err := needsPlan(q)
		if err != nil || isPlanned {
			return list[:i], err
		}
	}
	return list, nil
}

// leadingContributions returns the work at the beginning of a list. It is empty unless the first request needs a plan, and can run.
func leadingContributions(l *ledger.Ledger, needsPlan planRule, list []request.Request) (work contributedWork, err error) {
	for _, q := range list {
		if !q.HasTransactions() {
			return work, nil
		}
		isPlanned, err := needsPlan(q)
		if err != nil || !isPlanned {
			return work, err
		}
		st, err := request.Look(l, q)
		if err != nil || !st.Ready {
			return work, err
		}
		belongs, err := addContribution(l, &work, st)
		if err != nil || !belongs {
			return work, err
		}
	}
	return work, nil
}

// addContribution adds a request to some work, unless it has another branch, author or base.
func addContribution(l *ledger.Ledger, work *contributedWork, st request.Status) (belongs bool, err error) {
	if len(work.steps) == 0 {
		work.author = st.Account
		if work.on, err = l.Record(st.Branch); err != nil {
			return false, err
		}
		if work.onto, err = branch.Head(l.Store(), work.on.ID); err != nil {
			return false, err
		}
	}
	if st.Account != work.author || st.Branch != string(work.on.Name) {
		return false, nil
	}

	step := request.Step{ID: st.ID, Transactions: st.Request.Members(), IsUnit: st.Request.Kind == request.Unit}
	if !step.IsUnit {
		step.Transactions = []sqlcontract.Transaction{st.Transaction()}
	}
	base, err := waiting.BlockSeenBy(l, step, work.onto)
	if err != nil || len(work.steps) > 0 && base != work.base {
		return false, err
	}
	work.base = base
	work.steps = append(work.steps, step)
	work.requests = append(work.requests, st)
	return true, nil
}

// refusalsOf returns an answer for each request of some work, or none if it may run.
func (r *Repository) refusalsOf(ctx context.Context, work contributedWork) ([]Answer, error) {
	why := r.checkReplays(ctx, work)
	if fault.Is(why, branch.ShallowCode) { // this replica lacks the rows for a plan, which is no fault of the author
		return nil, nil
	}
	if fault.Of(why) == nil || fault.IsLocalFailure(why) {
		return nil, why
	}
	return slicesx.Map(work.requests, func(st request.Status) Answer { return Answer{Summary: summaryOfRequest(r.ledger, st), Err: why} }), nil
}

// checkReplays fails if some work collides with the blocks that its author has not seen.
func (r *Repository) checkReplays(ctx context.Context, work contributedWork) error {
	hasEdits := slices.ContainsFunc(work.steps, waiting.IsEditStep)
	if !hasEdits || r.allowChanged || work.base.IsZero() || work.base == work.onto {
		return nil
	}

	isByAuthor := func(h sqlcontract.Header) (bool, error) { return h.Account == work.author, nil }
	earlier, err := landedSteps(r.ledger, work.draftedWork, isByAuthor)
	if err != nil {
		return err
	}
	if work.steps, err = waiting.InOrderOfCreation(earlier, work.steps); err != nil {
		return err
	}

	by := r.provisionalSigner(work.on)
	by.account = work.author
	res, _, err := r.planDraftedWork(ctx, by, work.draftedWork, startMerge(MergeOptions{}))
	if err != nil || len(res.Conflicts) == 0 && !res.restates {
		return err
	}

	collision := "its edits would have another effect now"
	if len(res.Conflicts) > 0 {
		collision = "its edits collide at " + conflictPaths(res.Conflicts)
	}
	isReceived, err := r.isReceived(work.requests[0].Request)
	if err != nil {
		return err
	}
	next := "If its author still wants it, they run: aergo request redo " + work.requests[0].ID.Short()
	if isReceived {
		next = "It goes back to its author, whose next push merges it."
	}
	return fault.New(fault.ReplayDiffers, next, "branch %s has changed since this work was made, and %s", work.on.Name, collision)
}
