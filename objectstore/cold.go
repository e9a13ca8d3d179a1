package objectstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Pebble never changes a table or a blob file, and a base has the large ones as objects. So a store can be larger than its disk:
// a small stub takes the place of such a file, and reads go to the bucket. The file is then called cold. A stub has the name of
// its file, so Pebble lists, links and deletes it like the file. See docs/decisions/storage.md.

const (
	// stubMark begins a stub. The baseFile follows.
	stubMark = "aergo-cold 1\n"
	// maxStub is the largest size of a stub. Each table and blob file of Pebble is larger, or does not begin with stubMark.
	maxStub = 256
	// nextName is the file in which the replacement of a file is written.
	nextName = "REPLACING"

	// keepFree is how much of the disk stays free, for the working trees and for compactions. On a small disk it is a tenth.
	keepFree = 4 << 30
)

// coldFS shows Pebble a cold file in place of each stub.
type coldFS struct {
	vfs.FS
	remote *Remote
	dir    string

	failures failures

	some   atomic.Bool // there is a stub, or there was one
	grown  atomic.Bool // Pebble may have made a file since the last look
	missed atomic.Bool // the bucket did not have the object of a stub

	mu   sync.Mutex // held while a file is opened, replaced or removed; locked before coldFile.mu
	open map[*coldFile]bool
}

func newColdFS(fs vfs.FS, dir string, r *Remote) *coldFS {
	c := &coldFS{FS: fs, remote: r, dir: dir, open: map[*coldFile]bool{}}
	c.tables() // it sets some
	c.grown.Store(true)
	return c
}

// isTable reports whether a file is a table or a blob file.
func isTable(name string) bool { return isBlob(name) || strings.HasSuffix(name, ".sst") }

// stub reads the stub at a path. It returns nil for any other file.
func (c *coldFS) stub(path string) (*baseFile, error) {
	if !isTable(path) {
		return nil, nil
	}
	info, err := c.FS.Stat(path)
	if err != nil || info.Size() > maxStub {
		return nil, err
	}
	data, err := readFile(c.FS, path)
	data, is := bytes.CutPrefix(data, []byte(stubMark))
	if err != nil || !is {
		return nil, err
	}
	f, err := decodeStub(data)
	if err != nil {
		return nil, &CorruptError{File: path, Err: err}
	}
	return &f, nil
}

func decodeStub(data []byte) (f baseFile, err error) {
	if err := wire.Unmarshal(data, &f); err != nil {
		return f, err
	}
	return f, f.valid()
}

func writeStub(fs vfs.FS, path string, f baseFile) error {
	data, err := wire.Marshal(f)
	if err != nil {
		return err
	}
	return writeFile(fs, path, append([]byte(stubMark), data...))
}

// coldest orders files by which of them should leave the disk first. Blob files go before tables, because a table is read to find
// any value. Then the older file goes first.
func coldest(a, b baseFile) int {
	rank := func(f baseFile) int {
		if isBlob(f.Name) {
			return 0
		}
		return 1
	}
	return cmp.Or(rank(a)-rank(b), len(a.Name)-len(b.Name), strings.Compare(a.Name, b.Name))
}

// tables lists the files that are cold, and the files that may become cold, coldest first. The latter have only a name and a
// size. It skips a file that it cannot read: Pebble may have deleted the file, and reports any other reason itself.
func (c *coldFS) tables() (cold, warm []baseFile) {
	names, _ := c.FS.List(c.dir)
	for _, name := range names {
		path := c.PathJoin(c.dir, name)
		if info, err := c.FS.Stat(path); err == nil && isTable(name) && info.Size() >= inBase {
			warm = append(warm, baseFile{Name: name, Size: uint64(info.Size())})
		} else if f, _ := c.stub(path); f != nil {
			f.Name = name
			cold = append(cold, *f)
			c.some.Store(true)
		}
	}
	slices.SortFunc(warm, coldest)
	return cold, warm
}

func bytesOf(files []baseFile) (n int64) {
	for _, f := range files {
		n += int64(f.Size)
	}
	return n
}

// room returns how many bytes the large files may have on this disk, if they have held bytes now.
func (c *coldFS) room(held int64) int64 {
	room := cmp.Or(c.remote.Cache, 1<<62)
	if use, err := c.GetDiskUsage(c.PathDir(c.dir)); err == nil && use.TotalBytes > 0 {
		room = min(room, held+int64(use.AvailBytes)-int64(min(keepFree, use.TotalBytes/10)))
	}
	return max(room, 0)
}

// crowded reports whether some files should become cold.
func (c *coldFS) crowded() bool {
	_, warm := c.tables()
	return bytesOf(warm) > c.room(bytesOf(warm))
}

