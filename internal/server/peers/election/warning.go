package election

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Warning says why the account that a successful call of a coin has staked on, or has made a candidate, cannot be elected. It returns ""
// if the account can be elected, and for all other calls.
func Warning(ctx context.Context, r *repo.Repository, signer objectstore.Account, call repo.Call) string {
	producer := signer
	if named, ok := call.Args["producer"].(string); ok && call.Action == "stake" {
		producer = objectstore.Account(named)
	} else if call.Action != "stand" {
		return ""
	}
	call.Branch = cmp.Or(call.Branch, r.Ledger().Current())
	switch why, err := obstacle(ctx, r, call, producer); {
	case err != nil: // the call has run, so it must not seem to have failed
		return fmt.Sprintf("it is unknown whether stake can elect this account: %v", err)
	case why != "":
		return "stake cannot elect this account: " + why
	}
	return ""
}

func obstacle(ctx context.Context, r *repo.Repository, call repo.Call, producer objectstore.Account) (string, error) {
	if contract, err := r.Ledger().ActiveContract(call.Branch, call.Contract); err != nil || contract.Action("staked") == nil {
		return "", err
	}
	directory, err := r.Ledger().DD().Head()
	if err != nil {
		return "", err
	}
	b, _, err := directory.BranchNamed(call.Branch)
	name, _ := directory.Coin()
	switch {
	case err != nil:
		return "", err
	case !b.Together() || b.Price == nil || !b.Price.Stake || name != call.Contract:
		return fmt.Sprintf("branch %s does not elect validators by the stake in %s", call.Branch, call.Contract), nil
	case slices.Contains(b.Protection.Council, producer) || slices.Contains(b.Protection.Standbys, producer):
		return "", nil
	case b.Price.MinStake == 0:
		return "no admin has named it as a validator or standby", nil
	}
	list, err := coin{r, directory, call.Branch, b.Price.MinStake}.candidates(ctx)
	switch k := slicesx.Find(list, func(k candidate) bool { return k.account == producer }); {
	case k.account == "" && call.Action == "stand":
		return fmt.Sprintf("a candidate needs a stake of %d coins", b.Price.MinStake), err
	case k.account == "":
		return fmt.Sprintf("it is no candidate until its server has called %s.stand and it has a stake of %d coins", name, b.Price.MinStake), err
	case k.problem != nil:
		return k.problem.Error(), nil
	}
	return "", nil
}
