package repo

import (
	"math"
	"time"

	"github.com/aergo-git/aergo-git/repo/internal/commit"
)

// DefaultBlockSize is the number of transactions that a Writer puts into one block.
const DefaultBlockSize = commit.BlockSize

// maxBlockSize is the largest block size of a Writer, because a block must fit one synced batch and one list object.
const maxBlockSize = 20_000

// defaultWait is how long Open waits for another process.
const defaultWait = 10 * time.Second

// statementLife is the time after which a head statement expires.
const statementLife = 30 * 24 * time.Hour

// servedTimeout is how long a pushed call or deploy may run, because other callers of the branch
// have to wait. Node.SetCallTimeout changes it.
const servedTimeout = 10 * time.Second

// maxDailyChanges is how many directory changes a server runs per day for an account that is not an admin of all branches.
const maxDailyChanges = 100

// briefRows is the number of changed rows that a brief result lists. A listed row takes about 500 bytes.
const briefRows = 10_000

func listedRows(brief bool) int {
	if brief {
		return briefRows
	}
	return math.MaxInt
}
