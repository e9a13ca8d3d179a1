package backup

import "github.com/aergo-git/aergo-git/objectstore"

const (
	// window is the most history that the decompressor keeps, whatever a stream asks for.
	window = 4 << 20

	// maxRecord has room for the largest object of a ledger, and its key.
	maxRecord = objectstore.MaxObject + 2*objectstore.MaxIndexKey

	// maxDescription is the largest record of JSON, which has a path and at most the text of an error.
	maxDescription = 64 << 10

	// pieceSize is the number of a file's bytes in one record.
	pieceSize = 1 << 20

	// maxPath is the longest path in bytes, as on Linux.
	maxPath = 4096
)
