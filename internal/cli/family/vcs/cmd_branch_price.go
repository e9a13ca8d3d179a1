package vcs

import (
	"cmp"
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/election"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func branchPriceCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "price", Usage: "charge a fee in coins for each transaction on a branch", ArgsUsage: "NAME COINS", Action: a.InRepo(runPrice),
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "coin", Usage: "fees are paid in contract `NAME` (default: coin)"},
			&ucli.BoolFlag{Name: "stake", Usage: "elect the producers by stake, and pay the fees to the accounts that back them"},
			&ucli.Uint64Flag{Name: "min-stake", Usage: "like --stake, and anybody with a stake of `N` coins can stand for election; 0 ends that"},
		},
		Description: `Sets a branch's transaction fee to COINS per million gas; a typical call uses a few hundred gas. 0
removes the fee. Fees are paid to you in a coin, a contract made from the coin template. The coin
cannot be changed later. Only an admin of all branches can set a price.

On a branch with fees, a transaction is refused unless its signer or a sponsor can pay for its gas
limit. It is charged for the gas used, even if it fails. See docs/how-to/coins-and-links.md.`,
	}
}

func runPrice(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	b, err := a.BranchNamed(r, c.Args().First())
	if err != nil {
		return err
	}
	amount, ok := templates.ParseCoins(c.Args().Get(1))
	if !ok {
		return fault.New(fault.InvalidFlagValue, "aergo branch price "+b.Name+" 0.5", "%q is not a number of coins with at most 9 decimals", c.Args().Get(1))
	}
	change := dd.SetPrice{ID: b.ID, PerMillion: uint64(amount)}
	if amount > 0 {
		if err := cmp.Or(chooseElection(c, r, b, &change), nameCoin(r, b, c.String("coin"), &change)); err != nil {
			return err
		}
	} else if c.Uint64("min-stake") > 0 {
		return fault.New(fault.InvalidFlagValue, "aergo branch price main 0.5 --min-stake N", "elections need a price above 0")
	}
	if done, err := rights.Change(a, r, change); done || err != nil {
		return err
	}
	if b, err = a.BranchNamed(r, b.Name); err != nil {
		return err
	}
	if b.Price == nil {
		a.Done("Transactions on %s are free.", b.Name)
	} else {
		a.Done("On %s, %s.", b.Name, priceText(a, b.Price))
	}
	return a.Document(jsonview.BranchOf(b))
}

// chooseElection fills in how validators are elected. What the flags do not say stays as it is.
func chooseElection(c *ucli.Context, r *repo.Repository, b ledger.Branch, change *dd.SetPrice) error {
	if b.Price != nil && b.Protection != nil && len(b.Protection.Council) > 0 && (c.Bool("stake") || !c.IsSet("stake")) {
		change.Stake, change.MinStake = b.Price.Stake, b.Price.MinStake
	}
	if c.IsSet("min-stake") {
		change.MinStake = c.Uint64("min-stake")
	}
	if change.Stake = change.Stake || change.MinStake > 0; c.IsSet("stake") {
		change.Stake = c.Bool("stake")
	}
	if change.MinStake == 0 {
		return nil
	}
	return election.CheckOpen(r.Ledger())
}

// nameCoin fills in the coin of a change, after checking that the branch has a contract that can take fees.
func nameCoin(r *repo.Repository, b ledger.Branch, given string, change *dd.SetPrice) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	named, _ := state.Coin()
	change.Coin = cmp.Or(given, named, "coin")
	coin, info, err := r.Ledger().Contract(b.Name, change.Coin)
	if err != nil && (fault.Of(err) == nil || fault.IsLocalFailure(err)) {
		return err
	}
	if err != nil || coin.Action("payer") == nil || coin.Action("charge") == nil {
		return fault.New(fault.CoinUnusable, "aergo contract new coin · aergo deploy coin.sql", "branch %s has no contract %s that can take fees", b.Name, change.Coin)
	}
	if change.MinStake > 0 && coin.Action("candidates") == nil {
		return fault.New(fault.CoinUnusable, "Add stand and candidates from the template: aergo contract new coin", "nobody can stand for election in %s, because it has no action candidates", change.Coin)
	}
	change.Owner = info.Owner
	return nil
}

func priceText(a *command.Context, p *dd.Price) string {
	text := "a million gas costs " + sqlcontract.Coins(p.PerMillion)
	if p.MinStake > 0 {
		return fmt.Sprintf("%s, and anybody with a stake of %d coins can stand for election as a validator", text, p.MinStake)
	}
	if p.Stake {
		return text + ", and the producers are elected by stake"
	}
	return text + ", paid to " + a.Who(p.Payee)
}
