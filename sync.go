package aergo

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/tool/pull"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Synced is the result of [DB.Sync]. It is also valid beside an error.
type Synced struct {
	Received  int // blocks that have come from the remote, including those with your own writes
	Delivered int // transactions of this clone that have taken effect at the remote; resolving a conflict may join the commits of a plain database
	Waiting   int // writes that still wait for the remote to run them

	// Unsent has the branches with blocks that the remote lacks: one that you have created and not synced, or one that the remote has
	// lost, or deleted before it had merged the last block. If it is empty and Waiting is 0, the remote has all work of this clone.
	Unsent []string

	// Refused has the writes that have failed at the remote, such as a sale of goods that are sold there, too. One that is not
	// Waiting is reported only once, and reads no longer include it.
	Refused []Refusal
	// Conflicts has the conflicts that Options.Resolve has left undecided. All writes of their branch are still waiting.
	// Reads omit the ones that do not fit the new rows, and those that depend on them. They show the others by their keys, so until the
	// conflict is decided, a waiting row can appear with a parent that has taken the number of its own, and a value in a new column
	// that has taken the name of its own. In a plain database, it can also appear although its parent is deleted.
	Conflicts []Conflict
	// LeftOut has the Writes of the conflicts that Options.Resolve has decided against their transactions, as in [Merged].
	LeftOut []string
}

// Sync fetches the new blocks of all branches from the remote, and delivers the writes that wait in this clone, in their order. If you
// have created the DB's branch, Sync sends that, too. It checks the writes as [DB.Merge] does, and Options.Resolve decides their conflicts.
// A write that another goroutine makes meanwhile may wait for the next Sync, which is no error.
//
// If the remote lacks blocks that it had before, because it was restored from a backup, Sync first gives them back. While the two
// replicas differ on a branch for which writes wait, Sync fails and delivers nothing.
//
// It fails with [ErrNetwork] if the remote cannot be reached, with [ErrConflict] if a conflict stays undecided, and with the reason of
// each write that is refused. You can always call it again: no write is lost, and none runs twice.
func (db *DB) Sync(ctx context.Context) (Synced, error) {
	end, err := db.takeTurn(ctx)
	if err != nil {
		return Synced{}, err
	}
	defer end()
	return db.sync(ctx)
}

// Discard removes a write that waits in this clone. id is that of its [Refusal].
func (db *DB) Discard(ctx context.Context, id string) error {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return err
	}
	defer end()

	transaction, err := objectstore.ParseHash(id)
	if err != nil {
		return fault.New(fault.InvalidValue, "Pass the ID of a Refusal.", "%q is not the id of a write", id)
	}
	if _, err := request.Stored(db.repo.Ledger(), transaction); err != nil {
		return err
	}
	return db.repo.Drop(transaction)
}

// deliverWaiting syncs if writes wait for one of some branches, for an operation that needs real blocks. It fails unless all of them
// take effect. The caller has the turn.
func (db *DB) deliverWaiting(ctx context.Context, revisions ...string) error {
	present, err := db.repo.Present(ctx, revisions...)
	if err != nil {
		return err
	}
	if l := present.Ledger(); l.Real() == l {
		return nil
	}
	if _, err := db.sync(ctx); err != nil {
		return fmt.Errorf("the writes that wait in this clone must be delivered first: %w", err)
	}
	return nil
}

// A syncRun is one call of Sync.
type syncRun struct {
	*DB
	result    Synced
	refusedAt map[string]int // positions in result.Refused, by id
	problems  []error        // which do not keep the rest from happening

	isDue   map[objectstore.Hash]bool // the writes that waited at the start, and those that were sent
	overdue int                       // how many of them still wait
}

