package cli

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// copyUser is the DB that a command gives to package workcopy. It prints, asks, and reaches the origin.
type copyUser struct {
	commandDB
	leavesWaiting bool // commits that no longer apply to the branch stay as they are
	mayNotPush    bool // Deliver fails instead
	undelivered   bool // Deliver has failed
}

var _ workingcopy.Session = (*copyUser)(nil)

func (a *app) copyUser(r *repo.Repository) *copyUser {
	return &copyUser{commandDB: a.onCurrentBranch(r)}
}

func (u *copyUser) Warn(text string) { u.a.Note("Warning: %s", human.CleanLines(text)) }

func (u *copyUser) ConfirmEmptied(path, database string) error {
	question := fmt.Sprintf("%s has become empty. Commit that, and delete all of %s on this branch?", path, database)
	return u.a.confirmOnTerminal(human.Clean(question))
}

func (u *copyUser) AcceptsSuspects(columns []string) (bool, error) {
	return u.a.acceptsSuspects(columns)
}

func (u *copyUser) Queue(revision string) workingcopy.Queue {
	if !u.a.queues() {
		return nil
	}
	return func() ([]sqlcontract.Transaction, error) { return u.a.waitingAt(revision), nil }
}

func (u *copyUser) Submit(call repo.Call) (repo.Result, error) {
	res, err := u.a.submitOrAsk(u.r, call)
	if fault.Is(err, fault.ContractOwnerChanged) {
		u.a.adviseProposal(fault.Of(err), call.Branch, call.Contract)
	}
	return res, err
}

func (u *copyUser) Deliver(revision, _ string) error {
	if u.mayNotPush {
		u.undelivered = true
		return u.a.needsBlockError(revision, nil)
	}
	err := u.a.deliverWaiting(u.r, nil, revision)
	u.undelivered = err != nil
	return err
}

func (u *copyUser) PlanWork(file *workingcopy.Copy) error {
	if u.leavesWaiting {
		return nil
	}
	return u.a.planWaitingCommits(u.r, file)
}