// replace puts the file that write makes in the place of a file, also for all who have the file open. It does nothing if Pebble
// has deleted the file meanwhile.
func (c *coldFS) replace(name string, write func(path string) error) error {
	path, next := c.PathJoin(c.dir, name), c.PathJoin(c.dir, nextName)
	defer func() { _ = c.FS.Remove(next) }() // it is left only after a failure
	if err := write(next); err != nil {
		return fault.MarkOS(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.FS.Stat(path); err != nil {
		return nil
	}
	var users []*coldFile
	for f := range c.open {
		if f.path == path {
			f.mu.Lock()
			_ = f.File.Close() // an open file would keep its room on the disk
			users = append(users, f)
		}
	}
	err := c.FS.Rename(next, path)
	for _, f := range users {
		err = errors.Join(err, f.load())
		f.mu.Unlock()
	}
	return fault.MarkOS(errors.Join(err, syncDir(c.FS, c.dir)))
}

// drop replaces a file by a stub that names the object of f.
func (c *coldFS) drop(name string, f baseFile) error {
	c.some.Store(true)
	return c.replace(name, func(path string) error { return writeStub(c.FS, path, f) })
}

// Recall reads all cold files back to this disk. It fails with AG0920 if the
// bucket does not have a file or does not answer; the files that it has read by then stay here.
func (db *DB) Recall(ctx context.Context) (err error) {
	defer guard(&err)
	c := db.cold
	if c == nil {
		return nil
	}
	if r := db.remote; r != nil {
		r.basing.Lock()
		defer r.basing.Unlock()
	}
	names, err := c.FS.List(c.dir) // tables would skip a stub that cannot be read
	if err != nil {
		return fault.MarkOS(err)
	}
	for _, name := range names {
		f, err := c.stub(c.PathJoin(c.dir, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) { // Pebble may have deleted the file
			return damage(Hash{}, err)
		}
		if f == nil {
			continue
		}
		data, err := c.whole(ctx, *f)
		if err == nil {
			err = c.replace(name, func(path string) error { return writeFile(c.FS, path, data) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Create implements vfs.FS.
func (c *coldFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if isTable(name) {
		c.grown.Store(true)
	}
	return c.FS.Create(name, category)
}

// Remove implements vfs.FS.
func (c *coldFS) Remove(name string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.FS.Remove(name)
}

// Stat implements vfs.FS. It returns the size of a cold file, not the size of its stub.
func (c *coldFS) Stat(name string) (vfs.FileInfo, error) {
	info, err := c.FS.Stat(name)
	if err != nil || info.Size() > maxStub {
		return info, err
	}
	f, err := c.stub(name)
	if f != nil {
		info = sized{info, int64(f.Size)}
	}
	return info, err
}

type sized struct {
	vfs.FileInfo
	size int64
}

func (s sized) Size() int64 { return s.size }

// Open implements vfs.FS.
func (c *coldFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	if !isTable(name) {
		return c.FS.Open(name, o...)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	f := &coldFile{fs: c, path: name, options: o}
	if err := f.load(); err != nil {
		return nil, err
	}
	c.open[f] = true
	return f, nil
}

// Unwrap implements vfs.FS.
func (c *coldFS) Unwrap() vfs.FS { return c.FS }

// coldFile is an open file that is cold, or may become cold. Read returns the bytes on the disk, so a copy of a stub is a stub.
type coldFile struct {
	fs      *coldFS
	path    string
	options []vfs.OpenOption

	mu       sync.RWMutex // guards the following fields
	vfs.File              // the file or its stub
	far      *farFile     // nil: the file is on the disk
}

// load opens what is at the path now.
func (f *coldFile) load() error {
	stub, err := f.fs.stub(f.path)
	if err != nil {
		return err
	}
	file, err := f.fs.FS.Open(f.path, f.options...)
	if err != nil {
		return err
	}
	if f.File, f.far = file, nil; stub != nil {
		f.far = &farFile{baseFile: *stub, fs: f.fs}
	}
	return nil
}

// ReadAt implements vfs.File.
func (f *coldFile) ReadAt(p []byte, offset int64) (int, error) {
	f.mu.RLock()
	if far := f.far; far != nil {
		f.mu.RUnlock()
		return far.ReadAt(p, offset)
	}
	defer f.mu.RUnlock()
	return f.File.ReadAt(p, offset)
}

// Stat implements vfs.File.
func (f *coldFile) Stat() (vfs.FileInfo, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	info, err := f.File.Stat()
	if err == nil && f.far != nil {
		info = sized{info, int64(f.far.Size)}
	}
	return info, err
}

// Prefetch implements vfs.File.
func (f *coldFile) Prefetch(offset, length int64) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.File.Prefetch(offset, length)
}

// Close implements vfs.File.
func (f *coldFile) Close() error {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	delete(f.fs.open, f)
	return f.File.Close()
}

// errCold is in the error of each failed read of a cold file.
var errCold = errors.New("a part of the ledger is only in its store")

// unread returns the error for a cold file that cannot be read. The error is trouble of this machine, and does not wrap its cause:
// no caller may conclude from ErrNotFound that the ledger lacks an object.
func (c *coldFS) unread(f baseFile, cause error) error {
	next := "Check the network and the credentials, and try again."
	if errors.Is(cause, ErrNotFound) {
		c.missed.Store(true)
		next = "Run the command again: the machine with the write lease may have replaced the object."
	}
	return fault.Mark(fmt.Errorf("%w, and %s in %s cannot be read: %v", errCold, f.Object, c.remote.Name, cause), fault.ColdDataUnreadable, next)
}
