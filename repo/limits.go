package repo

import (
	"time"

	"github.com/aergo-git/aergo-git/repo/internal/commit"
)

// DefaultBlockSize is the number of transactions that a Writer puts into one block.
const DefaultBlockSize = commit.BlockSize

// maxBlockSize is the largest block size of a Writer, because a block must fit one synced batch and one list object.
const maxBlockSize = 20_000

// defaultWait is how long Open waits for another process.
const defaultWait = 10 * time.Second

// quickTransactions is the maximum number of transactions of an origin that InitPrivate executes
// again, which takes about ten seconds. If there are more, it checks only states and signatures;
// verify --full can do the rest later.
const quickTransactions = 50_000

// statementLife is the time after which a head statement expires.
const statementLife = 30 * 24 * time.Hour

// arrivedBatch is how many bytes of verified blocks are saved together. A killed fetch has to
// receive the unsaved blocks again.
const arrivedBatch = 32 << 20

// passedBatches limits the duplicate or unusable blocks in an answer, in multiples of the batch size. Half a million calls fit.
const passedBatches = 8

// maxOlder is how many blocks below its heads a copy names to the source of a fetch.
const maxOlder = 256

// stateBatch is how many bytes of a state are stored together. One batch is written while the next one arrives.
const stateBatch = 16 << 20

// servedPatience is how long a pushed call or deploy may run, because other callers of the branch
// have to wait.
const servedPatience = 10 * time.Second

// changesInDay is how many directory changes a server runs per day for an account that is not an admin of all branches.
const changesInDay = 100

// mostListed is how many chunks the files of one request can have. Reading the list of a million chunks takes half a second.
const mostListed = 5_000_000

// maxDrafts is how many branches an account may push that are not registered.
const maxDrafts = 500
