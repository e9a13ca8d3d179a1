package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// A merge by cell of many rows keeps few of them. It still shows what the last row overwrites, breaks or conflicts with.
func TestCompactMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const rows = 10_500
	s := begin(t, repo.Options{})
	s.deploy("", "shop", `DIALECT 1;
CREATE TABLE item (id INTEGER PRIMARY KEY, price INTEGER, cost INTEGER, label TEXT, CHECK (price >= cost));
MERGE RULE ON item (label) BY THEIRS;
CREATE ACTION fill(:n INTEGER) PUBLIC AS BEGIN
  INSERT INTO item WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < :n) SELECT i, 9, 1, '' FROM c;
END;`)
	s.call("", "shop", "fill", args{"n": rows})
	s.branch("sale")
	s.typed("sale", "UPDATE shop.item SET price = 5, label = 'sale'")
	for kind, set := range map[string]string{"cell": "price = 7, cost = 1", "check": "price = 9, cost = 6"} {
		s.typed("main", "UPDATE shop.item SET "+set+" WHERE id = 10500")
		m := sure(s.Merge(ctx, s.key, "sale", repo.MergeOptions{Consistent: true, DryRun: true}))
		if len(m.Conflicts) != 1 || m.Conflicts[0].Kind != kind || m.Conflicts[0].Key[0] != int64(rows) || m.Counts.Rows() != rows {
			t.Errorf("after %s: %d rows, and the conflicts %v", set, m.Counts.Rows(), m.Conflicts)
		}
	}
	s.typed("main", "UPDATE shop.item SET price = 9, cost = 2, label = 'new' WHERE id = 10500")
	m := sure(s.Merge(ctx, s.key, "sale", repo.MergeOptions{Consistent: true, Brief: true}))
	if m.Rows != rows || m.Counts.Rows() != rows || len(m.Changes) >= rows || len(m.Overwritten) != 1 {
		t.Errorf("%d rows, %d counted, %d listed, %d overwritten", m.Rows, m.Counts.Rows(), len(m.Changes), len(m.Overwritten))
	}
	if got := s.query("main", "SELECT sum(price + cost) FROM shop.item"); got != "63001\n" {
		t.Errorf("prices and costs add up to %s", got)
	}
	s.verify()
}
