package dd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

const refFork = "fork/" // + term / account => the ids of the two blocks of a Fork, 64 bytes

// Fork proves that a producer made two chains in one term, although only one is allowed. A and B
// are blocks that he made in that term, on different chains; A has the lower id. A fork is open
// until a new term begins (Standing): the admins appoint a producer, perhaps the same one, or change
// his keys, or a stand-by takes over.
type Fork struct {
	Term     Term
	Producer object.Account // empty: a quorum of validators has certified each block
	A, B     Block
}

// Signer says who has signed both chains: "producer NAME" or "validators".
func (f Fork) Signer(name func(object.Account) string) string {
	if f.Producer == "" {
		return "validators"
	}
	return "producer " + name(f.Producer)
}

// tenure is the producer and the term of a block.
type tenure struct {
	term     Term
	producer object.Account
}

// forksOf compares two chains after one state. For each producer and term that both chains have, it
// returns the first block of each chain. It does not verify anything. after returns the state after a
// block.
func forksOf(from State, a, b []Block, after func(Block) (State, error)) ([]Fork, error) {
	first, err := firstOfTenure(from, a, after)
	if err != nil {
		return nil, err
	}
	others, err := firstOfTenure(from, b, after)
	if err != nil {
		return nil, err
	}
	var list []Fork
	for t, x := range first {
		y, ok := others[t]
		if !ok || x.ID == y.ID {
			continue
		}
		if bytes.Compare(x.ID[:], y.ID[:]) > 0 {
			x, y = y, x
		}
		list = append(list, Fork{t.term, t.producer, x, y})
	}
	slices.SortFunc(list, func(x, y Fork) int { return cmp.Or(x.Term.compare(y.Term), cmp.Compare(x.Producer, y.Producer)) })
	return list, nil
}

func firstOfTenure(from State, line []Block, after func(Block) (State, error)) (map[tenure]Block, error) {
	first := map[tenure]Block{}
	term := from.ledger.term()
	for _, b := range line {
		t := tenure{term, b.Producer}
		rekeys := false
		for i, data := range b.Operations {
			op, _, err := DecodeOperation(data)
			if err != nil {
				return nil, err
			}
			if term = term.after(op.Kind); i == 0 && takesOver(b) {
				t.term = term // the block itself appoints its producer, so it belongs to the new term
			}
			rekeys = rekeys || op.Kind == KindKeys || op.Kind == KindRevokeKey
		}
		if rekeys { // only the state shows whether the keys belonged to the producer or a stand-by
			s, err := after(b)
			if err != nil {
				return nil, err
			}
			term = s.ledger.term()
		}
		if _, ok := first[t]; !ok {
			first[t] = b
		}
	}
	return first, nil
}

// VerifyFork verifies two chains after one state, oldest block first, and returns the
// fork that they prove. It fails with AG0608 if they prove none.
func VerifyFork(from State, a, b []SealedBlock) (Fork, error) {
	var lines [2][]Block
	states := map[object.Hash]State{}
	for i, chain := range [][]SealedBlock{a, b} {
		s := from
		for _, sealed := range chain {
			var err error
			if s, err = s.Next(sealed); err != nil {
				return Fork{}, err
			}
			lines[i], states[s.block.ID] = append(lines[i], s.block), s
		}
	}
	list, err := forksOf(from, lines[0], lines[1], func(b Block) (State, error) { return states[b.ID], nil })
	if err != nil {
		return Fork{}, err
	}
	// If both chains begin with the same block, they branch off later than claimed.
	if len(list) == 0 || lines[0][0].ID == lines[1][0].ID {
		return Fork{}, fault.New(fault.InvalidEvidence, "", "the directory has two chains after block %d, but this is not equivocation, because no producer signed both within one term", from.block.Number)
	}
	return list[len(list)-1], nil // of the latest term
}

// Standing reports whether the present producer made the fork in his present term. Then
// the admins have not decided yet.
func (s State) Standing(f Fork) bool {
	return f.Term == s.ledger.term() && f.Producer == s.ledger.Producer
}

func (f Fork) ref() string { return fmt.Sprintf("%s%s/%s", refFork, f.Term, f.Producer) }

