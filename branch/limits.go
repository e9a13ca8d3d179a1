package branch

const (

	// MaxMergeRecord is the largest size of a merge record in bytes: MaxVerdicts of at
	// most 75 bytes each, and the other fields.
	MaxMergeRecord = 6 << 20

	// MaxVerdicts is the largest number of candidates of one merge block. A larger merge
	// becomes several merge blocks, each for a part of the source.
	MaxVerdicts = 1 << 16

	// MaxBases is the largest number of merge bases of one merge. Criss-cross merges have
	// two; only many heads merged in every order have more. Each base costs a walk over a
	// state.
	MaxBases = 64

	// MaxApprovals is the largest number of approvals of one merge, and maxApprovalSeal
	// the largest size of an approval's seal. 16 keys sign with 2.3 KB.
	MaxApprovals    = 16
	maxApprovalSeal = 8 << 10

	// MaxName is the largest length of a branch name in bytes.
	MaxName = 100

	// maxRecord is the largest size of a local branch record.
	maxRecord = 1 << 10

	// cacheNodes is the number of nodes that a History keeps in memory, about 150 bytes
	// each.
	cacheNodes = 64 << 10
)
