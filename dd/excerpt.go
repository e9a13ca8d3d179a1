package dd

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Excerpt is the directory's part of a short proof: who signs the directory at one block, and the records that some checks
// read there. It trusts the directory's producers, present and former, to have applied the operations correctly.
//
// The prover gets one from [Directory.Excerpt], runs the checks on its states, and calls Encode. The verifier calls
// [OpenExcerpt], runs the same checks, and calls CheckUsed. The states know no names and no lists, and cannot be changed.
// Reading what the prover has not read is an error, but Includes is then false. An Excerpt is safe for concurrent use.
type Excerpt struct {
	file    excerptFile
	genesis Genesis
	states  []State    // after block 0, and after each of file.Steps
	from    *Directory // nil for the verifier
	paths   *prolly.Multiproof

	mu   sync.Mutex                   // guards read
	read map[object.Hash]earlierBlock // those that the checks have needed
}

// excerptFile is an Excerpt as sent. See docs/formats/excerpt.md.
type excerptFile struct {
	Version uint64               `cbor:"1,keyasint"` // 1
	Genesis []byte               `cbor:"2,keyasint"`
	Seal    []byte               `cbor:"3,keyasint"` // of block 0
	Steps   []step               `cbor:"4,keyasint,omitempty"`
	Earlier []earlierBlock       `cbor:"5,keyasint,omitempty"` // by id
	Nodes   []prolly.PartialNode `cbor:"6,keyasint,omitempty"`
}

// earlierBlock tells the verifier where to find a block in the index.
type earlierBlock struct {
	_      struct{} `cbor:",toarray"`
	ID     object.Hash
	Number uint64
	Data   []byte // the block itself, if it has no index and its state is read
}

func (e earlierBlock) compare(other earlierBlock) int { return bytes.Compare(e.ID[:], other.ID[:]) }

// HasExcerpts reports whether an Excerpt can end with the state's block: block 0, and the blocks of engine 2.
func (s State) HasExcerpts() bool { return s.block.Number == 0 || !s.block.index().IsZero() }

// Excerpt begins an excerpt that ends with a block. See State.HasExcerpts.
func (d *Directory) Excerpt(block object.Hash) (*Excerpt, error) {
	last, err := d.read(block)
	if err != nil {
		return nil, err
	}
	if !last.HasExcerpts() {
		return nil, fmt.Errorf("directory block %d was made by the rules of engine 1, which have no short proofs", last.block.Number)
	}
	x := &Excerpt{file: excerptFile{Version: 1}, from: d, paths: prolly.Record(d.cache)}
	if x.file.Genesis, err = genesisBytes(d.store, d.ledger); err != nil {
		return nil, err
	}
	if x.file.Seal, x.file.Steps, err = d.stepsTo(last); err != nil {
		return nil, err
	}
	return x, x.verify()
}

// OpenExcerpt verifies foreign bytes, from the genesis in them. The caller compares the ledger id of State with a trusted one.
func OpenExcerpt(data []byte) (*Excerpt, error) {
	x := &Excerpt{}
	err := wire.UnmarshalVersion1(data, &x.file, MaxExcerpt)
	if err == nil && (x.file.Version != 1 || !slices.IsSortedFunc(x.file.Earlier, earlierBlock.compare)) {
		err = errors.New("it has a wrong form")
	}
	if err == nil {
		x.paths, err = prolly.Replay(x.file.Nodes)
	}
	if err == nil {
		err = x.verify()
	}
	if err != nil {
		return nil, fmt.Errorf("excerpt of the directory: %w", err)
	}
	return x, nil
}

// verify follows the steps from the genesis.
func (x *Excerpt) verify() error {
	g, ledger, err := DecodeGenesis(x.file.Genesis)
	if err != nil {
		return err
	}
	s, _, err := begin(g, ledger, nothing{})
	if err == nil {
		err = s.checkFirstSeal(x.file.Seal)
	}
	if err != nil {
		return err
	}
	x.genesis, x.states, x.read = g, []State{s}, map[object.Hash]earlierBlock{}
	for _, next := range x.file.Steps {
		if s, err = x.follow(s, next); err != nil {
			return err
		}
		x.states = append(x.states, s)
	}
	if !s.HasExcerpts() {
		return errors.New("its last block has no index")
	}
	return nil
}

// Encode returns the prover's excerpt, with the records that were read so far.
func (x *Excerpt) Encode() ([]byte, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f := x.file
	if x.from != nil {
		f.Earlier, f.Nodes = slices.SortedFunc(maps.Values(x.read), earlierBlock.compare), x.paths.Nodes()
	}
	data, err := wire.Marshal(f)
	if err == nil && len(data) > MaxExcerpt {
		return nil, fmt.Errorf("the excerpt of the directory has %d bytes, at most %d are allowed", len(data), MaxExcerpt)
	}
	return data, err
}

