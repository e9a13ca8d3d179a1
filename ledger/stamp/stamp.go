// Package stamp verifies stamps. A stamp is the word of an outside witness that a block, and with it all of its history, existed no
// later than some time. The witness is a time-stamp authority (RFC 3161) or another ledger.
//
// It is for those who must check when a record existed. Programs that keep the records start with package aergo, at
// github.com/aergo-git/aergo-git.
//
//	s, err := stamp.Decode(data)
//	found := s.Verify(stamp.Trust{Roots: roots}, nil)
//	fmt.Println(found) // existed no later than 2026-03-31 22:00:01 UTC, says Example TSA
//
// Anybody can have any id stamped. So a stamp does not show that its block belongs to a ledger: the caller checks that.
//
// The package links no database. docs/formats/stamp.md describes the bytes.
package stamp

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

const (
	// MaxSize is the largest size of a stamp in bytes. The proof of a witness on engine 1 has its whole directory.
	MaxSize = 128 << 10
	// maxToken bounds the work on certificates. A token with three of them has about 6 KB.
	maxToken = 32 << 10
	// maxSource is enough for a host name and a port.
	maxSource = 260
)

// Head is what a witness sees of a ledger.
type Head struct {
	Ledger object.Hash   `cbor:"2,keyasint" json:"ledger"`
	Branch object.Hash   `cbor:"3,keyasint" json:"branch_id"`
	Number header.Number `cbor:"4,keyasint" json:"number"`
	Block  object.Hash   `cbor:"5,keyasint" json:"block"`
}

// Message returns the text whose hash an authority signs.
func (h Head) Message() []byte {
	return fmt.Appendf(nil, "aergo stamp 1\nledger %s\nbranch %s\nblock %d %s\n", h.Ledger, h.Branch, h.Number, h.Block)
}

// Stamp is a stamp that is not verified yet. It has either Token, or Witness and Proof.
type Stamp struct {
	Head

	Token  []byte `cbor:"6,keyasint,omitempty"` // a TimeStampToken over Message
	Source string `cbor:"7,keyasint,omitempty"` // the host that was asked for Token; nobody vouches for it

	Witness object.Hash `cbor:"8,keyasint,omitzero"`  // the id of another ledger
	Proof   []byte      `cbor:"9,keyasint,omitempty"` // of the row in which it has recorded the head
}

// encoding adds a checksum, because parts of a token are not signed, and a verifier may not trust the signer of the rest.
type encoding struct {
	Version uint64 `cbor:"1,keyasint"`
	Stamp
	Sum object.Hash `cbor:"10,keyasint,omitzero"`
}

// Encode returns the canonical bytes of a stamp.
func (s Stamp) Encode() ([]byte, error) {
	sum, err := s.checksum()
	if err != nil {
		return nil, err
	}
	data, err := wire.Marshal(encoding{1, s, sum})
	if len(data) > MaxSize {
		return nil, fmt.Errorf("a stamp of %d bytes, at most %d are allowed", len(data), MaxSize)
	}
	return data, err
}

// Decode reads a stamp from foreign bytes.
func Decode(data []byte) (Stamp, error) {
	var e encoding
	if err := wire.UnmarshalVersion1(data, &e, MaxSize); err != nil {
		return Stamp{}, fmt.Errorf("reading a stamp: %w", err)
	}
	sum, err := e.checksum()
	if err == nil && (e.Version != 1 || e.Sum != sum) {
		err = errors.New("a stamp is damaged")
	}
	return e.Stamp, err
}

// checksum fails unless the stamp is well-formed.
func (s Stamp) checksum() (object.Hash, error) {
	byAuthority := len(s.Token) > 0 && s.Witness.IsZero() && len(s.Proof) == 0
	byLedger := len(s.Token) == 0 && s.Source == "" && !s.Witness.IsZero() && s.Witness != s.Ledger && len(s.Proof) > 0
	if !byAuthority && !byLedger {
		return object.Hash{}, errors.New("a stamp needs either a token, or the proof of another ledger")
	}
	if len(s.Token) > maxToken || len(s.Source) > maxSource || s.Number > header.MaxNumber {
		return object.Hash{}, errors.New("the token, source or number of a stamp is too large")
	}
	data, err := wire.Marshal(encoding{Version: 1, Stamp: s})
	return sha256.Sum256(data), err
}

// SameWitness reports whether two stamps claim to come from one place.
func (s Stamp) SameWitness(other Stamp) bool {
	return s.Witness == other.Witness && s.Source == other.Source
}
