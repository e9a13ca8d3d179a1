package txlock

import (
	"testing"
	"testing/synctest"
)

func TestRowWaitersAreCountedAndAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table Table
		row := []Claim{{Item: Item{Key: Key{Contract: "shop"}, Name: "tea"}}}
		holder := table.NewOwner()
		holder.TryClaims(row)
		before, more := table.RowWaiters([32]byte{})

		go func() { _ = table.NewOwner().Claim(t.Context(), row) }()
		<-more
		during, _ := table.RowWaiters([32]byte{})
		elsewhere, _ := table.RowWaiters([32]byte{1})

		holder.Release()
		synctest.Wait()
		if after, _ := table.RowWaiters([32]byte{}); before != 0 || during != 1 || elsewhere != 0 || after != 0 {
			t.Errorf("the waiters are %d, %d and %d, and %d on another branch", before, during, after, elsewhere)
		}
	})
}
