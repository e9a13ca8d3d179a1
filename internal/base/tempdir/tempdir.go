// Package tempdir makes temporary files and folders that a killed process does not leave behind for good. They may hold ledger data in
// plain text, so use it in place of os.MkdirTemp and os.CreateTemp.
//
// Prefer [File], which the system deletes. A folder of [New] has a lock file beside it, which its process keeps locked. [Sweep] removes
// the folders whose locks are free:
//
//	$TMPDIR/aergo@UID/aergo-archive-123/      the folder
//	$TMPDIR/aergo@UID/aergo-archive-123.live  its lock file
//
// The user's folder aergo@UID exists only while it is needed, so a sweep usually costs one system call. If somebody else has taken that
// name, the folders are directly in TMPDIR.
package tempdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

const (
	namePrefix = "aergo-"
	lockSuffix = ".live"
)

// maxAttempts bounds how often New begins again because another process was cleaning up at the same moment.
const maxAttempts = 100

// errSwept means that another process has removed the user's folder or a new lock file before it was locked.
var errSwept = errors.New("it was removed at once")

// A Dir is a temporary folder that only the user can enter. Keep it until you call Remove, because it holds the lock.
type Dir struct {
	Path string
	lock *os.File // nil after Remove
}

// New makes an empty folder. purpose is a word that becomes part of its name.
func New(purpose string) (dir *Dir, err error) {
	_ = Sweep() // for Go programs that embed a ledger; a leftover that stays is no reason to refuse new work

	for range maxAttempts {
		dir, err = create(purpose)
		if !errors.Is(err, errSwept) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("making a temporary folder: %w", err)
	}
	return dir, nil
}

func create(purpose string) (*Dir, error) {
	err := os.Mkdir(userFolder(), 0o700)
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	parent, err := parentFolder()
	if err != nil {
		return nil, sweptIfMissing(err)
	}

	lock, err := os.CreateTemp(parent, namePrefix+purpose+"-*"+lockSuffix)
	if err != nil {
		return nil, sweptIfMissing(err)
	}
	dir := folderOf(lock)
	if !keepLock(lock) || !isInPlace(lock, parent) {
		return nil, errors.Join(errSwept, lock.Close())
	}

	if err := os.Mkdir(dir.Path, 0o700); err != nil {
		return nil, errors.Join(err, removeLock(lock))
	}
	return dir, nil
}

func sweptIfMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return errSwept
	}
	return err
}

// isInPlace reports whether a new lock file still has its name in the right folder. From then on that folder is not empty, so nobody
// removes it, and no other user can take its name.
func isInPlace(lock *os.File, parent string) bool {
	present, err := parentFolder()
	if err != nil || present != parent {
		return false
	}
	opened, err := lock.Stat()
	if err != nil {
		return false
	}
	named, err := os.Lstat(lock.Name())
	return err == nil && os.SameFile(opened, named)
}

func folderOf(lock *os.File) *Dir {
	return &Dir{Path: strings.TrimSuffix(lock.Name(), lockSuffix), lock: lock}
}

// Remove deletes the folder with its contents. After an error, a later Sweep tries again. It does nothing if the Dir is nil or removed.
func (d *Dir) Remove() error {
	if d == nil || d.lock == nil {
		return nil
	}
	lock := d.lock
	d.lock = nil

	if err := os.RemoveAll(d.Path); err != nil {
		return errors.Join(err, lock.Close())
	}
	if err := removeLock(lock); err != nil {
		return err
	}
	if parent := filepath.Dir(d.Path); parent == userFolder() {
		_ = os.Remove(parent) // fails while it has other folders
	}
	return nil
}

// Sweep removes the folders that this user's dead processes have left.
func Sweep() error {
	parent, err := parentFolder()
	if err != nil {
		return nil // New has made nothing that is still there
	}
	entries, err := os.ReadDir(parent)
	if err != nil {
		return nil // it was just removed, or it is a TMPDIR that cannot be listed
	}

	var failures []error
	for _, entry := range entries {
		if !isOwnLock(entry) {
			continue
		}
		if lock, free := takeLock(filepath.Join(parent, entry.Name())); free {
			failures = append(failures, folderOf(lock).Remove())
		}
	}
	return errors.Join(failures...)
}

func isOwnLock(entry fs.DirEntry) bool {
	if !strings.HasPrefix(entry.Name(), namePrefix) || !strings.HasSuffix(entry.Name(), lockSuffix) {
		return false
	}
	info, err := entry.Info()
	return err == nil && info.Mode().IsRegular() && isPrivate(info)
}

func userFolder() string { return filepath.Join(os.TempDir(), userFolderName()) }

// parentFolder returns the folder that has this user's temporary folders. It fails if nothing has the name of the user's folder.
func parentFolder() (string, error) {
	info, err := os.Lstat(userFolder())
	if err != nil {
		return "", err
	}
	if !info.IsDir() || !isPrivate(info) {
		return os.TempDir(), nil
	}
	return userFolder(), nil
}
