package dd

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Anchor is a block that must stay on the first-parent chain of a branch for ever. The
// directory keeps the last anchor; earlier anchors are its ancestors on that chain.
type Anchor struct {
	Block    object.Hash `cbor:"1,keyasint"`
	Number   uint64      `cbor:"2,keyasint"` // of the block
	Epoch    uint64      `cbor:"3,keyasint"`
	Sequence uint64      `cbor:"4,keyasint"` // of the block's head statement, 0 without one
	Since    uint64      `cbor:"5,keyasint"` // number of the directory block with the anchor
	// Before is a directory block at which the branch still has its previous anchor. It
	// is zero if there is none, or if admins chose a block that is not after the previous
	// anchor.
	Before object.Hash `cbor:"6,keyasint,omitzero"`
}

// anchor replaces the last anchor of a branch. It refuses an operation whose author did not know
// the last anchor. If without is true, next need not descend from the last anchor.
func (b *Branch) anchor(s State, op Operation, next Anchor, without bool) error {
	next.Epoch, next.Since = b.Epoch, s.block.Number+1
	if was := b.Anchor; was != nil {
		seen, _, err := s.numberOf(op.Base)
		if err != nil {
			return err
		}
		if seen < was.Since {
			return fault.New(fault.StaleBranch, "Run aergo fetch, and sign a new request if the change is still needed.", "this request is out of date: after it was signed, directory block %d anchored branch %s at block %d, %s (the branch must keep an anchored block)",
				was.Since, b.Name, was.Number, was.Block.Short())
		}
		if was.Epoch == b.Epoch {
			next.Sequence = max(next.Sequence, was.Sequence)
		}
		if !without {
			next.Before = s.block.ID
		}
	}
	b.Anchor = &next
	return nil
}

// AnchorBranch records the head of a registered branch in the directory. The producer
// sends it daily and before rights change. Admins may send it too.
type AnchorBranch struct {
	Branch   object.Hash `cbor:"1,keyasint"`
	Block    object.Hash `cbor:"2,keyasint"`
	Number   uint64      `cbor:"3,keyasint"`
	Epoch    uint64      `cbor:"4,keyasint"`
	Sequence uint64      `cbor:"5,keyasint,omitempty"`
}

func (AnchorBranch) kind() OperationKind { return KindAnchor }

func (c AnchorBranch) records(s State, op Operation) ([]record, error) {
	b, ok, err := s.Branch(c.Branch)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, fault.New(fault.NoSuchBranch, "Register the branch first: aergo branch --register NAME", "branch %s is not registered in the ledger's directory (its record of branches and rights)", c.Branch.Short())
	}
	denied := Decide(s, Question{Account: op.Account, Right: RightProduce, Branch: c.Branch})
	if denied == nil && b.Together() { // else one of them could stop the others with a block that is not final
		denied = fault.New(fault.NotProducer, "Ask an admin.", "a validator set makes the blocks of %s, so a single producer cannot anchor the branch (record a block that the branch must keep)", b.Name)
	}
	if denied != nil {
		if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: b.Name}); err != nil {
			return nil, denied
		}
	}
	if c.Block.IsZero() || c.Number > MaxTime || c.Sequence > MaxTime || c.Epoch != b.Epoch {
		return nil, fault.New(fault.InvalidValue, "", "an anchor of %s needs a block and the branch's epoch, %d (an anchor records a block that the branch must keep; the epoch counts its changes of producer)", b.Name, b.Epoch)
	}
	if was := b.Anchor; was != nil {
		if c.Block == was.Block {
			return nil, fault.New(fault.NoChange, "", "branch %s is anchored at block %d, %s, already: the ledger has recorded that the branch must keep this block", b.Name, was.Number, was.Block.Short())
		}
		if b.Fixed() && c.Number <= was.Number || c.Epoch == was.Epoch && c.Sequence < was.Sequence {
			return nil, fault.New(fault.StaleBranch, "", "branch %s is anchored at block %d, %s, with statement %d of epoch %d: a new anchor must be newer (an anchor records a block that the branch must keep)",
				b.Name, was.Number, was.Block.Short(), was.Sequence, was.Epoch)
		}
	}
	if err := b.anchor(s, op, Anchor{Block: c.Block, Number: c.Number, Sequence: c.Sequence}, false); err != nil {
		return nil, err
	}
	return []record{{keyBranch(b.ID), b}}, nil
}

// BeginEpoch appoints the producer of a registered branch and the block after which he
// continues. That block and its first-parent chain stay; other published blocks no longer
// bind anybody.
//
// A stand-by of a protected branch can appoint himself, after a block that has the last
// anchor on its chain. An admin can appoint anybody, also the present producer, after any
// block: to decide between two published heads, or to give up blocks that were lost with
// a machine.
type BeginEpoch struct {
	Branch   object.Hash    `cbor:"1,keyasint"`
	Producer object.Account `cbor:"2,keyasint"`
	Block    object.Hash    `cbor:"3,keyasint"`
	Number   uint64         `cbor:"4,keyasint"` // of the block
}

func (BeginEpoch) kind() OperationKind { return KindEpoch }

func (c BeginEpoch) records(s State, op Operation) ([]record, error) {
	b, ok, err := s.Branch(c.Branch)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, fault.New(fault.NoSuchBranch, "", "branch %s is not registered in the ledger's directory (its record of branches and rights)", c.Branch.Short())
	}
	if b.Together() {
		return nil, fault.New(fault.NotProducer, "While a quorum is running, it can hand over to a single producer: aergo branch protect --producers WHO", "the blocks of %s are made by a validator set, so the branch has no single producer to replace", b.Name)
	}
	denied := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: b.Name})
	if denied != nil && b.Producer == op.Account && c.Producer == op.Account {
		return nil, fault.New(fault.NoChange, "", "%s is the producer of branch %s already", s.who(op.Account), b.Name)
	}
	if denied != nil && (b.Protection == nil || c.Producer != op.Account || !slices.Contains(b.Protection.Standbys, op.Account)) {
		return nil, fault.New(fault.NotProducer, "Ask an admin.", "%s is neither an admin nor a standby of branch %s: %w", s.who(op.Account), b.Name, denied)
	}
	if c.Block.IsZero() || c.Number > MaxTime {
		return nil, fault.New(fault.InvalidValue, "", "a new epoch of %s needs a block to continue from (an epoch is the term of one producer of the branch)", b.Name)
	}
	if err := s.mayBeProducer(c.Producer, b.Name); err != nil {
		return nil, err
	}
	b.Epoch++
	if err := b.anchor(s, op, Anchor{Block: c.Block, Number: c.Number}, denied == nil); err != nil {
		return nil, err
	}
	if b.Protection != nil {
		p := *b.Protection
		if i := slices.Index(p.Standbys, c.Producer); i >= 0 { // the old producer becomes a stand-by
			p.Standbys = append(slices.Delete(slices.Clone(p.Standbys), i, i+1), b.Producer)
		}
		if denied == nil {
			p.From = c.Block // the rules have not changed, so Since stays
		}
		b.Protection = &p
	}
	b.Producer = c.Producer
	return []record{{keyBranch(b.ID), b}}, nil
}

// Binds reports whether the branch must keep the block that a verified head statement names. This
// ends when the directory anchors the branch again, in a block after the one that the statement
// names. A new epoch begins with an anchor.
func (s State) Binds(st Statement) (bool, error) {
	b, _, err := s.Branch(st.Branch)
	if err != nil || b.Anchor == nil {
		return err == nil, err
	}
	number, ok, err := s.numberOf(st.Directory)
	return ok && number >= b.Anchor.Since, err
}
