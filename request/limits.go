package request

import (
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	// MaxRequests is the largest number of requests in a file. A block can hold as many
	// transactions.
	MaxRequests = 20_000

	// MaxKept and maxKeptSize are the largest number and total size of stored requests. This is
	// enough for the calls of a week without a connection.
	MaxKept     = 10_000
	maxKeptSize = 64 << 20

	// MaxMerge is the largest size of a merge or cherry-pick request for several producers, and maxMerges the
	// largest number of pending ones. Both are small, because each producer checks all pending merges repeatedly.
	MaxMerge  = 16 << 10
	maxMerges = 64

	// maxUnit is the largest size of the members of a unit together. No signed transaction has fewer than 256 bytes.
	maxUnit    = sqlcontract.MaxTransactionSize
	maxMembers = maxUnit / 256

	// maxVerifiedUnits is for how many units Look remembers that they are valid, and verifyBatch how many members it verifies at once.
	maxVerifiedUnits = 256
	verifyBatch      = 256

	// maxSignatures is enough for the admins of a ledger, even if some have several keys.
	maxSignatures = 128

	// maxSize is the largest size of a request: the largest transaction, and maxSignatures signatures of about 170 bytes.
	maxSize = sqlcontract.MaxTransactionSize + 64<<10
)

// A request fits a ref.
const _ = uint(objectstore.MaxRefValue - maxSize)
