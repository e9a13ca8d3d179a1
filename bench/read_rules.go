package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// ruledSource has a purchase for each id. Every 1,000th belongs to the caller of fill, who also sells its offer.
const ruledSource = `DIALECT 2;
CREATE TABLE offer (id INTEGER PRIMARY KEY, seller TEXT NOT NULL);
CREATE TABLE purchase (id INTEGER PRIMARY KEY, buyer TEXT NOT NULL, offer INTEGER NOT NULL, price INTEGER NOT NULL);
CREATE INDEX purchase_buyer ON purchase (buyer);
CREATE INDEX purchase_offer ON purchase (offer);
CREATE ACTION fill(:first INTEGER) PUBLIC AS
BEGIN
  INSERT INTO offer VALUES (0, @caller) ON CONFLICT DO NOTHING;
  WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 999)
  INSERT INTO purchase SELECT :first + i, CASE i WHEN 0 THEN @caller ELSE 'buyer ' || (:first + i) END, i, 5 FROM n;
END;
`

// A ruledLedger has ruledSource, and one reader.
type ruledLedger struct {
	deploy func(rules string)
	fill   func(first int)
	query  func(sql string, args ...any) (rows int)
}

// readRules compares the queries of a restricted reader with the same queries in a ledger without rules.
func readRules(b *bench) {
	own := max(cmp.Or(b.count, 100_000)/1000, 1)
	bin := build(b)
	compareRules("SQL port", own, ruledServer(b, bin), ruledServer(b, bin))
	compareRules("library", own, ruledLibrary(b), ruledLibrary(b))
}

func compareRules(way string, own int, plain, ruled ruledLedger) {
	for i := range own {
		plain.fill(i * 1000)
		ruled.fill(i * 1000)
	}
	const all = "SELECT price FROM market.purchase"
	byKey := func(l ruledLedger) func() {
		return func() { l.want(1, all+" WHERE id = $1", rand.IntN(own)*1000) }
	}
	for _, condition := range []string{"buyer = @caller", "buyer = @caller AND price > 0", "offer IN (SELECT id FROM offer WHERE seller = @caller)"} {
		ruled.deploy("READ RULE ON purchase FOR PUBLIC WHERE " + condition + ";")
		fmt.Printf("%s, WHERE %s\n", way, condition)
		compareReads("  a row by its key", 5000, byKey(ruled), byKey(plain))
		filtered := all + " WHERE " + strings.NewReplacer("@caller", "(SELECT seller FROM market.offer)", "FROM offer", "FROM market.offer").Replace(condition)
		compareReads(fmt.Sprintf("  one's own %d of %d rows", own, own*1000), 200, func() { ruled.want(own, all) }, func() { plain.want(own, filtered) })
	}
}

// compareReads measures two reads n times. They alternate, so that a change of the machine's speed hits both.
func compareReads(what string, n int, ruled, plain func()) {
	var with, without []time.Duration
	for range n {
		timed(&with, ruled)
		timed(&without, plain)
	}
	figure(what, median(with), fmt.Sprintf("%.2f times the %v without rules", float64(median(with))/float64(median(without)), median(without)))
}

func (l ruledLedger) want(rows int, sql string, args ...any) {
	if n := l.query(sql, args...); n != rows {
		check(fmt.Errorf("%s gives %d rows, not %d", sql, n, rows))
	}
}

func ruledServer(b *bench, bin string) ruledLedger {
	s := newShell(b, bin)
	deploy := func(rules string) {
		check(os.WriteFile(filepath.Join(s.dir, "market.sql"), []byte(ruledSource+rules), 0o600))
		steps(s, "deploy market.sql --yes")
	}
	steps(s, "init .")
	deploy("")
	secret := regexp.MustCompile(`only now: (\w+)`).FindStringSubmatch(s.run("token", "new", "buyer", "--call", "*"))
	db := b.launch("aergo-git", s, "pgx", "postgres://buyer:"+secret[1]+"@localhost:PORT/main?sslmode=disable", "serve --listen localhost:0 --sql localhost:PORT").db
	return ruledLedger{
		deploy: deploy,
		fill:   func(first int) { must(db.Exec(fmt.Sprintf("CALL market.fill(%d)", first))) },
		query:  func(sql string, args ...any) int { return countPrices(must(db.Query(sql, args...))) },
	}
}

func ruledLibrary(b *bench) ruledLedger {
	ctx, reader := context.Background(), must(keys.New(nil))
	r, owner := b.ledger()
	b.stops = append(b.stops, func() { _ = r.Close() })
	deploy := func(rules string) { must(r.Deploy(ctx, owner, "", "market", ruledSource+rules)) }
	deploy("")
	check(r.Change(ctx, owner, dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(reader)}))
	view := r.As(keys.Account(reader))
	return ruledLedger{
		deploy: deploy,
		fill: func(first int) {
			must(r.With(repo.Options{Sealer: owner}).Call(ctx, reader, repo.Call{Contract: "market", Action: "fill", Args: map[string]any{"first": first}}))
		},
		query: func(sql string, args ...any) int { return countPrices(must(view.Query(ctx, "main", sql, args...))) },
	}
}

// priceRows are the rows of the library or of database/sql.
type priceRows interface {
	Next() bool
	Scan(...any) error
	Err() error
	Close() error
}

func countPrices(rows priceRows) (n int) {
	for price := int64(0); rows.Next(); n++ {
		check(rows.Scan(&price))
	}
	check(cmp.Or(rows.Err(), rows.Close()))
	return n
}
