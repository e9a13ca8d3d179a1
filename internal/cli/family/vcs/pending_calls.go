package vcs

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// aheadText describes the calls on the current branch that wait for the producer, or returns "".
func aheadText(a *command.Context, r *repo.Repository) (string, error) {
	waiting, err := a.WaitingTransactions("")
	if len(waiting) == 0 || err != nil {
		return "", err
	}
	fail, err := countFailing(a, r, len(waiting))
	if err != nil {
		return "", err
	}
	how, err := a.OnTheWay(waiting[len(waiting)-1].ID())
	if err != nil {
		return "", err
	}
	text := human.Plural(len(waiting), "change") + " not yet in a block: " + a.SendBy()
	if how != "" {
		text = human.Plural(len(waiting), "change") + " not yet in a block. " + how
	}
	if fail > 0 {
		text += fmt.Sprintf(" (%d would fail now: aergo push --dry-run)", fail)
	}
	return text, nil
}

// countFailing returns how many of the waiting calls of the current branch would fail now. It runs them only if the present omits some.
func countFailing(a *command.Context, r *repo.Repository, calls int) (int, error) {
	present, err := a.Present(r, "")
	if err != nil {
		return 0, err
	}
	omitted, err := workingcopy.CountOmitted(present.Ledger(), "", calls)
	if err != nil || omitted == 0 {
		return 0, err
	}

	waiting, err := sending.Waiting(a, r, "")
	if err != nil {
		return 0, err
	}
	fail := 0
	for _, w := range waiting {
		if !fault.Is(w.Err, branch.ShallowCode) && (w.Err != nil || w.Receipt.Status != sqlcontract.StatusOK) {
			fail++
		}
	}
	return fail, nil
}

// undoWaiting deletes the last n calls that wait for the producer of a branch. A unit counts as one. done is false if fewer wait.
func undoWaiting(a *command.Context, r *repo.Repository, branch string, n int) (done bool, err error) {
	if n == 0 {
		return false, nil
	}
	waiting, err := sending.Waiting(a, r, branch)
	if err != nil {
		return false, err
	}
	waiting = slices.DeleteFunc(waiting, func(w repo.Answer) bool { // a unit has the id of its last transaction
		_, err := request.Stored(r.Ledger(), w.Summary.Transaction)
		isCopy, _ := request.Received(r.Ledger(), w.Summary.Transaction) // CheckStaysHere meets the same error
		return isCopy || errors.Is(err, objectstore.ErrNotFound)
	})
	if len(waiting) < n {
		return false, nil
	}

	last := waiting[len(waiting)-n:]
	for _, w := range last {
		if err := client.CheckStaysHere(r.Ledger(), w.Summary.Transaction); err != nil {
			return false, err
		}
	}
	for _, w := range last {
		if err := undoRequest(a, r, w.Summary); err != nil {
			return false, err
		}
	}
	return true, nil
}

// undoRequest deletes the request that ends with a waiting transaction, and says what it was.
func undoRequest(a *command.Context, r *repo.Repository, last ledger.CallSummary) error {
	q, err := request.Stored(r.Ledger(), last.Transaction)
	if err != nil {
		return err
	}
	noun, text := "Call", last.Text
	if q.Kind == request.Unit {
		st, err := request.Look(r.Ledger(), q)
		if err != nil {
			return err
		}
		noun, text = "Request", st.Text(a.Who)
	}

	if err := r.Drop(last.Transaction); err != nil {
		return err
	}
	a.Done("%s %s is deleted from this replica: %s", noun, last.Transaction.Short(), human.Clean(text))
	return nil
}

// waits reports whether an error means that another machine produces the branch, so that the
// request can be pushed.
func waits(a *command.Context, err error) bool { return fault.Is(err, fault.NotProducer) && a.Queues() }
