package changelog

import "time"

const (
	// maxBlocks is how many blocks a page reads. An import or a merge with more blocks continues on the next page.
	maxBlocks = 240

	// maxLeaves is how many leaves of change lists a page reads to count rows by table. A leaf has up to some hundred rows. The other
	// blocks get the number in their receipts.
	maxLeaves = 4000

	// maxChanges is how many different changes of a block are described. A line has no room for more.
	maxChanges = 4

	// maxNames is how many tables, or changes of a schema, a sentence lists.
	maxNames = 3

	// maxPause is the longest time between two steps of one import.
	maxPause = 5 * time.Second

	// cachedBlocks is how many described blocks a server keeps.
	cachedBlocks = 2048
)
