package repo

import (
	"crypto"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
)

// NewKey makes an ed25519 key from random, or from crypto/rand if random is nil.
//
// Deprecated: Use [keys.New].
func NewKey(random io.Reader) (crypto.Signer, error) { return keys.New(random) }

// VerifyOptions select how much Verify checks.
//
// Deprecated: Use [audit.Options].
type VerifyOptions = audit.Options

// VerifyProof checks a proof file, and returns what it proves. of points to the id of the ledger that the proof must belong to, or
// to a result of [Repository.Ledger], which was that id in format 0. If of is nil, compare the id in the report with a trusted one.
//
// Deprecated: Use [proof.Verify].
func VerifyProof(data []byte, of any) (proof.Report, error) {
	switch of := of.(type) {
	case nil:
		return proof.Verify(data, nil)
	case *objectstore.Hash:
		return proof.Verify(data, of)
	case **ledger.Ledger:
		if of != nil && *of != nil {
			id := (*of).ID()
			return proof.Verify(data, &id)
		}
	}
	return proof.Report{}, fault.New(fault.InvalidArgument, "Call proof.Verify with a pointer to the id of the ledger.", "this %T does not name a ledger", of)
}

// Left describes blocks that a branch has dropped.
//
// Deprecated: Use [DroppedBlocks].
type Left = DroppedBlocks

// Taken is the result of TakeDirectory.
//
// Deprecated: Use [DirectoryUpdate].
type Taken = DirectoryUpdate
