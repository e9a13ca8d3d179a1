package prolly

import (
	"crypto/sha256"
	"encoding/binary"
)

// This file decides where nodes begin. The entries of a level form a sequence. Whether an
// entry begins a node depends only on its key and on the keys near it. So equal keys give
// equal nodes whatever the order of edits, and an edit never moves a boundary that is
// further away than span. This holds even if an attacker chooses the keys.
//
//   - The rank of an entry is a 32-bit hash of level and key, divided by its weight.
//   - An entry is an anchor, and begins a node, if its rank is below anchorRank. The chance is
//     weight/spread.
//   - Between two anchors, look at the longest run of entries around an entry in which no rank is
//     smaller than its own. The entry begins a node if that run weighs more than span.
//
// The second rule limits the size of a node: take the entry with the smallest rank after
// the first. Its run includes all entries after the first, so they weigh at most span.
// The first rule saves work: anchors have the smallest ranks, so no run crosses an
// anchor, and an edit matters only between the anchors around it.

// rank is the priority of an entry as a boundary: the smallest rank comes first. Of equal
// ranks, the earlier entry comes first.
type rank uint64

// rankScale keeps enough bits for the division by weight.
const rankScale = 16

// anchorRank follows from P(hash/weight < 2^32/spread) = weight/spread.
const anchorRank rank = 1 << (32 + rankScale) / spread

func weightOf(key []byte) int { return len(key) + entryWeight }

// rankOf uses 4 bytes of SHA-256(level/8, key) for each of 8 levels, so that a boundary
// on one level is not more likely to be one on the next.
func rankOf(level int, key []byte) rank {
	var short [160]byte // enough for most keys; a larger array takes longer to clear than to hash
	sum := sha256.Sum256(append(append(short[:0], byte(level/8)), key...))
	h := binary.BigEndian.Uint32(sum[4*(level%8):])
	return rank(uint64(h) << rankScale / uint64(weightOf(key)))
}

func isAnchor(level int, key []byte) bool { return rankOf(level, key) < anchorRank }

// cutter marks which entries of a window begin a node.
type cutter struct {
	level int
	ranks []rank
	cum   []int // cum[i] is the weight of the entries before i
	stack []int
	left  []int
}

// cut sets begins for all items. anchor must be set already.
func (c *cutter) cut(items []item) {
	n := len(items)
	c.cum = append(c.cum[:0], 0)
	for i := range items {
		c.cum = append(c.cum, c.cum[i]+weightOf(items[i].key))
	}
	for from := 0; from < n; {
		to := from
		for to < n && !items[to].anchor {
			to++
		}
		c.cutBetween(items, from, to)
		if to < n {
			items[to].begins = true
		}
		from = to + 1
	}
}

// cutBetween sets begins for the items [from, to), which have no anchor.
func (c *cutter) cutBetween(items []item, from, to int) {
	if c.cum[to]-c.cum[from] <= span {
		for i := from; i < to; i++ {
			items[i].begins = false
		}
		return
	}
	c.ranks, c.left, c.stack = c.ranks[:0], c.left[:0], c.stack[:0]
	for i := from; i < to; i++ {
		c.ranks = append(c.ranks, rankOf(c.level, items[i].key))
	}
	// The stack holds entries with rising ranks. The entry that pops another one ends its
	// run; the entry below it on the stack began the run.
	settle := func(end int) {
		top := c.stack[len(c.stack)-1]
		c.stack = c.stack[:len(c.stack)-1]
		begin := from
		if len(c.stack) > 0 {
			begin = c.stack[len(c.stack)-1] + 1
		}
		items[top].begins = c.cum[end]-c.cum[begin] > span
	}
	for i := from; i < to; i++ {
		for len(c.stack) > 0 && c.ranks[c.stack[len(c.stack)-1]-from] > c.ranks[i-from] {
			settle(i)
		}
		c.stack = append(c.stack, i)
	}
	for len(c.stack) > 0 {
		settle(to)
	}
}
