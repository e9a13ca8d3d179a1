package changeset

// An Arena allocates copies in large blocks. They live as long as the session's block.
type Arena struct {
	free []byte
	size int // of the last allocation
}

// Allocations of an arena grow from the first size to the last: a block with one call needs little.
const (
	arenaFirst = 1 << 10
	arenaChunk = 64 << 10
)

// Keep copies b. nil stays nil, and empty stays empty.
func (a *Arena) Keep(b []byte) []byte {
	if b == nil {
		return nil
	}
	if len(b) > arenaChunk/8 {
		return append(make([]byte, 0, len(b)), b...)
	}
	if len(b) > cap(a.free)-len(a.free) {
		a.size = min(max(2*a.size, arenaFirst), arenaChunk)
		a.free = make([]byte, 0, max(a.size, len(b)))
	}
	n := len(a.free)
	a.free = append(a.free, b...)
	return a.free[n:len(a.free):len(a.free)]
}
