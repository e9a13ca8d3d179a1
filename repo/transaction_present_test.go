package repo_test

import "testing"

func TestTransactionOutlivesItsProvisionalBlock(t *testing.T) {
	for name, want := range map[string]string{"same rows": "", "other rows": "AG0444"} {
		t.Run(name, func(t *testing.T) {
			must := func(_ any, err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			office, clone, origin := shopWithClone(t)
			clone.leaveWaiting(sells(5))
			present, err := clone.Repository.Ahead().Present(ctx, "main")
			must(present, err)
			tx, err := present.Begin("main", "")
			must(tx, err)
			defer tx.Rollback()
			rows, err := tx.Query(ctx, present, "SELECT stock FROM shop.item")
			must(rows, err)
			must(nil, rows.Close())

			if want != "" {
				office.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
			}
			answers, _, err := clone.push(origin)
			must(answers, err)
			must(nil, clone.Ledger().States().Save())

			snapshot := *clone
			snapshot.Repository, err = tx.SnapshotIn(clone.Repository)
			must(nil, err)
			if got := snapshot.query(tx.Block.String(), "SELECT stock FROM shop.item"); got != "95\n" {
				t.Errorf("the snapshot has the stock %s", got)
			}
			rows, err = tx.Query(ctx, clone.Repository, "SELECT price FROM shop.item")
			if code(err) != want {
				t.Fatalf("%v, want %q", err, want)
			}
			if err == nil {
				must(nil, rows.Close())
			}
		})
	}
}
