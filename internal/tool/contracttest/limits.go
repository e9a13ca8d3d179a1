package contracttest

const (
	// maxFile bounds a test file and maxContract a contract's source, in bytes. The compiler's own
	// limit is below maxContract.
	maxFile     = 1 << 20
	maxContract = 4 << 20
	// maxTests bounds the tests of a file, because their ledger is in memory.
	maxTests = 10_000
	// maxPersonas bounds the names that act in a file. Each needs a key and a block of the
	// directory before the first test.
	maxPersonas = 100
	// maxRows is how many rows of a query a test compares.
	maxRows = 10_000
	// shownRows is how many rows a message shows.
	shownRows = 10
	// testsPerWorker is how many tests justify another ledger: creating one takes as long as about
	// three tests.
	testsPerWorker = 8
)
