package objectstore

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestListingsFollowWrites compares cached scans with a map, and counts the scans that reach the disk.
func TestListingsFollowWrites(t *testing.T) {
	var cache smallValues
	disk, reads, random := map[string][]byte{}, 0, rand.New(rand.NewPCG(1, 2))
	read := func(_ byte, prefix string, fn func(key, value []byte) error) error {
		reads++
		for _, name := range slices.Sorted(maps.Keys(disk)) {
			if strings.HasPrefix(name, prefix) && disk[name] != nil {
				_ = fn([]byte(name), disk[name])
			}
		}
		return nil
	}
	scan := func(wantReads int) {
		t.Helper()
		var got, want []string
		_ = read(spaceRef, "0/", func(name, value []byte) error { want = append(want, string(name), string(value)); return nil })
		reads = 0
		_ = cache.scan("0/", read, func(name string, value []byte) error { got = append(got, name, string(value)); return nil })
		if !slices.Equal(got, want) || reads != wantReads {
			t.Fatalf("%.9q after %d reads, want %.9q after %d", got, reads, want, wantReads)
		}
	}
	set := func(name string, value []byte) []smallValue {
		disk[name] = value
		return []smallValue{{string([]byte{spaceRef}) + name, value}}
	}
	scan(1)
	for range 500 {
		var batch []smallValue
		for range random.IntN(20) {
			batch = append(batch, set(fmt.Sprint(random.IntN(2), "/", random.IntN(9)), [][]byte{nil, {1}, {2}}[random.IntN(3)])...)
		}
		cache.write(batch)(true)
		scan(0)
	}

	done := cache.write(set("0/failing", []byte{1}))
	scan(1)
	done(false)
	scan(1)

	for i := range maxUnread + 1 {
		cache.write(set("0/unread", []byte{byte(i)}))(true)
	}
	scan(1)

	cache.write(set("0/large", make([]byte, maxListingBytes)))(true)
	scan(1)
	scan(1)
}
