package main

import (
	"context"
	"fmt"
	"os"

	"github.com/aergo-git/aergo-git/internal/bridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// links compares a transfer of the template coin with the claim of coins that another ledger has sent: under a head that is known,
// and with a proof file for each claim. It must run in the folder of the module.
func links(b *bench) {
	const n, files = 10_000, 100
	ctx, source := context.Background(), string(must(os.ReadFile("internal/cli/templates/coin.sql")))
	var home, guest bridge.Side
	for _, s := range []*bridge.Side{&home, &guest} {
		s.Repository, s.Key = b.ledger()
		defer s.Close()
		must(s.Deploy(ctx, s.Key, "", "coin", source))
	}
	call := func(action string, args map[string]any) repo.Call {
		return repo.Call{Contract: "coin", Action: action, Args: args}
	}
	each := func(s bridge.Side, n int, one func(i int) repo.Call) cost {
		return costOf(n, func() {
			write(s.Repository, s.Key, "", 1000, func(add func(repo.Call)) {
				for i := range n {
					add(one(i))
				}
			})
		})
	}
	people := make([]string, 1000)
	for i := range people {
		people[i] = string(keys.Account(must(keys.New(nil))))
	}
	id := func(i int) []any { return []any{fmt.Sprintf("%s:%06d", keys.Account(home.Key), i)} }

	check(guest.All(ctx, call("guest_of", map[string]any{"home": home.Ledger().ID().String()})))
	offer := must(home.Offers(ctx, nil))[0]
	check(guest.All(ctx, repo.Call{Contract: "aergo_link", Action: "add", Args: must(offer.Link("home", 1, must(offer.InForce.Pins(offer.Version))))}))
	sent := each(home, n+files, func(i int) repo.Call {
		return call("send", map[string]any{"ledger": guest.Ledger().ID().String(), "to": people[i%len(people)], "amount": int64(1), "reference": fmt.Sprintf("%06d", i)})
	})
	transfer := each(home, n, func(i int) repo.Call {
		return call("transfer", map[string]any{"to": people[i%len(people)], "amount": int64(1)})
	})
	show := func(what string, c cost) {
		figure(what, perSecond(1, c.wall), fmt.Sprintf("%s, that of %.2f transfers", c, c.cpu.Seconds()/transfer.cpu.Seconds()))
	}
	show("transfers of the coin, in blocks of 1000", transfer)
	show("sendings to another ledger", sent)

	head := must(home.Prove(ctx, "coin", "sent", id(0)))
	check(guest.Bring(ctx, head))
	rows := make([][]byte, n)
	making := costOf(n, func() {
		for i := range rows {
			rows[i] = must(proof.Argument(home.Ledger(), head.Block, "coin", "sent", id(i)))
		}
	})
	show("claims under a known head", each(guest, n, func(i int) repo.Call { return call("receive", map[string]any{"sent": rows[i]}) }))
	figure("making the argument of a claim", perSecond(1, making.wall), fmt.Sprintf("%s; %d bytes", making, len(rows[n/2])))

	proofs := make([][]byte, files)
	for i := range proofs {
		check(home.All(ctx, repo.Call{Contract: "aergo_link", Action: "wake"}))
		proofs[i] = must(home.ProveRow(ctx, home.Key, "", "coin", "sent", id(n+i)))
	}
	show("claims with a proof file and a new head each", costOf(files, func() {
		write(guest.Repository, guest.Key, "", 1000, func(add func(repo.Call)) {
			for _, file := range proofs {
				p := must(proof.Split(file, nil))
				add(repo.Call{Contract: "aergo_link", Action: "head", Args: p.Head})
				add(call("receive", map[string]any{"sent": p.Argument}))
			}
		})
	}))
}