// sync is Sync for a caller that has the turn.
func (db *DB) sync(ctx context.Context) (Synced, error) {
	if db.remote == nil {
		return Synced{}, db.noRemote
	}
	run := &syncRun{DB: db, refusedAt: map[string]int{}, isDue: map[objectstore.Hash]bool{}}
	if err := run.noteDue(); err != nil {
		return Synced{}, err
	}
	stop := run.exchange(ctx)
	if errors.Is(stop, ErrNetwork) && run.result.Received > 0 && run.Key() != nil {
		run.problems = append(run.problems, run.settleOffline(ctx))
	}
	unread := errors.Join(run.countWaiting(), run.listUnsent())

	err := errors.Join(stop, errors.Join(run.problems...), refusalsError(run.result.Refused), unread)
	if err == nil && run.overdue > 0 {
		err = fault.New(fault.OutcomeUnknown, "Call DB.Sync again later.",
			"%d writes still wait for a signature, or for the replica that makes the blocks of their branch", run.overdue)
	}
	return run.result, err
}

// noteDue notes the writes that wait before the sync begins.
func (run *syncRun) noteDue() error {
	return request.Each(run.repo.Ledger(), func(id objectstore.Hash, _ []byte) error {
		run.isDue[id] = true
		return nil
	})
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
	if run.Key() == nil {
		return fetched.Err()
	}
	if err := run.offerMissingBranches(ctx, had); err != nil {
		return err
	}

	if _, err := run.repo.UpdateTeam(ctx, run.Key(), repo.TeamOptions{}); err != nil {
		run.problems = append(run.problems, fmt.Errorf("updating the roles of the editors: %w", err))
	}
	if err := run.push(ctx); err != nil {
		return err
	}
	return run.runOwnWrites(ctx)
}

// runOwnWrites runs and sends the writes that still wait for the key's own branch. A restored clone stores them until a push has shown that the
// remote has no newer blocks of it.
func (run *syncRun) runOwnWrites(ctx context.Context) error {
	isOwn, err := run.isOwnBranch(run.branch)
	if err != nil || !isOwn {
		return err
	}
	account, err := run.repo.Ledger().AccountFor(run.Key())
	if err != nil {
		return err
	}
	waiting, err := request.For(run.repo.Ledger(), account)
	if err != nil {
		return err
	}
	var own []request.Request
	for _, st := range waiting {
		if st.Branch == run.branch && st.Account == account && st.Request.HasTransactions() {
			own = append(own, st.Request)
		}
	}
	if len(own) == 0 {
		return nil
	}

	writes := &writeReader{ledger: run.repo.Ledger(), branch: run.branch}
	if err := writes.loadWaiting(); err != nil {
		return err
	}
	answers, err := run.repo.Run(ctx, run.Key(), own...)
	failed := slices.DeleteFunc(answers, func(a repo.Answer) bool { return a.Err == nil && a.ReceiptError() == nil })
	run.addAnswers(repo.Pushed{Answers: failed}, writes) // the push counts the others
	if err != nil {
		return err
	}
	return run.push(ctx)
}

// pull fetches, and continues as aergo pull does for a branch without an upstream.
func (run *syncRun) pull(ctx context.Context) (repo.Fetched, error) {
	if err := run.resumeReconciling(ctx); err != nil {
		return repo.Fetched{}, err
	}
	fetched, err := run.repo.Fetch(ctx, run.remote, run.fetchOptions())
	run.result.Received += fetched.Blocks
	run.noteLostWrites(fetched.Branches)
	if err != nil || run.Key() == nil {
		return fetched, err
	}
	err = run.continueFetch(ctx, &fetched)
	return fetched, err
}

// noteLostWrites reports the writes and merges of dropped blocks that cannot be sent again.
func (run *syncRun) noteLostWrites(branches []repo.FetchedBranch) {
	for _, b := range branches {
		if b.Left == nil || b.Left.Lost == 0 {
			continue
		}
		next := fmt.Sprintf("To sign them again: aergo switch -c rescued %s~0, then: aergo cherry-pick ..%s --adopt --careful\n"+
			"Then sync and merge that branch. Do so before aergo gc removes the blocks. This error is not repeated.", b.Name, b.Left.Head.Short())
		run.problems = append(run.problems, fault.New(fault.StateConflict, next,
			"the remote has lost blocks of %s up to %s, and %d of their writes or merges cannot be sent again, as those of a revoked key cannot",
			b.Name, b.Left.Head.Short(), b.Left.Lost))
	}
}

