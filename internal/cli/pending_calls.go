package cli

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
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
		if (r.Followed || r.Name == defaultRemote) && strings.Contains(r.Address, "://") {
			return "aergo push"
		}
		if r.Name != defaultRemote {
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
	if a.sends() {
		a.Say("  The call is sent to the producer automatically, and the producer can still refuse it. To see its block: aergo log")
		return
	}
	a.Next("%s", cmp.Or(a.sendBy(), "aergo push"))
}

// waiting returns the calls on a branch (empty: the current one) that wait here for another machine to run them. The
// calls that this user runs with aergo submit are not among them.
func (a *app) waiting(r *repo.Repository, branch string) ([]repo.Answer, error) {
	if !a.queues() {
		return nil, nil
	}
	list, err := r.Waiting(a.ctx, branch)
	if len(list) == 0 || err != nil {
		return nil, err
	}
	rec, err := r.Ledger().Record(branch)
	if err != nil {
		return nil, err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil || r.Ledger().MayProduce(state, a.account(), rec) == nil {
		return nil, err
	}
	own, err := request.For(r.Ledger(), a.account())
	if err != nil || slices.ContainsFunc(own, func(st request.Status) bool { return st.Branch == string(rec.Name) }) {
		return nil, err
	}
	return list, nil
}

// ahead returns a view of the repository that includes the calls that still wait for the producer of a branch.
func (a *app) ahead(r *repo.Repository, rev string) *repo.Repository {
	waiting, err := a.waiting(r, rev)
	if err != nil || len(waiting) == 0 || fault.Is(waiting[0].Err, branch.ShallowCode) { // an error means that rev is not a branch
		return r
	}
	waiting = slices.DeleteFunc(slices.Clone(waiting), func(w repo.Answer) bool { return w.Err != nil }) // these are not admitted
	if !a.toldAhead && len(waiting) > 0 {
		how, err := a.onTheWay(r, waiting)
		if err != nil {
			return r // the query finds the same error
		}
		a.Note("The result includes %s not yet in a block. %s", human.Plural(len(waiting), "call"), cmp.Or(how, "To send them to the producer: "+a.sendBy()))
	}
	a.toldAhead = true
	return r.Ahead()
}

// onTheWay says how the calls that wait here reach their producer, or returns "" if the user has to push them.
func (a *app) onTheWay(r *repo.Repository, waiting []repo.Answer) (string, error) {
	if a.sends() {
		return "The server sends such calls to the producer.", nil
	}
	for _, w := range waiting {
		if sent, err := request.Sent(r.Ledger(), w.Summary.Transaction); !sent || err != nil {
			return "", err
		}
	}
	return "The server holds them until the producer runs them.", nil
}

// aheadText describes the calls on the current branch that wait for the producer, or returns "".
func aheadText(a *app, r *repo.Repository) (string, error) {
	waiting, err := a.waiting(r, "")
	if len(waiting) == 0 || err != nil {
		return "", err
	}
	fail := 0
	for _, w := range waiting {
		if !fault.Is(w.Err, branch.ShallowCode) && (w.Err != nil || w.Receipt.Status != sqlcontract.StatusOK) {
			fail++
		}
	}
	how, err := a.onTheWay(r, waiting)
	if err != nil {
		return "", err
	}
	text := human.Plural(len(waiting), "call") + " not yet in a block: " + a.sendBy()
	if how != "" {
		text = human.Plural(len(waiting), "call") + " not yet in a block. " + how
	}
	if fail > 0 {
		text += fmt.Sprintf(" (%d would fail now: aergo push --dry-run)", fail)
	}
	return text, nil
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

// undoWaiting deletes the last n calls that wait for the producer of a branch. done is false if
// fewer calls wait.
func undoWaiting(a *app, r *repo.Repository, branch string, n int) (done bool, err error) {
	if n == 0 {
		return false, nil
	}
	waiting, err := a.waiting(r, branch)
	if len(waiting) < n || err != nil {
		return false, err
	}
	for _, w := range waiting[len(waiting)-n:] {
		if err := a.dropRequest(r, w.Summary.Transaction); err != nil {
			return false, err
		}
		a.Done("Call %s is deleted from this replica: %s", w.Summary.Transaction.Short(), human.Clean(w.Summary.Text))
	}
	return true, nil
}

// waits reports whether an error means that another machine produces the branch, so that the
// request can be pushed.
func (a *app) waits(err error) bool { return fault.Is(err, fault.NotProducer) && a.queues() }
