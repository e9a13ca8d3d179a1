package objectstore

import "github.com/aergo-git/aergo-git/objectstore/object"

// The types of package [object].
type (
	Hash          = object.Hash
	Account       = object.Account
	Kind          = object.Kind
	Leaf          = object.Leaf
	Source        = object.Source
	Store         = object.Store
	Refs          = object.Refs
	Batch         = object.Batch
	CorruptError  = object.CorruptError
	ConflictError = object.ConflictError
)

// The constants of package [object].
const (
	HashSize            = object.HashSize
	KindLeaf            = object.KindLeaf
	KindInner           = object.KindInner
	KindValue           = object.KindValue
	KindEntry           = object.KindEntry
	KindPair            = object.KindPair
	KindGenesis         = object.KindGenesis
	KindDirectoryBlock  = object.KindDirectoryBlock
	KindDirectoryOp     = object.KindDirectoryOp
	KindHeadStatement   = object.KindHeadStatement
	KindApproval        = object.KindApproval
	KindMergeRequest    = object.KindMergeRequest
	KindBranch          = object.KindBranch
	KindBlock           = object.KindBlock
	KindTransaction     = object.KindTransaction
	KindArguments       = object.KindArguments
	KindTransactionList = object.KindTransactionList
	KindReceiptList     = object.KindReceiptList
	KindChangeList      = object.KindChangeList
	KindMergeRecord     = object.KindMergeRecord
	KindGitAttestation  = object.KindGitAttestation
	KindVerdictList     = object.KindVerdictList
	KindSaid            = object.KindSaid
	KindChunk           = object.KindChunk
	KindFile            = object.KindFile
	KindGreeting        = object.KindGreeting
	KindPromise         = object.KindPromise
	KindVote            = object.KindVote
	KindDescriptor      = object.KindDescriptor
	KindRow             = object.KindRow
	KindSalt            = object.KindSalt
	KindCode            = object.KindCode
	KindProducerSet     = object.KindProducerSet
	KindAnswer          = object.KindAnswer
	KindRowValue        = object.KindRowValue
	MaxListLeaves       = object.MaxListLeaves
)

// The errors of package [object].
var (
	ErrNotFound     = object.ErrNotFound
	ErrLocked       = object.ErrLocked
	ErrStateUnknown = object.ErrStateUnknown
)

// ParseHash is [object.ParseHash].
func ParseHash(text string) (Hash, error) { return object.ParseHash(text) }

// Sum is [object.Sum].
func Sum(kind Kind, parts ...[]byte) Hash { return object.Sum(kind, parts...) }

// ListRoot is [object.ListRoot].
func ListRoot(leaves []Leaf) Hash { return object.ListRoot(leaves) }

// ProveLeaf is [object.ProveLeaf].
func ProveLeaf(leaves []Leaf, i int) ([]Hash, error) { return object.ProveLeaf(leaves, i) }

// ProveLeaves is [object.ProveLeaves].
func ProveLeaves(leaves []Leaf) [][]Hash { return object.ProveLeaves(leaves) }

// VerifyLeaf is [object.VerifyLeaf].
func VerifyLeaf(root Hash, data []byte, index, size uint64, path []Hash) error {
	return object.VerifyLeaf(root, data, index, size, path)
}

// ReplaceRef is [object.ReplaceRef].
func ReplaceRef(b Batch, refs Refs, name string, value []byte) error {
	return object.ReplaceRef(b, refs, name, value)
}
