package states

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Restore computes the state with this root again, and returns an object of the state that Get did
// not find. It fails with objectstore.ErrNotFound if no block has the state.
func (s *Store) Restore(root, id objectstore.Hash) (objectstore.Kind, []byte, error) {
	defer s.alone(root)()
	if kind, data, err := s.Get(id); err == nil {
		return kind, data, nil // another reader was first
	}
	s.mu.RLock()
	told, known := s.told[root]
	if !known {
		told, known = s.toldBefore[root]
	}
	s.mu.RUnlock()
	var b branch.Block
	var o object
	var err error
	if known {
		b, err = s.history.Read(told)
	} else {
		b, err = s.history.WithState(s.db.ScanIndex, root)
	}
	if err == nil {
		o, err = s.replay(b, id)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("making state %s again: %w", root.Short(), err)
	}
	return o.kind, o.data, nil
}

// alone waits until no other goroutine computes this state, and locks the state until the caller
// calls done.
func (s *Store) alone(root objectstore.Hash) (done func()) {
	made := make(chan struct{})
	for {
		other, busy := opaque.MapOf(&s.again).LoadOrStore(root, made)
		if !busy {
			return func() {
				opaque.MapOf(&s.again).Delete(root)
				close(made)
			}
		}
		<-other.(chan struct{})
	}
}

// Making reports whether a goroutine is computing this state.
func (s *Store) Making(root objectstore.Hash) bool {
	_, busy := opaque.MapOf(&s.again).Load(root)
	return busy
}

// Ready computes the state of a block again if it is missing.
func (s *Store) Ready(b branch.Block) error {
	s.mu.RLock()
	ok, err := s.whole(b.State)
	s.mu.RUnlock()
	if ok || err != nil {
		return err
	}
	return s.Need(b)
}

// Need computes the state of a block again if it is missing. Use it if the index may lack the block
// of the state: a verifier must not trust derived data.
func (s *Store) Need(b branch.Block) error {
	if err := s.Complete(b); err != nil {
		return err
	}
	defer s.alone(b.State)()
	s.mu.Lock()
	if len(s.told) >= mostTold {
		s.told, s.toldBefore = map[objectstore.Hash]objectstore.Hash{}, s.told
	}
	s.told[b.State] = b.ID
	ok, err := s.whole(b.State)
	s.mu.Unlock()
	if ok || err != nil {
		return err
	}
	_, err = s.replay(b, b.State)
	return err
}

// replay computes the state of a block again and returns one of its objects. The caller has called alone.
//
// It starts from the nearest complete state. If the disk has lost a node of that state, too, it starts from earlier states.
func (s *Store) replay(b branch.Block, id objectstore.Hash) (object, error) {
	for blocks := 1; ; blocks *= 8 {
		from, line, first, err := s.lineTo(b, blocks)
		if err != nil {
			return object{}, err
		}
		nodes := present{Store: s.db, s: s}
		steps, err := s.apply(s.engine.Over(&nodes), from, line)
		if err != nil && nodes.lost && !first {
			continue
		}
		if err != nil {
			return object{}, err
		}
		var found object
		s.mu.Lock()
		s.long = s.long || len(line) >= longReplay // hold counts only the steps
		ok, err := s.whole(from)
		for _, step := range steps {
			if !ok || err != nil {
				break
			}
			var o object
			if o, err = s.hold(from, step, id); o.data != nil {
				found = o
			}
			from = step.State
		}
		s.mu.Unlock()
		if !ok && err == nil {
			continue // nodes that both states share were dropped meanwhile
		}
		s.trim()
		if err != nil || found.data != nil {
			return found, err
		}
		if first {
			return object{}, fmt.Errorf("it has no object %s: %w", id.Short(), objectstore.ErrNotFound)
		}
	}
}

