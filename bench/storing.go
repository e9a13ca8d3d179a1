package main

import (
	"cmp"
	"context"
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/internal/sim"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
	"github.com/aergo-git/aergo-git/repo"
)

// storing compares a ledger that has a store with a ledger that has none. AERGO_STORE is the address of the store, for example
// s3://bench; without it, a folder is the store.
func storing(b *bench) {
	address := cmp.Or(os.Getenv("AERGO_STORE"), filepath.Join(b.dir, "store"))
	rows := max(b.count, 100_000)
	var alone [2]time.Duration
	for _, how := range []string{"alone", "store", "behind"} {
		r, key := b.ledger()
		at := repo.Kept{Address: fmt.Sprintf("%s/%d-%s", address, time.Now().UnixNano(), how), Behind: how == "behind"}
		if how != "alone" {
			if filepath.IsAbs(at.Address) {
				check(os.MkdirAll(at.Address, 0o700))
			}
			check(r.Close())
			r = must(repo.Attach(r.Dir(), at, key, repo.Options{Bucket: bucket.Open}))
		}
		one, many := storingCalls(r, key, rows)
		if how == "alone" {
			alone = [2]time.Duration{one, many}
		}
		figure("one call, "+how, one.Round(10*time.Microsecond), fmt.Sprintf("%.1f times as long as alone", float64(one)/float64(alone[0])))
		figure("500 calls in a block, "+how, perSecond(500, many), fmt.Sprintf("%.1f times as long as alone", float64(many)/float64(alone[1])))
		check(r.Close())
		if how != "store" {
			continue
		}
		began := time.Now()
		r = must(repo.Restore(b.fresh(), at, objectstore.Hash{}, repo.Options{Bucket: bucket.Open}))
		check(r.Node(key).TakeStore())
		opened := time.Since(began)
		sellOne(r, key)
		figure(fmt.Sprintf("empty machine, %d rows: opened, first write", rows), opened.Round(time.Millisecond), time.Since(began).Round(time.Millisecond).String())
		check(r.Close())
		r = must(repo.SetCache(context.Background(), r.Dir(), 1, repo.Options{Bucket: bucket.Open})) // it makes a base
		check(r.Close())

		// The same with a disk that keeps nothing. The first write reads the whole state.
		bill := &storetest.Bill{Bucket: must(bucket.Open(at.Address))}
		at.Cache, began = 1, time.Now()
		r = must(repo.Restore(b.fresh(), at, objectstore.Hash{}, repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return bill, nil }}))
		check(r.Node(key).TakeStore())
		opened = time.Since(began)
		sellOne(r, key)
		figure("  with all large files left in the store", opened.Round(time.Millisecond),
			fmt.Sprintf("%v; %d requests, %d MB read", time.Since(began).Round(time.Millisecond), bill.Requests(), bill.Received.Load()>>20))
		check(r.Close())
	}
}

// paying counts the requests to a store, and says what a million transactions would cost.
func paying(b *bench) {
	for _, how := range []struct {
		what     string
		together int // calls in a block
		blocks   int // more than 1,000, so that a copy of the whole ledger is in the figures
	}{{"each in a block", 1, 1100}, {"500 in a block", 500, 60}} {
		r, key := b.ledger()
		address := b.fresh()
		check(r.Close())
		bill := &storetest.Bill{Bucket: must(bucket.Open(address))}
		r = must(repo.Attach(r.Dir(), repo.Kept{Address: address}, key, repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return bill, nil }}))
		ctx := context.Background()
		must(r.Deploy(ctx, key, "", "shop", storedContract))
		must(r.Call(ctx, key, repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"first": int64(1), "n": int64(1000)}}))
		writes, reads, sent := bill.Writes.Load(), bill.Reads.Load(), bill.Sent.Load()
		w := must(r.NewWriter(key, "", how.together, func(int, repo.Result, error) {}))
		for i := range how.together * how.blocks {
			check(w.Add(ctx, i, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": int64(i%1000 + 1), "n": int64(1)}}))
		}
		check(w.Close(ctx))
		check(r.Close()) // it waits for the copy
		million := 1e6 / float64(how.together*how.blocks)
		writes, reads, sent = bill.Writes.Load()-writes, bill.Reads.Load()-reads, bill.Sent.Load()-sent
		dollars := million * (float64(writes)*sim.PriceWrite + float64(reads)*sim.PriceRead)
		figure("a million calls, "+how.what, fmt.Sprintf("$%.2f", dollars),
			fmt.Sprintf("%.0f writes, %.0f reads, %.2f GB sent", million*float64(writes), million*float64(reads), million*float64(sent)/1e9))
		kept := million * float64(size(address)) / 1e9
		figure("  and what stays, for a month", fmt.Sprintf("$%.3f", kept*sim.PriceMonth), fmt.Sprintf("%.2f GB", kept))
	}
	month := 30 * 24 * 3600.0
	figure("a server that follows, for a month", fmt.Sprintf("$%.2f", month*(1+0.1)*sim.PriceRead), "a read each second, and one more each 10 seconds")
}

const storedContract = `DIALECT 1;
CREATE TABLE item (sku INTEGER PRIMARY KEY, stock INTEGER NOT NULL);
CREATE ACTION add(:first INTEGER, :n INTEGER) PUBLIC AS
BEGIN
  WITH RECURSIVE i(sku) AS (SELECT :first UNION ALL SELECT sku + 1 FROM i WHERE sku + 1 < :first + :n) INSERT INTO item SELECT sku, 1000000 FROM i;
END;
CREATE ACTION sell(:sku INTEGER, :n INTEGER) PUBLIC AS
BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
END;
`

func sellOne(r *repo.Repository, key crypto.Signer) {
	must(r.Call(context.Background(), key, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": int64(1), "n": int64(1)}}))
}

// storingCalls returns the median times of a single call, and of a block with 500 calls.
func storingCalls(r *repo.Repository, key crypto.Signer, rows int) (one, many time.Duration) {
	ctx := context.Background()
	must(r.Deploy(ctx, key, "", "shop", storedContract))
	for first := 0; first < rows; first += 1000 {
		must(r.Call(ctx, key, repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"first": int64(first), "n": int64(1000)}}))
	}
	one = repeat(60, func() { sellOne(r, key) })
	many = repeat(9, func() {
		w := must(r.NewWriter(key, "", 500, func(int, repo.Result, error) {}))
		for i := range 500 {
			check(w.Add(ctx, i, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": int64(i % 10), "n": int64(1)}}))
		}
		check(w.Close(ctx))
	})
	return one, many
}
