package stamp

import (
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// The place at which a witness ledger records heads.
const (
	WitnessBranch   = "main"
	WitnessContract = "witness"
	WitnessTable    = "witnessed_head"
)

// Key returns the primary key under which a witness ledger records the head.
func (h Head) Key() []any {
	return []any{h.Ledger.String(), h.Branch.String(), int64(h.Number), h.Block.String()}
}

// RecordedBy returns the finding of a verifier that has read the head in a witness ledger that it trusts.
func (h Head) RecordedBy(witness object.Hash, at time.Time) Finding {
	return testimony{nameOf(witness), at}.about(h, nil)
}

func nameOf(witness object.Hash) string { return "ledger " + witness.String() }

// Record is what the verified proof of a row shows.
type Record struct {
	Branch          string    // its registered name
	Time            time.Time // of the proven block
	Contract, Table string
	Key             []any
	Present         bool
}

// An Opener verifies a proof of the ledger with an id. It is an argument because the verifiers of proofs import this package.
type Opener func(proof []byte, ledger object.Hash) (Record, error)

// verifyRecord takes the time from the witness's block, and not from a cell, so it does not depend on the contract there.
func (s Stamp) verifyRecord(trusted []object.Hash, open Opener) (said testimony, err error) {
	said.witness = nameOf(s.Witness)
	if open == nil {
		return said, errors.New("this verifier reads no proofs of other ledgers")
	}
	r, err := open(s.Proof, s.Witness)
	if err != nil {
		return said, err
	}
	if !r.Present || r.Branch != WitnessBranch || r.Contract != WitnessContract || r.Table != WitnessTable || !slices.Equal(r.Key, s.Key()) {
		return said, errors.New("its proof is not that of a record of this block")
	}
	if said.latest = r.Time; !slices.Contains(trusted, s.Witness) {
		return said, errors.New("this ledger was not given as a witness")
	}
	return said, nil
}
