package object

import (
	"crypto/sha256"
	"fmt"
)

// Kind is the domain tag of a hash: the first hashed byte, so that an object of one kind
// is never taken for another kind. A kind is never 0x00 or 0x01, which RFC 6962 uses in
// lists.
type Kind byte

// The kinds. Their values are part of the format and never change.
const (
	KindLeaf  Kind = 0x10 // node of the state map; its id comes from objectstore.Options.NodeHash
	KindInner Kind = 0x11 // node of the state map; its id comes from objectstore.Options.NodeHash
	KindValue Kind = 0x12 // large value of the state map, stored outside its leaf
	KindEntry Kind = 0x13 // one entry of a leaf, only hashed
	KindPair  Kind = 0x14 // two neighbouring hashes in a node, only hashed

	KindGenesis        Kind = 0x20
	KindDirectoryBlock Kind = 0x21
	KindDirectoryOp    Kind = 0x22
	KindHeadStatement  Kind = 0x23
	KindApproval       Kind = 0x24 // only hashed
	KindMergeRequest   Kind = 0x25 // only hashed
	KindCheckpoint     Kind = 0x26 // of a directory block, only hashed

	KindBranch          Kind = 0x30
	KindBlock           Kind = 0x31
	KindTransaction     Kind = 0x32
	KindArguments       Kind = 0x33
	KindTransactionList Kind = 0x34 // list, see ListRoot
	KindReceiptList     Kind = 0x35 // list
	KindChangeList      Kind = 0x36 // list
	KindMergeRecord     Kind = 0x37
	KindGitAttestation  Kind = 0x38 // reserved
	KindVerdictList     Kind = 0x39 // reserved
	KindSaid            Kind = 0x3a // answer to a transaction, only hashed

	KindChunk Kind = 0x40 // part of a file, stored by package files
	KindFile  Kind = 0x41 // chunks of a file, stored by package files

	KindGreeting Kind = 0x50 // of a client to a server, only hashed
	KindPromise  Kind = 0x51 // of a producer to a client, only hashed
	KindVote     Kind = 0x52 // of a producer to the others, only hashed

	KindDescriptor Kind = 0x60 // account descriptor, hashed by package sign

	KindRow         Kind = 0x70 // row of a table, hashed for preconditions
	KindSalt        Kind = 0x71 // salt made from an idempotency key
	KindCode        Kind = 0x72 // source of a contract
	KindProducerSet Kind = 0x73 // reserved
	KindAnswer      Kind = 0x75 // rows that typed statements return, hashed for a precondition
	KindRowValue    Kind = 0x74 // key and value of a row, named when the value is erased; only hashed
)

// kindName names a kind for people; an unknown kind has no name.
func kindName(k Kind) string {
	switch k {
	case KindLeaf:
		return "leaf node"
	case KindInner:
		return "inner node"
	case KindValue:
		return "value"
	case KindEntry:
		return "entry"
	case KindPair:
		return "pair"
	case KindGenesis:
		return "genesis"
	case KindDirectoryBlock:
		return "directory block"
	case KindDirectoryOp:
		return "directory operation"
	case KindApproval:
		return "approval"
	case KindMergeRequest:
		return "merge request"
	case KindHeadStatement:
		return "head statement"
	case KindBranch:
		return "branch"
	case KindBlock:
		return "block"
	case KindTransaction:
		return "transaction"
	case KindArguments:
		return "arguments"
	case KindTransactionList:
		return "transaction list"
	case KindReceiptList:
		return "receipt list"
	case KindChangeList:
		return "change list"
	case KindMergeRecord:
		return "merge record"
	case KindGitAttestation:
		return "git attestation"
	case KindVerdictList:
		return "verdict list"
	case KindSaid:
		return "answer"
	case KindChunk:
		return "chunk"
	case KindFile:
		return "file"
	case KindGreeting:
		return "greeting"
	case KindDescriptor:
		return "descriptor"
	case KindRow:
		return "row"
	case KindSalt:
		return "salt"
	case KindCode:
		return "code"
	case KindProducerSet:
		return "producer set"
	case KindRowValue:
		return "value of a row"
	}
	return ""
}

// String names the kind, "block" for example.
func (k Kind) String() string {
	if name := kindName(k); name != "" {
		return name
	}
	return fmt.Sprintf("unknown kind 0x%02x", byte(k))
}

// Sum is the one hash function of the ledger: SHA-256 of the kind's byte and the parts,
// one after another. Sum does not hash the borders of the parts: where two splits could
// give the same bytes, the caller adds lengths.
func Sum(kind Kind, parts ...[]byte) Hash {
	size := 1
	for _, p := range parts {
		size += len(p)
	}
	// Most inputs are short: a copy on the stack is faster than a streaming hash on the
	// heap.
	var short [512]byte
	if size <= len(short) {
		buf := append(short[:0], byte(kind))
		for _, p := range parts {
			buf = append(buf, p...)
		}
		return sha256.Sum256(buf)
	}
	hasher := sha256.New()
	hasher.Write([]byte{byte(kind)})
	for _, p := range parts {
		hasher.Write(p)
	}
	var h Hash
	hasher.Sum(h[:0])
	return h
}

// Known reports whether objects of this kind can be stored.
func (k Kind) Known() bool { return kindName(k) != "" }

// IsNode reports whether ids of this kind come from objectstore.Options.NodeHash.
func (k Kind) IsNode() bool { return k == KindLeaf || k == KindInner }

// IsList reports whether the id of an object of this kind is its list root.
func (k Kind) IsList() bool {
	return k == KindTransactionList || k == KindReceiptList || k == KindChangeList
}
