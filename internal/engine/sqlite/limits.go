package sqlite

const (
	// maxInterned is the largest number of cached names of a connection, because a foreign schema
	// can have any number of names. A schema of a ledger has hundreds.
	maxInterned = 4096

	// maxSlot is the largest binding buffer that a statement reuses. For a larger value SQLite
	// gets a new block and frees it, so that one large row does not occupy memory for long.
	maxSlot = 4 << 10

	// maxText is SQLite's own limit for a string, blob or statement, in bytes: lengths cross
	// the C interface as 32-bit numbers.
	maxText = 1_000_000_000
)
