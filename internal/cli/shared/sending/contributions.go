package sending

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/request"
)

// IsStuck reports whether a stored request of the user cannot run, and has not been rejected by a person.
func IsStuck(a *command.Context, st request.Status) bool {
	return st.Problem != nil && !st.Ran() && !fault.Is(st.Problem, fault.Rejected) && a.SignsFor(st.Account)
}

// IsContribution reports whether a request is known to be for a colleague's unregistered branch.
func IsContribution(a *command.Context, st request.Status) bool {
	state, err := a.Repo.Ledger().DD().Head()
	if err != nil { // this only chooses between two true texts
		return false
	}
	_, is, err := request.DraftOf(a.Repo.Ledger(), state, st.Request)
	return is && err == nil
}

// SayStranded names the user's changes to colleagues' branches that will not run.
func SayStranded(a *command.Context, kept []request.Status) {
	for _, st := range kept {
		if !IsStuck(a, st) || !IsContribution(a, st) {
			continue
		}
		a.Warn("  ✗ %s  will not run: %s.", human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()))
		a.Note("      To keep the work, switch to another branch and run: aergo request redo %s", st.ID.Short())
		a.Note("      To delete it: aergo request drop %s", st.ID.Short())
	}
}

// MayProposeElsewhere reports whether the command works on a colleague's unregistered branch, where only the creator can make proposals.
func MayProposeElsewhere(a *command.Context) bool {
	if a.Repo == nil {
		return false
	}
	l := a.Repo.Ledger()
	b, err := l.Branch(a.Flags.String("branch"))
	return err == nil && !b.Registered && b.Creator != a.Account() // after an error the hint is left out
}
