package dd

import (
	"fmt"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// sealCounter counts the seals that are read: one for each block that is replayed.
type sealCounter struct {
	objectstore.Store
	read int
}

func (c *sealCounter) Seal(id objectstore.Hash) ([]byte, error) {
	c.read++
	return c.Store.Seal(id)
}

func TestACloneOfALargeDirectoryStoresFewStatesAndReadsAll(t *testing.T) {
	tier.Slow(t)
	const last = 2*keptEvery + 10
	source, _ := eventful(t, 0)
	for source.head().block.Number < last {
		change := enrolled(fmt.Sprint("member-", source.head().block.Number+1), Writer)
		if source.head().block.Number == 99 {
			change = append(change, SetKeys{Account: account("alice"), Descriptor: mOf(1, "alice", "alice 2").Bytes()}) // begins a term
		}
		source.signs("alice", "alice", change...)
	}
	chain := source.chain()
	clone := newWorld(t)
	clone.ok(clone.commit(func(b objectstore.Batch) error {
		w := newWriter(b, last)
		w.bytes = freeStateBytes * 3 / 2 // as after thousands of members
		s, err := clone.head().Follow(each(chain[1:]), w.put)
		if err != nil {
			return err
		}
		return clone.d.advance(b, clone.head().block.ID, s.block.ID)
	}))
	const first = 20 // after the events
	stores := func(want ...uint64) {
		t.Helper()
		var got []uint64
		for _, sealed := range chain[first:] {
			if b := must(DecodeBlock(sealed.Data)); must(clone.db.Has(b.State)) {
				got = append(got, b.Number)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("the states of blocks %v are stored, want %v", got, want)
		}
	}
	stores(99, 100, 2*keptEvery, last-1, last)

	// Garbage collection keeps the states that every short proof reads.
	clone.ok(clone.commit(func(b objectstore.Batch) error {
		_, _, err := clone.d.Thin(b)
		return err
	}))
	stores(99, 100, 2*keptEvery, last-1, last)

	seals := &sealCounter{Store: clone.db}
	clone.d = must(Open(seals, clone.db))
	for _, sealed := range chain[first:] {
		b := must(DecodeBlock(sealed.Data))
		if got, want := must(must(clone.d.At(b.ID)).Roles()), must(must(source.d.At(b.ID)).Roles()); !slices.Equal(got, want) {
			t.Fatalf("block %d has the roles %v, want %v", b.Number, got, want)
		}
	}
	if seals.read > len(chain) {
		t.Errorf("reading %d states in order replayed %d blocks", len(chain)-first, seals.read)
	}
	nothing := func(*Excerpt) error { return nil }
	if !slices.Equal(clone.excerpt(nothing), source.excerpt(nothing)) {
		t.Error("the clone makes another excerpt than the producer")
	}
}
