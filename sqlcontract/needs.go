package sqlcontract

import (
	"crypto"
	"fmt"
	"maps"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The needs of a waiting edit are the earlier transactions of its account without which it must not run. Like a basis, they decide no verdict:
// a producer uses them only to choose which transactions enter a new block. A need is the key of a row of aergo_seen, so checking it takes no
// history, and it stays valid if the needed transaction is signed again with its salt.

// needsExtension is the key of the needs in Header.Extensions. It is odd, so programs that do not know it ignore it.
const needsExtension = 13

// MaxNeeds is the largest number of needs of a transaction. They take about 10 KB, and a producer looks each one up without charging gas.
const MaxNeeds = 256

// encodedNeed is a Once of the signer's account.
type encodedNeed struct {
	_    struct{} `cbor:",toarray"`
	Day  int64
	Salt objectstore.Hash
}

// Needs returns the earlier transactions that must have succeeded before a producer admits this one.
func (h Header) Needs() ([]Once, error) {
	data := h.Extensions[needsExtension]
	if data == nil {
		return nil, nil
	}

	var list []encodedNeed
	if err := wire.Unmarshal(data, &list); err != nil {
		return nil, fault.New(fault.MalformedTransaction, "Sign the edit again.", "the list of changes that the transaction needs cannot be read: %w", err)
	}
	if len(list) > MaxNeeds {
		return nil, fault.New(fault.MalformedTransaction, "Sign the edit again.", "the transaction needs %d earlier changes, and the limit is %d", len(list), MaxNeeds)
	}
	return slicesx.Map(list, func(n encodedNeed) Once { return Once{Day: n.Day, Salt: n.Salt, Account: h.Account} }), nil
}

// withNeeds returns extensions with needs added, if there are any.
func withNeeds(e wire.Extensions, needs []Once) (wire.Extensions, error) {
	if len(needs) == 0 {
		return e, nil
	}
	return e.With(needsExtension, slicesx.Map(needs, func(o Once) encodedNeed { return encodedNeed{Day: o.Day, Salt: o.Salt} }))
}

// SignAgain signs a transaction with other needs, and with another basis unless that is nil. It keeps all else, so only one of the two can ever
// run. keys is Request.Keys.
func (v *Verifier) SignAgain(t VerifiedTransaction, basis *Basis, needs []Once, keys []byte, key crypto.Signer) (again VerifiedTransaction, err error) {
	h := t.header
	h.Extensions = maps.Clone(h.Extensions)
	delete(h.Extensions, needsExtension)
	if h.Extensions, err = withNeeds(h.Extensions, needs); err != nil {
		return again, err
	}
	if basis != nil {
		if h.Extensions, err = h.Extensions.With(basisExtension, basis); err != nil {
			return again, err
		}
	}
	return v.signWithHeader(t, h, keys, key)
}

// SignWithKeys signs a transaction again, after its account has got other keys. It keeps all else, so only one of the two can ever run. It
// does not verify the original. keys is Request.Keys.
func (v *Verifier) SignWithKeys(t Transaction, keys []byte, key crypto.Signer) (Transaction, error) {
	h, args, err := t.Read()
	if err != nil {
		return Transaction{}, err
	}
	if err := v.nameKeys(&h, keys); err != nil {
		return Transaction{}, err
	}
	again, err := v.signWithHeader(VerifiedTransaction{args: args, raw: t}, h, keys, key)
	return again.raw, err
}

// signWithHeader signs the arguments of a transaction with another header.
func (v *Verifier) signWithHeader(t VerifiedTransaction, h Header, keys []byte, key crypto.Signer) (again VerifiedTransaction, err error) {
	data, err := wire.Marshal(h)
	if err != nil {
		return again, fmt.Errorf("encoding a transaction: %w", err)
	}
	raw := Transaction{Data: data, Blind: t.raw.Blind, Arguments: t.raw.Arguments}
	return v.sealed(VerifiedTransaction{id: raw.ID(), header: h, args: t.args, raw: raw}, keys, key)
}

// SignWithSalt signs a transaction again with another salt, so that it can run although a block records the original as failed. With the
// reservation of the original, it generates the same keys. keys is Request.Keys.
func (v *Verifier) SignWithSalt(
	t VerifiedTransaction, salt objectstore.Hash, reserved Reservation, keys []byte, key crypto.Signer,
) (again VerifiedTransaction, err error) {
	h := t.header
	h.Salt = salt
	if h.Extensions, err = withReservation(maps.Clone(h.Extensions), reserved); err != nil {
		return again, err
	}
	h.Version = max(h.Version, versionOf(&h, t.args, 0)) // the reservation may be new
	return v.signWithHeader(t, h, keys, key)
}
