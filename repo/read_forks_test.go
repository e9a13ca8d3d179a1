package repo_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

const manyItems = `DIALECT 1;
CREATE TABLE item (id INTEGER PRIMARY KEY, shelf INTEGER NOT NULL, stock INTEGER NOT NULL);
CREATE INDEX item_shelf ON item (shelf);
CREATE ACTION fill(:from INTEGER, :to INTEGER) PUBLIC AS
BEGIN
  WITH RECURSIVE n(i) AS (SELECT :from UNION ALL SELECT i + 1 FROM n WHERE i < :to) INSERT OR REPLACE INTO item SELECT i, i % 20, i FROM n;
END;
CREATE ACTION move(:from INTEGER, :to INTEGER) PUBLIC AS BEGIN UPDATE item SET shelf = (shelf + 1) % 20 WHERE id BETWEEN :from AND :to; END;
CREATE ACTION sell(:from INTEGER, :to INTEGER) PUBLIC AS BEGIN UPDATE item SET stock = stock - 1 WHERE id BETWEEN :from AND :to; END;
CREATE ACTION clear(:from INTEGER, :to INTEGER) PUBLIC AS BEGIN DELETE FROM item WHERE id BETWEEN :from AND :to AND id % 3 = 0; END;
`

// After the repository is opened again, the maps of old states are gone, so the differences come from the change lists of two branches.
func TestOldBlocksAnswerLikeTheirStateMaps(t *testing.T) {
	t.Parallel()
	s, random := begin(t, fixed(86)), rand.New(rand.NewPCG(3, 4))
	s.deploy("", "shop", manyItems)
	s.call("", "shop", "fill", args{"from": int64(1), "to": int64(400)})
	s.branch("eu")

	var revisions []string
	for i := range 16 {
		name, from := []string{"main", "eu"}[i%2], random.Int64N(350)
		action := []string{"fill", "move", "sell", "clear"}[random.IntN(4)]
		s.call(name, "shop", action, args{"from": from, "to": from + 90})
		revisions = append(revisions, fmt.Sprintf("%s~%d", name, i/2))
	}
	s.reopen(func(string) {})

	queries := []string{"SELECT id FROM shop.item WHERE shelf = 7 ORDER BY id", "SELECT shelf, sum(stock), count(*) FROM shop.item GROUP BY shelf ORDER BY 1"}
	answers := map[[2]string]string{}
	for _, i := range random.Perm(len(revisions)) {
		for _, sql := range queries {
			answers[[2]string{revisions[i], sql}] = s.query(revisions[i], sql)
		}
	}
	if forks, _ := filepath.Glob(filepath.Join(s.dir, ".aergo", "work", "*", "forks", "*")); len(forks) == 0 {
		t.Error("no query has used a fork")
	}

	for asked, got := range answers {
		rows := sure(s.Ledger().Engine().Snapshot(sure(s.Ledger().StateOf(asked[0]))).Query(ctx, sqlcontract.Past{}, asked[1]))
		want := ""
		for rows.Next() {
			for i, v := range rows.Values() {
				if i > 0 {
					want += "|"
				}
				want += fmt.Sprint(v)
			}
			want += "\n"
		}
		if err := rows.Close(); err != nil || rows.Err() != nil || got != want {
			t.Errorf("%s gives\n%swant\n%s%v, %v", asked, got, want, err, rows.Err())
		}
	}
}
