package webimport

import "time"

const (
	// A workbook takes about ten times its unpacked size in memory, so few files are parsed at once.
	maxUnpacked   = 40 << 20
	maxReaders    = 2
	memoryPerByte = 10

	// The oldest uploads make room for a new one. A page sends its file again if the server has dropped it.
	maxUploads   = 256
	maxKeptBytes = 128 << 20
	uploadLife   = 30 * time.Minute

	maxName        = 255     // bytes, as in file systems
	maxChoices     = 1 << 20 // bytes of JSON
	maxLeftOut     = 100     // lines of a table that a preview lists one by one
	requestTimeout = 2 * time.Minute
)
