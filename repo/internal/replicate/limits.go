package replicate

// maxOriginExecuted is the maximum number of transactions of an origin that InitPrivate executes
// again, which takes about ten seconds. If there are more, it checks only states and signatures;
// verify --full can do the rest later.
const maxOriginExecuted = 50_000

// receiveBatch is how many bytes of verified blocks are saved together. A killed fetch has to
// receive the unsaved blocks again.
const receiveBatch = 32 << 20

// chargedBatch replaces receiveBatch for a push that counts against a memory budget.
const chargedBatch = 4 << 20

// maxSkippedBatches limits the duplicate or unusable blocks in an answer, in multiples of the batch size. Half a million calls fit.
const maxSkippedBatches = 8

// maxAncestorsNamed is how many blocks below its heads a replica names to the source of a fetch.
const maxAncestorsNamed = 256

// stateBatch is how many bytes of a state are stored together. One batch is written while the next one arrives.
const stateBatch = 16 << 20

// maxListedChunks is how many chunks the files of one request can have. Reading the list of a million chunks takes half a second.
const maxListedChunks = 5_000_000

// maxDrafts is how many branches an account may push that are not registered.
const maxDrafts = 500

// maxPushExecuted is how many transactions of pushed blocks a server executes again, which takes a
// few seconds. A server without a key makes no blocks of its own, and executes none.
const maxPushExecuted = 50_000

// hostedExecute is how many transactions a fetch of a hosted ledger executes again, which takes about ten seconds.
const hostedExecute = 50_000

// maxFetchAttempts is how often a fetch starts, if other fetches keep storing the same branches before it.
const maxFetchAttempts = 20

// maxNamingsWithoutBranch is the number of namings from which a replica takes new ones only for branches that it has.
const maxNamingsWithoutBranch = 10_000
