package main

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	gosync "sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// spreading puts many ledgers on three hosts that share a store, kills one host, and adds another: go run ./bench spreading
// 10000. AERGO_STORE is the address of the store; without it, a folder is the store.
func spreading(b *bench) {
	n, ctx := cmp.Or(b.count, 150), context.Background()
	address := b.fresh()
	if at := os.Getenv("AERGO_STORE"); at != "" {
		address = fmt.Sprint(at, "/", time.Now().UnixNano())
	}
	r, key := b.ledger()
	defer func() { _ = r.Close() }()
	must(r.Deploy(ctx, key, "", "shop", storedContract))
	must(r.Call(ctx, key, repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"first": int64(1), "n": int64(100)}}))
	check(r.Change(ctx, key, dd.Grant{Role: dd.Reader, Pattern: "*", Account: keys.Account(must(keys.New(nil)))}))

	bin, roots, hosts := build(b), []string{}, map[int]*running{}
	defer func() {
		for _, h := range hosts {
			h.end()
		}
	}()
	add := func() {
		root := b.fresh()
		check(os.Mkdir(filepath.Join(root, ".aergo"), 0o700))
		if len(roots) > 0 {
			check(os.WriteFile(filepath.Join(root, ".aergo", "store.key"), must(os.ReadFile(filepath.Join(roots[0], ".aergo", "store.key"))), 0o600))
		}
		hosts[len(roots)] = startHost(b, bin, root, fmt.Sprintf("[accounts]\nowner0 = %q\n[store]\naddress = %q\n", keys.Account(key), address))
		roots = append(roots, root)
	}
	// hostOf is the balancer: rendezvous hashing, which moves only the ledgers of a host that comes or goes.
	hostOf := func(i int) (best int) {
		most := ""
		for h := range hosts {
			if sum := sha256.Sum256(fmt.Append(nil, h, " ", i)); string(sum[:]) > most {
				best, most = h, string(sum[:])
			}
		}
		return best
	}
	// write makes a block, and pushes it to some ledgers, four at a time. Only a host that has all earlier blocks can store it.
	write := func(what string, ledgers []int) {
		var known sync.Request
		if what != "" {
			before := readable(r, key)
			known.Blocks = append(known.Blocks, before.Heads[0].Block)
			sellOne(r, key)
		}
		blocks, began := readable(r, key), time.Now()
		var took []time.Duration
		var mu gosync.Mutex
		var next atomic.Int64
		sideBySide(4, func(int) {
			for k := next.Add(1) - 1; k < int64(len(ledgers)); k = next.Add(1) - 1 {
				began, i := time.Now(), ledgers[k]
				c := hosts[hostOf(i)].client(place(i), key)
				verdicts, err := c.Give(ctx, blocks, known)
				c.Close()
				if check(err); verdicts[0].Block != blocks.Heads[0].Block {
					check(errors.Join(fmt.Errorf("%s did not take the block", place(i)), verdicts[0].Err))
				}
				mu.Lock()
				took = append(took, time.Since(began))
				mu.Unlock()
			}
		})
		if what != "" && len(took) > 0 {
			figure(fmt.Sprintf("%s, %d ledgers: slowest", what, len(took)), slices.Max(took).Round(time.Millisecond),
				fmt.Sprintf("aim: 5 s; median %v; %s", median(took).Round(time.Millisecond), perSecond(len(took), time.Since(began))))
		}
	}
	add()
	add()
	add()
	write("", []int{0})
	copyLedger(address, n)
	var all, lost, moved []int
	for i := range n {
		if all = append(all, i); hostOf(i) == 2 {
			lost = append(lost, i)
		}
	}
	write("first write on an empty host", all)
	check(hosts[2].cmd.Process.Kill())
	hosts[2].end()
	delete(hosts, 2)
	write("a host is killed: next write", lost)
	add()
	for _, i := range lost {
		if hostOf(i) == 3 {
			moved = append(moved, i)
		}
	}
	write("a host is added: next write", moved)
	figure("most memory of a host", hosts[0].memory(), "aim: 1000 MB")
}

func readable(r *repo.Repository, key crypto.Signer) sync.Readable {
	return must(r.Node(key).Readable(must(keys.PublicKey(key))))
}

// copyLedger copies the first ledger of a store to the other places. That is quicker than a push for each.
func copyLedger(address string, n int) {
	ctx, store := context.Background(), must(bucket.Open(address))
	for _, prefix := range []string{"ledgers/", "readers/", "places/"} {
		for _, name := range must(store.List(ctx, prefix, "")) {
			data := must(store.Get(ctx, name))
			sideBySide(4, func(first int) {
				for i := 1 + first; i < n; i += 4 {
					check(store.Create(ctx, strings.Replace(name, place(0), place(i), 1), data))
				}
			})
		}
	}
}
