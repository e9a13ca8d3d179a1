package replicate

// defaultExecuted is how many of the transactions that arrive in one clone, fetch or push are executed again, which takes about ten
// seconds. Of the others, only states and signatures are checked; verify --full can do the rest later.
const defaultExecuted = 50_000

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

// maxFetchAttempts is how often a fetch starts, if other fetches keep storing the same branches before it.
const maxFetchAttempts = 20

// maxNamingsWithoutBranch is the number of namings from which a replica takes new ones only for branches that it has.
const maxNamingsWithoutBranch = 10_000
