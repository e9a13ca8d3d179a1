package sqlite

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// A fork is a database that begins as a snapshot of another one, its origin, and shares the pages that neither has changed since. So making
// it costs the same for any size. Connections use its path like that of any database with a write-ahead log. The file at that path stays empty,
// and serves only for locks: see fork_vfs.go.
//
// Only this process can read a fork. It ends with its last connection, and then deletes its files.
type fork struct {
	path     string
	origin   *origin
	pageSize int64
	born     uint64 // the checkpoints of its origin before it was made
	users    int    // its open files, and its maker until that releases it; guarded by forks.mu

	mu       sync.Mutex // guards the following fields; locked after origin.mu
	snapshot *snapshot  // nil when it shares nothing any more
	shared   int64      // the number of pages that the snapshot can give
	size     int64      // bytes
	slots    map[int64]int64
	used     int64    // slots in own
	own      *os.File // has the pages in slots, which count from zero; nil until there is one
	broken   error    // it has lost pages, so it cannot be read
}

// forks has the open forks by the last part of their paths, which is all that SQLite leaves unchanged.
var forks = struct {
	mu     sync.Mutex
	byName map[string]*fork
}{byName: map[string]*fork{}}

// ownSuffix follows the path of a fork in that of its own pages.
const ownSuffix = "-pages"

// Fork makes a fork of the committed state of the database, in a folder. Open its path, and then call release. The connection must have
// called CheckpointAfter. Unlike other methods, Fork may be called while another goroutine uses the connection.
func (c *Conn) Fork(dir string) (path string, release func(), err error) {
	if c.origin == nil {
		return "", nil, misuse("only a database that has called CheckpointAfter can be forked")
	}

	name := "fork-" + rand.Text()
	f := &fork{path: filepath.Join(dir, name), origin: c.origin, users: 1, slots: map[int64]int64{}}
	if err := c.origin.add(f); err != nil {
		return "", nil, fmt.Errorf("forking %s: %w", c.origin.path, err)
	}

	forks.mu.Lock()
	defer forks.mu.Unlock()
	forks.byName[name] = f
	return f.path, f.release, nil
}

// IsFork reports whether the main database is a fork.
func (c *Conn) IsFork() bool { return c.fork != nil }

// IsOldFork reports whether the main database is a fork whose origin has been closed or has made a checkpoint. A new fork then shares more.
func (c *Conn) IsOldFork() bool {
	return c.fork != nil && c.fork.origin.checkpoints.Load() != c.fork.born
}

// findFork returns the open fork with a path, or nil.
func findFork(path string) *fork {
	forks.mu.Lock()
	defer forks.mu.Unlock()
	return forks.byName[filepath.Base(path)]
}

// useFork is findFork for a caller that will release the fork.
func useFork(path string) *fork {
	forks.mu.Lock()
	defer forks.mu.Unlock()
	f := forks.byName[filepath.Base(path)]
	if f != nil {
		f.users++
	}
	return f
}

// release ends one use of the fork. After the last one, nobody can find it or needs its data, so failures to clean up are harmless.
func (f *fork) release() {
	forks.mu.Lock()
	f.users--
	isLast := f.users == 0
	if isLast {
		delete(forks.byName, filepath.Base(f.path))
	}
	forks.mu.Unlock()
	if !isLast {
		return
	}

	f.origin.remove(f)
	if f.own != nil {
		_ = f.own.Close()
	}
	for _, suffix := range []string{"", ownSuffix, "-wal", "-shm"} {
		_ = os.Remove(f.path + suffix)
	}
}

// read fills p from an offset. It fills what lies beyond the end with zeros, and then reports short.
func (f *fork) read(p []byte, offset int64) (short bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return false, f.broken
	}

	short = offset+int64(len(p)) > f.size
	for len(p) > 0 {
		within := offset % f.pageSize
		n := min(int64(len(p)), f.pageSize-within)
		if err := f.readPage(p[:n], offset/f.pageSize, within); err != nil {
			return false, err
		}
		p, offset = p[n:], offset+n
	}
	return short, nil
}

// readPage fills p from a place within a page. The caller holds mu.
func (f *fork) readPage(p []byte, page, within int64) error {
	if slot, isOwn := f.slots[page]; isOwn {
		_, err := f.own.ReadAt(p, slot*f.pageSize+within)
		return err
	}
	if page >= f.shared {
		clear(p)
		return nil
	}
	return f.snapshot.withPage(page, func(data []byte) error {
		copy(p, data[within:])
		return nil
	})
}

// write stores one page.
func (f *fork) write(data []byte, offset int64) error {
	if int64(len(data)) != f.pageSize || offset%f.pageSize != 0 {
		return errors.New("a fork can only write whole pages")
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.store(offset/f.pageSize, data); err != nil {
		return err
	}
	f.size = max(f.size, offset+f.pageSize)
	return nil
}

// store makes a page the fork's own. The caller holds mu.
func (f *fork) store(page int64, data []byte) error {
	if f.own == nil {
		file, err := os.OpenFile(f.path+ownSuffix, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		f.own = file
	}

	slot, isOwn := f.slots[page]
	if !isOwn {
		slot = f.used
	}
	if _, err := f.own.WriteAt(data, slot*f.pageSize); err != nil {
		return err
	}
	f.slots[page], f.used = slot, max(f.used, slot+1)
	return nil
}

// keep copies a page from the snapshot, if the fork still shares it. If that fails, the fork is broken. The caller holds mu.
func (f *fork) keep(page int64) {
	_, isOwn := f.slots[page]
	if isOwn || page >= f.shared || f.broken != nil {
		return
	}
	f.broken = f.snapshot.withPage(page, func(data []byte) error { return f.store(page, data) })
}

func (f *fork) truncate(size int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	pages := size / f.pageSize
	if size < f.size {
		for page := range f.slots {
			if page >= pages {
				delete(f.slots, page)
			}
		}
	}
	f.size, f.shared = size, min(f.shared, pages)
}

func (f *fork) length() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.size
}
