package aergo_test

import (
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

func updateWith(db *aergo.DB, statements ...string) error {
	return db.Update(ctx, func(tx *sql.Tx) error {
		for _, statement := range statements {
			if _, err := tx.Exec(statement); err != nil {
				return err
			}
		}
		return nil
	})
}

// A transaction that a merge or a sync could not check commits only where it needs neither.
func TestUpdateRefusesWhatNoMergeCouldCheck(t *testing.T) {
	const (
		count   = "SELECT count(*) FROM shop.item"
		restock = "UPDATE shop.item SET stock = stock + 1 WHERE sku = 'tea'"
		add     = "INSERT INTO shop.item VALUES (hex(randomblob(8)), 1, 1, NULL)"
	)
	unchecked := map[string][]string{
		"a query before a random value":    {count, add},
		"a sum beside a random value":      {add, restock},
		"a query that contracts lack":      {"SELECT printf('%d', stock) FROM shop.item", restock},
		"the same query before a call":     {"SELECT printf('%d', stock) FROM shop.item", "CALL shop.sell('tea', 1)"},
		"a query of another contract":      {"SELECT count(*) FROM diary.note", restock},
		"more statements than in one call": slices.Repeat([]string{restock}, 1025),
	}
	for _, locking := range []string{"rows", "contracts"} {
		t.Setenv("AERGO_LOCKING", locking)
		o := newOffice(t)
		exec(o.DB, "CREATE TABLE diary.note (text TEXT PRIMARY KEY)")

		for _, db := range []*aergo.DB{o.van(nil), must(o.Branch(ctx, "draft"))} {
			for name, statements := range unchecked {
				if err := updateWith(db, statements...); !strings.Contains(fmt.Sprint(err), "must check what this transaction has read") {
					t.Errorf("%s, locking %s: %v", name, locking, err)
				}
			}
			wantTea(t, db, "stock", "10")
			check(updateWith(db, add, add))
			check(updateWith(db, count, restock))
		}
		for _, statements := range unchecked {
			check(updateWith(o.DB, statements...))
		}
	}
}
