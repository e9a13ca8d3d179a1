package dd

import (
	"crypto"
	"fmt"
	"iter"
	"slices"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Header is a directory block without its id, which is Sum(KindDirectoryBlock, canonical
// CBOR). The block's seal has the signatures of the producer and of each operation.
type Header struct {
	Version    uint64         `cbor:"1,keyasint"` // 1
	Ledger     object.Hash    `cbor:"2,keyasint"`
	Parent     object.Hash    `cbor:"3,keyasint,omitzero"` // none for block 0
	Number     uint64         `cbor:"4,keyasint"`
	Time       int64          `cbor:"5,keyasint"` // ms since 1970, not below the parent's
	Operations [][]byte       `cbor:"6,keyasint"` // canonical bytes, applied in order
	State      object.Hash    `cbor:"7,keyasint"` // root of the state map after the block
	Producer   object.Account `cbor:"8,keyasint"` // empty if validators have made the block
	// Extensions: an unknown odd key is ignored, an unknown even key is an error.
	Extensions map[uint64]cbor.RawMessage `cbor:"9,keyasint,omitempty"`
}

// Block is a directory block with its id.
type Block struct {
	ID object.Hash
	Header
}

// SealedBlock is the canonical bytes of a directory block with its seal, as stored and
// sent. None of it is checked yet.
type SealedBlock struct {
	_    struct{} `cbor:",toarray"`
	Data []byte
	Seal []byte
}

// seals is the stored form of a block's seal.
type seals struct {
	Producer   []byte   `cbor:"1,keyasint"` // or the certificate of the validators
	Operations [][]byte `cbor:"2,keyasint"`
	// Consents has the consents to each operation. It is nil if no operation has any.
	Consents [][]Consent `cbor:"3,keyasint,omitempty"`
}

// DecodeBlock reads a directory block from foreign bytes and checks its form.
func DecodeBlock(data []byte) (Block, error) {
	var h Header
	if err := wire.UnmarshalVersion1(data, &h, MaxBlock); err != nil {
		return Block{}, fmt.Errorf("directory block: %w", err)
	}
	bad := func(what string, args ...any) (Block, error) {
		return Block{}, fmt.Errorf("directory block: "+what, args...)
	}
	switch {
	case h.Version != 1:
		return bad("version %d is not known, only 1", h.Version)
	case h.Ledger.IsZero() || h.State.IsZero():
		return bad("ledger and state must not be zero")
	case h.Number > MaxTime || h.Time < 0 || h.Time > MaxTime:
		return bad("number %d or time %d is out of range", h.Number, h.Time)
	case (h.Number == 0) != h.Parent.IsZero():
		return bad("block 0 must have no parent, and every other block needs one; this is block %d", h.Number)
	case (h.Number == 0) != (len(h.Operations) == 0):
		return bad("block 0 must have no operations, and every other block needs some; this is block %d", h.Number)
	case len(h.Operations) > MaxOperations:
		return bad("%d operations, at most %d are allowed", len(h.Operations), MaxOperations)
	}
	if err := wire.Extensions(h.Extensions).Check(func(key uint64) bool { return key == indexExtension && !h.index().IsZero() }); err != nil {
		return bad("%w", err)
	}
	return Block{ID: object.Sum(object.KindDirectoryBlock, data), Header: h}, nil
}

func (h Header) encode() ([]byte, error) {
	data, err := wire.Marshal(h)
	if err != nil {
		return nil, err
	}
	if len(data) > MaxBlock {
		return nil, fault.New(fault.AlreadyExists, "Spread the changes over several blocks.", "a directory block of %d bytes, at most %d are allowed", len(data), MaxBlock)
	}
	return data, nil
}

// begin derives block 0 and its state from the genesis.
func begin(g Genesis, ledger object.Hash, from prolly.Getter) (State, []byte, error) {
	records, err := g.records(ledger)
	if err != nil {
		return State{}, nil, err
	}
	h := Header{Version: 1, Ledger: ledger, Time: g.Created, Producer: g.Producer}
	empty := State{m: prolly.Empty(prolly.Shared(from)), block: Block{Header: h}}
	s, err := empty.put(records)
	if err != nil {
		return State{}, nil, err
	}
	h.State = s.Root()
	data, err := h.encode()
	if err != nil {
		return State{}, nil, err
	}
	s.block = Block{ID: object.Sum(object.KindDirectoryBlock, data), Header: h}
	return s, data, nil
}

// Begin verifies block 0 and returns the state after it. Block 0 must be exactly the one
// that follows from the genesis, signed by the owner. Begin reads no store.
func Begin(genesis []byte, first SealedBlock) (State, error) {
	g, ledger, err := DecodeGenesis(genesis)
	if err != nil {
		return State{}, err
	}
	s, data, err := begin(g, ledger, nothing{})
	if err != nil {
		return State{}, err
	}
	if string(data) != string(first.Data) {
		if s.isFormat0(first) {
			return State{}, fault.Format0("ledger " + ledger.Short())
		}
		return State{}, fault.New(fault.BadSignature, "fetch the directory from its producer, or from a replica that you trust", "directory block 0 of ledger %s does not follow from the genesis, the document that created the ledger", ledger.Short())
	}
	if err := s.checkFirstSeal(first.Seal); err != nil {
		return State{}, err
	}
	return s, nil
}

// checkFirstSeal checks the seal of block 0, whose state s is.
func (s State) checkFirstSeal(seal []byte) (err error) {
	var sl seals
	if err = wire.UnmarshalLimit(seal, &sl, MaxSeals); err == nil {
		err = s.checkSeal(sl.Producer, s.Owner(), sign.PurposeDirectory, s.block.ID)
	}
	if err == nil && len(sl.Operations)+len(sl.Consents) > 0 {
		err = fmt.Errorf("it has seals for operations but no operations")
	}
	if err != nil {
		return fault.New(fault.BadSignature, "fetch the directory from its producer, or from a replica that you trust", "directory block 0 of ledger %s is not signed by the owner: %w", s.Ledger().Short(), err)
	}
	return nil
}

// isFormat0 tells whether first is exactly the block 0 that format 0 derived from the genesis of s. It differs only in its state root.
func (s State) isFormat0(first SealedBlock) bool {
	h := s.block.Header
	s, err := s.put([]record{{keyMember(s.Owner()), []uint64{0, 0, 1, 1}}}) // a member counted only readers, writers, producers and admins
	if err == nil {
		h.State, err = s.m.Format0Root()
	}
	if err != nil {
		return false
	}
	data, err := h.encode()
	return err == nil && string(data) == string(first.Data)
}

// nothing is an empty store, for states that are only in memory.
type nothing struct{}

func (nothing) Get(h object.Hash) (object.Kind, []byte, error) {
	return 0, nil, fmt.Errorf("node %s: %w", h.Short(), object.ErrNotFound)
}

// Next verifies the block after s's own and returns the state after it. It checks the
// form, order, time and state root, the producer's right and signature, and each
// operation as With does. Every new state comes from Next, also for blocks that we make
// ourselves.
func (s State) Next(sealed SealedBlock) (State, error) {
	return s.Follow(func(yield func(SealedBlock, error) bool) { yield(sealed, nil) }, nil)
}

// Follow is Next for a chain of blocks, oldest first. It verifies many signatures
// together, in a third of the time. If passed is set, Follow calls it with each state
// before the signatures are verified: keep its results only if Follow succeeds. Follow
// returns the first error in the chain.
func (s State) Follow(chain iter.Seq2[SealedBlock, error], passed func(State, SealedBlock) error) (State, error) {
	v := signatures{batch: sign.Batch{Keys: sign.NewKeyCache(maxKnownKeys)}, known: map[string]sign.Descriptor{}}
	var err error
	for sealed, failed := range chain {
		var next State
		if err = failed; err == nil {
			next, err = s.next(sealed, &v)
		}
		if err == nil && passed != nil {
			err = passed(next, sealed)
		}
		if err == nil && v.batch.Len() >= maxWaiting {
			err = v.first(nil)
		}
		if err != nil {
			break
		}
		s = next
	}
	if err := v.first(err); err != nil {
		return State{}, err
	}
	return s, nil
}

// next is Next, but leaves verifying the signatures to v.
func (s State) next(sealed SealedBlock, v *signatures) (State, error) {
	b, sl, err := s.decodeNext(sealed)
	if err != nil {
		return State{}, err
	}
	if s.HasValidators() && b.Producer == "" {
		err = s.addCertificate(v, sl.Producer, b)
	} else {
		err = s.addProducerSeal(v, sl.Producer, b)
	}
	if err != nil {
		return State{}, err
	}
	return s.execute(b, sl, v)
}

func (s State) badBlock(b Block, what string, args ...any) error {
	return fault.New(fault.BadSignature, "fetch the directory from its producer, or from a replica that you trust", "directory block %d of ledger %s: "+what,
		append([]any{b.Number, s.Ledger().Short()}, args...)...)
}

// decodeNext decodes a block and its seal, and checks that the block follows s's own.
func (s State) decodeNext(sealed SealedBlock) (b Block, sl seals, err error) {
	if b, err = DecodeBlock(sealed.Data); err != nil {
		return b, sl, err
	}
	switch last := s.block; {
	case b.Ledger != s.Ledger():
		return b, sl, s.badBlock(b, "it belongs to another ledger, %s", b.Ledger.Short())
	case b.Parent != last.ID || b.Number != last.Number+1:
		return b, sl, s.badBlock(b, "it does not follow block %d, %s", last.Number, last.ID.Short())
	case b.Time < last.Time:
		return b, sl, s.badBlock(b, "its time %d is before the time of its parent, %d", b.Time, last.Time)
	}
	if err := wire.UnmarshalLimit(sealed.Seal, &sl, MaxSeals); err != nil {
		return b, sl, s.badBlock(b, "%w", err)
	}
	return b, sl, nil
}

// addProducerSeal is addSeal for the next block, and checks that its producer may make it.
func (s State) addProducerSeal(v *signatures, seal []byte, b Block) error {
	if !takesOver(b) {
		if err := Decide(s, Question{Account: b.Producer, Right: RightDirect}); err != nil {
			return s.badBlock(b, "%w", err)
		}
	}
	signed, err := b.signed()
	if err != nil {
		return err
	}
	return s.addSeal(v, seal, b.Producer, sign.PurposeDirectory, signed, func(err error) error {
		return s.badBlock(b, "it is not signed by its producer %s: %w", s.who(b.Producer), err)
	})
}

// execute applies the operations of the next block, and checks that they lead to its roots.
func (s State) execute(b Block, sl seals, v *signatures) (State, error) {
	bad := func(what string, args ...any) (State, error) { return State{}, s.badBlock(b, what, args...) }
	if len(sl.Operations) != len(b.Operations) {
		return bad("it has %d operations but %d seals (signatures of their authors)", len(b.Operations), len(sl.Operations))
	}
	ops := make([]SignedOperation, len(b.Operations))
	consents := 0
	for i, data := range b.Operations {
		ops[i] = SignedOperation{Data: data, Seal: sl.Operations[i]}
		if len(sl.Consents) == len(ops) {
			ops[i].Consents = sl.Consents[i]
			consents += len(sl.Consents[i])
		}
	}
	if sl.Consents != nil && consents == 0 {
		return bad("its seal has %d empty lists of consents, which must be left out", len(sl.Consents))
	}
	from := v.batch.Len()
	inBlock := func(err error) error { return fmt.Errorf("directory block %d: %w", b.Number, err) }
	// Version 1 of the program can put engine 2 in force, but makes no index. So an index is required only after the first.
	index := b.index()
	next, err := s.perform(ops, b.Time, v, s.index != nil || !index.IsZero())
	v.within(from, inBlock)
	if err != nil {
		return State{}, inBlock(err)
	}
	if next.Root() != b.State {
		return bad("its operations lead to state %s, but the block names state %s", next.Root().Short(), b.State.Short())
	}
	if next.index == nil && !index.IsZero() || next.index != nil && next.index.Root() != index {
		return bad("its index for short proofs does not follow from its operations")
	}
	if b.Producer != "" && next.HasValidators() {
		if err := s.checkHandover(b); err != nil {
			return bad("%w", err)
		}
	}
	next.block = b
	return next, nil
}

// perform applies the operations of a block and records s's own block as an earlier one.
// v verifies the signatures. If indexed is set, a state of engine 2 gets an index.
func (s State) perform(ops []SignedOperation, at int64, v *signatures, indexed bool) (State, error) {
	next := s
	next.over = &changes{}
	for i, o := range ops {
		from := v.batch.Len()
		inOrder := func(err error) error { return fmt.Errorf("operation %d: %w", i, err) }
		var err error
		next, err = next.with(o, at, v)
		v.within(from, inOrder)
		if err != nil {
			return State{}, inOrder(err)
		}
	}
	next, err := next.put([]record{{keyBlock(s.block.ID), s.block.Number}})
	if err != nil {
		return State{}, err
	}
	edits := next.over.list
	if next, err = next.settle(); err != nil || !indexed {
		return next, err
	}
	engine, err := next.Engine()
	if err == nil && engine >= 2 {
		next.index, err = s.nextIndex(next, edits, ops)
	}
	return next, err
}

// Make makes the next block after s's own from these operations, signed by the
// directory's producer, and returns the state after it. now is ms since 1970; the block
// is never dated before its parent. descriptor is the producer's canonical account
// descriptor, or nil for one signer (State.Signer).
func (s State) Make(now int64, ops []SignedOperation, descriptor []byte, signers ...crypto.Signer) (SealedBlock, State, error) {
	account, d, err := s.signer(descriptor, signers)
	if err != nil {
		return SealedBlock{}, State{}, err
	}
	if len(ops) == 1 {
		if at, ok := s.handoverTime(ops[0].Data); ok {
			if at > now+MaxBlockAhead || at < now-MaxOperationLife {
				return SealedBlock{}, State{}, fault.New(fault.ClockSkew, "Compare the clocks, and make a new request.", "the request is dated %s, and this machine's clock shows %s", clockText(at), clockText(now))
			}
			now = at
		}
	}
	h, sl, err := s.build(now, ops, account)
	if err != nil {
		return SealedBlock{}, State{}, err
	}
	sealed, err := seal(h, sl, d, signers)
	if err != nil {
		return SealedBlock{}, State{}, err
	}
	next, err := s.Next(sealed) // verify our own block like a foreign one
	return sealed, next, err
}

// build returns the next block, and its seal without the producer's part.
func (s State) build(now int64, ops []SignedOperation, producer object.Account) (h Header, sl seals, err error) {
	if len(ops) == 0 {
		return h, sl, fault.New(fault.AlreadyExists, "", "a directory block needs at least one operation")
	}
	var v signatures
	next, err := s.perform(ops, max(now, s.block.Time), &v, true)
	if err := v.first(err); err != nil {
		return h, sl, err
	}
	h = Header{Version: 1, Ledger: s.Ledger(), Parent: s.block.ID, Number: s.block.Number + 1,
		Time: max(now, s.block.Time), State: next.Root(), Producer: producer}
	if next.index != nil {
		if err := h.setIndex(next.index.Root()); err != nil {
			return h, sl, err
		}
	}
	approved := slices.ContainsFunc(ops, func(o SignedOperation) bool { return len(o.Consents) > 0 })
	for _, o := range ops {
		h.Operations = append(h.Operations, o.Data)
		sl.Operations = append(sl.Operations, o.Seal)
		if approved {
			sl.Consents = append(sl.Consents, append([]Consent{}, o.Consents...))
		}
	}
	return h, sl, nil
}

func seal(h Header, sl seals, d sign.Descriptor, signers []crypto.Signer) (sealed SealedBlock, err error) {
	if sealed.Data, err = h.encode(); err != nil {
		return SealedBlock{}, err
	}
	id, err := Block{ID: object.Sum(object.KindDirectoryBlock, sealed.Data), Header: h}.signed()
	if err != nil {
		return SealedBlock{}, err
	}
	if sl.Producer, err = makeSeal(d, sign.PurposeDirectory, h.Ledger, id, signers); err != nil {
		return SealedBlock{}, fmt.Errorf("sign directory block %d: %w", h.Number, err)
	}
	if sl.Operations == nil {
		sl.Operations = [][]byte{}
	}
	sealed.Seal, err = wire.Marshal(sl)
	return sealed, err
}
