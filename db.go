package aergo

import (
	"context"
	"crypto"
	"errors"
	gosync "sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A DB is one branch of an open ledger, with the key that signs. [Open] returns the first one, and [DB.Branch] the others.
type DB struct {
	*shared
	branch  string
	isOwner bool // Open has returned it, so its Close closes the ledger
}

// shared is what the DBs of one Open have in common.
type shared struct {
	options Options
	repo    *repo.Repository // a view in which writes can wait for a sync
	turn    chan struct{}    // full while a merge, a sync or another operation of several steps runs

	remote   *sync.Client // nil if there is none
	noRemote error        // why remote is nil

	mu    gosync.Mutex // guards pools and named
	pools map[poolName]*pool
	named []string // the branches for which the program has asked, see Handler
}

// Close closes the ledger, with all of its branches and database/sql handles. Methods that wait return [ErrClosed]. A second Close
// does nothing, and neither does that of a DB from [DB.Branch].
func (db *DB) Close() error {
	if !db.isOwner {
		return nil
	}
	closed := db.repo.Close() // first, because it wakes the statements for which the pools would wait
	db.closeRemote()
	return errors.Join(closed, db.closePools(func(poolName) bool { return true }))
}

// ID returns the id of the ledger, which is the same in every clone. Whoever knows it can verify a clone or a proof.
func (db *DB) ID() string { return db.repo.Ledger().ID().String() }

// BranchName returns the name of the DB's branch.
func (db *DB) BranchName() string { return db.branch }

// Key returns the key that signs, or nil if the DB only reads.
func (db *DB) Key() crypto.Signer { return db.options.Key }

// Repository returns the ledger with all its operations, such as Rebase and Undo, and for package server. Its methods take a key
// and a branch. It is valid until the DB is closed.
func (db *DB) Repository() *repo.Repository { return db.repo }

// admit lets a method begin.
func (s *shared) admit(ctx context.Context) error {
	if err := s.repo.Node(nil).Failed(); errors.Is(err, ErrClosed) {
		return err
	}
	return ctx.Err()
}

// beginWrite lets a method begin that signs. It waits for the other such methods. The caller calls end.
func (s *shared) beginWrite(ctx context.Context) (end func(), err error) {
	end, err = s.takeTurn(ctx)
	if err != nil {
		return nil, err
	}
	if s.options.Key == nil {
		end()
		return nil, fault.New(fault.ReadOnlyQuery, "Set Options.Key.", "this DB can only read, because it has no key to sign with")
	}
	return end, nil
}

// takeTurn waits until no other operation of several steps runs. The caller calls end.
func (s *shared) takeTurn(ctx context.Context) (end func(), err error) {
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, s.admit(ctx)
	}

	end = func() { <-s.turn }
	if err := s.admit(ctx); err != nil {
		end()
		return nil, err
	}
	return end, nil
}
