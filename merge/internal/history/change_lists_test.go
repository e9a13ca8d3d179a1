package history

import (
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

func TestChangeListsKeepFewLargeBlocks(t *testing.T) {
	var cache ChangeLists
	use := func(block byte, isLarge bool) {
		id := objectstore.Hash{block}
		if _, isCached := cache.find(id); !isCached {
			cache.makeRoom(isLarge)
			cache.recent = append(cache.recent, changeList{block: id, isLarge: isLarge})
		}
	}
	expect := func(want ...byte) {
		t.Helper()
		var got []byte
		for _, list := range cache.recent {
			got = append(got, list.block[0])
		}
		if !slices.Equal(got, want) {
			t.Fatalf("the cache has the blocks %v, want %v", got, want)
		}
	}

	use(1, true)
	use(2, true)
	use(3, false)
	expect(1, 2, 3)

	use(1, true)
	use(4, true)
	expect(3, 1, 4)

	cache.DropIfLarge(objectstore.Hash{3})
	cache.DropIfLarge(objectstore.Hash{1})
	expect(3, 4)

	for block := byte(5); block <= 11; block++ {
		use(block, false)
	}
	expect(4, 5, 6, 7, 8, 9, 10, 11)
}
