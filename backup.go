package aergo

import (
	"context"
	"errors"
	"io"
	"math"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Verify checks the whole history of all branches, as aergo verify --full does. It checks every signature and right, and runs every
// transaction again, so its time grows with the history. It fails with [ErrVerification] if anything is forged or damaged. It also fails
// if it cannot run a transaction again, as after an erasure, or if the contents of a file are missing.
func (db *DB) Verify(ctx context.Context) error {
	end, err := db.takeTurn(ctx)
	if err != nil {
		return err
	}
	defer end()

	_, err = db.repo.Verify(ctx, audit.Options{Full: true})
	return err
}

// Backup writes the history of all branches as a bundle, which [Restore] and aergo clone read. Other goroutines can go on writing.
// A bundle is not encrypted, and has no key, so back up your key separately.
//
// A bundle has only blocks. So if writes wait in a clone, Backup fails with [ErrConflict] and writes nothing. Call [DB.Sync] first.
// It also fails if the bundle would lack anything else: the contents of a file, old blocks, or a scratch or local-only branch.
func (db *DB) Backup(ctx context.Context, to io.Writer) error {
	end, err := db.beginWrite(ctx) // the key signs the heads of the branches
	if err != nil {
		return err
	}
	defer end()

	branches, err := db.Branches(ctx)
	if err != nil {
		return err
	}
	for _, name := range branches {
		if err := db.checkNothingWaits(name); err != nil {
			return err
		}
	}
	return db.repo.WriteBundle(ctx, to, db.Key(), repo.BundleOptions{})
}

// Restore makes a ledger in the folder dir from a bundle of [DB.Backup], and verifies it as [DB.Verify] does. The folder must not
// have a ledger yet.
//
// Clones may have newer blocks than the backup. So the restored ledger refuses writes until you call [DB.Resume].
func Restore(ctx context.Context, dir string, backup io.ReadSeeker) error {
	if dir == "" {
		return fault.New(fault.InvalidValue, "", "a restored ledger needs a folder")
	}
	source := repo.ReadBundle(borrowedFile{backup})
	defer source.Close()

	var anyLedger objectstore.Hash
	restored, err := completeClone(repo.Clone(ctx, dir, anyLedger, source, repo.FetchOptions{Execute: math.MaxInt}, repo.Options{}))
	if fault.Is(err, fault.AlreadyExists) {
		return fault.New(fault.AlreadyExists, "Restore into a new folder.", "%w", err)
	}
	if err != nil {
		return err
	}
	missing, err := restored.Node(nil).MissingFiles()
	if err == nil && missing > 0 {
		err = fault.New(fault.WouldBeIncomplete, "Restore another backup.", "the ledger in %s is restored, but the bundle lacks the contents of %d of its files", dir, missing)
	}
	return errors.Join(err, restored.Close())
}

// A borrowedFile stays open for its owner.
type borrowedFile struct{ io.ReadSeeker }

func (borrowedFile) Close() error { return nil }

// Resume lets a ledger take writes again after [Restore], or after its folder was put back from a backup. It declares that no clone has
// newer blocks, so first serve the ledger and let the clones call [DB.Sync], which gives those blocks back.
func (db *DB) Resume(ctx context.Context) error {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return err
	}
	defer end()

	if db.remote != nil { // with the office's key, it would begin a second history of main
		return fault.New(fault.StateConflict, "Call DB.Sync instead.", "a clone cannot declare that its remote has no newer blocks")
	}
	branches, err := db.Branches(ctx)
	if err != nil {
		return err
	}
	for _, name := range branches {
		if _, _, err := db.repo.RestoreHead(name); err != nil {
			return err
		}
	}
	return nil
}
