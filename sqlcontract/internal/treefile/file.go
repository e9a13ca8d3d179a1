package treefile

import (
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

const logSuffix = "-wal"

// foreignSuffixes are those of SQLite's other files beside a database. A killed process of ours leaves none that could be used.
var foreignSuffixes = []string{"-shm", "-journal"}

// A File checks the pages of a database for all connections of this process. Get it before the first connection opens the database,
// and end it after that connection is closed. It is safe for concurrent use.
type File struct {
	path    string
	unwatch func()

	mu      sync.RWMutex // guards the following fields, and the record on disk
	record  record       // its sums are those of the file as it is now
	unsaved bool         // the record on disk has other sums or another stamp
	damaged bool
	ended   bool // the path may belong to another File by now
}

// inUse has the open File of each path.
var inUse sync.Map

// Create removes what is at a path, and returns the File for a new database there.
func Create(path string) (*File, error) {
	if err := Remove(path); err != nil {
		return nil, err
	}
	return watch(&File{path: path, unsaved: true})
}

// Open returns the File of a database that was closed, or whose process was killed. After an error, remove the database.
func Open(path string) (*File, error) {
	if _, used := inUse.Load(path); used {
		return nil, fmt.Errorf("%s is open already", path)
	}
	r, outdated, err := trustedRecord(path)
	if err != nil {
		return nil, err
	}
	return watch(&File{path: path, record: r, unsaved: outdated})
}

func watch(f *File) (_ *File, err error) {
	if f.unwatch, err = sqlite.Watch(f.path, (*watcher)(f)); err != nil {
		return nil, err
	}
	inUse.Store(f.path, f)
	return f, nil
}

// Path returns the path of the database.
func (f *File) Path() string { return f.path }

// HasLog reports whether a write-ahead log continues the recorded version. Right after Open, it means that a process was killed.
func (f *File) HasLog() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.record.log != logHeader{}
}

// IsDamaged reports whether a page has failed its check. The file will not be opened again. f may be nil.
func (f *File) IsDamaged() bool {
	if f == nil {
		return false
	}
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.damaged
}

// Save records a new database that is complete, so that it outlasts a kill. Its log must still be empty.
func (f *File) Save() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.save(logHeader{})
}

// save writes the record. The caller holds mu.
func (f *File) save(log logHeader) error {
	if f.damaged || f.ended {
		return nil
	}
	info, err := os.Lstat(f.path)
	if errors.Is(err, os.ErrNotExist) {
		return nil // a cache may be deleted at any time
	}
	if err == nil {
		f.record.stamp, f.record.log = stampOf(info), log
		err = f.record.write(f.path)
	}
	if err != nil {
		return fmt.Errorf("saving the checksums of %s: %w", f.path, err)
	}
	f.unsaved = false
	return nil
}

// Keep ends the use of a file that the next Open shall find. If a query still has the file open, Keep is like Distrust, because the
// file will change again.
func (f *File) Keep() error {
	if _, err := os.Lstat(f.path + logSuffix); err == nil {
		return f.Distrust()
	}
	defer f.Release()

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.damaged {
		return removeIfPresent(f.path + ChecksumSuffix)
	}
	if !f.unsaved && f.record.log == (logHeader{}) {
		return nil
	}
	return f.save(logHeader{})
}

// Distrust ends the use of a file that the next Open shall refuse.
func (f *File) Distrust() error {
	f.Release()
	return removeIfPresent(f.path + ChecksumSuffix)
}

// Release ends the use of a file, and leaves it as a kill would. Connections that are still open go on checking their pages.
func (f *File) Release() {
	f.unwatch()
	inUse.CompareAndDelete(f.path, f)

	f.mu.Lock()
	defer f.mu.Unlock()
	f.ended = true
}

// watcher is the side of a File that SQLite sees.
type watcher File

func (w *watcher) IsIntact(number int64, page []byte) bool {
	got := checksum(page)
	w.mu.RLock()
	want := w.record.sumOf(number)
	w.mu.RUnlock()
	if got == want {
		return true
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.damaged = true
	return false
}

func (w *watcher) Written(number int64, page []byte) {
	sum := checksum(page)
	w.mu.Lock()
	defer w.mu.Unlock()

	sums := w.record.sums
	for int64(len(sums)) < number {
		sums = append(sums, emptySum())
	}
	if int64(len(sums)) == number {
		sums = append(sums, 0)
	}
	sums[number] = sum
	w.record.sums, w.unsaved = sums, true
}

func (w *watcher) Truncated(pages int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.record.sums, w.unsaved = w.record.sums[:min(pages, int64(len(w.record.sums)))], true
}

func (w *watcher) BeginLog(header []byte) error {
	if len(header) != sqlite.LogHeaderSize {
		return fmt.Errorf("the header of a log has %d bytes", len(header))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return (*File)(w).save(logHeader(header))
}

// Rename gives a kept database another path, and removes what was there. If it has no record, it is removed instead.
func Rename(from, to string) error {
	if _, err := os.Lstat(from + ChecksumSuffix); errors.Is(err, os.ErrNotExist) {
		return Remove(from)
	}
	if err := Remove(to); err != nil {
		return err
	}
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return os.Rename(from+ChecksumSuffix, to+ChecksumSuffix)
}

// Remove deletes a database with its log, but no file that only has the same prefix.
func Remove(path string) error {
	var failures []error
	for _, suffix := range append([]string{ChecksumSuffix, "", logSuffix}, foreignSuffixes...) {
		failures = append(failures, removeIfPresent(path+suffix))
	}
	return errors.Join(failures...)
}

func removeIfPresent(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
