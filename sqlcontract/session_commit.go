package sqlcontract

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/changeset"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Commit makes the sealed state the tree's state. Call it after the store has written the block;
// until then Rollback is possible.
//
// If the process dies before the store's batch is written, SQLite rolls back and the files have the
// previous state. If it dies between the batch and Commit, the files also have the previous state,
// and the next use updates them with the rows that differ. So files are never ahead of the store. A
// lost or damaged file is rebuilt from the state.
func (s *Session) Commit() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended || s.sealed == nil {
		return errors.New("committing a block: the block is not sealed, or has ended")
	}
	s.endRerun()
	t, base, next := s.tree, s.base.Root(), s.sealed.state
	t.mu.Lock()
	defer t.mu.Unlock()
	rows := s.overlay.Rows()
	loads := len(rows) > bulkRows && !slices.ContainsFunc(rows, func(r *rowset.Change) bool { return r.Old != nil })
	bulk := len(rows) >= prolly.BulkEdits && gcpace.IsShort()
	for name, db := range s.touched {
		t.noteUse(db)
		old := t.open[name]
		if old != db && old != nil && old.conn == db.conn {
			old.retire()
			old = nil
		}
		if err := db.commit(next); err != nil {
			// Only the cache is lost.
			db.close()
			delete(t.open, name)
		} else if t.open[name] = db; loads || bulk {
			db.conn.ReleaseMemory()
		}
		if old != db && old != nil {
			old.discard()
		}
	}
	for name, db := range t.open {
		if s.touched[name] == nil && db.state.Root() == base {
			db.state = next // the block has not changed this contract
		}
	}
	t.state = next
	s.end()
	return nil
}

// Rollback abandons the block and restores the tree's state before Begin. After Commit it does
// nothing, so it can be deferred.
func (s *Session) Rollback() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rollback()
}

func (s *Session) rollback() error {
	if s.ended {
		return nil
	}
	s.endRerun()
	s.tree.mu.Lock()
	defer s.tree.mu.Unlock()
	s.undo()
	s.tree.state = s.base // Assume may have changed it
	s.end()
	return nil
}

// undo takes the changes of the block out of the databases. The caller holds the tree's lock.
func (s *Session) undo() {
	t := s.tree
	for _, db := range s.touched {
		if original, err := db.original(); err != nil {
			s.capture.mismatch = original.contract.Name
		}
	}
	for _, db := range s.began {
		if db.lent = false; db.conn == nil {
			continue
		}
		if t.open[db.contract.Name] != db {
			db.discard() // created by a deploy of this block
			continue
		}
		if s.capture.mismatch != "" {
			db.discard() // the next use rebuilds it
			delete(t.open, db.contract.Name)
			continue
		}
		if err := db.undo(); err != nil || s.broken != nil {
			db.close() // the next use opens and checks it again
			delete(t.open, db.contract.Name)
		}
	}
}

// Assume records a transaction with the receipt and the rows that its block has, without running it. So a verifier can
// run the transactions after one that needs something erased, also after Run has failed for that reason. End the session with
// Rollback. Use only a tree in memory that nobody else reads, because its databases take the unverified rows.
func (s *Session) Assume(tx VerifiedTransaction, receipt Receipt, rows []RowChange) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(s.broken, prolly.ErrErased) {
		s.broken = nil
	}
	if err := s.usable(); err != nil {
		return err
	}
	done, _, err := s.count(tx, receipt, rows)
	if err == nil {
		s.capture.reset()
		err = s.record(done)
	}
	if err != nil {
		return err
	}
	var edits []prolly.Edit
	listed := map[string]bool{}
	for _, done := range s.done[s.applied:] {
		for _, r := range done.rows {
			if key := string(r.Key); !listed[key] {
				listed[key], edits = true, append(edits, prolly.Edit{Key: r.Key, Value: s.overlay.Find(r.Key).New})
			}
		}
	}
	s.tree.mu.Lock()
	defer s.tree.mu.Unlock()
	state, err := s.tree.state.Apply(edits)
	if err != nil {
		return err
	}
	s.undo() // each database gets the rows of state when it is used next
	s.tree.state, s.applied, s.began = state, len(s.done), nil
	clear(s.touched)
	clear(s.contracts)
	return nil
}

// end frees the tree for the next session. The caller holds the tree's lock.
func (s *Session) end() {
	s.returnFiles()
	s.tree.session = nil
}

// returnFiles ends a session or a fork. The caller holds the tree's lock.
func (s *Session) returnFiles() {
	for _, db := range s.began {
		db.lent = false
		db.limitRows(maxLongRow)
	}
	s.ended = true
	s.memory.release()
	s.touched, s.began, s.contracts, s.overlay, s.base = nil, nil, nil, changeset.Overlay{}, nil
}

// settle ends a transaction on its contract's database.
func (s *Session) settle(db *database, keep bool) error {
	if db.conn.InTransaction() {
		return db.settle(keep)
	}
	return s.restore(db)
}

// restore writes the changes of the block's earlier transactions again. This is needed after SQLite
// has rolled back the whole block because a writing statement was interrupted when it ran out of
// gas.
func (s *Session) restore(db *database) error {
	into := db.capture
	db.capture, db.marked = nil, false
	if db == s.inherited {
		if err := db.forward(s.base); err != nil {
			return err
		}
	}
	if err := db.conn.Exec("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	if err := db.conn.ForceForeignKeys(false); err != nil {
		return err
	}
	if db.previous != nil { // the schema of this block is lost, too
		err := s.refill(db)
		db.capture = into
		return errors.Join(err, db.conn.ForceForeignKeys(true))
	}
	err := db.apply(s.eachReplacement)
	db.capture = into
	return errors.Join(err, db.conn.ForceForeignKeys(true))
}

// eachReplacement lists the block's changes of a table as deletions of all changed rows, followed by insertions. The database may lack the
// old values, and an upgrade in this block may have copied a row that has none.
func (s *Session) eachReplacement(l *statetable.Layout, fn func(key, old, new []byte) error) error {
	var inserted []*rowset.Change
	for _, r := range s.overlay.Rows() {
		if !bytes.HasPrefix(r.Key, l.Prefix) {
			continue
		}
		if r.New != nil {
			inserted = append(inserted, r)
		} else if !l.HasKey(r.Key) {
			continue // the database of a previous version, which a deploy of this block replaced
		}
		if err := fn(r.Key, r.Key, nil); err != nil {
			return err
		}
	}

	for _, r := range inserted {
		if err := fn(r.Key, nil, r.New); err != nil {
			return err
		}
	}
	return nil
}
