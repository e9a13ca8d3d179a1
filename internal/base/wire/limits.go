package wire

const (
	// MaxDepth is how deep arrays and maps may nest, to keep the decoder's stack small.
	// Our deepest object has about six levels.
	MaxDepth = 16

	// MaxElements is the largest number of elements of an array, or of pairs of a map.
	// The longest are the lists of a block, with at most 1<<20 leaves.
	MaxElements = 1 << 20

	// MaxKey is the largest length of a key in bytes. It decides the largest sizes of
	// nodes and proofs of the state map.
	MaxKey = 1024

	// MaxCells is the largest number of cells of a row: SQLite's default column limit.
	MaxCells = 2000
)
