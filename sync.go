package aergo

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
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
// If somebody else writes at the remote first, Sync fetches and checks again, so Options.Resolve may get a conflict twice. Before it
// moves a branch, Sync waits up to 30 seconds for the transactions that write there.
//
// If the remote lacks blocks that it had before, because it was restored from a backup, Sync first gives them back. While the two
// replicas differ on a branch for which writes wait, Sync fails and delivers nothing.
//
// It fails with [ErrNetwork] if the remote cannot be reached or stays too busy, with [ErrConflict] if a conflict stays undecided, and with the reason of
// each write that is refused. You can always call it again: no write is lost, and none runs twice.
func (db *DB) Sync(ctx context.Context) (Synced, error) {
	end, err := db.takeTurn(ctx)
	if err != nil {
		return Synced{}, err
	}
	defer end()
	return db.sync(ctx)
}

// Discard removes a write that waits in this clone. id is that of its [Refusal]. It fails with [ErrConflict] if the remote may still run it.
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
	err = client.CheckStaysHere(db.repo.Ledger(), transaction)
	if fault.Is(err, fault.StateConflict) {
		return fault.New(fault.StateConflict, "Call DB.Sync, which reports what has become of the write.", "%w", err)
	}
	if err != nil {
		return err
	}
	return db.repo.Drop(transaction)
}

// requireBlocks fails if writes wait for one of some branches, for an operation that needs real blocks.
func (db *DB) requireBlocks(ctx context.Context, revisions ...string) error {
	present, err := db.repo.Present(ctx, revisions...)
	if err != nil {
		return err
	}
	if l := present.Ledger(); l.Real() == l {
		return nil
	}
	return fault.New(fault.StateConflict, "Send them with DB.Sync first.", "nothing was changed, because writes still wait in this clone")
}

// A syncRun answers the questions of one exchange, and turns its report into a Synced.
type syncRun struct {
	*DB
	result    Synced
	refusedAt map[string]int // positions in result.Refused, by id
	problems  []error        // which do not keep the rest from happening

	asked     map[question]bool     // in all plans, so that a conflict which returns ends the sync
	undecided map[string][]Conflict // of the last plan of each branch

	isDue   map[objectstore.Hash]bool // the writes that waited at the start, and those that were sent
	overdue int                       // how many of them still wait
}

// sync is Sync for a caller that has the turn.
func (db *DB) sync(ctx context.Context) (Synced, error) {
	if db.remote == nil {
		return Synced{}, db.noRemote
	}
	run := &syncRun{
		DB: db, refusedAt: map[string]int{}, isDue: map[objectstore.Hash]bool{},
		asked: map[question]bool{}, undecided: map[string][]Conflict{},
	}
	if err := run.noteDue(); err != nil {
		return Synced{}, err
	}
	writes := &writeReader{ledger: db.repo.Ledger(), branch: db.branch}
	if err := writes.loadWaiting(); err != nil { // a refusal may remove them
		return Synced{}, err
	}

	clone := client.Clone{Repository: db.repo, Key: db.Key(), Remote: db.remote}
	report, stop := clone.Sync(ctx, client.Options{
		PushOptions:  repo.PushOptions{FetchOptions: db.fetchOptions(), Resolve: run.resolvePlan},
		Branch:       db.branch,
		CompleteJoin: run.completeReconciling,
	})
	held := run.addReport(report, writes)
	uncounted := run.countWaiting()
	unsent, unlisted := client.UnsentBranches(db.repo.Ledger(), db.fetchOptions().Remote)
	run.result.Unsent = unsent

	err := errors.Join(held, stop, errors.Join(run.problems...), refusalsError(run.result.Refused), uncounted, unlisted)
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

// resolvePlan decides the conflicts of waiting writes with Options.Resolve.
func (run *syncRun) resolvePlan(ctx context.Context, plan repo.PlannedWork) error {
	s := run.newResolution(plan.Branch, run.options.Resolve)
	s.asked = run.asked
	s.isMirrored = true // a push merges the waiting work into the branch of the remote
	_, err := s.settle(ctx, plan.MergeResult)
	run.undecided[plan.Branch] = s.undecided
	if err == nil {
		run.result.LeftOut = append(run.result.LeftOut, s.leftOut...)
	}
	return err
}

// addReport adds the report of the exchange to the result. It returns the reasons of the work that its plans keep here.
func (run *syncRun) addReport(report client.Report, writes *writeReader) (held error) {
	run.result.Received = report.Blocks
	run.result.Delivered = report.SentTransactions
	run.problems = report.Problems
	run.addAnswers(report.Answers, writes)

	for _, plan := range report.Plans {
		if id := plan.Blocker(); !id.IsZero() {
			run.addRefusal(Refusal{ID: id.String(), Err: plan.Err}) // countWaiting describes it
		} else if plan.Err != nil {
			run.result.Conflicts = append(run.result.Conflicts, run.undecided[plan.Branch]...)
			held = errors.Join(held, plan.Err)
		}
	}
	return held
}

func (run *syncRun) addAnswers(answers []repo.Answer, writes *writeReader) {
	for _, a := range answers {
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
		isOvertaken, err := request.Overtaken(l, st)
		if err != nil {
			return err
		}
		if isOvertaken {
			run.result.Waiting++
			run.overdue++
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
