package files

import "time"

const (
	// minChunk, usualChunk and MaxChunk are the sizes between which a file is cut. They are part of
	// the format: with other sizes the same file would get another name.
	minChunk   = 256 << 10
	usualChunk = 1 << 20
	MaxChunk   = 4 << 20

	// MaxChunks is the largest number of chunks of a file, which has about a terabyte then. A proof
	// of one chunk has at most 20 hashes.
	MaxChunks = 1 << 20

	// MaxList is the largest size of a stored List.
	MaxList = MaxChunks * entrySize

	// volumeSize is the maximum size of a volume.
	volumeSize = 1 << 30

	// flushBytes is the number of bytes between syncs. A killed upload must send at most this much again.
	flushBytes = 64 << 20

	// writeBytes is how much is collected for one write to a volume.
	writeBytes = 1 << 20

	// Unnamed is how long chunks of no named file are kept, because an upload comes before the transaction that names the file.
	Unnamed = 24 * time.Hour

	// touchAfter is the age after which writing a stored chunk again renews its time.
	touchAfter = time.Hour

	// usedFor is how long Drop leaves a file after its last use.
	usedFor = 5 * time.Minute

	// dropVolumeSize is the size from which Drop begins a new volume. Most drops remove new files, and so rewrite only that volume.
	dropVolumeSize = 64 << 20

	// keepFree is the disk space that files leave free for the ledger, or a twentieth of the disk if that is less. A ledger that
	// cannot write stops.
	keepFree = 256 << 20
)
