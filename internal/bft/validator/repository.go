// Package validator runs this server's BFT validators, one for each branch whose validator set includes its account.
//
// Start with [Registry.Join], which returns the event loop of one validator, called a node here. Package simplex decides
// each step. The node sends and receives the messages, runs the timers, and chooses the requests for its next block. It
// makes no block and moves no head itself: for that it has a [Repository].
//
// Two invariants hold. A ballot is on disk before it is sent. Proposed blocks are stored like other blocks, but the head of
// the branch moves only to a final block.
package validator

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// Repository makes, checks and stores the blocks of one branch for its node. The node calls it from several goroutines.
type Repository interface {
	// Changed returns a channel that is closed when a head, the directory or the stored requests change next.
	Changed() <-chan struct{}
	// Update commits a change of the stored requests.
	Update(func(objectstore.Batch) error) error
	// Approve verifies an approval and stores it. id is that of its request.
	Approve(a dd.SignedApproval, id objectstore.Hash) error
	// Place returns what to save with a vote, so that OwnsVotes can recognise it.
	Place() (string, error)
	// OwnsVotes reports whether votes with a place were saved in this folder. It is false in a copy or a restored backup.
	OwnsVotes(place string) (bool, error)

	// Run runs calls for up to a quarter of a round, and stores their block. With a nil block context it only tries them on the head.
	Run(ctx context.Context, bc *BlockContext, calls []sqlcontract.Transaction) (RunResult, error)
	// RunUnit runs all members of a unit or none, and stores their block. With a nil block context it only tries them on the head. It
	// fails with ErrUnitLate if they take longer than limit.
	RunUnit(ctx context.Context, bc *BlockContext, members []sqlcontract.Transaction, limit time.Duration) (UnitResult, error)
	// Merge stores the next block of a requested merge or cherry-pick. It fails with AG0705 if the merge changes nothing.
	Merge(ctx context.Context, bc BlockContext, st request.Status) (objectstore.Hash, error)
	// Prepare executes in advance what a merge needs and what never ran here, so that the merge can be checked in one round.
	Prepare(ctx context.Context, source, target objectstore.Hash, byCell bool) error
	// CheckMerge checks a proposed merge, beyond the rules that any verifier can check later. Other blocks pass.
	CheckMerge(ctx context.Context, b branch.Block) error

	// Encode encodes block id and its ancestors in the format of a fetch, without the blocks in has and their ancestors.
	// It fails with ErrTooLarge if that takes more than MaxBlocks.
	Encode(ctx context.Context, id objectstore.Hash, has ...objectstore.Hash) ([]byte, error)
	// Take verifies and stores what another validator has encoded, up to block last. The error can be *MissingSourceError.
	Take(ctx context.Context, last objectstore.Hash, body []byte, as Purpose) error
	// Advance moves the head to a final block, unless the branch has it. After a move it calls then with the head before, while nobody
	// can change a head or a request. So then must not call the Repository.
	Advance(id objectstore.Hash, certificate []byte, then func(before objectstore.Hash) error) error
}

// BlockContext is the round for which a leader makes a block, and the block's parent, which need not be final yet.
type BlockContext struct {
	Epoch, Round    uint64
	Parent          objectstore.Hash
	Conduct         *branch.Conduct
	Seats           *audit.Seats // nil in a preview
	MaxTransactions int          // transactions that a merge should bring at once; 0: as many as fit
}

// RunResult is the result of Repository.Run. The lists have an element for each call, or none if Run has failed before it tried them all.
type RunResult struct {
	Block   objectstore.Hash // zero if no block was made
	OnHead  bool             // the calls ran after the head, which is final
	Invalid []error          // why the form or a signature of the call is wrong
	Refused []error          // why the call is not admitted after its parent block; nil also if no time was left for it
}

// UnitResult is the result of Repository.RunUnit.
type UnitResult struct {
	Block   objectstore.Hash // zero if no block was made
	OnHead  bool             // the result holds after the head, which is final
	Refused error            // why the unit is not admitted
}

// Purpose says why a node imports blocks.
type Purpose int

const (
	Proposal Purpose = iota // one block, which must execute in full
	Source                  // the source of a merge, which is executed as far as possible
	Missed                  // blocks that need no execution here, because they take effect only if a quorum has executed them
)

// MaxBlocks is how many bytes of blocks fit into a message.
const MaxBlocks = syncing.MaxSpoken - messageLoad

// ErrTooLarge means that a member lacks too many blocks for one message. The member gets them by an ordinary fetch.
var ErrTooLarge = errors.New("the blocks do not fit into a message")

// MissingSourceError is the error of a merge block whose source is not here.
type MissingSourceError struct{ Source objectstore.Hash }

func (l *MissingSourceError) Error() string {
	return "the source of the merge, " + l.Source.Short() + ", has not arrived"
}