// line returns the blocks up to the stored block to that are not part of s's chain, and
// the last common block.
func (d *Directory) line(s State, to Block) (line []Block, from Block, err error) {
	for {
		if ok, err := s.Includes(to.ID); err != nil || ok {
			slices.Reverse(line)
			return line, to, err
		}
		line = append(line, to)
		if to, err = d.Block(to.Parent); err != nil {
			return nil, to, err
		}
	}
}

// notice looks for forks between a chain and the head's chain. If there are any, it adds
// the chain to the batch, so that both are stored. The chain follows the stored block
// old.
func (d *Directory) notice(w *writer, head State, old Block, chain []SealedBlock, states []State) error {
	line, at, err := d.line(head, old)
	if err != nil {
		return err
	}
	if at.ID == head.block.ID {
		return nil // the chain extends the head, so there is no fork
	}
	for _, s := range states {
		line = append(line, s.block)
	}
	from, err := d.At(at.ID)
	if err != nil {
		return err
	}
	ours, _, err := d.line(from, head.block)
	if err != nil {
		return err
	}
	list, err := forksOf(from, ours, line, func(b Block) (State, error) {
		if i := slices.IndexFunc(states, func(s State) bool { return s.block.ID == b.ID }); i >= 0 {
			return states[i], nil // it is not stored yet
		}
		return d.At(b.ID)
	})
	if err != nil {
		return err
	}
	for _, f := range list {
		if _, err := d.refs.Ref(f.ref()); err == nil {
			continue // one proof is enough
		} else if !errors.Is(err, object.ErrNotFound) {
			return err
		}
		for i, s := range states {
			if err := w.put(s, chain[i]); err != nil {
				return err
			}
			if s.block.ID == f.A.ID || s.block.ID == f.B.ID {
				break
			}
		}
		if err := w.b.SetRef(f.ref(), nil, append(f.A.ID[:], f.B.ID[:]...)); err != nil {
			return err
		}
	}
	return nil
}

// Forks returns all stored forks, settled or not.
func (d *Directory) Forks() (list []Fork, err error) {
	err = d.refs.Refs(refFork, func(name string, value []byte) error {
		bad := fmt.Errorf("the ref %s is damaged", name)
		term, account, ok := strings.Cut(strings.TrimPrefix(name, refFork), "/")
		f := Fork{Producer: object.Account(account)}
		if _, err := fmt.Sscanf(term, "%d.%d", &f.Term.Appointed, &f.Term.Taken); !ok || err != nil || len(value) != 2*object.HashSize {
			return bad
		}
		if f.A, err = d.Block(object.Hash(value[:object.HashSize])); err != nil {
			return err
		}
		if f.B, err = d.Block(object.Hash(value[object.HashSize:])); err != nil {
			return err
		}
		list = append(list, f)
		return nil
	})
	return list, err
}

// StandingFork returns the fork of the present producer that the admins have not decided
// yet, or nil.
func (d *Directory) StandingFork(s State) (*Fork, error) {
	list, err := d.Forks()
	if err != nil {
		return nil, err
	}
	for _, f := range list {
		if s.Standing(f) {
			return &f, nil
		}
	}
	return nil, nil
}

// Refusal returns the error of a fork, AG0607.
func (s State) Refusal(f Fork) error {
	other := f.B
	if on, err := s.Includes(f.B.ID); err == nil && on {
		other = f.A
	}
	return fault.New(fault.DirectoryFork, fmt.Sprintf("The admins choose the chain to continue and its producer: aergo dd producer WHO --after %s for the chain that this replica follows, --after %s for the other", s.block.ID.Short(), other.ID.Short()),
		"the directory's %s made two chains: block %d, %s, and block %d, %s", f.Signer(s.who), f.A.Number, f.A.ID.Short(), f.B.Number, f.B.ID.Short())
}

// OtherLine returns the chain that proves a standing fork together with s's own, oldest
// first. Its first block follows a block of s's chain.
func (d *Directory) OtherLine(s State, f Fork) ([]SealedBlock, error) {
	for _, b := range []Block{f.A, f.B} {
		line, _, err := d.line(s, b)
		if err != nil {
			return nil, err
		}
		if len(line) == 0 {
			continue
		}
		chain := make([]SealedBlock, len(line))
		for i, b := range line {
			if chain[i], err = d.Sealed(b.ID); err != nil {
				return nil, err
			}
		}
		return chain, nil
	}
	return nil, fmt.Errorf("the blocks %s and %s are both part of one chain", f.A.ID.Short(), f.B.ID.Short())
}

