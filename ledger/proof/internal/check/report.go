package check

import (
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Report has the facts that every kind of proof shows.
type Report struct {
	Ledger   object.Hash
	Branch   string // name in the directory, or the local name of an unregistered branch
	BranchID object.Hash
	// MergedInto replaces Branch and BranchID if a call ran elsewhere, and the branch with this name has merged its block.
	MergedInto string
	Block      header.Block // the block that the proof is about
	Head       header.Block // the signed block: Block, or a descendant
	Signers

	// Directory, with its number and time, is the newest directory block with which the proof was judged. Later changes of rights
	// are not known.
	Directory       object.Hash
	DirectoryNumber uint64
	DirectoryTime   time.Time

	// Origin is the ledger from which this one was forked, or zero. FromOrigin is set if Block is the fork point.
	Origin     object.Hash
	FromOrigin bool

	Notices []Notice
}

// Signers says who vouches for the head of a proof.
type Signers struct {
	Producer object.Account // the single signer; with validators, the one who made the proven block

	Sequence        uint64 // of the head statement
	Signed, Expires time.Time
	Expired         bool
	// Unpublished is set if the proof has the head's own signature in place of a statement. The producer may undo such a block.
	Unpublished bool

	Producers []object.Account // the validators
	Quorum    []object.Account // those of them who signed that the head is final
}

// Notice is an unusual finding, or a check that was not possible.
type Notice struct {
	Code string // an error code, or ""
	Text string
}

// Note adds a notice to the report.
func (h *Head) Note(code, text string, args ...any) {
	h.Notices = append(h.Notices, Notice{code, fmt.Sprintf(text, args...)})
}

// Invalid returns the error for a file that has failed a check.
func Invalid(err error) error {
	return fault.New(fault.InvalidProof, "Ask for a new proof. This one proves nothing.", "the proof is not valid: %w", err)
}
