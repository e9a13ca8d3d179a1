package changelog

const (
	// maxBlocks is how many blocks a page reads. It reads on until the end of their last change.
	maxBlocks = 240

	// maxLeaves is how many leaves of change lists a page reads to count rows by table. A leaf has up to some hundred rows. The other
	// blocks get the number in their receipts.
	maxLeaves = 4000

	// maxChanges is how many different changes of a block are described. A line has no room for more.
	maxChanges = 4

	// maxNames is how many tables, or changes of a schema, a sentence lists.
	maxNames = 3

	// cachedBlocks is how many described blocks a server keeps.
	cachedBlocks = 2048
)
