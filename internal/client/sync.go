package client

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Sync pulls, gives a restored server what it lacks, updates the roles of the team's tables, and pushes. It sends Options.Branch if that is
// the user's own. Its error includes the reasons of the branches that were not sent or fetched, but not those in the report.
func (c Clone) Sync(ctx context.Context, o Options) (Report, error) {
	ctx, endTask := txlock.BeginTask(ctx)
	defer endTask()

	run := &syncRun{Clone: c, options: o}
	err := run.exchange(ctx)
	if run.hasUnplannedBlocks(err) {
		run.report.Problems = append(run.report.Problems, run.fitWaiting(ctx))
	}
	return run.report, err
}

// A syncRun is one call of Sync.
type syncRun struct {
	Clone
	options Options
	report  Report
}

func (run *syncRun) exchange(ctx context.Context) error {
	had, err := run.remoteHeads()
	if err != nil {
		return err
	}
	fetched, err := run.pull(ctx)
	if err != nil {
		return err
	}
	if err := run.checkOneDirectory(); err != nil {
		return err
	}
	if err := run.alignBranches(ctx, fetched.Branches); err != nil {
		return err
	}
	if run.Key == nil {
		return fetched.Err()
	}
	if err := run.offerMissingBranches(ctx, had); err != nil {
		return err
	}

	if _, err := run.Repository.UpdateTeam(ctx, run.Key, repo.TeamOptions{}); err != nil {
		run.report.Problems = append(run.report.Problems, fmt.Errorf("updating the team's keys and tables: %w", err))
	}
	if err := run.push(ctx); err != nil || run.holdsWork() {
		return err
	}
	return run.runOwnWrites(ctx)
}

// pull fetches, and continues as aergo pull does for a branch without an upstream.
func (run *syncRun) pull(ctx context.Context) (repo.Fetched, error) {
	if err := run.resumeReconciling(ctx); err != nil {
		return repo.Fetched{}, err
	}
	fetched, err := run.Repository.Fetch(ctx, run.Remote, run.options.FetchOptions)
	run.report.Blocks += fetched.Blocks
	run.noteLostWrites(fetched.Branches)
	if err != nil || run.Key == nil {
		return fetched, err
	}
	err = run.continueFetch(ctx, &fetched)
	return fetched, err
}

// continueFetch joins the DB's branch with its other head, and runs what colleagues have written on the key's branches.
func (run *syncRun) continueFetch(ctx context.Context, fetched *repo.Fetched) error {
	key := func() (crypto.Signer, error) { return run.Key, nil }
	p := Pull{Repository: run.Repository, Key: key, From: run.Remote, Options: run.options.FetchOptions, Fetched: fetched}
	joined, err := p.Reconcile(ctx, run.options.Branch)
	if err != nil && (joined == nil || !HasStopped(*joined, err)) {
		return err
	}
	if joined != nil {
		if err := run.options.CompleteJoin(ctx, *joined); err != nil {
			return err
		}
	}

	account, err := run.Repository.Ledger().AccountFor(run.Key)
	if err != nil {
		return err
	}
	_, err = p.RunContributions(ctx, account) // their refusals go to their authors
	return err
}

// resumeReconciling continues the merge of a branch with its other head, if an earlier Sync has left that open.
func (run *syncRun) resumeReconciling(ctx context.Context) error {
	isReconciling, err := IsReconciling(run.Repository.Ledger(), run.options.Branch)
	if err != nil || !isReconciling || run.Key == nil {
		return err
	}
	open, err := run.Repository.Conflicts(ctx, run.Key, run.options.Branch)
	if err != nil {
		return err
	}
	if len(open.Conflicts) == 0 {
		open, err = run.Repository.Settle(ctx, run.Key, run.options.Branch)
		if err != nil {
			return err
		}
	}
	return run.options.CompleteJoin(ctx, open)
}

// runOwnWrites runs and sends the writes that still wait for the key's own branch. A restored clone stores them until a push has shown that the
// remote has no newer blocks of it.
func (run *syncRun) runOwnWrites(ctx context.Context) error {
	isOwn, err := run.isOwnBranch(run.options.Branch)
	if err != nil || !isOwn {
		return err
	}
	account, err := run.Repository.Ledger().AccountFor(run.Key)
	if err != nil {
		return err
	}
	waiting, err := request.For(run.Repository.Ledger(), account)
	if err != nil {
		return err
	}
	var own []request.Request
	for _, st := range waiting {
		if st.Branch == run.options.Branch && st.Account == account && st.Request.HasTransactions() {
			own = append(own, st.Request)
		}
	}
	if len(own) == 0 {
		return nil
	}

	answers, err := run.Repository.Run(ctx, run.Key, own...)
	failed := slices.DeleteFunc(answers, func(a repo.Answer) bool { return a.Err == nil && a.ReceiptError() == nil })
	run.report.Answers = append(run.report.Answers, failed...) // the push counts the others
	if err != nil {
		return err
	}
	return run.push(ctx)
}

// push adds a Push to the report.
func (run *syncRun) push(ctx context.Context) error {
	o := run.options
	isOwn, err := run.isOwnBranch(o.Branch)
	if err != nil {
		return err
	}
	if isOwn {
		o.Branches = []string{o.Branch}
	}
	before, err := run.remoteHeads()
	if err != nil {
		return err
	}

	did, err := run.Push(ctx, o)
	did.Answers = append(run.report.Answers, did.Answers...)
	did.Plans = append(run.report.Plans, did.Plans...)
	did.Blocks += run.report.Blocks
	run.report.Pushed = did.Pushed
	if err := errors.Join(err, run.countSent(did.Sent, before)); err != nil {
		return err
	}
	return repo.Pushed{Sent: did.Sent, Fetched: did.Fetched}.Err()
}

// holdsWork reports whether a plan keeps work in the clone.
func (run *syncRun) holdsWork() bool {
	return slices.ContainsFunc(run.report.Plans, func(p repo.PlannedWork) bool { return p.Err != nil })
}

// hasUnplannedBlocks reports whether work may wait whose plan has not seen the last fetch: it was written meanwhile, or the connection broke.
// In that case the fetch may be that of an earlier process. stop is the error of the exchange.
func (run *syncRun) hasUnplannedBlocks(stop error) bool {
	if run.Key == nil || run.holdsWork() {
		return false
	}
	return stop == nil && run.report.Blocks > 0 || errors.Is(stop, repo.ErrNetwork)
}

// fitWaiting plans that work. Otherwise reads would omit a write that collides with the new blocks, and the program would not know.
func (run *syncRun) fitWaiting(ctx context.Context) error {
	kept, err := request.Kept(run.Repository.Ledger())
	if err != nil {
		return err
	}

	isAnswered := map[objectstore.Hash]bool{} // and still stored, so the report says why
	for _, a := range run.report.Answers {
		isAnswered[a.Summary.Transaction] = true
	}

	isPlanned := map[string]bool{}
	for _, st := range kept {
		if !st.Ready || !st.Request.HasTransactions() || isAnswered[st.ID] || isPlanned[st.Branch] {
			continue
		}
		isPlanned[st.Branch] = true
		plan, err := run.Repository.PrepareWork(ctx, run.Key, st.Branch, run.options.PushOptions)
		if err != nil {
			return err
		}
		if len(plan.Conflicts) > 0 { // the next push reports any other obstacle
			run.report.Plans = append(run.report.Plans, plan)
		}
	}
	return nil
}
