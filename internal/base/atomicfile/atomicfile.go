// Package atomicfile writes small files whole or not at all. After a kill, a full disk or a power cut, a file has its old bytes or
// its new ones. A kill can leave a temporary file beside it, which nothing reads.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/rogpeppe/go-internal/robustio"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Replace writes a file, or the target of a symbolic link, and waits for the disk. It creates no folder. Windows replaces
// no file that somebody reads, so Replace tries for two seconds there.
func Replace(path string, data []byte, mode fs.FileMode) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return write(path, data, mode, robustio.Rename)
}

// Read reads a file that somebody may replace meanwhile. Windows refuses to open it at that moment, so Read tries again there.
func Read(path string) ([]byte, error) { return robustio.ReadFile(path) }

// Create is like Replace, but fails with fs.ErrExist if the file exists.
func Create(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, linkOrRename)
}

// Move gives a finished file its name, and waits for the disk. It fails with fs.ErrExist if that name exists.
func Move(from, to string) error {
	if err := linkOrRename(from, to); err != nil {
		return err
	}
	if err := os.Remove(from); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return SyncFolder(filepath.Dir(to))
}

func linkOrRename(from, to string) error {
	err := os.Link(from, to)
	if _, missing := os.Lstat(to); err != nil && errors.Is(missing, fs.ErrNotExist) { // the file system has no hard links
		return os.Rename(from, to)
	}
	return err
}

func write(path string, data []byte, mode fs.FileMode, move func(from, to string) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".unfinished-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_ = f.Chmod(mode) // some file systems have no modes
	if _, err = f.Write(data); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = move(f.Name(), path)
	}
	if err == nil {
		err = SyncFolder(filepath.Dir(path))
	}
	return err
}

// SyncFolder makes the entries of a folder durable. Some systems cannot sync a folder, so only a failure of the disk is an error.
func SyncFolder(path string) error {
	folder, err := os.Open(path)
	if err == nil {
		err = errors.Join(folder.Sync(), folder.Close())
	}
	if errors.Is(err, syscall.EIO) || fault.DiskFull(err) {
		return err
	}
	return nil
}
