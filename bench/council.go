package main

import (
	"cmp"
	"context"
	"crypto"
	"fmt"
	"slices"
	gosync "sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// council measures branches whose blocks one producer makes, or four or seven together. All of them run on this machine, and each
// executes every call. Their messages take some time.
func council(b *bench) {
	agree(b, 1, 0, 0)
	for _, delay := range []time.Duration{time.Millisecond, 50 * time.Millisecond} {
		agree(b, 4, 0, delay)
		agree(b, 7, 0, delay)
	}
	agree(b, 4, 1, time.Millisecond)
}

// councilMerge measures the merge of a branch that only one of four producers has.
func councilMerge(b *bench) {
	ctx := context.Background()
	r, owner := b.ledger()
	defer func() { _ = r.Close() }()
	must(r.Deploy(ctx, owner, "", "shop", stockContract))
	must(r.Call(ctx, owner, repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"n": 5000}}))
	all, stop := appoint(ctx, b, r, owner, 4, 0, time.Millisecond)
	defer stop()
	on, calls := all[0], cmp.Or(b.count, 3000)
	must(on.CreateBranch("eu", "main", on.key, false))
	for i := range calls {
		must(on.Call(ctx, on.key, repo.Call{Branch: "eu", Contract: "shop", Action: "sell", Args: map[string]any{"sku": i % 5000, "n": 1}}))
	}
	began := time.Now()
	res := must(on.Merge(ctx, on.key, "eu", repo.MergeOptions{Into: "main", Disclose: true}))
	figure(fmt.Sprintf("4 producers merge %d blocks of one call", calls), time.Since(began).Round(time.Millisecond), fmt.Sprintf("%d included in %d blocks", res.Included, res.Blocks))
}

func agree(b *bench, members, dead int, delay time.Duration) {
	ctx, end := context.WithCancel(context.Background())
	defer end()
	r, owner := b.ledger()
	defer func() { _ = r.Close() }()
	must(r.Deploy(ctx, owner, "", "shop", stockContract))
	must(r.Call(ctx, owner, repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"n": 5000}}))
	on, key := r, owner
	if members > 1 {
		all, stop := appoint(ctx, b, r, owner, members, dead, delay)
		defer stop()
		on, key = all[0].Repository, all[0].key
	}
	call := func(i int) {
		must(on.Call(ctx, key, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": i * 7919 % 5000, "n": 1}}))
	}
	call(0) // the producers meet
	var took []time.Duration
	for began := time.Now(); time.Since(began) < 3*time.Second; {
		timed(&took, func() { call(len(took)) })
	}
	slices.Sort(took)
	name := fmt.Sprintf("%d producers, messages take %v", members, delay)
	if members == 1 {
		name = "1 producer"
	}
	if dead > 0 {
		name += fmt.Sprintf(", %d dead", dead)
	}
	figure(name+": a call is final after", median(took).Round(100*time.Microsecond), fmt.Sprintf("p99 %v of %d", took[len(took)*99/100].Round(100*time.Microsecond), len(took)))

	var done atomic.Int64
	began, first := time.Now(), must(on.Ledger().Branch("main")).Number
	sideBySide(256, func(c int) {
		for i := c; time.Since(began) < 2*time.Second; i += 256 {
			call(i)
			done.Add(1)
		}
	})
	blocks := int(must(on.Ledger().Branch("main")).Number - first)
	figure(name+": calls of 256 callers", perSecond(int(done.Load()), time.Since(began)), fmt.Sprintf("blocks: %s; with one caller %s", perSecond(blocks, time.Since(began)), perSecond(1, median(took))))
}

type member struct {
	*repo.Repository
	key crypto.Signer
}

// appoint creates n copies and makes them the producers of main. The last dead ones take no part.
func appoint(ctx context.Context, b *bench, r *repo.Repository, owner crypto.Signer, n, dead int, delay time.Duration) (all []member, stop func()) {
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
	source, done := serveCopy(r.Node(owner))
	defer done()
	byAccount := map[objectstore.Account]member{}
	for i := range all {
		from := &sync.Client{Address: source, Key: all[i].key}
		var err error
		all[i].Repository, _, err = repo.Clone(ctx, b.fresh(), r.Ledger().ID(), from, repo.FetchOptions{}, repo.Options{})
		from.Close()
		check(err)
		byAccount[accounts[i]] = all[i]
	}
	ctx, end := context.WithCancel(ctx)
	var sitting gosync.WaitGroup
	for _, m := range all[:n-dead] {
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
			m.Node(m.key).RunValidator(ctx, func(to objectstore.Account, message []byte) {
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
	for all[0].Node(nil).Hear(must(keys.PublicKey(all[1].key)), nil) != nil { // until the first one has its seat
		time.Sleep(time.Millisecond)
	}
	return all, func() {
		end()
		sitting.Wait()
		for _, m := range all {
			_ = m.Close()
		}
	}
}

const stockContract = `DIALECT 1;
CREATE TABLE item (sku INTEGER PRIMARY KEY, stock INTEGER NOT NULL);
CREATE ACTION add(:n INTEGER) PUBLIC AS
BEGIN
  WITH RECURSIVE i(sku) AS (SELECT 0 UNION ALL SELECT sku + 1 FROM i WHERE sku + 1 < :n) INSERT INTO item SELECT sku, 1000000 FROM i;
END;
CREATE ACTION sell(:sku INTEGER, :n INTEGER) PUBLIC AS
BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
END;
`
