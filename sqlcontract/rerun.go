package sqlcontract

import (
	"errors"
	"fmt"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// A Rerun runs calls again on the rows that they found in their blocks, to learn their writes. It works on forks of a working tree, so its cost
// follows the rows in which the states differ. It checks no signature, and stores nothing. One goroutine may use it.
type Rerun struct {
	tree  *Tree
	block Block
}

// Rerun returns the session's Rerun, which ends with the session.
func (s *Session) Rerun() (*Rerun, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return nil, errors.New("running a call again: the session has ended")
	}
	if s.rerun != nil {
		return s.rerun, nil
	}

	origin := s.tree.forkOrigin()
	dir, err := origin.newForkFolder()
	if err != nil {
		return nil, fmt.Errorf("making the files to run a call again: %w", err)
	}
	tree, err := OpenTree(Options{Engine: origin.engine, Ledger: origin.ledger, Owner: origin.owner, Dir: dir})
	if err != nil {
		return nil, err
	}
	tree.unstored = true
	tree.setOrigin(origin)
	s.rerun = &Rerun{tree: tree}
	return s.rerun, nil
}

// forkOrigin returns the tree of whose files t has forks, or else t.
func (t *Tree) forkOrigin() *Tree {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.makesForks && t.from != nil {
		return t.from
	}
	return t
}

// newForkFolder makes a folder that ends with the tree at the latest. It returns "" for a tree in memory.
func (t *Tree) newForkFolder() (string, error) {
	if t.dir == "" {
		return "", nil
	}
	parent, err := t.others.folderIn(t.dir)
	if err != nil {
		return "", err
	}
	return os.MkdirTemp(parent, "")
}

// Begin goes to the beginning of a block, whose Parent must be set.
func (r *Rerun) Begin(b Block) {
	r.block = b
	r.tree.state = prolly.Load(r.tree.engine.nodes, b.Parent)
}

// Pass goes past a transaction of the block that has made these changes.
func (r *Rerun) Pass(changes []RowChange) error {
	edits := slicesx.Map(changes, func(c RowChange) prolly.Edit { return prolly.Edit{Key: c.Key, Value: c.New} })
	state, err := r.tree.state.Apply(edits)
	if err != nil {
		return err
	}
	r.tree.state = state
	return nil
}

// Run runs a call and undoes it. It returns all of its writes, or none if it fails or its arguments are erased.
func (r *Rerun) Run(t Transaction) ([]RowWrite, error) {
	header, args, err := t.Read()
	if err != nil || args == nil {
		return nil, err
	}
	return r.run(VerifiedTransaction{id: t.ID(), header: header, args: args, raw: t})
}

// Try is Run for a call that nobody has signed.
func (r *Rerun) Try(q Request) ([]RowWrite, error) {
	tx, err := (&Verifier{ledger: q.Ledger}).unsigned(q, nil)
	if err != nil {
		return nil, err
	}
	return r.run(tx)
}

// Row returns the present value of a row, or nil.
func (r *Rerun) Row(key []byte) ([]byte, error) {
	value, _, err := r.tree.state.Get(key)
	return value, err
}

func (r *Rerun) run(tx VerifiedTransaction) (writes []RowWrite, err error) {
	s, err := r.tree.Begin(r.block)
	if err != nil {
		return nil, err
	}
	s.LiftLimits()
	s.LogWrites()

	s.mu.Lock()
	defer s.mu.Unlock()
	_, _, err = s.execute(tx, func([]RowChange) string {
		writes = s.capture.log.writes
		return Decline
	})
	if NotAdmitted(err) {
		err = nil
	}
	s.broken = err
	return writes, errors.Join(err, s.rollback())
}

// endRerun deletes the files of the session's Rerun. They are a cache, whose remains the next process deletes.
func (s *Session) endRerun() {
	if s.rerun == nil {
		return
	}
	_ = s.rerun.tree.Close()
	_ = os.RemoveAll(s.rerun.tree.dir)
	s.rerun = nil
}
