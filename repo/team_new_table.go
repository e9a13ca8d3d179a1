package repo

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The first deploy of a team table is followed by the grant that gives it to the team, in the same unit.

// groupIfTeamTable returns a call as a group, if it makes a team table after a state. Otherwise it returns the call.
func groupIfTeamTable(l *ledger.Ledger, state objectstore.Hash, c Call) (Call, error) {
	isNew, err := l.MakesTeamTable(state, c.request())
	if err != nil || !isNew || c.IsGroup() {
		return c, err
	}

	c.tried = func(outcome) {} // so its refusal is reported as that of a single deploy
	members := func(emit func(Call) error) error { return emit(c) }
	group := commitOf{owner: c.owner, members: members, hasOneMember: true, unchanged: onAnyState}
	return Call{Contract: c.Contract, Action: sqlcontract.RowChanges, Branch: c.Branch, commitOf: group}, nil
}

// produceTeamTable runs the first deploy of a team table with its grants. unit is their group.
//
// A group locks its branch while it signs, and a browser may take long to answer. So a remote key signs one transaction after the other.
// If it stops in between, the table joins the team at an admin's next pull, push or merge.
func (s signer) produceTeamTable(ctx context.Context, unit Call, deploy sqlcontract.Request, opts []DeployOptions) (Result, error) {
	if !commit.IsRemote(s.key) {
		return s.callGroup(ctx, unit)
	}

	var err error
	if !s.r.unit.IsKnown() {
		if s.r, err = s.r.AsOneChange(ctx); err != nil {
			return Result{}, err
		}
	}
	res, err := s.produceDeploy(ctx, deploy, opts)
	if err != nil {
		return res, err
	}
	grants, err := s.firstGrants(deploy)
	if err != nil {
		return res, err
	}
	for _, grant := range grants {
		grant.Branch = string(s.record.Name)
		if _, err := s.r.Call(ctx, s.key, grant); err != nil {
			return res, fmt.Errorf("%s is deployed, but is not the team's yet: %w", deploy.Contract, err)
		}
	}
	return res, nil
}

// noteTeamTable plans the grants of a group, if the member that has just succeeded has made a team table.
func (g *group) noteTeamTable(member Call) error {
	if _, isKnown := g.newOwners[member.Contract]; isKnown {
		return nil
	}
	grants, err := g.firstGrants(member.request())
	g.grants = append(g.grants, grants...)
	return err
}

// signFirstGrants signs the result of firstGrants.
func (s signer) signFirstGrants(deploy sqlcontract.Request) (signed []sqlcontract.VerifiedTransaction, err error) {
	grants, err := s.firstGrants(deploy)
	if err != nil {
		return nil, err
	}
	for _, grant := range grants {
		t, err := s.sign(grant.request())
		if err != nil {
			return nil, err
		}
		signed = append(signed, t)
	}
	return signed, nil
}

// runGrants runs the grants that follow a deploy in its block.
func (d *draft) runGrants(grants []sqlcontract.VerifiedTransaction) error {
	for _, t := range grants {
		out, err := d.runTransaction(t, d.r.timeout)
		if err != nil {
			return err
		}
		if out.why != nil {
			return out.why
		}
	}
	return nil
}

// firstGrants returns the calls that follow a request which has run after the signer's state. There are none unless it has made a
// team table.
func (s *signer) firstGrants(q sqlcontract.Request) ([]Call, error) {
	isNew, err := s.r.ledger.MakesTeamTable(s.state, q)
	if err != nil || !isNew {
		return nil, err
	}
	if err := s.chooseAccount(&q); err != nil {
		return nil, err
	}
	s.noteNewOwner(q)

	changes, err := s.r.ledger.FirstGrants(q.Contract, q.Account)
	return roleCalls(q.Contract, changes), err
}

// roleCalls returns the calls that change roles of a contract.
func roleCalls(contract string, changes []ledger.RoleChange) (calls []Call) {
	for _, c := range changes {
		action := "revoke"
		if c.Grants {
			action = "grant"
		}
		args := map[string]any{"contract": contract, "role": c.Role, "account": string(c.Account)}
		calls = append(calls, Call{Contract: ledger.RoleContract, Action: action, Args: args})
	}
	return calls
}
