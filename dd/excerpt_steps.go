package dd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// step is a block of an Excerpt: one that began a Term, the parent of a takeover, or the last one. The state of the step
// before it says who may sign it.
type step struct {
	Checkpoint checkpoint `cbor:"1,keyasint,omitzero"`
	Block      []byte     `cbor:"2,keyasint,omitempty"` // in place of Checkpoint, if the block has no index
	Seal       []byte     `cbor:"3,keyasint"`           // of its producer, or the certificate of its validators
	Takeover   *takeover  `cbor:"4,keyasint,omitempty"`
}

// takeover is the operation by which a block's signer became the producer, without the previous one.
type takeover struct {
	_          struct{} `cbor:",toarray"`
	Data, Seal []byte
	Consents   []Consent
}

// block returns as much of the block as the step has.
func (st step) block(ledger object.Hash) (Block, error) {
	c := st.Checkpoint
	if c == (checkpoint{}) {
		b, err := DecodeBlock(st.Block)
		if err == nil && (b.Ledger != ledger || !b.index().IsZero()) {
			err = fmt.Errorf("directory block %d belongs to another ledger, or needs a checkpoint", b.Number)
		}
		return b, err
	}
	if st.Block != nil || c.Block.IsZero() || c.Index.IsZero() || c.Number > MaxTime || c.Time < 0 || c.Time > MaxTime {
		return Block{}, errors.New("a checkpoint has a wrong form")
	}
	b := Block{ID: c.Block, Header: Header{Version: 1, Ledger: ledger, Parent: c.Parent, Number: c.Number, Time: c.Time}}
	err := b.setIndex(c.Index)
	return b, err
}

// stepsTo returns the seal of block 0, and the steps from there to the block of last. It reads two blocks for each step.
func (d *Directory) stepsTo(last State) (first []byte, steps []step, err error) {
	for s := last; ; {
		sealed, err := d.Sealed(s.block.ID)
		if err != nil || s.block.Number == 0 {
			slices.Reverse(steps)
			return sealed.Seal, steps, err
		}
		parent, err := d.read(s.block.Parent)
		if err != nil {
			return nil, nil, err
		}
		st, err := parent.stepOf(s.block, sealed)
		if err != nil {
			return nil, nil, err
		}
		began, err := d.termStart(parent, last)
		if err != nil {
			return nil, nil, err
		}
		// A takeover is judged by its parent. So is a block whose keys an import has brought in the middle of a term.
		if err := began.authorizes(s.block, st); fault.Of(err) != nil {
			began = parent
		} else if err != nil {
			return nil, nil, err
		}
		steps, s = append(steps, st), began
	}
}

// stepOf returns the step of the block after s's own.
func (s State) stepOf(b Block, sealed SealedBlock) (step, error) {
	var sl seals
	if err := wire.UnmarshalLimit(sealed.Seal, &sl, MaxSeals); err != nil {
		return step{}, err
	}
	st := step{Checkpoint: b.checkpoint(), Seal: sl.Producer}
	if b.index().IsZero() {
		st = step{Block: sealed.Data, Seal: sl.Producer}
	}
	if b.Producer != s.Producer() && len(sl.Operations) > 0 {
		st.Takeover = &takeover{Data: b.Operations[0], Seal: sl.Operations[0]}
		if len(sl.Consents) > 0 {
			st.Takeover.Consents = sl.Consents[0]
		}
	}
	return st, nil
}

// termStart returns the state with which the producer of s began. later is a later state with an index.
func (d *Directory) termStart(s, later State) (State, error) {
	number, err := s.termStartNumber()
	if err != nil {
		return State{}, err
	}
	c, err := later.checkpointAt(number)
	if err != nil {
		return State{}, err
	}
	return d.read(c.Block)
}

// termStartNumber returns the number of the block with which the producer of s began.
func (s State) termStartNumber() (uint64, error) {
	migrated, err := s.MigrationEnd()
	return max(s.ledger.Appointed, migrated), err
}

// follow verifies the step after s, and returns its state.
func (x *Excerpt) follow(s State, st step) (State, error) {
	next, err := x.stateOf(st)
	if err == nil {
		err = s.authorizes(next.block, st)
	}
	if err != nil || s.block.Number == 0 { // every chain has block 0
		return next, err
	}
	ok, err := next.confirms(s.block)
	if err == nil && !ok {
		err = fmt.Errorf("directory block %d does not descend from block %d, %s", next.block.Number, s.block.Number, s.block.ID.Short())
	}
	return next, err
}

// authorizes checks that a later block is signed by the producer or the validators of s, or by an account that takes over right after s.
func (s State) authorizes(b Block, st step) error {
	bad := func(what string, args ...any) error {
		return fault.New(fault.BadSignature, "Ask for a new proof.", "directory block %d "+what, append([]any{b.Number}, args...)...)
	}
	if b.Number <= s.block.Number || b.Time < s.block.Time || st.Takeover != nil && (b.Parent != s.block.ID || b.Number != s.block.Number+1) {
		return bad("does not follow block %d", s.block.Number)
	}
	if s.HasValidators() && st.Takeover == nil {
		var v signatures
		err := s.addCertificate(&v, st.Seal, b)
		return v.first(err)
	}
	signer := s.Producer()
	if t := st.Takeover; t != nil {
		op, _, err := DecodeOperation(t.Data)
		if err != nil {
			return err
		}
		if op.Kind != KindProducer && op.Kind != KindTakeDirectory {
			return bad("appoints no producer by its operation %s", op.Kind)
		}
		after := s
		after.over = &changes{}
		if after, err = after.With(SignedOperation{Data: t.Data, Seal: t.Seal, Consents: t.Consents}, b.Time); err != nil {
			return err
		}
		signer = after.Producer()
	}
	id, err := b.signed()
	if err != nil {
		return err
	}
	return s.checkSeal(st.Seal, signer, sign.PurposeDirectory, id)
}

// Newest returns the newer one of the excerpt's state and other, a state of the whole directory. It fails with AG0513 unless
// other has the excerpt's last block, or other's producer has continued the chain to it. Do not compare them with
// State.Better: a former producer can sign an excerpt with any term.
func (x *Excerpt) Newest(other State) (State, error) {
	last := x.State()
	dropped := fault.New(fault.DirectoryBlockDropped, "Ask for a new proof. If your copy of the directory is old, get a new one.",
		"the proof names directory block %s, which is not part of the directory's chain any more, or was signed by a former producer, so the proof relies on rights that were dropped", last.block.ID.Short())
	known := len(x.states) - 1
	for x.states[known].block.Number > other.block.Number {
		known--
	}
	if ok, err := other.confirms(x.states[known].block); err != nil {
		return State{}, err
	} else if !ok {
		return State{}, dropped
	}
	newer := x.file.Steps[known:]
	if len(newer) == 0 {
		return other, nil
	}
	err := other.authorizes(x.states[known+1].block, newer[0])
	for _, st := range newer {
		if err == nil && st.Takeover != nil {
			err = other.notUsed(st.Takeover)
		}
	}
	if fault.Of(err) != nil || x.states[known].ledger.term() != other.ledger.term() {
		return State{}, dropped
	}
	return last, err
}

// notUsed refuses the operation of a later takeover if it has taken effect already.
func (s State) notUsed(t *takeover) error {
	op, _, err := DecodeOperation(t.Data)
	if err != nil {
		return err
	}
	return s.fresh(op, SignedOperation{Data: t.Data}.ID(), op.Created)
}
