package repo

import (
	"context"
	"crypto"
	"io"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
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

// With has the optional parts of a deploy.
//
// Deprecated: Use [DeployOptions].
type With = DeployOptions

// Matter is the content of a request.
//
// Deprecated: Use [RequestBody].
type Matter = RequestBody

// Kept is the address of the bucket that stores a ledger.
//
// Deprecated: Use [BucketConfig].
type Kept = BucketConfig

// Elsewhere is the status of a ledger's bucket.
//
// Deprecated: Use [BucketStatus].
type Elsewhere = BucketStatus

// Together is the status of a branch with a validator set.
//
// Deprecated: Use [ValidatorStatus].
type Together = ValidatorStatus

// Together returns the status of a branch's validator set.
//
// Deprecated: Use [Node.ValidatorStatus].
func (s Node) Together(id branch.ID) (*ValidatorStatus, error) { return s.ValidatorStatus(id) }

// Sit takes part in consensus until ctx ends.
//
// Deprecated: Use [Node.RunValidator].
func (s Node) Sit(ctx context.Context, send func(to objectstore.Account, message []byte), log func(error)) {
	s.RunValidator(ctx, send, log)
}

// Carried waits for the answers to stored requests that a link forwards.
//
// Deprecated: Use [Node.AwaitForwarded].
func (s Node) Carried(ctx context.Context, list []request.Request, answers []Answer) error {
	return s.AwaitForwarded(ctx, list, answers)
}

// Elsewhere returns the status of the ledger's bucket.
//
// Deprecated: Use [Node.BucketStatus].
func (s Node) Elsewhere() (*BucketStatus, error) { return s.BucketStatus() }

// MendStore replaces the content of the bucket with the ledger on this disk.
//
// Deprecated: Use [Node.RepairStore].
func (s Node) MendStore(ctx context.Context) error { return s.RepairStore(ctx) }
