package prolly

import "github.com/aergo-git/aergo-git/objectstore/object"

// These numbers hold for both formats. Changing any of them changes hashes and needs a new Format.
const (
	// StateFormat is the number of Format1, which a ledger's genesis names.
	StateFormat = 1

	// MaxKey is the largest length of a key in bytes. Inner nodes repeat keys, so a key
	// must be small compared with a node.
	MaxKey = 1024

	// MaxInline is the largest length of a value inside its leaf, in bytes. A longer
	// value is an object of its own, so that a leaf stays fast to read and hash.
	MaxInline = 1024

	// MaxValue is the largest length of a value in bytes. A value is read into memory as
	// a whole.
	MaxValue = 64 << 20

	// entryWeight is the weight of an entry without its key: about a small value, or an
	// id and a count. The real size of the value does not count, so that an UPDATE moves
	// no boundary.
	entryWeight = 40

	// spread is the mean weight between two anchors (boundary.go).
	spread = 3072

	// span is the weight above which a run of entries is divided at its smallest rank.
	// With random keys, nodes then weigh 2 KB on average.
	span = 5120

	// maxWeight is the largest weight of an entry.
	maxWeight = MaxKey + entryWeight

	// MaxLevel is the highest level of a node; leaves have level 0. To force one more
	// level, an attacker needs at least 3 times the work for finding keys, so no tree
	// gets this high. The limit bounds recursion over foreign nodes.
	MaxLevel = 63
)

const (
	// maxEntries is the largest number of entries of a node: the first, whose weight does
	// not count, and as many entries with a key of 1 byte as span allows.
	maxEntries = 1 + span/(entryWeight+1)

	// treeHeight is the maximum number of sibling hashes on the path from an entry to the root of its node's hash tree.
	treeHeight = 7

	// maxRows bounds row counts, so that their sums cannot overflow.
	maxRows = 1 << 62

	// maxNode is the largest size of a stored node in bytes: header, offsets, keys and
	// values.
	maxNode = headerSize + maxEntries*(2+4+1+MaxInline) + span + maxWeight

	// MaxProof is the largest size of an encoded proof in bytes: two paths of MaxLevel
	// nodes with the longest keys, and the value.
	MaxProof = MaxValue + 2*(MaxLevel+2)*(MaxKey+treeHeight*object.HashSize+64)
)
