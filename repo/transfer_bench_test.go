package repo_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/repo"
)

// BenchmarkDecimalTransfer compares whole transfers, from the signature to the stored block: DECIMAL amounts in dialect 2 and INTEGER
// amounts in dialect 1. The two ledgers take turns, and the ratio is that of the medians.
func BenchmarkDecimalTransfer(b *testing.B) {
	const rows, calls = 10_000, 1000
	key := keyOf("alice")
	amounts, ledgers := []any{int64(125), decimal.MustParse("1.25")}, []*repo.Repository(nil)
	for i, typ := range []string{"INTEGER", "DECIMAL(18,2)"} {
		r, err := repo.Init(b.TempDir(), key, repo.Options{})
		if err != nil {
			b.Fatal(err)
		}
		defer r.Close()
		_, err = r.Deploy(ctx, key, "", "bank", fmt.Sprintf(`DIALECT %d;
			CREATE TABLE account (id INTEGER PRIMARY KEY, owner TEXT NOT NULL, amount %[2]s NOT NULL CHECK (amount >= 0));
			CREATE ACTION fill() PUBLIC AS BEGIN
			  INSERT INTO account WITH RECURSIVE k(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM k WHERE i < %[3]d) SELECT i, 'owner of ' || i, 1000000 FROM k;
			END;
			CREATE ACTION transfer(:a INTEGER, :b INTEGER, :n %[2]s) PUBLIC AS BEGIN
			  UPDATE account SET amount = amount - :n WHERE id = :a;
			  UPDATE account SET amount = amount + :n WHERE id = :b;
			END;`, i+1, typ, rows))
		if err == nil {
			_, err = r.Call(ctx, key, repo.Call{Contract: "bank", Action: "fill", GasLimit: 10_000_000})
		}
		if err != nil {
			b.Fatal(err)
		}
		ledgers = append(ledgers, r)
	}
	random := rand.New(rand.NewPCG(1, 2))
	var times [2][]time.Duration
	for b.Loop() {
		for i, r := range ledgers {
			start := time.Now()
			w, err := r.NewWriter(key, "", calls, func(_ int, _ repo.Result, err error) {
				if err != nil {
					b.Error(err)
				}
			})
			for line := 0; line < calls && err == nil; line++ {
				err = w.Add(ctx, line, repo.Call{Contract: "bank", Action: "transfer", Args: args{"a": 1 + random.Int64N(rows), "b": 1 + random.Int64N(rows), "n": amounts[i]}})
			}
			if err == nil {
				err = w.Close(ctx)
			}
			if err != nil {
				b.Fatal(err)
			}
			times[i] = append(times[i], time.Since(start))
		}
	}
	median := func(list []time.Duration) float64 { return float64(slices.Sorted(slices.Values(list))[len(list)/2]) }
	b.ReportMetric(median(times[1])/median(times[0]), "ratio")
	b.ReportMetric(median(times[0])/calls/1000, "integer-us/transfer")
}
