package check

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// SignedHead is the unverified claim that a block is the head of a branch. It has a statement with its seal, or Final, or only the
// seal of the block.
type SignedHead struct {
	Header    []byte
	Statement []byte
	Seal      []byte
	Final     *Finality
	Local     dd.Question // Name, Creator and Salt of an unregistered branch
}

// Finality proves that a block of a validator set is final.
type Finality struct {
	_           struct{}            `cbor:",toarray"`
	Since       uint64              // number of the directory block that appointed the validators
	Parents     [][]byte            // headers of the parent and, if validators made both, the grandparent; they give the seats
	Certificate simplex.Certificate // the votes of a quorum
}

// Head is a verified head, with the blocks below it that a proof shows.
type Head struct {
	Report
	State dd.State // after the directory block of the proof
	// Statement is derived from the header if the proof has none. Then it has no sequence and no times.
	Statement  dd.Statement
	Seal       []byte
	Final      *Finality
	Validators quorum.Set
	Local      dd.Question
	Registered bool
	// Headers is a part of the head's first-parent history, from the head backwards.
	Headers []header.Block
	// Caller and CallerSeal belong to the proven transaction, unless a merge has excluded it.
	Caller     object.Account
	CallerSeal []byte

	unconfirmed string // why the proof has the gap Unconfirmed, or ""

	merged  []header.Block // continues Headers, from the second parent of the last one
	excerpt *dd.Excerpt    // the source of State in a short proof
}

// StateAt returns the state after a directory block that a proof has.
type StateAt = func(block object.Hash) (dd.State, error)

// Verify checks the signatures, and the right of their signers in state.
func (s SignedHead) Verify(state dd.State, at StateAt) (*Head, error) {
	b, err := header.DecodeBlock(s.Header)
	if err != nil {
		return nil, err
	}
	h := &Head{State: state, Seal: s.Seal, Final: s.Final, Local: s.Local, Headers: []header.Block{b}}
	h.Ledger, h.Head, h.Block = state.Ledger(), b, b
	switch {
	case s.Final != nil && (s.Statement != nil || s.Seal != nil):
		err = errors.New("its certificate comes with a head statement")
	case s.Final != nil:
		err = h.checkCertificate(at)
	case s.Statement != nil:
		err = h.checkStatement(s.Statement)
	default:
		err = h.checkBlockSeal()
	}
	if err != nil {
		return nil, err
	}
	known, registered, err := state.Branch(h.Statement.Branch)
	h.Branch, h.BranchID, h.Registered = known.Name, h.Statement.Branch, registered
	if !registered {
		h.Branch = s.Local.Name
		h.Note("", "branch %s is not registered, so nobody has signed its name: any writer can make such a branch, and give it any name", h.Branch)
	}
	return h, err
}

func (h *Head) checkStatement(data []byte) error {
	st, err := dd.DecodeStatement(data)
	if err != nil {
		return err
	}
	if err := dd.VerifyStatement(h.State, st, h.Seal, h.Local); err != nil {
		return err
	}
	h.Statement, h.Sequence, h.Producer = st, st.Sequence, st.Producer
	h.Signed, h.Expires = time.UnixMilli(st.Time).UTC(), time.UnixMilli(st.Expiry).UTC()
	return Stated(st, h.Head)
}

// Stated checks that a statement is about a block.
func Stated(st dd.Statement, b header.Block) error {
	if b.ID != st.Block || uint64(b.Number) != st.Number {
		return fmt.Errorf("the head statement names block #%d %s, but the first header is #%d %s", st.Number, st.Block.Short(), b.Number, b.ID.Short())
	}
	return nil
}

// checkBlockSeal checks that the single producer of a branch has made the head.
func (h *Head) checkBlockSeal() error {
	b := h.Head
	known, err := h.deriveStatement(h.State)
	if err != nil {
		return err
	}
	if b.Round != 0 || known.Protection != nil && len(known.Protection.Council) > 0 {
		return errors.New("the branch has a validator set, so one signature proves nothing")
	}
	h.Producer, h.Unpublished = b.Producer, true
	if err := h.mayProduce(h.State); err != nil {
		return err
	}
	keys, err := h.State.Present(b.Producer)
	if err != nil {
		return err
	}
	if !b.HasAncestors() {
		return errors.New("a block of engine 1 needs a head statement")
	}
	h.Note("", "the producer has signed block %s, but the proof does not show that it was published: until then, the producer can undo it", b.ID.Short())
	return header.VerifySeal(b, keys, h.Seal)
}

func (h *Head) mayProduce(s dd.State) error {
	q := h.Local
	q.Account, q.Right, q.Branch = h.Statement.Producer, dd.RightProduce, h.Statement.Branch
	return dd.Decide(s, q)
}

