package objectstore

const (
	// MaxObject is the largest size of an object in bytes. A value of the state may have
	// 64 MiB, a block's list four times that. sqlcontract/gas.go derives the budget of
	// a block from it.
	MaxObject = 256 << 20

	// MaxSeal is the largest size of a seal: 32 post-quantum signatures, or a certificate
	// of a few hundred validators.
	MaxSeal = 1 << 20

	// MaxRefName and MaxRefValue are the largest sizes of a ref. Refs are often read all at once. The
	// largest refs are waiting requests: transactions of 20 MiB, and their signatures.
	MaxRefName  = 1 << 10
	MaxRefValue = 20<<20 + 64<<10

	// MaxIndexKey has room for a prefix and a key of the state map.
	MaxIndexKey = 4 << 10

	// MaxBatch is the largest size of a batch in bytes. A batch is held in memory;
	// Pebble's own limit is 4 GiB.
	MaxBatch = 1 << 30
)
