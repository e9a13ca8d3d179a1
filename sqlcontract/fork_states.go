package sqlcontract

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A tree gives its indexes to the queries of all other states: each gets forks of the tree's files, and the rows that differ. Nothing that is
// signed is computed in these forks. If one cannot be made, or would cost more than a scan, the query reads the state map.

// maxOtherStates is the number of states for which a tree keeps forks.
const maxOtherStates = 4

// forkDir is the folder of those forks, within that of the tree.
const forkDir = "forks"

// otherStates has the forks that a tree keeps for queries.
type otherStates struct {
	mu     sync.Mutex    // guards the following fields, and the root of each state
	kept   []*otherState // the least recently used first
	dir    string        // "" until it has been made
	closed bool
}

// otherState has the forks for one state, or for several that differ in few rows.
type otherState struct {
	root objectstore.Hash // the last one that was asked for

	mu     sync.Mutex                  // guards the following fields; locked before the tree's lock
	forks  map[string]*queryFork       // by contract; nil after close
	isFar  map[string]bool             // the contracts for which a query has found a scan cheaper; the next one gets its fork anyway
	failed map[string]objectstore.Hash // the last state for which the fork of a contract could not be made
}

// origin returns the tree whose files serve the tree's queries of other states, or nil.
func (t *Tree) origin() *Tree {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.originLocked()
}

func (t *Tree) originLocked() *Tree {
	switch {
	case t.makesForks:
		return t.from
	case t.dir == "" || t.unstored:
		return nil
	}
	return t
}

// stateForks implements [query.Forks] with the files of a tree. The engine may know more states than that of the tree.
type stateForks struct {
	origin *Tree
	engine *Engine
}

// CountRows implements [query.Forks]. For a state whose map would have to be computed, it counts the rows of the tree.
func (s stateForks) CountRows(root objectstore.Hash, prefix []byte) (uint64, error) {
	isAtHand, err := s.engine.hasState(root)
	if err != nil {
		return 0, err
	}
	if !isAtHand {
		root = s.origin.Root()
	}
	return prolly.Load(s.engine.nodes, root).CountRange(prefix, wire.KeyPrefixEnd(prefix))
}

// With implements [query.Forks].
func (s stateForks) With(ctx context.Context, root objectstore.Hash, fn func(query.Files) error) error {
	state := s.lock(root)
	defer state.mu.Unlock()
	return fn(func(c *Contract, m *query.Mentions) (*query.File, error) {
		goal := forkGoal{ctx: ctx, forks: s, root: root, mentions: m, atAnyCost: state.isFar[c.Name]}
		f := s.prepare(state, c, goal)
		if f == nil && state.isFar[c.Name] && !goal.atAnyCost {
			rows, err := s.CountRows(root, statetable.ContractPrefix(c.Name))
			if err != nil {
				return nil, err
			}
			if goal.atAnyCost = rows > statetable.MaxHashedRows; goal.atAnyCost { // a join would scan a table for each row of another
				f = s.prepare(state, c, goal)
			}
		}
		if f == nil {
			return nil, ctx.Err()
		}
		return &query.File{Path: f.db.path, Readers: &f.db.readers}, nil
	})
}

// snapshot returns a read-only database with all rows of a contract in a state, or nil if there is no fork for it. The plans and so the gas
// of its statements are those of a file that is built from the state. The caller closes it.
func (s stateForks) snapshot(c *Contract, root objectstore.Hash) (*database, error) {
	rows, err := s.CountRows(root, statetable.ContractPrefix(c.Name))
	if err != nil || rows <= query.FewRows {
		return nil, err
	}

	state := s.lock(root)
	defer state.mu.Unlock()
	f := s.prepare(state, c, forkGoal{ctx: context.Background(), forks: s, root: root, atAnyCost: true, sameVersion: true})
	if f == nil {
		return nil, nil
	}
	return openSnapshot(c, f.db.path)
}

// lock returns the locked forks for a state.
func (s stateForks) lock(root objectstore.Hash) *otherState {
	state, evicted := s.origin.others.take(root, s.nearestTo(root))
	if evicted != nil {
		evicted.close()
	}
	state.mu.Lock()
	return state
}

// nearestTo returns a state with forks that differs from root in a few rows at most, or else root. An error only means that a new fork is made.
func (s stateForks) nearestTo(root objectstore.Hash) objectstore.Hash {
	kept := s.origin.others.roots()
	isAtHand := func(root objectstore.Hash) bool {
		has, err := s.engine.hasState(root)
		return has && err == nil
	}
	if len(kept) == 0 || slices.Contains(kept, root) || !isAtHand(root) {
		return root
	}

	for _, other := range slices.Backward(kept) {
		if !isAtHand(other) {
			continue
		}
		if near, err := s.engine.Near(other, root); near && err == nil {
			return other
		}
	}
	return root
}