// lineTo returns the blocks that lead from an earlier complete state to b, newest first. least is the minimum
// number of blocks, if the line is that long. first tells that there is no earlier state.
func (s *Store) lineTo(b branch.Block, least int) (from objectstore.Hash, line []objectstore.Hash, first bool, err error) {
	state := b.State
	shallow, err := s.history.Shallow(b.ID)
	for err == nil {
		if shallow { // its changes are not here
			return from, nil, false, cmp.Or(s.Complete(b), s.history.NotHere(b))
		}
		line = append(line, b.ID)
		if len(b.Parents) == 0 {
			return prolly.FormatOf(b.Engine).EmptyRoot(), line, true, nil
		}
		if b, err = s.history.Read(b.Parents[0]); err != nil {
			break
		}
		if shallow, err = s.history.Shallow(b.ID); err != nil || !shallow && (len(line) < least || b.State == state) {
			continue
		}
		if shallow {
			if err = s.Complete(b); err != nil {
				break
			}
		}
		s.mu.RLock()
		ok, err := s.whole(b.State)
		s.mu.RUnlock()
		if ok || err != nil {
			return b.State, line, shallow, err
		}
	}
	return from, nil, false, err
}

// present returns an object from memory or the store. It computes nothing.
type present struct {
	objectstore.Store
	s    *Store
	lost bool // a node could not be read
}

func (p *present) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	kind, data, err := p.s.Get(id)
	p.lost = p.lost || err != nil
	return kind, data, err
}

// A step is a state on the way of a replay.
type step struct {
	block objectstore.Hash
	*sqlcontract.Sealed
	weight int // what it adds to Store.open; 0 for a state that is held only to spare later replays its block
}

// apply applies the changes of the blocks in line, which lists the newest first, to a state. It returns
// the last state, and the states 1, 2, 4, 8, … blocks before it. A reader that walks the history
// backwards needs these next, and would otherwise replay the whole line for each block. It also returns the state after
// the last costly block, so that the replay to another of the later states begins there.
func (s *Store) apply(engine *sqlcontract.Engine, from objectstore.Hash, line []objectstore.Hash) (steps []step, err error) {
	made := &sqlcontract.Sealed{State: from}
	for i := len(line) - 1; i >= 0; i-- {
		b, err := s.history.Read(line[i])
		if err != nil {
			return nil, err
		}
		txs, receipts, changes, err := s.record(b)
		if err == nil {
			made, err = engine.RebuildList(made, b.Time, txs, receipts, changes)
		}
		if err == nil && made.State != b.State {
			err = fmt.Errorf("its changes lead to state %s, but the block names state %s", made.State.Short(), b.State.Short())
		}
		if err != nil {
			return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}

		weight := weightOf(made)
		isCostly := weight > mostAfterClose
		if isCostly {
			steps = slices.DeleteFunc(steps, func(earlier step) bool { return earlier.weight == 0 })
		}
		if i&(i-1) == 0 {
			steps = append(steps, step{b.ID, made, max(weight, 1)})
		} else if isCostly {
			steps = append(steps, step{b.ID, made, 0})
		}
	}
	return steps, nil
}

func (s *Store) record(b branch.Block) (txs []sqlcontract.Transaction, receipts []sqlcontract.Receipt, changes *objectstore.List, err error) {
	leaves, err := branch.ReadList(s.db, objectstore.KindTransactionList, b.Transactions)
	if err != nil {
		return nil, nil, nil, err
	}
	answers, err := branch.ReadList(s.db, objectstore.KindReceiptList, b.Receipts)
	if err != nil {
		return nil, nil, nil, err
	}
	txs, receipts = make([]sqlcontract.Transaction, len(leaves)), make([]sqlcontract.Receipt, len(answers))
	for i, l := range leaves {
		if txs[i], err = sqlcontract.FromLeaf(l); err != nil {
			return nil, nil, nil, err
		}
	}
	for i, l := range answers {
		if receipts[i], err = sqlcontract.DecodeReceipt(l); err != nil {
			return nil, nil, nil, err
		}
	}
	changes, err = branch.OpenList(s.db, objectstore.KindChangeList, b.Changes)
	return txs, receipts, changes, err
}
