package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/repo"
)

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

// asking measures history queries over 100,000 calls, in blocks of one call and of 1,000.
func asking(b *bench) {
	ctx, calls := context.Background(), 100_000
	if b.count > 0 {
		calls = b.count
	}
	for _, each := range []int{1, 1000} {
		r, key := b.ledger()
		must(r.Deploy(ctx, key, "", "shop", stockContract))
		culprit := calls * 37 / 100
		write(r, key, "", each, func(call func(repo.Call)) {
			call(repo.Call{Contract: "shop", Action: "add", Args: map[string]any{"n": int64(1000)}})
			for i := 1; i < calls; i++ {
				n := int64(1)
				if i == culprit {
					n = 900_000
				}
				call(repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": int64(i % 1000), "n": n}})
			}
		})
		dir := r.Dir()
		check(r.Close())
		fmt.Printf("  %d calls in blocks of %d\n", calls, each)
		r = must(repo.Open(dir, repo.Options{}))
		begin, work := time.Now(), processTime()
		run := must(audit.WhatIf(ctx, r.Ledger(), "#2", "", audit.If{Contract: "shop", Source: strings.Replace(stockContract, "stock - :n", "stock - min(:n, 1000)", 1)}))
		figure(fmt.Sprintf("  whatif with another contract, %d calls", run.Calls), time.Since(begin).Round(time.Millisecond), fmt.Sprintf("processors %v, %d rows differ", (processTime()-work).Round(time.Millisecond), len(run.Rows)))
		check(r.Close())
		for _, sql := range []string{"SELECT count(*) FROM shop.item WHERE stock < 200000", fmt.Sprintf("SELECT stock < 200000 FROM shop.item WHERE sku = %d", culprit%1000)} {
			r = must(repo.Open(dir, repo.Options{}))
			begin, work := time.Now(), processTime()
			t := must(history.Bisect(ctx, r.Ledger(), "", "", sql))
			figure("  bisect "+sql, time.Since(begin).Round(time.Millisecond), fmt.Sprintf("processors %v, %s", (processTime()-work).Round(time.Millisecond), t.Call.Text))
			check(r.Close())
		}
	}
}