// continueFetch joins the DB's branch with its other head, and runs what colleagues have written on the key's branches.
func (run *syncRun) continueFetch(ctx context.Context, fetched *repo.Fetched) error {
	key := func() (crypto.Signer, error) { return run.Key(), nil }
	p := pull.Pull{Repository: run.repo, Key: key, From: run.remote, Options: run.fetchOptions(), Fetched: fetched}
	joined, err := p.Reconcile(ctx, run.branch, true)
	if err != nil && (joined == nil || !hasStopped(*joined, err)) {
		return err
	}
	if joined != nil {
		if err := run.completeReconciling(ctx, *joined); err != nil {
			return err
		}
	}

	account, err := run.repo.Ledger().AccountFor(run.Key())
	if err != nil {
		return err
	}
	_, err = p.RunContributions(ctx, account) // their refusals go to their authors
	return err
}

// resumeReconciling continues the merge of a branch with its other head, if an earlier Sync has left that open.
func (run *syncRun) resumeReconciling(ctx context.Context) error {
	isReconciling, err := pull.IsReconciling(run.repo.Ledger(), run.branch)
	if err != nil || !isReconciling || run.Key() == nil {
		return err
	}
	open, err := run.repo.Conflicts(ctx, run.Key(), run.branch)
	if err != nil {
		return err
	}
	if len(open.Conflicts) == 0 {
		open, err = run.repo.Settle(ctx, run.Key(), run.branch)
		if err != nil {
			return err
		}
	}
	return run.completeReconciling(ctx, open)
}

func (run *syncRun) completeReconciling(ctx context.Context, open repo.MergeResult) error {
	s := run.newResolution(run.branch, run.options.Resolve)
	s.isMirrored = true
	merged, err := s.complete(ctx, open)
	run.result.Conflicts = merged.Conflicts
	run.result.LeftOut = merged.LeftOut
	for _, refusal := range merged.Refused {
		run.addRefusal(refusal)
	}
	if len(merged.Refused) > 0 { // the merge is made, and sync reports them
		return nil
	}
	return err
}

// push delivers the waiting work, and again after each round of choices.
func (run *syncRun) push(ctx context.Context) error {
	isOwn, err := run.isOwnBranch(run.branch)
	if err != nil {
		return err
	}
	o := repo.PushOptions{FetchOptions: run.fetchOptions(), Careful: true}
	if isOwn {
		o.Branches = []string{run.branch}
	}

	asked := map[question]bool{} // in all rounds, so that a conflict which returns ends the loop
	for {
		before, err := run.remoteHeads()
		if err != nil {
			return err
		}
		writes := &writeReader{ledger: run.repo.Ledger(), branch: run.branch}
		if err := writes.loadWaiting(); err != nil { // a refusal may remove them
			return err
		}
		pushed, plans, err := run.repo.PushWork(ctx, run.Key(), run.remote, o)
		run.addAnswers(pushed, writes)
		err = errors.Join(err, run.countSent(pushed.Sent, before))
		if err != nil {
			return err
		}

		hasChosen, held := run.settlePlans(ctx, plans, asked)
		if !hasChosen || held != nil {
			branchErrors := repo.Pushed{Sent: pushed.Sent, Fetched: pushed.Fetched}.Err()
			return errors.Join(held, branchErrors)
		}
	}
}

// settleOffline fits the waiting work to the blocks that have arrived before the connection broke. Otherwise reads would omit a write that
// collides with them, and the program would not know.
func (run *syncRun) settleOffline(ctx context.Context) error {
	asked := map[question]bool{}
	for {
		plan, err := run.repo.PrepareWork(ctx, run.Key(), run.branch, repo.PushOptions{Careful: true})
		if err != nil || len(plan.Conflicts) == 0 { // the next push reports any other obstacle
			return err
		}
		if _, held := run.settlePlans(ctx, []repo.PlannedWork{plan}, asked); held != nil {
			return held
		}
	}
}

