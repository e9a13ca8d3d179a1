package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const byFile = "aergo request -o FILE"

// pushes reports whether the repository has a server to push to.
func (a *app) pushes() bool { return a.sends() || a.sendBy() == "aergo push" }

// queues reports whether calls wait in this copy if another machine produces their branch.
func (a *app) queues() bool { return a.sends() || a.sendBy() != "" }

// sendBy gives the command that sends waiting calls to the producer: a push if this is a copy of a server, a file if it
// is a copy of a bundle, and otherwise "".
func (a *app) sendBy() (command string) {
	list, _ := a.readRemotes() // after an error there is no remote to send to
	for _, r := range list {
		if (r.Followed || r.Name == tracking.Origin) && takesPushes(r.Address) {
			return "aergo push"
		}
		if r.Name != tracking.Origin {
			continue
		}
		if info, err := os.Stat(r.Address); err != nil || !info.IsDir() { // the bundle may be gone with its stick
			command = byFile
		}
	}
	return command
}

// sends tells whether the daemon forwards waiting requests to their producer automatically.
func (a *app) sends() bool { return a.forwarded != nil && a.forwarded.Follower.ForwardsRequests() }

// nextPushChange suggests pushing a local change to the server, unless another next step was printed.
func (a *app) nextPushChange() {
	if a.repo != nil && a.unpushed && !a.Advised && !a.sends() && a.pushes() { // serve has closed it
		a.Next("aergo push")
	}
}

// nextPush says how a call that waits here reaches its producer.
func (a *app) nextPush() {
	if err := a.deniedByHost(); err != nil {
		a.Note("This stays in your clone, because the host refuses you: %s", human.Clean(err.Error()))
		return
	}
	if a.sends() && a.hasOpenConflicts() {
		a.Say("  Your waiting changes are sent when their conflicts are resolved: aergo conflicts")
		return
	}
	if a.sends() {
		a.Say("  The change is sent to the producer automatically, and the producer can still refuse it. To see its block: aergo log")
		return
	}
	a.Next("%s", cmp.Or(a.sendBy(), "aergo push"))
}

// hasOpenConflicts reports whether conflicts are open on the branch of the command. After an error it reports false, because it only chooses a hint.
func (a *app) hasOpenConflicts() bool {
	rec, err := a.realLedger().Record(a.cmd.String("branch"))
	if err != nil {
		return false
	}
	_, _, isOpen, err := a.realLedger().Opened(rec.ID)
	return isOpen && err == nil
}

// nextFor is nextPush for a stored request, which a server may have already.
func (a *app) nextFor(id objectstore.Hash) {
	if sent, err := request.Sent(a.realLedger(), id); err != nil || !sent { // after an error the general advice is still true
		a.nextPush()
		return
	}
	a.Say("  It is %s.", a.waitingText(id))
}

// waiting returns the calls on a branch (empty: the current one) that wait here for another machine to run them, with the results that
// they would have now.
func (a *app) waiting(r *repo.Repository, branch string) ([]repo.Answer, error) {
	if list, err := a.waitingTransactions(branch); len(list) == 0 || err != nil {
		return nil, err
	}
	return r.OwnWaiting(a.ctx, branch)
}

// waitingTransactions is waiting without the results. The calls that this user runs with aergo submit are not among them.
func (a *app) waitingTransactions(branch string) ([]sqlcontract.Transaction, error) {
	if !a.queues() {
		return nil, nil
	}
	return workingcopy.Waiting(a.repo, branch, a.account())
}

// onTheWay says how the calls that wait here, up to the last one, reach their producer, or returns "" if the user has to push them.
func (a *app) onTheWay(last objectstore.Hash) (string, error) {
	if a.sends() && a.hasOpenConflicts() {
		return "They are sent when their conflicts are resolved: aergo conflicts", nil
	}
	if a.sends() {
		return "The server sends them to the producer.", nil
	}
	if sent, err := request.Sent(a.realLedger(), last); !sent || err != nil { // a push sends them in order
		return "", err
	}
	return "The server holds them until the producer runs them.", nil
}

// aheadText describes the calls on the current branch that wait for the producer, or returns "".
func aheadText(a *app, r *repo.Repository) (string, error) {
	waiting, err := a.waitingTransactions("")
	if len(waiting) == 0 || err != nil {
		return "", err
	}
	fail, err := a.countFailing(r, len(waiting))
	if err != nil {
		return "", err
	}
	how, err := a.onTheWay(waiting[len(waiting)-1].ID())
	if err != nil {
		return "", err
	}
	text := human.Plural(len(waiting), "change") + " not yet in a block: " + a.sendBy()
	if how != "" {
		text = human.Plural(len(waiting), "change") + " not yet in a block. " + how
	}
	if fail > 0 {
		text += fmt.Sprintf(" (%d would fail now: aergo push --dry-run)", fail)
	}
	return text, nil
}

// countFailing returns how many of the waiting calls of the current branch would fail now. It runs them only if the present omits some.
func (a *app) countFailing(r *repo.Repository, calls int) (int, error) {
	present, err := a.present(r, "")
	if err != nil {
		return 0, err
	}
	omitted, err := countOmitted(present.Ledger(), "", calls)
	if err != nil || omitted == 0 {
		return 0, err
	}

	waiting, err := a.waiting(r, "")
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

// waitingLine describes a transaction that waits for the producer, with the error if it would fail
// now.
func waitingLine(a *app, w repo.Answer) string {
	line := a.callLine(w.Summary, "")
	if w.Err != nil {
		line += "  " + a.Paint("31", human.Clean(w.Err.Error()))
	}
	return line
}

// undoWaiting deletes the last n calls that wait for the producer of a branch. A unit counts as one. done is false if fewer wait.
func undoWaiting(a *app, r *repo.Repository, branch string, n int) (done bool, err error) {
	if n == 0 {
		return false, nil
	}
	waiting, err := a.waiting(r, branch)
	if err != nil {
		return false, err
	}
	waiting = slices.DeleteFunc(waiting, func(w repo.Answer) bool { // a unit has the id of its last transaction
		_, err := request.Stored(r.Ledger(), w.Summary.Transaction)
		isCopy, _ := request.Received(r.Ledger(), w.Summary.Transaction) // dropRequest meets the same error
		return isCopy || errors.Is(err, objectstore.ErrNotFound)
	})
	if len(waiting) < n {
		return false, nil
	}

	for _, w := range waiting[len(waiting)-n:] {
		if err := a.undoRequest(r, w.Summary); err != nil {
			return false, err
		}
	}
	return true, nil
}

// undoRequest deletes the request that ends with a waiting transaction, and says what it was.
func (a *app) undoRequest(r *repo.Repository, last ledger.CallSummary) error {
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

	if err := a.dropRequest(r, last.Transaction); err != nil {
		return err
	}
	a.Done("%s %s is deleted from this replica: %s", noun, last.Transaction.Short(), human.Clean(text))
	return nil
}

// waits reports whether an error means that another machine produces the branch, so that the
// request can be pushed.
func (a *app) waits(err error) bool { return fault.Is(err, fault.NotProducer) && a.queues() }
