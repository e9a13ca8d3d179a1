package bucket

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Folder is a bucket in a folder. The folder may be on a file server (NFS), which several machines use. It must exist.
type Folder string

// Create implements objectstore.Bucket. A link to a finished file appears at once or not at all, and only if the name
// is free.
func (f Folder) Create(_ context.Context, name string, data []byte) (err error) {
	path := f.path(name)
	if _, err := os.Stat(string(f)); err != nil { // a file server that is not mounted
		return err
	}
	if !strings.HasPrefix(name, checkPrefix) { // a check must leave any folder as it was
		if err := gitignore.Folder(string(f)); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return retry.Final.Mark(err)
	}
	made, err := os.CreateTemp(filepath.Dir(path), unfinished)
	if err != nil {
		return retry.Final.Mark(err)
	}
	defer func() { _ = os.Remove(made.Name()) }() // List ignores it
	_, err = made.Write(data)
	if err := errors.Join(err, made.Sync(), made.Close()); err != nil {
		return retry.Final.Mark(err)
	}
	if err := os.Link(made.Name(), path); errors.Is(err, fs.ErrExist) {
		return objectstore.ErrExists
	} else if err != nil {
		return err
	}
	return atomicfile.SyncFolder(filepath.Dir(path))
}

// unfinished is the name prefix of files that are being written.
const unfinished = ".new-"

func (f Folder) path(name string) string { return filepath.Join(string(f), filepath.FromSlash(name)) }

// Get implements objectstore.Bucket.
func (f Folder) Get(_ context.Context, name string) ([]byte, error) {
	return readObject(f, name, os.ReadFile)
}

// readObject calls read with the path of an object. It reports ErrNotFound only if the folder is there both before and after, because
// a file server that goes away or comes back meanwhile also has no such file.
func readObject[T any](f Folder, name string, read func(path string) (T, error)) (T, error) {
	var none T
	if _, err := os.Stat(string(f)); err != nil {
		return none, err
	}
	object, err := read(f.path(name))
	if !errors.Is(err, fs.ErrNotExist) {
		return object, err
	}
	if _, err := os.Stat(string(f)); err != nil {
		return none, err
	}
	return none, objectstore.ErrNotFound
}

// Part implements objectstore.Bucket.
func (f Folder) Part(_ context.Context, name string, offset, length int64) ([]byte, error) {
	file, err := readObject(f, name, os.Open)
	if err != nil {
		return nil, err
	}
	data := make([]byte, length)
	_, err = file.ReadAt(data, offset)
	return data, errors.Join(err, file.Close())
}

// List implements objectstore.Bucket.
func (f Folder) List(_ context.Context, prefix, after string) (names []string, err error) {
	if _, err := os.Stat(string(f)); err != nil {
		return nil, err
	}
	top := prefix[:strings.LastIndex(prefix, "/")+1]
	err = filepath.WalkDir(f.path(top), func(path string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) || err == nil && (e.IsDir() || strings.HasPrefix(e.Name(), unfinished) || e.Name() == gitignore.Name) {
			return nil
		}
		if err != nil {
			return err
		}
		name, err := filepath.Rel(string(f), path)
		if name = filepath.ToSlash(name); strings.HasPrefix(name, prefix) && name > after {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(string(f)); err != nil { // the walk takes a file server that has gone away for an empty one
		return nil, err
	}
	slices.Sort(names)
	return names, nil
}

// Delete implements objectstore.Bucket.
func (f Folder) Delete(_ context.Context, names ...string) error {
	var errs []error
	for _, name := range names {
		if err := os.Remove(f.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
