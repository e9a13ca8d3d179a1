package main

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/tool/sim"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
	"github.com/aergo-git/aergo-git/repo"
)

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
		r = must(repo.Attach(r.Dir(), repo.BucketConfig{Address: address}, key, repo.Options{Bucket: func(string) (objectstore.Bucket, error) { return bill, nil }}))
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
