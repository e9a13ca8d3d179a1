package gitstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/go-git/go-billy/v5/osfs"
	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/cache"
	"github.com/go-git/go-git/v5/storage/filesystem"
	"github.com/go-git/go-git/v5/storage/filesystem/dotgit"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// gitDirs returns the folder with the HEAD of a repository or work tree, and the one with its objects. It does not read the
// configuration, because go-git refuses extensions that mean nothing to a reader, such as that of a sparse checkout.
func gitDirs(dir string) (own, common string, err error) {
	own, err = follow(dir, ".git", "gitdir: ")
	if err != nil {
		return "", "", err
	}
	common, err = follow(own, "commondir", "")
	if err != nil {
		return "", "", err
	}
	for _, path := range []string{filepath.Join(own, "HEAD"), filepath.Join(common, "objects")} {
		if _, err := os.Stat(path); err != nil {
			return "", "", err
		}
	}
	return own, common, nil
}

// follow returns the folder that an entry of dir is, or that it names after a prefix. Without the entry, it returns dir.
func follow(dir, entry, prefix string) (string, error) {
	path := filepath.Join(dir, entry)
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return dir, nil
	}
	if err != nil || info.IsDir() {
		return path, err
	}
	const maxLink = 4 << 10
	if !info.Mode().IsRegular() || info.Size() > maxLink {
		return "", fmt.Errorf("%s names no folder", path)
	}

	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	target := strings.TrimSpace(strings.TrimPrefix(string(text), prefix))
	if filepath.IsAbs(target) {
		return target, nil
	}
	return filepath.Join(dir, target), nil
}

// IsRepository reports whether a folder is a Git repository or one of its work trees.
func IsRepository(dir string) bool {
	_, _, err := gitDirs(dir)
	return err == nil
}

// OpenStorage opens the objects and refs of a Git repository on this machine. It loads an object above a size only when that is read.
func OpenStorage(dir string, largeObject int64) (*filesystem.Storage, error) {
	own, common, err := gitDirs(dir)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "Name the folder of a clone that git clone has made.", "%s is not a git repository: %w", dir, err)
	}
	files := osfs.New(own)
	if common != own {
		files = dotgit.NewRepositoryFilesystem(files, osfs.New(common))
	}
	options := filesystem.Options{LargeObjectThreshold: largeObject, AlternatesFS: osfs.New("/")}
	return filesystem.NewStorageWithOptions(files, cache.NewObjectLRUDefault(), options), nil
}

// HasStore reports whether a Git repository on this machine has the ref of a Store.
func HasStore(dir string) (bool, error) {
	id, err := readRef(dir, Ref)
	return !id.IsZero(), err
}

// readRef returns the target of a ref in a repository on this machine, or zero.
func readRef(dir, name string) (plumbing.Hash, error) {
	storage, err := OpenStorage(dir, maxObject)
	if err != nil {
		return plumbing.ZeroHash, err
	}
	ref, err := storage.Reference(plumbing.ReferenceName(name))
	if errors.Is(err, plumbing.ErrReferenceNotFound) {
		return plumbing.ZeroHash, nil
	}
	if err != nil {
		return plumbing.ZeroHash, fault.MarkOS(err)
	}
	return ref.Hash(), nil
}

// moveRef changes a ref of a repository on this machine. It takes the lock file that Git takes.
func moveRef(dir string, u Update) error {
	path := filepath.Join(dir, filepath.FromSlash(u.Ref))
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return fault.MarkOS(err)
	}
	lock, err := os.OpenFile(path+".lock", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if errors.Is(err, fs.ErrExist) {
		return fault.New(fault.LedgerLocked, "Try again. If no other program uses the repository, delete that file.", "%s.lock exists, so another push is running", path)
	}
	if err != nil {
		return fault.MarkOS(err)
	}

	err = errors.Join(fillLock(lock, dir, u), lock.Close())
	if err == nil {
		err = os.Rename(lock.Name(), path)
	}
	if err != nil {
		return fault.MarkOS(errors.Join(err, os.Remove(lock.Name())))
	}
	return fault.MarkOS(atomicfile.SyncFolder(filepath.Dir(path)))
}

// fillLock writes the new target of a locked ref, if it still has the old one.
func fillLock(lock *os.File, dir string, u Update) error {
	now, err := readRef(dir, u.Ref)
	if err != nil {
		return err
	}
	if now != u.Old {
		return fmt.Errorf("%s has moved meanwhile", u.Ref)
	}
	if _, err := fmt.Fprintln(lock, u.New); err != nil {
		return err
	}
	return lock.Sync()
}

// inPlace is the transport of a folder that is read and written without a cache. Its hooks do not run.
type inPlace struct{ dir string }

func (inPlace) fetch(context.Context) error { return nil }

func (inPlace) refs(context.Context) (map[string]plumbing.Hash, error) {
	return nil, errNeedsGit
}

func (t inPlace) push(_ context.Context, updates []Update) error {
	if len(updates) != 1 {
		return errNeedsGit
	}
	return moveRef(t.dir, updates[0])
}

var errNeedsGit = fault.New(fault.Unreachable, "Install Git, or use aergo git export.", "pushing commits to a folder needs the program git")
