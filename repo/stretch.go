package repo

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// stretch makes consecutive blocks on a branch. While earlier blocks are synced to disk, the next block
// runs on their unstored state. If a block cannot be stored, all later blocks fail, too. No reader sees
// a block, and no caller gets an answer, before the block is on the disk.
type stretch struct {
	r     *Repository
	l     *line
	disk  chan<- func() // to the goroutine that stores blocks
	d     *draft
	began time.Time
	in    []queued // entries of the block in the making

	mu     sync.Mutex    // guards the following fields, and is held while a block is sealed
	sealed *group        // blocks that wait for the disk; nil: none
	stored chan struct{} // closed when all sealed blocks are on the disk
	err    error         // why a block could not be stored
	runs   bool          // entries are running or about to run
	due    func()        // answers the callers of the last blocks, when the branch is free again
}

// group has blocks that are stored together, with one sync.
type group struct {
	batch  objectstore.Batch
	head   objectstore.Hash // head of the branch before the group
	last   branch.Block
	ids    []objectstore.Hash
	lists  [][]queued // the entries of each block
	erases bool
	broke  func() // marks the promises for these blocks as broken
}

// stretch makes blocks from list and from later entries, until the queue is empty or mostStretch has passed.
func (r *Repository) stretch(l *line, disk chan<- func(), list []queued) {
	s := &stretch{r: r, l: l, disk: disk, began: time.Now(), stored: make(chan struct{}), runs: true}
	close(s.stored)
	var err error
	if s.d, err = r.begin(list[0].by, list[0].at, ordinary); err != nil {
		l.answer(list, objectstore.Hash{}, err)
		return
	}
	s.d.below, s.d.together = s.wait, true
	defer func() {
		s.d.end(errors.Join(s.wait(), s.d.session.Rollback()))
		s.settle(false)
	}()
	for len(list) > 0 {
		full, ok := s.run(list)
		if !ok {
			return
		}
		// Add new entries to the block until the earlier blocks are stored, unless a caller wants a promise.
		if !full && len(s.in) < DefaultBlockSize && len(s.d.promised) == 0 {
			if list = l.more(s.stored); len(list) > 0 {
				continue
			}
		}
		if s.d.session.Len() == 0 { // no new block, but an answer may name an earlier block, so wait for the disk
			l.answer(s.in, objectstore.Hash{}, s.wait())
			return
		}
		if !s.seal() {
			return
		}
		// The working tree follows at once. It may be ahead of the store, because after a crash the files that were
		// open are made again.
		if err := s.d.session.Commit(); err != nil || time.Since(s.began) > mostStretch {
			return
		}
		if list = l.more(s.stored); len(list) > 0 {
			s.settle(true)
			if err := s.d.next(s.d.made, list[0].at); err != nil {
				l.back(list)
				return
			}
		}
	}
}

// run executes entries, and reports whether the block is full. If an entry meets an error of this
// machine, the stretch ends (ok is false), and the other entries return to the queue.
func (s *stretch) run(list []queued) (full, ok bool) {
	s.r.check(list)
	at := 0
	to, err := s.d.runAll(0, len(list), func(d *draft, i int) error {
		if list[i].failed() {
			return nil // an earlier entry of the same caller met an error
		}
		at = i
		return list[i].run(d, list[i].i)
	})
	if err == nil {
		s.l.back(list[to:])
		s.in = append(s.in, list[:to]...)
		return to < len(list) || s.d.late, true
	}
	if s.sure() {
		s.l.answer(list[at:at+1], objectstore.Hash{}, err)
		list = slices.Delete(slices.Clone(list), at, at+1)
	}
	s.l.back(append(s.in, list...))
	return false, false
}

// sure reports whether all blocks below are stored. Otherwise an error may come from a state that could
// not be read again.
func (s *stretch) sure() bool {
	select {
	case <-s.stored:
		return true
	default:
		return false
	}
}

// wait waits until all sealed blocks are on the disk.
func (s *stretch) wait() error {
	<-s.stored
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// seal makes the block, and has it stored with others that wait. ok is false if the stretch has to end.
func (s *stretch) seal() (ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		s.l.answer(s.in, objectstore.Hash{}, s.err)
		return false
	}
	sure, g := s.sure(), s.sealed
	if g == nil {
		g = &group{batch: s.r.ledger.Store().NewBatch(), head: s.d.head, broke: func() {}}
	}
	block, err := s.d.fill(g.batch, nil)
	if err == nil {
		g.erases = g.erases || s.r.changesErased(s.d.session)
		var broke func()
		if broke, err = s.d.promise(block); err == nil && len(s.d.promised) > 0 {
			g.broke = broke
		}
	}
	if err != nil {
		g.broke()
		s.sealed = nil
		if err = errors.Join(err, g.batch.Close()); sure {
			s.l.answer(s.in, objectstore.Hash{}, err)
			return false
		}
		s.l.back(s.in)
		for _, list := range slices.Backward(g.lists) {
			s.l.back(list)
		}
		return false
	}
	g.last, g.ids, g.lists = block, append(g.ids, block.ID), append(g.lists, s.in)
	s.l.each.Store(int64(time.Since(s.began)) / int64(len(s.in)))
	s.d.made, s.sealed, s.in, s.runs = block, g, nil, false
	if sure {
		done := make(chan struct{})
		s.stored = done
		s.disk <- func() { s.store(done) }
	}
	return true
}

// store writes groups of blocks to the disk until none waits.
func (s *stretch) store(done chan struct{}) {
	for {
		s.mu.Lock()
		g, err := s.sealed, s.err
		s.sealed = nil
		if g == nil {
			close(done)
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		if err == nil {
			err = s.commit(g)
		}
		if err != nil {
			g.broke()
			s.mu.Lock()
			s.err = err
			s.mu.Unlock()
		}
		tell := func() {
			for i, list := range g.lists {
				s.l.answer(list, g.ids[i], err)
			}
			_ = g.batch.Close() // it is stored, or refused
		}
		s.mu.Lock()
		if s.sealed == nil && !s.runs && s.l.waiting.Len() == 0 { // answer later, when the stretch has unlocked the branch
			s.due = tell
			close(done)
			s.mu.Unlock()
			return
		}
		s.mu.Unlock()
		tell()
	}
}

// settle sends the answers that store has postponed. runs tells whether the stretch continues.
func (s *stretch) settle(runs bool) {
	s.mu.Lock()
	due := s.due
	s.due, s.runs = nil, runs
	s.mu.Unlock()
	if due != nil {
		due()
	}
}

func (s *stretch) commit(g *group) error {
	err := branch.Advance(g.batch, s.d.record.ID, g.head, g.last.ID)
	if err == nil {
		err = g.batch.Commit()
	}
	if err != nil {
		return fmt.Errorf("storing block %s: %w", g.last.ID.Short(), err)
	}
	s.d.isStored(g.last, g.erases)
	return nil
}
