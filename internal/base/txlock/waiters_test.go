package txlock

import (
	"slices"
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

func TestRowWaitersKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table Table
		row := []Claim{{Item: Item{Key: Key{Contract: "shop"}, Name: "tea"}}}
		holder := table.NewOwner()
		holder.TryClaims(row)

		var order []int
		for i := range 5 {
			go func() {
				waiter := table.NewOwner()
				defer waiter.Release()
				if err := waiter.Claim(t.Context(), row); err != nil {
					t.Error(err)
				}
				order = append(order, i)
			}()
			synctest.Wait()
		}

		holder.Release()
		synctest.Wait()
		if !slices.Equal(order, []int{0, 1, 2, 3, 4}) {
			t.Errorf("the waiters got the row in the order %v", order)
		}
	})
}