// CheckUsed refuses the verifier's excerpt if it has a part that was not read so far.
func (x *Excerpt) CheckUsed() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	unread := func(e earlierBlock) bool { return len(x.read[e.ID].Data) != len(e.Data) }
	if x.from == nil && (len(x.read) != len(x.file.Earlier) || slices.ContainsFunc(x.file.Earlier, unread) || !x.paths.AllRead()) {
		return errors.New("the excerpt of the directory has parts that are not needed")
	}
	return nil
}

// Genesis returns the ledger's genesis.
func (x *Excerpt) Genesis() Genesis { return x.genesis }

// State returns the state after the excerpt's last block.
func (x *Excerpt) State() State { return x.states[len(x.states)-1] }

// At returns the state after the last block or an earlier one. For a block of engine 1, the excerpt then reveals that
// block's operations, and the keys of some other records.
func (x *Excerpt) At(block object.Hash) (State, error) {
	if i := slices.IndexFunc(x.states, func(s State) bool { return s.block.ID == block }); i >= 0 {
		return x.states[i], nil
	}
	c, err := x.checkpointOf(block)
	if err != nil {
		return State{}, err
	}
	if !c.Index.IsZero() {
		return x.stateOf(step{Checkpoint: c})
	}
	e, err := x.earlier(block)
	if err != nil {
		return State{}, err
	}
	if object.Sum(object.KindDirectoryBlock, e.Data) != block {
		return State{}, fmt.Errorf("directory block %d: %w", c.Number, prolly.ErrNotProven)
	}
	x.markRead(e)
	return x.stateOf(step{Block: e.Data})
}

// KeysAt returns a state in which an account signs as it did at a block. That is the last state, which needs no further
// paths, if the account has not been revoked or changed its keys since.
func (x *Excerpt) KeysAt(block object.Hash, a object.Account) (State, error) {
	s := x.State()
	c, err := x.checkpointOf(block)
	if err != nil {
		return State{}, err
	}
	keys, _, err := s.Keys(a)
	if err != nil {
		return State{}, err
	}
	_, revoked, err := s.Revoked(a, nil)
	if err != nil || !revoked && keys.Since <= c.Number {
		return s, err
	}
	return x.At(block)
}

// checkpointOf returns the checkpoint of the last block or an earlier one.
func (x *Excerpt) checkpointOf(block object.Hash) (checkpoint, error) {
	number, ok, err := x.State().numberOf(block)
	if err == nil && !ok {
		err = fmt.Errorf("directory block %s is not part of the directory", block.Short())
	}
	if err != nil {
		return checkpoint{}, err
	}
	return x.State().checkpointAt(number)
}

// numberIn is State.numberOf for a state that reads the index.
func (x *Excerpt) numberIn(s State, block object.Hash) (uint64, bool, error) {
	e, err := x.earlier(block)
	if err != nil || e.ID.IsZero() {
		return 0, false, err
	}
	if x.from != nil { // the verifier will not look for a block of another chain, so the search must leave no path
		whole, err := x.from.read(s.block.ID)
		if err != nil {
			return 0, false, err
		}
		if ok, err := whole.Includes(block); err != nil || !ok {
			return 0, false, err
		}
	}
	if e.Number > s.block.Number {
		return 0, false, nil
	}
	if c, err := s.checkpointAt(e.Number); err != nil || c.Block != block {
		return 0, false, err
	}
	x.markRead(earlierBlock{ID: block, Number: e.Number})
	return e.Number, true, nil
}

// earlier returns what the prover claims about a block, or zero.
func (x *Excerpt) earlier(block object.Hash) (earlierBlock, error) {
	if x.from == nil {
		if i, ok := slices.BinarySearchFunc(x.file.Earlier, earlierBlock{ID: block}, earlierBlock.compare); ok {
			return x.file.Earlier[i], nil
		}
		return earlierBlock{}, nil
	}
	data, err := readObject(x.from.store, block, object.KindDirectoryBlock)
	if errors.Is(err, object.ErrNotFound) {
		return earlierBlock{}, nil
	} else if err != nil {
		return earlierBlock{}, err
	}
	b, err := DecodeBlock(data)
	return earlierBlock{ID: block, Number: b.Number, Data: data}, err
}

func (x *Excerpt) markRead(e earlierBlock) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.read[e.ID].Data == nil {
		x.read[e.ID] = e
	}
}

// stateOf returns the state that a step claims.
func (x *Excerpt) stateOf(claimed step) (State, error) {
	b, err := claimed.block(x.states[0].Ledger())
	if err != nil {
		return State{}, err
	}
	if x.from != nil {
		x.from.old.ask(b)
	}
	return State{block: b, excerpt: x}.withLedger()
}
