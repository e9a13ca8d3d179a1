package prolly

import (
	"testing"

	"github.com/aergo-git/aergo-git/objectstore"
)

// TestCacheKeepsWhatIsNew checks that a full cache drops older nodes first. The nodes of
// a block are needed twice: when its rows are looked up, and when they are written.
func TestCacheKeepsWhatIsNew(t *testing.T) {
	const room = 10
	c := NewCache(plain{}, room*(&node{}).cost())
	for i := range 10 * room {
		c.add(&node{id: objectstore.Hash{byte(i)}})
		for back := range min(i+1, room/2) {
			if _, ok := c.slots[objectstore.Hash{byte(i - back)}]; !ok {
				t.Fatalf("after node %d, node %d is gone", i, i-back)
			}
		}
	}
}

// TestCachesShareRoom fills two caches that share their room: the one that is used more has more of it. A cache that
// ends leaves the other one alone.
func TestCachesShareRoom(t *testing.T) {
	const nodes = 100
	all := &budget{limit: nodes * (&node{}).cost()}
	with := func() *Cache { return &Cache{budget: all, from: plain{}, slots: map[objectstore.Hash]int{}} }
	one, two := with(), with()
	for i := range nodes {
		one.add(&node{id: objectstore.Hash{byte(i)}})
	}
	for i := range nodes / 2 {
		two.add(&node{id: objectstore.Hash{byte(i)}})
		two.add(&node{id: objectstore.Hash{byte(i)}})
	}
	if len(one.slots) != nodes/2 || len(two.slots) != nodes/2 || len(all.ring) != nodes {
		t.Errorf("%d and %d nodes in a room for %d", len(one.slots), len(two.slots), nodes)
	}
	two.Clear()
	if len(one.slots) != nodes/2 || len(two.slots) != 0 || all.bytes != nodes/2*(&node{}).cost() {
		t.Errorf("%d and %d nodes are left, %d bytes", len(one.slots), len(two.slots), all.bytes)
	}
	for id, i := range one.slots {
		if all.ring[i].node.id != id {
			t.Errorf("node %s is not in its slot", id.Short())
		}
	}
}