// prepare returns the fork of a contract that has reached a goal, or nil. The caller has locked the state. After any error the state map
// serves: it needs no cache and no room on the disk, shows erased rows as such, and meets any damage of the ledger itself.
func (s stateForks) prepare(state *otherState, c *Contract, goal forkGoal) *queryFork {
	if state.forks == nil || state.failed[c.Name] == goal.root || !fileCanServe(c, prolly.Load(s.engine.nodes, goal.root)) {
		return nil
	}

	f := state.forks[c.Name]
	if f != nil && f.db.contract.Code == c.Code {
		if goal.sameVersion && f.isAltered {
			return nil
		}
		if f.hasForgotten(goal.mentions) {
			goal.atAnyCost = true // the new fork omits nothing, so that queries of different columns do not keep replacing it
		} else if err := f.reach(goal); err == nil {
			return f
		}
	}
	state.drop(c.Name) // it may be further from the goal than a new one

	f, err := s.open(c, goal)
	switch {
	case err == nil:
		state.forks[c.Name] = f
	case errors.Is(err, errFar):
		state.isFar[c.Name] = true
	case goal.ctx.Err() == nil && !goal.sameVersion:
		state.failed[c.Name] = goal.root
	}
	return f
}

// open makes a new fork, and brings it to a goal.
func (s stateForks) open(c *Contract, goal forkGoal) (*queryFork, error) {
	hasFile, err := s.origin.canFork(c.Name)
	if err != nil {
		return nil, err
	} else if !hasFile && !goal.atAnyCost {
		return nil, errFar
	}

	dir, err := s.origin.others.folderIn(s.origin.dir)
	if err != nil {
		return nil, err
	}
	f, err := s.forkOrigin(c, dir, goal)
	if errors.Is(err, errOtherFile) || fault.Is(err, fault.NotDeployed) {
		f, err = s.build(c, dir, goal)
	}
	if err != nil {
		return nil, err
	}

	if err := f.reach(goal); err != nil {
		return nil, errors.Join(err, f.db.close())
	}
	return f, nil
}

// forkOrigin forks the origin's file of a contract. It fails with errOtherFile if that has a version from which the fork cannot be altered.
func (s stateForks) forkOrigin(c *Contract, dir string, goal forkGoal) (*queryFork, error) {
	has, path, release, err := s.origin.forkFile(c.Name, dir)
	if err != nil {
		return nil, err
	}
	defer release()

	isAlterable := !goal.sameVersion && c.Plain() == nil && has.Plain() == nil
	if has.Code != c.Code && !isAlterable {
		return nil, errOtherFile
	}
	return openQueryFork(has, c, path)
}

// build loads all rows of a contract for which the origin has no usable file.
func (s stateForks) build(c *Contract, dir string, goal forkGoal) (*queryFork, error) {
	if !goal.atAnyCost {
		return nil, errFar
	}

	path, release, err := forkEmpty(dir)
	if err != nil {
		return nil, err
	}
	defer release()
	db, err := openDatabase(c, path, sqlite.Options{WAL: true, NoPreupdate: true})
	if err != nil {
		return nil, err
	}

	err = db.load(prolly.Load(s.engine.nodes, goal.root))
	if err := errors.Join(err, db.close()); err != nil {
		return nil, err
	}
	return openQueryFork(c, c, path)
}

// roots returns the states that have forks, the least recently used first.
func (o *otherStates) roots() []objectstore.Hash {
	o.mu.Lock()
	defer o.mu.Unlock()
	var roots []objectstore.Hash
	for _, state := range o.kept {
		roots = append(roots, state.root)
	}
	return roots
}

// take gives the forks of the state near to the state root, or begins new ones. The caller closes those that make room for them.
func (o *otherStates) take(root, near objectstore.Hash) (state, evicted *otherState) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return &otherState{}, nil
	}

	if i := slices.IndexFunc(o.kept, func(s *otherState) bool { return s.root == near }); i >= 0 {
		state = o.kept[i]
		o.kept = slices.Delete(o.kept, i, i+1)
	} else {
		state = &otherState{forks: map[string]*queryFork{}, isFar: map[string]bool{}, failed: map[string]objectstore.Hash{}}
	}
	if len(o.kept) == maxOtherStates {
		evicted = o.kept[0]
		o.kept = slices.Delete(o.kept, 0, 1)
	}
	state.root, o.kept = root, append(o.kept, state)
	return state, evicted
}

// folderIn returns the folder of the forks. The first call deletes what a process has left there when it was killed.
func (o *otherStates) folderIn(treeDir string) (string, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.dir != "" {
		return o.dir, nil
	}

	dir := filepath.Join(treeDir, forkDir)
	_ = os.RemoveAll(dir) // on Windows, a query of an earlier tree may still have a file open
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	o.dir = dir
	return dir, nil
}

// close ends all forks. The caller must not hold the tree's lock.
func (o *otherStates) close() {
	o.mu.Lock()
	kept := o.kept
	o.kept, o.closed = nil, true
	o.mu.Unlock()

	for _, state := range kept {
		state.close()
	}
}

func (s *otherState) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name := range s.forks {
		s.drop(name)
	}
	s.forks = nil
}

// drop closes the fork of a contract, if there is one. Queries that are running keep their snapshots. The caller holds mu.
func (s *otherState) drop(name string) {
	if f := s.forks[name]; f != nil {
		_ = f.db.close() // nothing of it is needed again
		delete(s.forks, name)
	}
}
