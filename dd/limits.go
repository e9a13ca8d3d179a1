package dd

const (
	// MaxBlock is the largest size of a directory block in bytes. Every copy of a ledger
	// has all directory blocks.
	MaxBlock = 64 << 10

	// MaxOperations is the largest number of operations in a block. A small operation has
	// 250 bytes. The seals of all operations fit into one seal object.
	MaxOperations = 256

	// MaxOperation is the largest size of an operation in bytes. The largest is a
	// revocation on MaxLast branches, with its reason and an account of 16 keys. At half
	// a block, an operation waits at most for the next block.
	MaxOperation = 32 << 10

	// MaxThreshold is the largest threshold of a ledger, the same as for the keys of an
	// account.
	MaxThreshold = 16

	// MaxOperationLife is how long an operation may wait for its block, in ms. A proposal
	// that is not complete after a season expires.
	MaxOperationLife = 92 * 24 * 3600 * 1000

	// maxAhead is how far the time of an operation may be ahead of its block, in ms, because clocks
	// differ.
	maxAhead = 3600 * 1000

	// MaxGenesis is the largest size of a genesis in bytes.
	MaxGenesis = 4 << 10

	// MaxStatement is the largest size of a head statement in bytes. A usual one has 250.
	MaxStatement = 4 << 10

	// MaxEvidence is the largest size of evidence in bytes: two statements with their
	// seals. Evidence is stored in a ref.
	MaxEvidence = 48 << 10

	// MaxBlockAhead is how far a foreign directory block may be ahead of this machine's
	// clock, in ms. The limit for blocks of branches is the same.
	MaxBlockAhead = 120_000

	// MaxClockBack is how far the head may be ahead of the clock when a new block is
	// made, in ms. A block from a clock that was some hours ahead is accepted once other
	// clocks get there. But a clock that was a year ahead must not block the directory
	// for a year.
	MaxClockBack = day

	// MaxSeals is the largest size of a block's seal in bytes: MaxOperations seals of
	// some KB.
	MaxSeals = 1 << 20

	// maxDraftSeals is MaxSeals for a Draft. It leaves room for the certificate, and validators save many drafts in one ref.
	maxDraftSeals = MaxSeals / 8

	// MaxExcerpt is the largest size of an Excerpt in bytes: enough for some 3,000 changes of the
	// directory's producer.
	MaxExcerpt = 8 << 20

	// MaxLast is how many branches one revocation may list, at 69 bytes each: 25 KB. It
	// is as much as an operation can hold, because a stolen key should be revoked in one
	// step. Another revocation can list more.
	MaxLast = 360

	// MaxErased is how many ids one operation may erase, at 34 bytes each: as many as an operation
	// can hold.
	MaxErased = 900

	// MaxMessage is the largest length of a tag's message in bytes.
	MaxMessage = 4 << 10

	// MaxStatementLife is how long a head statement may be valid, in ms: a peer should
	// notice within a season that it gets no new heads.
	MaxStatementLife = 92 * 24 * 3600 * 1000

	// MaxApprovals and MaxStandbys are limits of one branch. Each approval adds a
	// signature to each merge record.
	MaxApprovals = 16
	MaxStandbys  = 8
	// MaxCouncil limits a council. Each member sends a vote to all others for each block.
	MaxCouncil = 21

	// MaxPeers is how many peers a ledger may list, MaxAddresses how many addresses each
	// may have, and MaxAddress the largest length of an address in bytes: a host name has
	// up to 253.
	MaxPeers     = 256
	MaxAddresses = 8
	MaxAddress   = 320

	// maxOpenContracts is how many contracts can be open to anybody. One record lists them, with up to 130 bytes each.
	maxOpenContracts = 64

	// MaxApproval is the largest size of a signed approval in bytes: 250 for the
	// approval, and 2.3 KB for the seal of an account with 16 keys.
	MaxApproval = 8 << 10

	// MaxTime bounds times, numbers and sequences: every language represents 2^53
	// exactly.
	MaxTime = 1 << 53

	// day is a day in ms.
	day = 24 * 3600 * 1000

	// maxWaiting is how many signatures are verified together. More would not be faster,
	// and the work after a bad signature is wasted.
	maxWaiting = 512

	// maxKnownKeys is how many keys the verification of a chain keeps in a precomputed
	// form of 1.5 KB.
	maxKnownKeys = 512
)
