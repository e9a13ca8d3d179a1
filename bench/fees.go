package main

import (
	"context"
	"fmt"
	"os"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// fees measures the same calls without and with a price, in blocks of 1000. Run it in the root of the repository, which has the
// template of the coin.
func fees(b *bench) {
	const rows, n = 10_000, 10_000
	ctx := context.Background()
	r, owner := b.ledger()
	defer r.Close()
	must(r.Deploy(ctx, owner, "", "money", transferSource))
	must(r.Deploy(ctx, owner, "", "coin", string(must(os.ReadFile("internal/cli/templates/coin.sql")))))
	must(r.Call(ctx, owner, repo.Call{Contract: "money", Action: "fill", Args: map[string]any{"from": 0, "n": rows, "balance": 1_000_000}}))
	// Another admin sets the price, so that each fee changes two rows.
	admin := must(keys.New(nil))
	check(r.Change(ctx, owner, dd.Grant{Role: dd.Admin, Pattern: "*", Account: keys.Account(admin)}))
	coins := func() {
		write(r, owner, "", 1000, func(call func(repo.Call)) {
			for range n {
				call(repo.Call{Contract: "coin", Action: "transfer", Args: map[string]any{"to": string(keys.Account(admin)), "amount": 1}})
			}
		})
	}
	loadTransfers(r, owner, "", rows, 2000) // warm up
	measure := func() [2]cost {
		return [2]cost{costOf(n, func() { loadTransfers(r, owner, "", rows, n) }), costOf(n, coins)}
	}
	free := measure()
	price := dd.SetPrice{ID: must(r.Ledger().Branch("")).ID, PerMillion: 2_000_000_000, Coin: "coin", Owner: keys.Account(owner)}
	check(must(r.Run(ctx, owner, must(r.Ask(ctx, admin, repo.Change{Change: price}, "")).Request))[0].Err)
	paid := measure()
	for i, what := range []string{"calls of two UPDATEs", "transfers of the coin"} {
		figure(what+" without a price", perSecond(1, free[i].wall), free[i].String())
		figure(what+" with a price", perSecond(1, paid[i].wall), fmt.Sprintf("%s, %.2f times the CPU", paid[i], paid[i].cpu.Seconds()/free[i].cpu.Seconds()))
	}
}