// deriveStatement sets what a statement would say about the head, and returns its branch. s is the state that the head names.
func (h *Head) deriveStatement(s dd.State) (dd.Branch, error) {
	b := h.Head
	if b.Ledger != h.Ledger || b.Directory != s.Block().ID {
		return dd.Branch{}, errors.New("its head names another ledger or directory block")
	}
	known, _, err := s.Branch(b.Branch)
	h.Statement = dd.Statement{Ledger: b.Ledger, Branch: b.Branch, Epoch: known.Epoch, Block: b.ID, Number: uint64(b.Number), Directory: b.Directory, Producer: b.Producer}
	return known, err
}

// checkCertificate checks that a quorum of the branch's validators has signed the head.
func (h *Head) checkCertificate(at StateAt) error {
	b, f := h.Head, h.Final
	if len(f.Parents) == 0 || len(f.Parents) > 2 || len(b.Parents) == 0 {
		return fmt.Errorf("its certificate has the headers of %d blocks before", len(f.Parents))
	}
	parents := map[object.Hash]header.Block{}
	for _, data := range f.Parents {
		parent, err := header.DecodeBlock(data)
		if err != nil {
			return err
		}
		parents[parent.ID] = parent
	}
	by, err := quorum.FromHeaders(b, func(block object.Hash) (header.Block, error) {
		parent, ok := parents[block]
		if !ok {
			return parent, fmt.Errorf("the header of block %s is missing", block.Short())
		}
		return parent, nil
	}, at)
	if err != nil {
		return err
	}
	if _, err := by.CheckRound(b.Header, parents[b.Parents[0]].Header); err != nil {
		return err
	}
	if f.Since != by.Since() {
		return fmt.Errorf("directory block %d did not appoint the validators of block %s", f.Since, b.ID.Short())
	}
	if err := by.VerifyCertificate(b.ID, f.Certificate); err != nil {
		return err
	}
	h.Validators, h.Producers, h.Quorum = by, by.Members, by.Signers(f.Certificate)
	s, err := at(b.Directory)
	if err == nil {
		_, err = h.deriveStatement(s)
	}
	return err
}

// Step leads from a block to one of its ancestors.
type Step struct {
	_      struct{} `cbor:",toarray"`
	Header []byte
	Path   []object.Hash // in the tree of ancestors of the block before; empty for a parent
}

// Descend makes an ancestor of Block the block of the proof.
func (h *Head) Descend(s Step) error {
	b, err := header.DecodeBlock(s.Header)
	if err != nil {
		return err
	}
	parent := slices.Index(h.Block.Parents, b.ID)
	if len(s.Path) > 0 {
		if err := h.Block.VerifyAncestor(b.ID, b.Number, s.Path); err != nil {
			return err
		}
	} else if parent < 0 {
		return fmt.Errorf("block %s is not the first parent of the header before it", b.ID.Short())
	}
	if h.Block = b; h.Merged() || parent > 0 {
		h.merged = append(h.merged, b)
	} else {
		h.Headers = append(h.Headers, b)
	}
	return nil
}

// Merged reports whether Block is outside the head's first-parent history.
func (h *Head) Merged() bool { return len(h.merged) > 0 }

// shown returns all blocks of the proof. Each is an ancestor of those before it.
func (h *Head) shown() []header.Block { return slices.Concat(h.Headers, h.merged) }

func has(blocks []header.Block, id object.Hash) bool {
	return slices.ContainsFunc(blocks, func(b header.Block) bool { return b.ID == id })
}

// Extends checks that the proof shows a block in the first-parent history of its head. A zero id passes.
func (h *Head) Extends(block object.Hash) error {
	if block.IsZero() || has(h.Headers, block) {
		return nil
	}
	return fault.New(fault.InvalidProof, "Ask for a proof from that block: aergo proof consistency "+block.String()+" -o FILE",
		"the proof does not show that its head, block %s, extends block %s", h.Head.ID.Short(), block.Short())
}

// Arrive follows the last Descend. It checks that the block belongs to the ledger, and passes the keys of each signer to noteKeys.
func (h *Head) Arrive(g dd.Genesis, noteKeys func(who string, a object.Account, descriptor []byte) error) error {
	if g.Origin != nil {
		h.Origin, h.FromOrigin = g.Origin.Ledger, h.Block.ID == g.Origin.Block
	}
	if h.Block.Ledger != h.Ledger && !h.FromOrigin {
		return fmt.Errorf("its block belongs to ledger %s", h.Block.Ledger.Short())
	}
	h.Producer = cmp.Or(h.Producer, h.Block.Producer)
	signers := h.Quorum
	if h.Final == nil {
		signers = []object.Account{h.Producer}
	}
	for _, account := range signers {
		keys, err := h.State.Present(account)
		if err == nil {
			err = noteKeys("the producer "+string(account), account, keys)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// OfLedger checks the ledger id of a proof against the expected one, which may be nil.
func OfLedger(id object.Hash, expected *object.Hash) error {
	if expected != nil && *expected != id {
		return fmt.Errorf("it belongs to ledger %s, not to %s", id, *expected)
	}
	return nil
}