// settlePlans resolves the conflicts that keep work here. held has the reasons of the work that stays.
func (run *syncRun) settlePlans(ctx context.Context, plans []repo.PlannedWork, asked map[question]bool) (hasChosen bool, held error) {
	for _, plan := range plans {
		if id := plan.Blocker(); !id.IsZero() {
			run.addRefusal(Refusal{ID: id.String(), Err: plan.Err}) // countWaiting describes it
			continue
		}
		if len(plan.Conflicts) == 0 {
			held = errors.Join(held, plan.Err)
			continue
		}
		s := run.newResolution(plan.Branch, run.options.Resolve)
		s.asked = asked
		s.isMirrored = true // a push merges the waiting work into the branch of the remote
		_, err := s.settle(ctx, plan.MergeResult)
		run.result.Conflicts = append(run.result.Conflicts, s.undecided...)
		if err == nil {
			run.result.LeftOut = append(run.result.LeftOut, s.leftOut...)
		}
		hasChosen, held = true, errors.Join(held, err)
	}
	return hasChosen, held
}

func (run *syncRun) addAnswers(pushed repo.Pushed, writes *writeReader) {
	run.result.Received += pushed.Blocks
	for _, a := range pushed.Answers {
		run.isDue[a.Summary.Transaction] = true
		switch why := cmp.Or(a.Err, a.ReceiptError()); {
		case fault.Is(why, fault.BlockWithheld):
			run.problems = append(run.problems, fmt.Errorf("the remote has run %s, so do not write it again: %w", a.Summary.Text, why))
		case why != nil:
			refusal, err := writes.refusalOf(a.Summary, why)
			if err != nil {
				run.problems = append(run.problems, fmt.Errorf("reading the refused write %s: %w", a.Summary.Text, err))
			}
			run.addRefusal(refusal)
		case !a.Waiting:
			run.result.Delivered++
		}
	}
}

// addRefusal adds a refusal unless the result has one of the same write, and returns its position.
func (run *syncRun) addRefusal(refusal Refusal) int {
	position, isKnown := run.refusedAt[refusal.ID]
	if !isKnown {
		position = len(run.result.Refused)
		run.refusedAt[refusal.ID] = position
		run.result.Refused = append(run.result.Refused, refusal)
	}
	return position
}

// countWaiting notes the writes of this clone that are still stored, and the reasons of those that cannot run.
func (run *syncRun) countWaiting() error {
	if run.Key() == nil {
		return nil
	}
	l := run.repo.Ledger()
	account, err := l.AccountFor(run.Key())
	if err != nil {
		return err
	}
	kept, err := request.Kept(l)
	if err != nil {
		return err
	}

	writes := &writeReader{ledger: l, branch: run.branch}
	for _, st := range kept {
		isOwn, err := isOfClone(l, st, account)
		if err != nil {
			return err
		}
		if !isOwn || st.Ran() || st.Request.Kind == request.Approval {
			continue
		}
		run.result.Waiting++
		if run.isDue[st.ID] || !st.Ready {
			run.overdue++
		}
		if _, isRefused := run.refusedAt[st.ID.String()]; isRefused || st.Problem != nil {
			position := run.addRefusal(Refusal{ID: st.ID.String(), Write: st.Text(l.Called), Err: st.Problem})
			run.result.Refused[position].markWaiting()
			if run.result.Refused[position].Write, err = writes.describeStored(st); err != nil {
				return err
			}
		}
	}
	return nil
}

// isOfClone reports whether a stored request is the account's, or a write that an earlier user of this clone has made.
func isOfClone(l *ledger.Ledger, st request.Status, account objectstore.Account) (bool, error) {
	isOwn, err := l.SignsFor(account, st.Account)
	if err != nil || isOwn || !st.Request.HasTransactions() {
		return isOwn, err
	}
	isCopy, err := request.Received(l, st.ID)
	return !isCopy, err
}
