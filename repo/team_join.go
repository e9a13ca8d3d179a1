package repo

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file is the part of UpdateTeam that gives a ledger and its contracts to the team.

// makeLedgerTeams makes the changes of the directory that an older ledger lacks.
func (u *teamUpdater) makeLedgerTeams(ctx context.Context) error {
	directory, err := u.r.ledger.DD().Head()
	if err != nil {
		return err
	}
	changes, err := directory.MissingForTeam()
	if err != nil {
		return err
	}
	for _, c := range changes {
		if err := u.changeDirectory(ctx, c, u.account); err != nil {
			return err
		}
	}
	return nil
}

// revokeCopiedRoles revokes the copied roles of the contracts on main for whose owners the key signs.
func (u *teamUpdater) revokeCopiedRoles(ctx context.Context) error {
	present, err := u.r.Present(ctx, string(branch.Main))
	if err != nil {
		return err
	}
	state, err := present.ledger.StateOf(string(branch.Main))
	if err != nil {
		return err
	}
	copied, err := present.ledger.CopiedRolesIn(state)
	if err != nil {
		return err
	}

	var unit tableChanges
	for _, c := range copied {
		signs, err := present.ledger.SignsFor(u.account, c.Owner)
		if err != nil {
			return err
		}
		if signs {
			unit.add(c.Contract, roleCalls(c.Contract, c.Revocations)...)
		}
	}
	u.done.Updated, err = u.commit(ctx, unit)
	return err
}

// joinTables gives the team the contracts of main that have no rules of their own, and those for which the options have a consent.
func (u *teamUpdater) joinTables(ctx context.Context) error {
	present, err := u.r.Present(ctx, string(branch.Main))
	if err != nil {
		return err
	}
	joining, err := present.ledger.JoiningFor(u.account, u.options.Consents)
	if err != nil {
		return err
	}

	var unit tableChanges
	for _, j := range joining {
		for _, grant := range j.Keeps { // first, so that nobody is locked out in between
			if err := u.changeDirectory(ctx, grant, u.account); err != nil {
				return err
			}
		}
		calls, err := callsToJoin(present.ledger, j)
		if err != nil {
			return err
		}
		unit.add(j.Contract, calls...)
	}
	u.done.Shared, err = u.commit(ctx, unit)
	return err
}

// callsToJoin returns the transactions that give a contract to the team. If main requires review, the source stays as it is. An editor's
// import is then a proposal, which the review covers.
func callsToJoin(l *ledger.Ledger, j ledger.Joining) ([]Call, error) {
	calls := roleCalls(j.Contract, j.Changes)
	main, err := l.Branch(string(branch.Main))
	if err != nil || j.Source == "" || main.RequiresReview {
		return calls, err
	}
	_, active, err := l.Contract(main.Name, j.Contract)
	if err != nil {
		return nil, err
	}
	return slices.Insert(calls, 1, deployShared(j.Contract, j.Source, active)), nil
}

// checkGrantTakesEffect fails if a transaction grants the role editor of a team's contract, which only the directory gives.
func (d *draft) checkGrantTakesEffect(t sqlcontract.VerifiedTransaction) error {
	h := t.Header()
	if h.Contract != ledger.RoleContract || h.Action != "grant" {
		return nil
	}
	contract, _ := t.Arguments()["contract"].(string)
	role, _ := t.Arguments()["role"].(string)
	holder, _ := t.Arguments()["account"].(string)
	rights, err := d.Session().Rights(contract, objectstore.Account(holder))
	if err != nil || !rights.FollowsDirectory(role) {
		return err
	}
	return fault.New(fault.InvalidArgument, "aergo grant editor --contract "+contract+" --to "+holder,
		"%s is the team's, so its role editor is granted in the directory", contract)
}
