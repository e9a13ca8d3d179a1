// Package claims encodes what a signer knows about a change, and nobody can derive from its block: the unit to which it belongs, what it
// undoes, which rows it moves, and which conflicts a merge has resolved. docs/formats/claims.md describes the format.
//
// Claims are odd extensions, so they decide no verdict and grant no right. They hold only positions and ids, because erasure does not clear
// headers. A claim that is missing, malformed or over its limit reads as the zero value, which means "unknown".
package claims

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// The keys in the extensions of a transaction's header.
const (
	unitKey     = 17
	revertsKey  = 19
	restoresKey = 21
	rowsKey     = 23
	typedKey    = 25
	listKey     = 27
	returnsKey  = 29
	besideKey   = 31
)

// A Unit is a random id that the transactions of one command share, such as an import or a large commit.
type Unit [16]byte

// IsKnown tells whether the id is set.
func (u Unit) IsKnown() bool { return u != Unit{} }

// A Set has the claims of one transaction.
type Set struct {
	Unit     Unit
	Reverts  []object.Hash // the ids that a patch would have in its header
	Restores object.Hash   // the block whose rows come back
	Rows     Rows          // of signed row changes
	Returns  []Return      // of row changes that a merge has signed
	IsTyped  bool          // the rows come from table files, and no statement has computed them

	// ReplacesList tells that the transaction belongs to an import whose file has all rows of its tables.
	ReplacesList bool
	// IsBeside tells that the transaction is signed on a side branch only so that a merge brings its unit to another branch at once.
	IsBeside bool
}

// Of reads the claims in the extensions of a transaction.
func Of(e wire.Extensions) Set {
	return Set{
		Unit:     read[Unit](e, unitKey),
		Reverts:  read[[]object.Hash](e, revertsKey),
		Restores: read[object.Hash](e, restoresKey),
		Rows:     read[Rows](e, rowsKey),
		Returns:  ReturnsOf(e),
		IsTyped:  read[bool](e, typedKey),

		ReplacesList: read[bool](e, listKey),
		IsBeside:     read[bool](e, besideKey),
	}
}

// Undoes tells whether the transaction claims to belong to a revert or a restore.
func (s Set) Undoes() bool { return len(s.Reverts) > 0 || !s.Restores.IsZero() }

// IsEmpty tells whether the set claims nothing.
func (s Set) IsEmpty() bool {
	return !s.Unit.IsKnown() && !s.Undoes() && len(s.Rows) == 0 && len(s.Returns) == 0 && !s.IsTyped && !s.ReplacesList && !s.IsBeside
}

// AddTo returns the extensions of a transaction with the claims added.
func (s Set) AddTo(e wire.Extensions) (_ wire.Extensions, err error) {
	values := map[uint64]any{}
	if s.Unit.IsKnown() {
		values[unitKey] = s.Unit
	}
	if len(s.Reverts) > 0 {
		values[revertsKey] = s.Reverts
	}
	if !s.Restores.IsZero() {
		values[restoresKey] = s.Restores
	}
	if len(s.Rows) > 0 {
		values[rowsKey] = s.Rows
	}
	if len(s.Returns) > 0 {
		values[returnsKey] = s.Returns
	}
	if s.IsTyped {
		values[typedKey] = true
	}
	if s.ReplacesList {
		values[listKey] = true
	}
	if s.IsBeside {
		values[besideKey] = true
	}

	for key, value := range values {
		if e, err = with(e, key, value); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// Encode implements sqlcontract.Claims.
func (s Set) Encode() (map[uint64][]byte, error) {
	if s.IsEmpty() {
		return nil, nil
	}
	extensions, err := s.AddTo(nil)
	if err != nil {
		return nil, err
	}
	encoded := map[uint64][]byte{}
	for key, data := range extensions {
		encoded[key] = data
	}
	return encoded, nil
}

// with returns extensions with one more claim, unless that is too large.
func with(e wire.Extensions, key uint64, value any) (wire.Extensions, error) {
	extended, err := e.With(key, value)
	if err != nil || len(extended[key]) > maxSize {
		return e, err
	}
	return extended, nil
}

func read[T any](e wire.Extensions, key uint64) (unknown T) {
	if e[key] == nil {
		return unknown
	}
	var value T
	if err := wire.UnmarshalLimit(e[key], &value, maxSize); err != nil {
		return unknown
	}
	return value
}
