package migrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
)

// A workspace is the folder beside the destination in which the new ledger is built. The next migration to the same destination
// clears what a killed one has left there.
type workspace struct {
	from, to, dir string
	lock          io.Closer
}

func newWorkspace(from, to string) (*workspace, error) {
	to, err := filepath.Abs(to)
	if err != nil {
		return nil, err
	}
	if err := checkFolders(from, to); err != nil {
		return nil, fault.MarkOS(err)
	}
	w := &workspace{from: from, to: to, dir: filepath.Join(filepath.Dir(to), "."+filepath.Base(to)+".migrating")}
	if err := gitignore.MakeFolder(w.dir); err != nil {
		return nil, fault.MarkOS(err)
	}
	if w.lock, err = vfs.Default.Lock(filepath.Join(w.dir, "lock")); err != nil {
		return nil, fault.New(fault.LedgerLocked, "Wait for the other migration to this folder.", "%s cannot be locked: %w", w.dir, err)
	}
	return w, nil
}

func checkFolders(from, to string) error {
	if _, err := os.Stat(storeIn(from)); errors.Is(err, fs.ErrNotExist) {
		return fault.New(fault.NoLedger, "Name the folder that contains .aergo.", "there is no ledger in %s", from)
	}
	old, err := os.Stat(from)
	if err != nil {
		return err
	}
	for at := to; at != filepath.Dir(at); at = filepath.Dir(at) {
		if info, err := os.Stat(at); err == nil && os.SameFile(info, old) {
			return fault.New(fault.InvalidArgument, "Name a new folder beside it.", "the new ledger cannot be in the old folder %s, which must stay unchanged", from)
		}
	}
	if entries, err := os.ReadDir(to); len(entries) > 0 {
		return fault.New(fault.AlreadyExists, "Name a new folder.", "%s is not empty", to)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (w *workspace) ledger() string { return filepath.Join(w.dir, "ledger") }

// archive is the copy of the old store that stays in the new ledger's folder. The old program can open .aergo/format0 as a ledger.
func (w *workspace) archive() string { return storeIn(filepath.Join(w.ledger(), ".aergo", "format0")) }

// copyStore fills the archive. Locking the old store would write to its folder, so a writer is detected by its effect instead.
func (w *workspace) copyStore(ctx context.Context) error {
	before, err := listFiles(storeIn(w.from))
	if err != nil {
		return fault.MarkOS(err)
	}
	if err := os.RemoveAll(w.ledger()); err != nil {
		return fault.MarkOS(err)
	}
	if err := os.Mkdir(w.ledger(), 0o777); err != nil {
		return fault.MarkOS(err)
	}
	if err := os.MkdirAll(w.archive(), 0o700); err != nil {
		return fault.MarkOS(err)
	}
	for _, f := range before {
		if err := ctx.Err(); err != nil {
			return err
		}
		err = vfs.Copy(vfs.Default, filepath.Join(storeIn(w.from), f.name), filepath.Join(w.archive(), f.name))
		if err != nil {
			break
		}
	}
	if after, err := listFiles(storeIn(w.from)); err == nil && !slices.Equal(before, after) {
		return fault.New(fault.LedgerLocked, "Stop the program that uses it, and try again.", "the ledger in %s changed while it was read", w.from)
	}
	for at := w.archive(); at != w.dir && err == nil; at = filepath.Dir(at) {
		err = atomicfile.SyncFolder(at)
	}
	return fault.MarkOS(err)
}

type file struct {
	name           string
	size, modified int64
}

func listFiles(dir string) (list []file, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		if !info.Mode().IsRegular() {
			return nil, damaged("%s is not a regular file", filepath.Join(dir, e.Name()))
		}
		list = append(list, file{e.Name(), info.Size(), info.ModTime().UnixNano()})
	}
	return list, err
}

// commit gives the new ledger its name. An existing folder stays, because it may be a link or somebody's working directory.
func (w *workspace) commit() error {
	from, to := w.ledger(), w.to
	if _, err := os.Stat(to); err == nil {
		from, to = filepath.Join(from, ".aergo"), filepath.Join(to, ".aergo")
	}
	if err := os.Rename(from, to); err != nil {
		return fault.MarkOS(fmt.Errorf("nothing was migrated: %w", err))
	}
	return fault.MarkOS(atomicfile.SyncFolder(filepath.Dir(to)))
}

func (w *workspace) close() error {
	return errors.Join(os.RemoveAll(w.ledger()), w.lock.Close(), os.RemoveAll(w.dir))
}
