package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// ruledSource has a purchase for each id. Every 1,000th belongs to :reader, who also sells its offer.
const ruledSource = `DIALECT 2;
CREATE TABLE offer (id INTEGER PRIMARY KEY, seller TEXT NOT NULL);
CREATE TABLE purchase (id INTEGER PRIMARY KEY, buyer TEXT NOT NULL, offer INTEGER NOT NULL, price INTEGER NOT NULL);
CREATE INDEX purchase_buyer ON purchase (buyer);
CREATE INDEX purchase_offer ON purchase (offer);
CREATE ACTION fill(:first INTEGER, :reader TEXT) OWNER AS
BEGIN
  INSERT INTO offer VALUES (0, :reader) ON CONFLICT DO NOTHING;
  WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 999)
  INSERT INTO purchase SELECT :first + i, CASE i WHEN 0 THEN :reader ELSE 'buyer ' || (:first + i) END, i, 5 FROM n;
END;
`

// readRules compares the queries of a restricted reader with the same queries in a ledger without rules. It calls the library, where no
// network hides the difference.
func readRules(b *bench) {
	ctx, own := context.Background(), max(cmp.Or(b.count, 100_000)/1000, 1)
	reader := keys.Account(must(keys.New(nil)))
	open := func() (view *repo.Repository, deploy func(rules string)) {
		r, key := b.ledger()
		b.stops = append(b.stops, func() { _ = r.Close() })
		deploy = func(rules string) { must(r.Deploy(ctx, key, "", "market", ruledSource+rules)) }
		deploy("")
		check(r.Change(ctx, key, dd.Grant{Role: dd.Reader, Pattern: "*", Account: reader}))
		for i := range own {
			must(r.Call(ctx, key, repo.Call{Contract: "market", Action: "fill", Args: map[string]any{"first": i * 1000, "reader": string(reader)}}))
		}
		return r.As(reader), deploy
	}
	plain, _ := open()
	ruled, deploy := open()
	for _, condition := range []string{"buyer = @caller", "buyer = @caller AND price > 0", "offer IN (SELECT id FROM offer WHERE seller = @caller)"} {
		deploy("READ RULE ON purchase FOR PUBLIC WHERE " + condition + ";")
		fmt.Println("WHERE", condition)
		byKey := func(r *repo.Repository) func() {
			return func() { wantRows(r, 1, "SELECT price FROM market.purchase WHERE id = ?1", rand.IntN(own)*1000) }
		}
		compareReads("  a row by its key", 200, byKey(ruled), byKey(plain))
		compareReads(fmt.Sprintf("  one's own %d of %d rows", own, own*1000), 5,
			func() { wantRows(ruled, own, "SELECT price FROM market.purchase") },
			func() { wantRows(plain, own, "SELECT price FROM market.purchase WHERE "+condition, string(reader)) })
	}
}

// compareReads measures two reads in turns of n each.
func compareReads(what string, n int, ruled, plain func()) {
	var with, without []time.Duration
	for range 101 {
		with, without = append(with, repeat(n, ruled)), append(without, repeat(n, plain))
	}
	figure(what, median(with), fmt.Sprintf("%.2f times the %v without rules", float64(median(with))/float64(median(without)), median(without)))
}

func wantRows(r *repo.Repository, want int, sql string, args ...any) {
	rows, n := must(r.Query(context.Background(), "main", sql, args...)), 0
	for ; rows.Next(); n++ {
		rows.Values()
	}
	if check(cmp.Or(rows.Err(), rows.Close())); n != want {
		check(fmt.Errorf("%s gives %d rows, not %d", sql, n, want))
	}
}
