package link

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

func linkRelay(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	for _, file := range c.Args().Slice() {
		p, err := linking.SplitProof(a, file, proof.SplitHead)
		if err == nil {
			err = linking.BringHead(a, bridge.Side{Repository: r}, p)
		}
		if err != nil {
			return err
		}
		a.Done("This ledger knows block #%d of ledger %s.", p.Number, p.Ledger.Short())
	}
	all := []bridge.Transfer{}
	if c.NArg() > 0 {
		return a.Document(all)
	}
	here, done, err := ownSide(a, r)
	if err != nil {
		return err
	}
	defer done()
	if err := here.Refresh(a.Ctx); err != nil {
		return err
	}
	links, failed := here.Links(a.Ctx)
	for _, l := range links {
		moved, err := relayLink(a, here, l)
		all, failed = append(all, moved...), cmp.Or(failed, err) // the other links still get their turn
	}
	if len(all) == 0 && failed == nil {
		a.Done("No transfers are pending.")
	}
	return cmp.Or(failed, a.Document(all))
}

// relayLink relays all coins of a link in both directions.
func relayLink(a *command.Context, here bridge.Side, l bridge.Link) (all []bridge.Transfer, failed error) {
	coins, err := here.Coins(l)
	if len(coins) == 0 || err != nil {
		return nil, err
	}
	there, done, err := linking.There(a, here.Repository, l)
	if err != nil {
		return nil, err
	}
	defer done()
	for _, coin := range coins {
		for _, way := range []struct {
			from, to bridge.Side
			name     string
		}{{here, there, "to " + l.Name + ":"}, {there, here, "from " + l.Name + " to "}} {
			list, err := bridge.Relay(a.Ctx, way.from, way.to, coin)
			all, failed = append(all, list...), cmp.Or(failed, err)
			for _, t := range list {
				if t.State != bridge.Sent {
					a.Done("%s", linking.TransferText(a, t, way.name))
				} else if a.Say("  %s", linking.TransferText(a, t, way.name)); t.Refused != nil {
					sayWaiting(a, "    ", t.Refused)
				}
			}
			if len(list) == 0 && err == nil {
				failed = cmp.Or(failed, catchUp(a, way.to, way.from, coin))
			}
		}
	}
	return all, failed
}

// catchUp lets the link of one side follow the validators of the other.
func catchUp(a *command.Context, on, of bridge.Side, coin string) error {
	changed, err := on.CatchUp(a.Ctx, of, coin)
	if changed {
		a.Done("Ledger %s now trusts the present validators of ledger %s.", on.Ledger().ID().Short(), of.Ledger().ID().Short())
	}
	return err
}
