package header

import (
	"fmt"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// MaxHeader is the largest size of a block header in bytes. A header without
// extensions has under 600. Light clients store all headers, so there is little room
// for extensions.
const MaxHeader = 16 << 10

// MaxNumber bounds number, generation and time. SQL reads numbers and times as
// INTEGER, and every language represents 2^53 exactly.
const MaxNumber = 1 << 53

// Number is the place of a block on its first-parent chain: 0 for a genesis, otherwise 1
// more than the first parent's. SQL calls it @height.
type Number uint64

// List refers to a list object by its root and number of leaves. An empty list is not
// stored; its root is that of EmptyList.
type List struct {
	_     struct{} `cbor:",toarray"`
	Root  object.Hash
	Count uint64
}

// EmptyList returns the List without leaves.
func EmptyList() List { return emptyList }

var emptyList = List{Root: object.ListRoot(nil)}

// Header is the signed part of a block; its hash is the block's id. The encoding omits
// optional hashes that are zero.
type Header struct {
	Version uint64      `cbor:"1,keyasint"` // 1
	Ledger  object.Hash `cbor:"2,keyasint"`
	Branch  ID          `cbor:"3,keyasint"` // the branch on which the block was made
	// Parents has no entry for a genesis, two for a merge (the target's head, then the
	// source's), and otherwise one.
	Parents []object.Hash `cbor:"4,keyasint"`
	Number  Number        `cbor:"5,keyasint"`
	// Generation is 0 for a genesis, otherwise 1 more than the highest of the parents. It
	// is used for ancestry only.
	Generation uint64 `cbor:"6,keyasint"`
	Time       int64  `cbor:"7,keyasint"` // ms since 1970, not below any parent's
	Engine     uint64 `cbor:"8,keyasint"` // the engine in force at Directory

	State        object.Hash `cbor:"9,keyasint"` // root of the state map after the block
	Transactions List        `cbor:"10,keyasint"`
	Receipts     List        `cbor:"11,keyasint"` // one per transaction, in their order
	Changes      List        `cbor:"12,keyasint"` // relative to the first parent's state

	// Directory is the directory block whose rights apply: that of the parents or a later
	// one.
	Directory object.Hash `cbor:"13,keyasint"`
	// MergeRecord is set if transactions came from another branch, by a merge or a
	// cherry-pick.
	MergeRecord object.Hash `cbor:"14,keyasint,omitzero"`

	// For a branch with several producers.
	Epoch   uint64   `cbor:"16,keyasint"`
	Round   uint64   `cbor:"17,keyasint"`
	Conduct *Conduct `cbor:"18,keyasint,omitempty"` // nil if empty

	Producer object.Account `cbor:"19,keyasint"` // the signer of the block

	// Extensions holds canonical CBOR values under the keys of later versions. An unknown
	// odd key is ignored; an unknown even key is an error.
	Extensions map[uint64]cbor.RawMessage `cbor:"20,keyasint,omitempty"`
}

// Encode checks the header and returns its canonical bytes, an object of KindBlock.
func (h Header) Encode() ([]byte, error) {
	if err := h.Check(); err != nil {
		return nil, err
	}
	data, err := wire.Marshal(h)
	if err == nil && len(data) > MaxHeader {
		err = fmt.Errorf("block header of %d bytes, at most %d are allowed", len(data), MaxHeader)
	}
	return data, err
}

// ID returns the id of the block with this header. The id does not cover signatures.
func (h Header) ID() (object.Hash, error) {
	data, err := h.Encode()
	if err != nil {
		return object.Hash{}, err
	}
	return object.Sum(object.KindBlock, data), nil
}

// DecodeHeader reads a header from foreign bytes and calls Check.
func DecodeHeader(data []byte) (Header, error) {
	var h Header
	if err := wire.UnmarshalVersion1(data, &h, MaxHeader); err != nil {
		return Header{}, fmt.Errorf("block header: %w", err)
	}
	if err := h.Check(); err != nil {
		return Header{}, err
	}
	return h, nil
}

// Check applies every rule that needs the header only.
func (h Header) Check() error {
	bad := func(what string, args ...any) error {
		return fmt.Errorf("block header: "+what, args...)
	}
	switch {
	case h.Version != 1:
		return bad("version %d is not known, only 1", h.Version)
	case h.Ledger.IsZero(), h.Branch.IsZero(), h.State.IsZero(), h.Directory.IsZero():
		return bad("ledger, branch, state and directory must not be zero")
	case len(h.Parents) > 2:
		return bad("%d parents, at most 2 are allowed", len(h.Parents))
	case h.Number > MaxNumber, h.Generation > MaxNumber:
		return bad("number %d or generation %d is above %d", h.Number, h.Generation, uint64(MaxNumber))
	case h.Time < 0 || h.Time > MaxNumber:
		return bad("time %d is not between 1970 and year 287396", h.Time)
	}
	for _, p := range h.Parents {
		if p.IsZero() {
			return bad("a parent is zero")
		}
	}
	switch len(h.Parents) {
	case 0:
		if h.Number != 0 || h.Generation != 0 {
			return bad("a block without parents has number and generation 0, not %d and %d", h.Number, h.Generation)
		}
		if !h.MergeRecord.IsZero() {
			return bad("a block without parents has no merge record")
		}
		if h.Round != 0 {
			return bad("a block without parents has round 0, not %d: one producer makes it", h.Round)
		}
	default:
		if h.Number == 0 || h.Generation < uint64(h.Number) {
			return bad("number %d, generation %d: a block with parents has a number of at least 1, and a generation of at least its number", h.Number, h.Generation)
		}
	}
	if len(h.Parents) == 2 {
		if h.Parents[0] == h.Parents[1] {
			return bad("both parents are %s", h.Parents[0].Short())
		}
		if h.MergeRecord.IsZero() {
			return bad("a block with two parents needs a merge record")
		}
	}
	for _, l := range []List{h.Transactions, h.Receipts, h.Changes} {
		if l.Count > object.MaxListLeaves {
			return bad("a list of %d leaves, at most %d are allowed", l.Count, object.MaxListLeaves)
		}
		if (l.Count == 0) != (l.Root == EmptyList().Root) || l.Root.IsZero() {
			return bad("a list of %d leaves cannot have the root %s", l.Count, l.Root.Short())
		}
	}
	if h.Conduct != nil && (h.Round == 0 || h.Conduct.Empty()) {
		return bad("it has a record of validator conduct that is empty, or although a single producer made it")
	}
	if h.Transactions.Count != h.Receipts.Count {
		return bad("%d transactions but %d receipts", h.Transactions.Count, h.Receipts.Count)
	}
	if _, _, err := sign.ParseAccount(string(h.Producer)); err != nil {
		return bad("producer: %w", err)
	}
	known := func(key uint64) bool {
		return h.Engine >= 2 && (key == AncestorsKey || key == DefinitionsKey || key == RedactedStateKey)
	}
	if err := wire.Extensions(h.Extensions).Check(known); err != nil {
		return bad("%w", err)
	}
	return nil
}

// Together reports whether several producers of a branch have made the block.
func (h Header) Together(id ID) bool { return h.Branch == id && h.Round > 0 }

// CheckParents applies every rule between a header and its parents, in order. The caller
// checks what depends on the directory: engine, rights, and the order of directory
// blocks.
//
// On a private branch, a parent may also belong to one of origins, the ledgers from which
// this ledger went on. The caller checks that such a parent is the block that the genesis
// names, or an ancestor of it.
func (h Header) CheckParents(parents []Header, origins ...object.Hash) error {
	bad := func(what string, args ...any) error {
		return fmt.Errorf("block %d of branch %s: "+what, append([]any{h.Number, h.Branch.Short()}, args...)...)
	}
	if len(parents) != len(h.Parents) {
		return bad("the header names %d parents, but the caller passed %d", len(h.Parents), len(parents))
	}
	var generation uint64
	for i, p := range parents {
		id, err := p.ID()
		if err != nil {
			return bad("parent %d: %w", i+1, err)
		}
		if id != h.Parents[i] {
			return bad("parent %d is %s, not %s", i+1, h.Parents[i].Short(), id.Short())
		}
		if p.Ledger != h.Ledger && !slices.Contains(origins, p.Ledger) {
			return bad("parent %s belongs to another ledger, %s", id.Short(), p.Ledger.Short())
		}
		if h.Time < p.Time {
			// A state forgets expired calls. With an earlier time they could run again.
			return bad("its time %d is before the time of its parent %s, %d", h.Time, id.Short(), p.Time)
		}
		generation = max(generation, p.Generation+1)
	}
	if h.Generation != generation {
		return bad("it has generation %d, but its parents require %d", h.Generation, generation)
	}
	if len(parents) == 0 {
		return nil
	}
	first := parents[0]
	if h.Number != first.Number+1 {
		return bad("its first parent has number %d, so its own number must be %d", first.Number, first.Number+1)
	}
	if h.Branch == first.Branch && h.Epoch < first.Epoch {
		return bad("its epoch %d is lower than its parent's, %d", h.Epoch, first.Epoch)
	}
	return nil
}

// Child returns the number and generation of a block with these parents, in order.
func Child(parents ...Header) (Number, uint64) {
	if len(parents) == 0 {
		return 0, 0
	}
	var generation uint64
	for _, p := range parents {
		generation = max(generation, p.Generation+1)
	}
	return parents[0].Number + 1, generation
}
