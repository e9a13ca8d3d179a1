package header

import (
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Block is a header with its id. A Block from Read or DecodeBlock has passed Header.Check
// only. The caller still has to check the seal, the parents, the directory and the
// execution.
type Block struct {
	ID object.Hash
	Header
}

// NewBlock checks a header and computes its id.
func NewBlock(h Header) (Block, error) {
	id, err := h.ID()
	return Block{ID: id, Header: h}, err
}

// DecodeBlock reads a block from foreign bytes and computes its id.
func DecodeBlock(data []byte) (Block, error) {
	h, err := DecodeHeader(data)
	if err != nil {
		return Block{}, err
	}
	return Block{ID: object.Sum(object.KindBlock, data), Header: h}, nil
}

// SignBlock returns the seal of a block: the signatures of the producer's keys.
// descriptor is the account's canonical descriptor. It may be nil for an account with one
// key. It fails if the keys are not those of the account.
func SignBlock(b Block, descriptor []byte, signers ...crypto.Signer) ([]byte, error) {
	seal, err := makeSeal(b, descriptor, signers)
	if err == nil && descriptor == nil {
		err = seal.Match(string(b.Producer))
	}
	if err != nil {
		return nil, fmt.Errorf("sign block %s: %w", b.ID.Short(), err)
	}
	return seal.Bytes()
}

func makeSeal(b Block, descriptor []byte, signers []crypto.Signer) (sign.Seal, error) {
	var signatures []sign.Signature
	for _, s := range signers {
		sig, err := sign.Sign(s, sign.PurposeBlock, b.Ledger, b.ID)
		if err != nil {
			return sign.Seal{}, err
		}
		signatures = append(signatures, sig)
	}
	var account sign.Descriptor
	var err error
	if descriptor != nil {
		account, err = sign.ParseDescriptor(descriptor)
	} else if len(signatures) == 1 {
		account, err = sign.KeyDescriptor(signatures[0].Key)
	} else {
		err = fmt.Errorf("%d signers and no account descriptor", len(signers))
	}
	if err != nil {
		return sign.Seal{}, err
	}
	return sign.MakeSeal(account, signatures...)
}

// VerifySeal checks that the producer signed this block. Only the directory knows whether
// the producer may make blocks on this branch. present is the canonical descriptor with the
// producer's keys that the block's directory block lists; nil means the keys that the account
// was made with.
func VerifySeal(b Block, present, seal []byte) error {
	s, err := sign.ParseSeal(seal)
	if err == nil && present == nil {
		err = s.Check(string(b.Producer), sign.PurposeBlock, b.Ledger, b.ID)
	} else if err == nil {
		var d sign.Descriptor
		if d, err = sign.ParseDescriptor(present); err == nil {
			err = s.CheckBy(d, sign.PurposeBlock, b.Ledger, b.ID)
		}
	}
	if err != nil {
		return fmt.Errorf("block %s is not signed by its producer %s: %w", b.ID.Short(), b.Producer, err)
	}
	return nil
}
