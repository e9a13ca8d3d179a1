package main

import (
	"context"
	"crypto"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// council measures branches whose blocks one producer makes, or four or seven together. All of them run on this machine, and each
// executes every call. Their messages take some time.
func council(b *bench) {
	for _, c := range []struct {
		members int
		delay   time.Duration
	}{{1, 0}, {4, time.Millisecond}, {7, time.Millisecond}, {4, 50 * time.Millisecond}} {
		agree(b, c.members, c.delay)
	}
}

func agree(b *bench, members int, delay time.Duration) {
	ctx, end := context.WithCancel(context.Background())
	defer end()
	r, owner := b.ledger()
	defer func() { _ = r.Close() }()
	must(r.Deploy(ctx, owner, "", "shop", stockContract))
	must(r.Call(ctx, owner, repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"n": 5000}}))
	on, key := r, owner
	if members > 1 {
		all, stop := appoint(ctx, b, r, owner, members, delay)
		defer stop()
		on, key = all[0].Repository, all[0].key
	}
	call := func(i int) {
		must(on.Call(ctx, key, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": i * 7919 % 5000, "n": 1}}))
	}
	var took []time.Duration
	for i := range 200 {
		began := time.Now()
		call(i)
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	name := fmt.Sprintf("%d producers, messages take %v", members, delay)
	if members == 1 {
		name = "1 producer"
	}
	figure(name+": a call is final after", took[100].Round(100*time.Microsecond), fmt.Sprintf("p99 %v", took[198].Round(100*time.Microsecond)))

	var done atomic.Int64
	began := time.Now()
	sideBySide(256, func(c int) {
		for i := c; time.Since(began) < 5*time.Second; i += 256 {
			call(i)
			done.Add(1)
		}
	})
	figure(name+": calls a second by 256 callers", fmt.Sprintf("%.0f", float64(done.Load())/time.Since(began).Seconds()), "")
}

type member struct {
	*repo.Repository
	key crypto.Signer
}

// appoint creates n copies and makes them the producers of main.
func appoint(ctx context.Context, b *bench, r *repo.Repository, owner crypto.Signer, n int, delay time.Duration) (all []member, stop func()) {
	var accounts []objectstore.Account
	for range n {
		key := must(keys.New(nil))
		account := keys.Account(key)
		for _, role := range []dd.Role{dd.Writer, dd.Producer} {
			check(r.Change(ctx, owner, dd.Grant{Role: role, Pattern: "*", Account: account}))
		}
		all, accounts = append(all, member{key: key}), append(accounts, account)
	}
	check(r.Change(ctx, owner, must(change.Protection(r.Ledger(), "main", ledger.Protection{Council: accounts}))))
	source := serveCopy(r, r.Node(owner))
	defer source.stop()
	byAccount := map[objectstore.Account]member{}
	for i := range all {
		all[i].Repository = source.cloneFor(ctx, b, all[i].key)
		byAccount[accounts[i]] = all[i]
	}
	ctx, end := context.WithCancel(ctx)
	var sitting sync.WaitGroup
	for _, m := range all {
		from := must(keys.PublicKey(m.key))
		lines := map[objectstore.Account]chan func(){}
		for _, a := range accounts { // messages arrive in order
			line := make(chan func(), 1000)
			lines[a] = line
			sitting.Go(func() {
				for {
					select {
					case say := <-line:
						say()
					case <-ctx.Done():
						return
					}
				}
			})
		}
		sitting.Go(func() {
			m.Node(m.key).Sit(ctx, func(to objectstore.Account, message []byte) {
				at := time.Now().Add(delay)
				select {
				case lines[to] <- func() {
					time.Sleep(time.Until(at))
					_ = byAccount[to].Node(byAccount[to].key).Hear(from, message)
				}:
				default:
				}
			}, func(err error) {
				if ctx.Err() == nil {
					fmt.Println(" ", err)
				}
			})
		})
	}
	return all, func() {
		end()
		sitting.Wait()
		for _, m := range all {
			_ = m.Close()
		}
	}
}
