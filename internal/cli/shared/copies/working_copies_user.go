package copies

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Session is the DB that a command gives to package workcopy. It prints, asks, and reaches the origin.
type Session struct {
	CommandDB
	leavesWaiting bool // commits that no longer apply to the branch stay as they are
	lacksBlock    bool // RequireBlock has failed
}

var _ workingcopy.Session = (*Session)(nil)

// NewSession returns the user's side of the working copies of the current branch.
func NewSession(a *command.Context, r *repo.Repository) *Session {
	return &Session{CommandDB: OnCurrentBranch(a, r)}
}

func (u *Session) Warn(text string) { u.A.Warn("Warning: %s", human.CleanLines(text)) }

func (u *Session) ConfirmEmptied(path, database string) error {
	loss := fmt.Sprintf("%s has become empty, so a commit deletes all of %s on this branch", path, database)
	next := "To get the content back: aergo checkout " + database + " --force\nTo delete it: aergo commit --delete-all"
	return u.A.AcceptLoss(human.Clean(loss), "delete-all", next)
}

func (u *Session) AcceptsSuspects(database string, suspects []plainrules.Suspect) (bool, error) {
	return AcceptsSuspects(u.A, database, suspects)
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
	if call.IsJoint() { // the error names the database that has refused
		return res, err
	}
	return res, rights.WithEditAdvice(u.A, err, call.Contract)
}

func (u *Session) RequireBlock(revision, _ string) error {
	err := sending.RequireBlocks(u.A, u.R, revision)
	u.lacksBlock = err != nil
	return err
}

func (u *Session) PlanWork(file *workingcopy.Copy) error {
	if u.leavesWaiting {
		return nil
	}
	return planWaitingCommits(u.A, u.R, file)
}
