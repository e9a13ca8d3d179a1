package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
)

// Restore makes the host of a backup in dir, which must be empty or missing. If it fails, it leaves dir so. A ledger that is missing or
// not valid does not make it fail, so check Ledger.Err in the report.
//
// The host is built in a folder inside dir, because dir may be a mount point. While that folder exists, no host starts in dir, and the
// next Restore starts over. Deleting it is the commit point.
func Restore(ctx context.Context, from io.Reader, dir string, verify Verifier) (Report, error) {
	isNew, err := checkEmpty(dir)
	if err != nil {
		return Report{}, err
	}
	staging := filepath.Join(dir, tenant.RestoringFolder)
	if err := os.MkdirAll(staging, 0o700); err != nil {
		return Report{}, fault.New(fault.FileAccess, "", "the folder of the host cannot be made: %w", err)
	}
	lock, err := vfs.Default.Lock(filepath.Join(staging, "LOCK"))
	if err != nil {
		return Report{}, fault.New(fault.LedgerLocked, "Wait for it, or choose another folder.", "another restore into %s seems to be running: %w", dir, err)
	}

	built := filepath.Join(staging, "host")
	report, err := build(ctx, from, built, verify)
	if err != nil {
		return Report{}, errors.Join(err, lock.Close(), discard(dir, isNew))
	}
	if err := moveUp(built, dir); err != nil { // staging stays, so that nobody serves a part of the host
		return Report{}, errors.Join(fault.MarkOS(err), lock.Close())
	}

	if err := lock.Close(); err != nil {
		return Report{}, fault.MarkOS(err)
	}
	if err := os.RemoveAll(staging); err != nil {
		return Report{}, fault.MarkOS(err)
	}
	return report, fault.MarkOS(atomicfile.SyncFolder(dir))
}

// checkEmpty fails if a folder has anything but an interrupted restore. isNew is true if it does not exist.
func checkEmpty(dir string) (isNew bool, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, fault.New(fault.FileAccess, "Name a new or empty folder.", "the host cannot be restored there: %w", err)
	}
	for _, e := range entries {
		if e.Name() != tenant.RestoringFolder && e.Name() != "lost+found" {
			return false, fault.New(fault.AlreadyExists, "Name a new or empty folder.", "%s is not empty, and a restore overwrites nothing", dir)
		}
	}
	return false, nil
}

// build makes a host in a new folder.
func build(ctx context.Context, from io.Reader, dir string, verify Verifier) (Report, error) {
	if err := os.RemoveAll(dir); err != nil {
		return Report{}, fault.MarkOS(err)
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return Report{}, fault.MarkOS(err)
	}
	report, err := (&unpacker{ctx: ctx, root: dir, verify: verify}).unpack(from)
	if err != nil {
		return Report{}, err
	}
	return report, fault.MarkOS(tenant.MarkFolder(dir))
}

// discard deletes what a failed restore has made.
func discard(dir string, isNew bool) error {
	if err := os.RemoveAll(filepath.Join(dir, tenant.RestoringFolder)); err != nil || !isNew {
		return err
	}
	return os.Remove(dir)
}

// moveUp moves all that is in one folder to another, and waits for the disk.
func moveUp(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return atomicfile.SyncFolder(to)
}
