package aergo

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/tool/pull"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Synced is the result of [DB.Sync]. It is also valid beside an error.
type Synced struct {
	Received  int // blocks that have come from the remote, including those with your own writes
	Delivered int // transactions of this clone that have taken effect; resolving a conflict joins several into one
	Waiting   int // writes that are still only in this clone

	// Refused has the writes that have failed at the remote, such as a sale of goods that are sold there, too. One that is not
	// Waiting is reported only once, and reads no longer include it.
	Refused []Refusal
	// Conflicts has the conflicts that Options.Resolve has left undecided. All writes of their branch are still waiting.
	// Reads omit the ones that do not fit the new rows.
	Conflicts []Conflict
	// LeftOut has the Writes of the conflicts that Options.Resolve has decided against their transactions.
	LeftOut []string
}

// Sync fetches the new blocks of all branches from the remote, and delivers the writes that wait in this clone, in their order. If you
// have created the DB's branch, Sync sends that, too. It checks the writes as [DB.Merge] does, and Options.Resolve decides their conflicts.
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
}

// sync is Sync for a caller that has the turn.
func (db *DB) sync(ctx context.Context) (Synced, error) {
	if db.remote == nil {
		return Synced{}, db.noRemote
	}
	run := &syncRun{DB: db, refusedAt: map[string]int{}}
	stop := run.exchange(ctx)
	unread := run.countWaiting()

	err := errors.Join(stop, errors.Join(run.problems...), refusalsError(run.result.Refused), unread)
	if err == nil && run.result.Waiting > 0 {
		err = fault.New(fault.OutcomeUnknown, "Call DB.Sync again later.",
			"%d writes still wait for a signature, or for the replica that makes the blocks of their branch", run.result.Waiting)
	}
	return run.result, err
}

func (run *syncRun) exchange(ctx context.Context) error {
	if err := run.pull(ctx); err != nil || run.Key() == nil {
		return err
	}
	if _, err := run.repo.UpdateTeam(ctx, run.Key(), repo.TeamOptions{}); err != nil {
		run.problems = append(run.problems, fmt.Errorf("updating the roles of the editors: %w", err))
	}
	return run.push(ctx)
}

// pull fetches, and continues as aergo pull does for a branch without an upstream.
func (run *syncRun) pull(ctx context.Context) error {
	if err := run.resumeReconciling(ctx); err != nil {
		return err
	}
	fetched, err := run.repo.Fetch(ctx, run.remote, run.fetchOptions())
	run.result.Received += fetched.Blocks
	if err != nil || run.Key() == nil {
		return cmp.Or(err, fetched.Err())
	}

	key := func() (crypto.Signer, error) { return run.Key(), nil }
	p := pull.Pull{Repository: run.repo, Key: key, From: run.remote, Options: run.fetchOptions(), Fetched: &fetched}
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
	branches, err := run.ownBranch()
	if err != nil {
		return err
	}
	o := repo.PushOptions{FetchOptions: run.fetchOptions(), Branches: branches, Careful: true}
	for {
		pushed, plans, err := run.repo.PushWork(ctx, run.Key(), run.remote, o)
		run.addAnswers(pushed)
		if err != nil {
			return err
		}

		hasChosen, held := run.settlePlans(ctx, plans)
		if !hasChosen || held != nil {
			branchErrors := repo.Pushed{Sent: pushed.Sent, Fetched: pushed.Fetched}.Err()
			return errors.Join(held, branchErrors)
		}
	}
}

// ownBranch returns the DB's branch, if the key has created it.
func (run *syncRun) ownBranch() ([]string, error) {
	l := run.repo.Ledger()
	account, err := l.AccountFor(run.Key())
	if err != nil {
		return nil, err
	}
	b, err := l.Branch(run.branch)
	if err != nil || b.Registered || b.Creator != account {
		return nil, err
	}
	return []string{b.Name}, nil
}

// settlePlans resolves the conflicts that keep work here. held has the reasons of the work that stays.
func (run *syncRun) settlePlans(ctx context.Context, plans []repo.PlannedWork) (hasChosen bool, held error) {
	for _, plan := range plans {
		if len(plan.Conflicts) == 0 {
			held = errors.Join(held, plan.Err)
			continue
		}
		s := run.newResolution(plan.Branch, run.options.Resolve)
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

func (run *syncRun) addAnswers(pushed repo.Pushed) {
	run.result.Received += pushed.Blocks
	for _, a := range pushed.Answers {
		why := cmp.Or(a.Err, a.ReceiptError())
		if why != nil {
			run.addRefusal(refusalOf(a.Summary, why))
		} else if !a.Waiting {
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

// countWaiting notes the writes of the key that are still stored, and the reasons of those that cannot run.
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

	for _, st := range kept {
		isOwn, err := l.SignsFor(account, st.Account)
		if err != nil {
			return err
		}
		if !isOwn || st.Ran() || st.Request.Kind == request.Approval {
			continue
		}
		run.result.Waiting++
		if _, isRefused := run.refusedAt[st.ID.String()]; isRefused || st.Problem != nil {
			position := run.addRefusal(Refusal{ID: st.ID.String(), Write: st.Text(l.Called), Err: st.Problem})
			run.result.Refused[position].Waiting = true
		}
	}
	return nil
}
