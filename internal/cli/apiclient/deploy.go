package apiclient

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Deploy is the planned deploy of a personal contract on main.
type Deploy struct {
	Plan        sqlcontract.Plan
	Version     int  // that is active afterwards
	IsUnchanged bool // the active version has the same source

	request sqlcontract.Request
}

// PlanDeploy compares a source with the active version of its contract, and looks up the contracts that it uses. It counts no rows.
func (c *Client) PlanDeploy(ctx context.Context, name, source string, with repo.DeployOptions) (Deploy, error) {
	next, err := sqlcontract.Compile(name, source)
	if err != nil {
		return Deploy{}, err
	}
	active, err := c.contractAt(ctx, mainBranch, name)
	if err != nil && !fault.Is(err, fault.NotDeployed) {
		return Deploy{}, err
	}
	if active.Contract != nil && active.Source == source {
		return Deploy{
			Version:     active.version,
			IsUnchanged: true,
		}, nil
	}

	q := sqlcontract.Request{
		Kind:     sqlcontract.KindDeploy,
		Contract: name,
		Args:     map[string]any{"source": source},
		GasLimit: sqlcontract.DeployGas(next),
	}
	if with.Origin != "" {
		q.Args[sqlcontract.OriginArg] = with.Origin
	}
	with.Modules.Without(active.Contract).AddTo(q.Args)
	if active.Contract != nil {
		q.Replaces = &sqlcontract.Replaced{
			Version: int64(active.version),
			Code:    active.Code,
		}
	}
	for _, use := range next.Uses {
		used, err := c.contractAt(ctx, mainBranch, use.Contract)
		if err != nil {
			return Deploy{}, fmt.Errorf("looking up %s, which the source uses: %w", use.Contract, err)
		}
		q.Owners = append(q.Owners, used.owner)
	}
	for len(q.Owners) > 0 && q.Owners[len(q.Owners)-1] == c.Account() { // a header leaves these out
		q.Owners = q.Owners[:len(q.Owners)-1]
	}

	plan, err := sqlcontract.PlanDeploy(active.Contract, next, active.version)
	if err != nil {
		return Deploy{}, err
	}
	return Deploy{
		Plan:    plan,
		Version: active.version + 1,
		request: q,
	}, nil
}

// Deploy signs and submits a planned deploy. The server refuses it if the contract has got another version meanwhile.
func (c *Client) Deploy(ctx context.Context, d Deploy, message string) (Receipt, error) {
	main, err := c.usableBranch(mainBranch)
	if err != nil {
		return Receipt{}, err
	}
	d.request.Message = message
	signed, err := c.signFor(main, d.request)
	if err != nil {
		return Receipt{}, err
	}
	return c.submit(ctx, signed, false, "Repeat the command, which deploys nothing twice.")
}
