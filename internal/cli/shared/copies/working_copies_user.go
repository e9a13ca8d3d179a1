package copies

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Session is the DB that a command gives to package workcopy. It prints, asks, and reaches the origin.
type Session struct {
	CommandDB
	leavesWaiting bool // commits that no longer apply to the branch stay as they are
	mayNotPush    bool // Deliver fails instead
	undelivered   bool // Deliver has failed
}

var _ workingcopy.Session = (*Session)(nil)

// NewSession returns the user's side of the working copies of the current branch.
func NewSession(a *command.Context, r *repo.Repository) *Session {
	return &Session{CommandDB: OnCurrentBranch(a, r)}
}

func (u *Session) Warn(text string) { u.A.Note("Warning: %s", human.CleanLines(text)) }

func (u *Session) ConfirmEmptied(path, database string) error {
	question := fmt.Sprintf("%s has become empty. Commit that, and delete all of %s on this branch?", path, database)
	return u.A.ConfirmOnTerminal(human.Clean(question))
}

func (u *Session) AcceptsSuspects(columns []string) (bool, error) {
	return AcceptsSuspects(u.A, columns)
}

func (u *Session) Queue(revision string) workingcopy.Queue {
	if !u.A.Queues() {
		return nil
	}
	return func() ([]sqlcontract.Transaction, error) { return u.A.WaitingAt(revision), nil }
}

func (u *Session) Submit(call repo.Call) (repo.Result, error) {
	res, err := signing.SubmitOrAsk(u.A, u.R, call)
	if fault.Is(err, fault.ContractOwnerChanged) {
		signing.AdviseProposal(u.A, fault.Of(err), call.Branch, call.Contract)
	}
	return res, err
}

func (u *Session) Deliver(revision, _ string) error {
	if u.mayNotPush {
		u.undelivered = true
		return sending.NeedsBlockError(u.A, revision, nil)
	}
	err := sending.DeliverWaiting(u.A, u.R, nil, revision)
	u.undelivered = err != nil
	return err
}

func (u *Session) PlanWork(file *workingcopy.Copy) error {
	if u.leavesWaiting {
		return nil
	}
	return planWaitingCommits(u.A, u.R, file)
}

// AcceptsSuspects shows some columns that look like references, and tells whether they are to follow their rows. Without a terminal or
// --yes, they keep their values.
func AcceptsSuspects(a *command.Context, columns []string) (bool, error) {
	a.Note("These columns look like references to rows that get other keys, but have no foreign key:\n  %s", DistinctLines(columns))
	if a.Flags.Bool("yes") {
		a.Note("They follow these rows.")
		return true, nil
	}
	if !a.InTerminal || a.JSON {
		a.Note("Warning: they keep their values, and may now point to other rows. To let them follow, abort or undo this merge, and repeat it with --both --yes.")
		return false, nil
	}

	answer, err := a.Prompt("Are they references, which must follow these rows? [y]es, [n]o, [q]uit:")
	switch {
	case err != nil:
		return false, err
	case answer == "y" || answer == "yes":
		return true, nil
	case answer == "n" || answer == "no":
		return false, nil
	}
	return false, fault.New(fault.Declined, "", "you did not answer, so nothing was changed")
}

// DistinctLines returns some texts in order, each once, on indented lines.
func DistinctLines(texts []string) string {
	distinct := slices.Compact(slices.Sorted(slices.Values(texts)))
	return human.CleanLines(strings.Join(distinct, "\n  "))
}