// Better reports whether a peer should follow the chain that ends with s rather than the
// one that ends with other. Both belong to one ledger. Better is a total order, and a
// block is always better than its ancestors. So peers that know the same chains follow
// the same one, in whatever order the chains arrived. The first difference decides:
//
//  1. the later Term: the chain where admins have more often appointed a producer, or changed the
//     keys of the producer or a stand-by, then the one where stand-bys have taken over more often
//     since. So the chain of a replaced producer or key never wins;
//  2. more blocks in that term, not counting the one that began it;
//  3. the chain whose new producer began the term himself. The old producer can repeat the
//     admins' operation at another place, but cannot sign for the new one;
//  4. the lower id.
//
// Within a term, only the present producer can rewrite his own blocks. Then both chains
// together prove it (Fork), and the admins decide.
func (s State) Better(other State) bool {
	a, b := s.ledger, other.ledger
	since, others := s.block.Number-a.Appointed, other.block.Number-b.Appointed
	took, otherTook := s.block.Producer == a.Producer, other.block.Producer == b.Producer
	switch order := a.term().compare(b.term()); {
	case order != 0:
		return order > 0
	case since != others:
		return since > others
	case took != otherTook:
		return took
	}
	return bytes.Compare(s.block.ID[:], other.block.ID[:]) < 0
}

// Accept verifies foreign blocks, oldest first. The first one must follow a block that is
// stored here; stored blocks are skipped. If the last block is Better than the head, the
// chain goes into the batch and becomes the head. Accept returns the state at the head.
// now is this machine's clock, ms since 1970. After an error, discard the batch.
//
// A worse chain is verified but not stored, or a replaced producer could fill the disk.
// If one producer made two chains in one term, enough of both is stored to prove it:
// Forks.
func (d *Directory) Accept(b object.Batch, chain []SealedBlock, now int64) (State, error) {
	head, err := d.Head()
	if err != nil {
		return State{}, err
	}
	var from Block
	for len(chain) > 0 {
		id := object.Sum(object.KindDirectoryBlock, chain[0].Data)
		known, err := d.Block(id)
		if errors.Is(err, object.ErrNotFound) {
			break
		} else if err != nil {
			return State{}, err
		}
		from, chain = known, chain[1:]
	}
	if len(chain) == 0 {
		// All blocks are stored already. Together with the present head they may prove a
		// fork that they did not prove when they arrived.
		if from.ID.IsZero() || from.Ledger != d.ledger {
			return head, nil
		}
		return head, d.notice(newWriter(b, from.Number), head, from, nil, nil)
	}
	first, err := DecodeBlock(chain[0].Data)
	if err != nil {
		return State{}, err
	}
	if from.ID.IsZero() || from.ID != first.Parent {
		if from, err = d.Block(first.Parent); errors.Is(err, object.ErrNotFound) {
			return State{}, fault.New(fault.BadSignature, "Fetch the whole directory.", "directory block %d follows block %s, which is not stored here, so the block cannot be checked", first.Number, first.Parent.Short())
		} else if err != nil {
			return State{}, err
		}
	}
	last, err := DecodeBlock(chain[len(chain)-1].Data)
	if err != nil {
		return State{}, err
	}
	if err := last.CheckClock(now); err != nil {
		return State{}, err
	}
	s, err := d.At(from.ID)
	if err != nil {
		return State{}, err
	}
	w := newWriter(b, last.Number)
	if from.ID == head.block.ID { // the chain is better and proves no fork, so its states need not wait in memory
		if s, err = s.Follow(each(chain), w.put); err != nil {
			return State{}, err
		}
		return s, d.advance(b, head.block.ID, s.block.ID)
	}
	var states []State
	if s, err = s.Follow(each(chain), func(next State, _ SealedBlock) error {
		states = append(states, next)
		return nil
	}); err != nil {
		return State{}, err
	}
	if err := d.notice(w, head, from, chain, states); err != nil {
		return State{}, err
	}
	if !s.Better(head) {
		return head, nil
	}
	for i, sealed := range chain {
		if err := w.put(states[i], sealed); err != nil {
			return State{}, err
		}
	}
	return s, d.advance(b, head.block.ID, s.block.ID)
}
