package branch

import (
	"crypto"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The types of package [header].
type (
	Ancestors  = header.Ancestors
	Block      = header.Block
	Conduct    = header.Conduct
	ID         = header.ID
	Descriptor = header.Descriptor
	Number     = header.Number
	List       = header.List
	Header     = header.Header
)

// The constants of package [header].
const (
	MaxDescriptor = header.MaxDescriptor
	MaxHeader     = header.MaxHeader
	MaxNumber     = header.MaxNumber
)

// NewBlock is [header.NewBlock].
func NewBlock(h Header) (Block, error) { return header.NewBlock(h) }

// DecodeBlock is [header.DecodeBlock].
func DecodeBlock(data []byte) (Block, error) { return header.DecodeBlock(data) }

// SignBlock is [header.SignBlock].
func SignBlock(b Block, descriptor []byte, signers ...crypto.Signer) ([]byte, error) {
	return header.SignBlock(b, descriptor, signers...)
}

// VerifySeal is [header.VerifySeal].
func VerifySeal(b Block, present, seal []byte) error { return header.VerifySeal(b, present, seal) }

// NewID is [header.NewID].
func NewID(ledger objectstore.Hash, creator objectstore.Account, salt objectstore.Hash) (ID, error) {
	return header.NewID(ledger, creator, salt)
}

// DecodeDescriptor is [header.DecodeDescriptor].
func DecodeDescriptor(data []byte) (Descriptor, error) { return header.DecodeDescriptor(data) }

// EmptyList is [header.EmptyList].
func EmptyList() List { return header.EmptyList() }

// DecodeHeader is [header.DecodeHeader].
func DecodeHeader(data []byte) (Header, error) { return header.DecodeHeader(data) }

// Child is [header.Child].
func Child(parents ...Header) (Number, uint64) { return header.Child(parents...) }
