package header

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// MaxDescriptor is the largest size of a branch descriptor: two hashes and an account
// need under 200 bytes.
const MaxDescriptor = 512

// ID is the id of a branch: the hash of its Descriptor. A branch can change its name but
// not its ID.
type ID = object.Hash

// Descriptor is the object whose hash is the branch id. The salt, 32 random bytes,
// distinguishes branches of one creator. For main, the creator is the ledger's owner and
// the salt is that of the genesis.
type Descriptor struct {
	Version uint64         `cbor:"1,keyasint"` // 1
	Ledger  object.Hash    `cbor:"2,keyasint"`
	Creator object.Account `cbor:"3,keyasint"`
	Salt    object.Hash    `cbor:"4,keyasint"`
}

// NewID returns the id of the branch that creator makes in ledger with salt. It fails if
// creator is not an account.
func NewID(ledger object.Hash, creator object.Account, salt object.Hash) (ID, error) {
	data, err := Descriptor{Version: 1, Ledger: ledger, Creator: creator, Salt: salt}.Encode()
	if err != nil {
		return ID{}, err
	}
	return object.Sum(object.KindBranch, data), nil
}

// Encode returns the descriptor's canonical bytes, an object of KindBranch.
func (d Descriptor) Encode() ([]byte, error) {
	if err := d.check(); err != nil {
		return nil, err
	}
	return wire.Marshal(d)
}

// DecodeDescriptor reads a branch descriptor from foreign bytes.
func DecodeDescriptor(data []byte) (Descriptor, error) {
	var d Descriptor
	if err := wire.UnmarshalVersion1(data, &d, MaxDescriptor); err != nil {
		return Descriptor{}, fmt.Errorf("branch descriptor: %w", err)
	}
	return d, d.check()
}

func (d Descriptor) check() error {
	if d.Version != 1 {
		return fmt.Errorf("branch descriptor: version %d is not known, only 1", d.Version)
	}
	if _, _, err := sign.ParseAccount(string(d.Creator)); err != nil {
		return fmt.Errorf("branch descriptor: creator: %w", err)
	}
	return nil
}
