package atomicfile

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/memo"
)

const (
	// lease is how long a Cache trusts what it has seen of a file.
	lease = time.Millisecond
	// timeGrain is the coarsest resolution of the times of files, that of FAT.
	timeGrain = 2 * time.Second
)

// A Cache parses the files of one name, and reads each again only when it has changed. When Replace returns, the Caches of all processes see
// the change. They see other writes after a millisecond. A Cache is safe for concurrent use.
type Cache[T any] struct {
	Name  string // relative to a folder
	Parse func(data []byte) (T, error)

	files memo.Map[string, parsed[T]] // by folder
}

type parsed[T any] struct {
	path  string
	data  []byte // nil if there is no file
	value T
	seen  time.Time // before the file system was asked
	// info is nil if the file was so young when it was read that another write could get the same time.
	info fs.FileInfo
}

// Load returns the parsed file in a folder, or the zero value if there is none. Callers share the value, so none may change it.
func (c *Cache[T]) Load(dir string) (none T, _ error) {
	last, known := c.files.Get(dir)
	if !known {
		last.path = filepath.Join(dir, c.Name)
	} else if time.Since(last.seen).Abs() < lease {
		return last.value, nil
	}
	now := parsed[T]{path: last.path, seen: time.Now()}
	info, err := Identify(last.path)
	if err == nil && isSame(last.info, info) || known && last.data == nil && os.IsNotExist(err) {
		last.seen = now.seen
		c.files.Put(dir, last)
		return last.value, nil
	}
	if err == nil && time.Since(info.ModTime()) > timeGrain {
		now.info = info
	}
	switch now.data, err = Read(now.path); {
	case os.IsNotExist(err):
		now.info, err = nil, nil
	case err != nil:
	case last.data != nil && bytes.Equal(last.data, now.data):
		now.value = last.value
	default:
		now.value, err = c.Parse(now.data)
	}
	if err != nil {
		return none, err
	}
	c.files.Put(dir, now)
	return now.value, nil
}

// Replace writes the file in a folder, and waits until every lease on the old one has ended.
func (c *Cache[T]) Replace(dir string, data []byte, mode fs.FileMode) error {
	err := Replace(filepath.Join(dir, c.Name), data, mode)
	for written := time.Now(); time.Since(written) < lease; { // by the clock of Load, which may be coarser than that of Sleep
		time.Sleep(lease)
	}
	return err
}

// Identify is os.Stat for a result that os.SameFile compares later. On Windows, os.Stat leaves the identity of the file to the first comparison,
// which would then find the file that has replaced it.
func Identify(path string) (fs.FileInfo, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	os.SameFile(info, info) // reads the identity now
	return info, nil
}

func isSame(was, is fs.FileInfo) bool {
	return was != nil && was.ModTime().Equal(is.ModTime()) && was.Size() == is.Size() && was.Mode() == is.Mode() && os.SameFile(was, is)
}
