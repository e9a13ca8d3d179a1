package sending

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Pushes reports whether the repository has a server to push to.
func Pushes(a *command.Context) bool { return a.Sends() || a.SendBy() == "aergo push" }

// NextPushChange suggests pushing a local change to the server, unless another next step was printed.
func NextPushChange(a *command.Context) {
	if a.Repo != nil && a.Unpushed && !a.Advised && !a.Sends() && Pushes(a) { // serve has closed it
		a.Next("aergo push")
	}
}

// NextPush says how a call that waits here reaches its producer.
func NextPush(a *command.Context) {
	if err := hosts.DeniedByHost(a); err != nil {
		a.LeftUndone("This stays in your clone, because the host refuses you: %s", human.Clean(err.Error()))
		return
	}
	if a.Sends() && a.HasOpenConflicts() {
		a.Say("  Your waiting changes are sent when their conflicts are resolved: aergo conflicts")
		return
	}
	if a.Sends() {
		a.Say("  The change is sent to the producer automatically, and the producer can still refuse it. To see its block: aergo log")
		return
	}
	a.Next("%s", cmp.Or(a.SendBy(), "aergo push"))
}

// NextFor is NextPush for a stored request, which a server may have already.
func NextFor(a *command.Context, id objectstore.Hash) {
	if sent, err := request.Sent(a.RealLedger(), id); err != nil || !sent { // after an error the general advice is still true
		NextPush(a)
		return
	}
	a.Say("  It is %s.", places.WaitingText(a, id))
}

// Waiting returns the calls on a branch (empty: the current one) that wait here for another machine to run them, with the results that
// they would have now.
func Waiting(a *command.Context, r *repo.Repository, branch string) ([]repo.Answer, error) {
	if list, err := a.WaitingTransactions(branch); len(list) == 0 || err != nil {
		return nil, err
	}
	return r.OwnWaiting(a.Ctx, branch)
}

// WaitingLine describes a transaction that waits for the producer, with the error if it would fail
// now.
func WaitingLine(a *command.Context, w repo.Answer) string {
	line := a.CallLine(w.Summary, "")
	if w.Err != nil {
		line += "  " + a.Paint("31", human.Clean(w.Err.Error()))
	}
	return line
}
