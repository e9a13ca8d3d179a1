package cli

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A program that embeds the ledger writes plain databases without working copies. After a fetch, the numbers in its waiting commits may
// mean other rows. Working copies merge their commits by themselves, and this file does it in a folder that has none.

// mergeOutdatedCommits merges the waiting commits of a branch with the fetched rows, or warns if that needs a decision.
func (a *app) mergeOutdatedCommits(r *repo.Repository, branch string) error {
	copies, err := a.workingCopyPaths()
	if err != nil || len(copies) > 0 {
		return err
	}
	name, err := a.databaseWithWaitingCommit(r, branch)
	if err != nil || name == "" {
		return err
	}
	database, err := r.Plain(branch, name)
	if err != nil {
		return err
	}
	needsPlan, err := database.NeedsPlan(a.ctx, a.account())
	if err != nil || !needsPlan {
		return err
	}

	isMerged, err := a.mergeWaiting(r, branch)
	switch {
	case err != nil:
		return err
	case isMerged:
		a.Note("Your waiting changes are merged with the new rows of %s.", human.Clean(branch))
	default:
		a.Note("Warning: your waiting changes collide with the new rows of %s, so reads may omit them or show them on other rows. "+
			"Decide that before you write again: aergo push --careful", human.Clean(branch))
	}
	return nil
}

// databaseWithWaitingCommit returns the first plain database whose row changes wait for a branch, or "".
func (a *app) databaseWithWaitingCommit(r *repo.Repository, branch string) (string, error) {
	l := r.Ledger()
	waiting, err := workingcopy.Waiting(r, branch, a.account())
	if err != nil {
		return "", err
	}
	record, err := l.Record(branch)
	if err != nil {
		return "", err
	}
	state, err := l.HeadState(record.ID)
	if err != nil {
		return "", err
	}

	for _, t := range waiting {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return "", err
		}
		if !h.HasRowChanges() {
			continue
		}
		contract, err := l.Engine().ContractAt(state, h.Contract)
		if err != nil && !fault.Is(err, fault.NotDeployed) {
			return "", err
		}
		if err == nil && contract.Plain() != nil {
			return h.Contract, nil
		}
	}
	return "", nil
}
