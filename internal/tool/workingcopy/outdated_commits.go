package workingcopy

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// HasOutdatedCommits reports whether the waiting commits of an account need a merge with the fetched rows of a branch.
func HasOutdatedCommits(ctx context.Context, r *repo.Repository, branch string, account objectstore.Account) (bool, error) {
	name, err := databaseWithWaitingCommit(r, branch, account)
	if err != nil || name == "" {
		return false, err
	}
	database, err := r.Plain(branch, name)
	if err != nil {
		return false, err
	}
	return database.NeedsPlan(ctx, account)
}

// databaseWithWaitingCommit returns the first plain database whose row changes wait for a branch, or "".
func databaseWithWaitingCommit(r *repo.Repository, branch string, account objectstore.Account) (string, error) {
	l := r.Ledger()
	waiting, err := Waiting(r, branch, account)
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
