package forward

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
)

// Disk accesses the files that the command line names. If a daemon runs the command, the client process opens, reads and writes the
// files for the daemon, see Client. The methods are like those of package os.
type Disk struct{ link *control.Link } // nil: the files of this process

// File is an open file of a disk.
type File interface {
	io.ReadWriteSeeker
	io.Closer
	Stat() (fs.FileInfo, error)
	Sync() error
}

func (d Disk) OpenFile(name string, flag int, mode fs.FileMode) (File, error) {
	if d.link == nil {
		f, err := os.OpenFile(name, flag, mode)
		if err != nil {
			return nil, err // not a nil *os.File in the interface
		}
		return f, nil
	}
	m, err := d.link.Ask(control.Message{Do: "open", Name: name, N: int64(flag), M: int64(mode)})
	if err != nil {
		return nil, err
	}
	return &remoteFile{d.link, m.N}, nil
}

func (d Disk) Open(name string) (File, error) { return d.OpenFile(name, os.O_RDONLY, 0) }

func (d Disk) Create(name string) (File, error) {
	return d.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

func (d Disk) ReadFile(name string) ([]byte, error) {
	f, err := d.Open(name)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(f)
	return b, errors.Join(err, f.Close())
}

func (d Disk) WriteFile(name string, data []byte, mode fs.FileMode) error {
	return d.write(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, data, mode)
}

// WriteNew writes a new file; it fails if the file exists.
func (d Disk) WriteNew(name string, data []byte) error {
	return d.write(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, data, 0o644)
}

func (d Disk) write(name string, flag int, data []byte, mode fs.FileMode) error {
	f, err := d.OpenFile(name, flag, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

func (d Disk) Stat(name string) (fs.FileInfo, error) {
	if d.link == nil {
		return os.Stat(name)
	}
	return d.stat(control.Message{Do: "stat", Name: name})
}

func (d Disk) Lstat(name string) (fs.FileInfo, error) {
	if d.link == nil {
		return os.Lstat(name)
	}
	return d.stat(control.Message{Do: "lstat", Name: name})
}

func (d Disk) stat(m control.Message) (fs.FileInfo, error) {
	var info fileInfo
	return &info, d.ask(m, &info)
}

// ask decodes the answer's JSON into v.
func (d Disk) ask(m control.Message, v any) error {
	m, err := d.link.Ask(m)
	if err != nil {
		return err
	}
	return json.Unmarshal(m.Data, v)
}

// Same reports whether two names mean the same file.
func (d Disk) Same(x, y string) bool {
	if d.link != nil {
		m, err := d.link.Ask(control.Message{Do: "same", Name: x, Data: []byte(y)})
		return err == nil && m.N == 1
	}
	a, err := os.Stat(x)
	if err != nil {
		return x == y
	}
	b, err := os.Stat(y)
	return err == nil && os.SameFile(a, b)
}

func (d Disk) ReadDir(name string) ([]fs.DirEntry, error) {
	if d.link == nil {
		return os.ReadDir(name)
	}
	var infos []*fileInfo
	if err := d.ask(control.Message{Do: "readdir", Name: name}, &infos); err != nil {
		return nil, err
	}
	return slicesx.Map(infos, func(info *fileInfo) fs.DirEntry { return fs.FileInfoToDirEntry(info) }), nil
}

func (d Disk) Mkdir(name string, mode fs.FileMode) error {
	if d.link == nil {
		return os.Mkdir(name, mode)
	}
	_, err := d.link.Ask(control.Message{Do: "mkdir", Name: name, M: int64(mode)})
	return err
}

// Move gives a file another name, unless that name exists.
func (d Disk) Move(from, to string) error {
	if d.link == nil {
		return atomicfile.Move(from, to)
	}
	_, err := d.link.Ask(control.Message{Do: "move", Name: to, Data: []byte(from)})
	return err
}

// RemoveAll removes a file, or a folder with all that is in it.
func (d Disk) RemoveAll(name string) error {
	if d.link == nil {
		return os.RemoveAll(name)
	}
	if info, err := d.Lstat(name); err == nil && info.IsDir() { // the command removes no folder that has files of others
		inside, _ := d.ReadDir(name)
		for _, f := range inside {
			_ = d.RemoveAll(filepath.Join(name, f.Name())) // what stays makes the last step fail
		}
	}
	_, err := d.link.Ask(control.Message{Do: "remove", Name: name})
	return err
}

// AskListed asks the client for a file that its batch names. It is only for a daemon.
func (d Disk) AskListed(name string) error {
	_, err := d.link.Ask(control.Message{Do: "listed", Name: name})
	return err
}

// Borrow returns a path at which other packages can read a file until done is called. If
// the file is on the command's side, this is the path of a copy.
func (d Disk) Borrow(name string) (path string, done func(), err error) {
	if d.link == nil {
		return name, func() {}, nil
	}
	return d.inTempDir(name, func(path string) error { return copyFile(d, name, Disk{}, path) })
}

// BorrowImport is Borrow for a file or a folder to import. A SQLite database comes with the files beside it that belong to it.
func (d Disk) BorrowImport(name string) (path string, done func(), err error) {
	if d.link == nil {
		return d.Borrow(name)
	}
	info, err := d.Stat(name)
	if err == nil && info.IsDir() {
		absolute := ResolvePath(d.link.Folder, name) // a name such as . is not that of the folder
		return d.inTempDir(filepath.Clean(absolute), func(path string) error { return d.copyTableFiles(name, path) })
	}
	if err = importer.Readable(name, info, err); err != nil {
		return "", nil, err
	}
	return d.inTempDir(name, func(path string) error {
		if err := copyFile(d, name, Disk{}, path); err != nil || !importer.IsDatabase(path) {
			return err
		}
		return d.copySideFiles(name, path)
	})
}

// copyTableFiles copies what an import reads of a folder. The other entries become empty folders, so that the import can name them.
func (d Disk) copyTableFiles(folder, to string) error {
	entries, err := d.ReadDir(folder)
	if err != nil {
		return importer.Readable(folder, nil, err)
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	for _, entry := range entries {
		source, target := filepath.Join(folder, entry.Name()), filepath.Join(to, entry.Name())
		if importer.IsTableFile(source) && !entry.IsDir() {
			err = d.copyRegular(source, target)
		} else {
			err = os.Mkdir(target, 0o700)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d Disk) copyRegular(name, to string) error {
	info, err := d.Stat(name)
	if err := importer.Readable(name, info, err); err != nil {
		return err
	}
	return copyFile(d, name, Disk{}, to)
}

// SavePipe saves a pipe in a temporary file of this process, which has the given name and lasts until done is called.
func SavePipe(name string, pipe io.Reader) (path string, done func(), err error) {
	return Disk{}.inTempDir(name, func(path string) error {
		out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(out, pipe)
		return errors.Join(err, out.Close())
	})
}

func (d Disk) copySideFiles(database, to string) error {
	target, err := d.link.Ask(control.Message{Do: "target", Name: database})
	if err != nil {
		return err
	}
	for _, suffix := range importer.SideFiles {
		name := target.Name + suffix
		info, err := d.Lstat(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := importer.Readable(name, info, err); err != nil {
			return err
		}
		if err := copyFile(d, name, Disk{}, to+suffix); err != nil {
			return err
		}
	}
	return nil
}

// Make lets other packages write a new file, and then moves the file to its place.
func (d Disk) Make(name string, write func(path string) error) error {
	if d.link == nil {
		return write(name)
	}
	path, done, err := d.inTempDir(name, write)
	if err != nil {
		return err
	}
	defer done()
	return copyFile(Disk{}, path, d, name)
}

// copyFile copies a file to a new one.
func copyFile(from Disk, source string, to Disk, target string) error {
	in, err := from.Open(source)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := to.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// inTempDir lets a function write a file of the same name in a temporary folder.
func (d Disk) inTempDir(name string, write func(path string) error) (path string, done func(), err error) {
	dir, err := tempdir.New("file")
	if err != nil {
		return "", nil, err
	}
	done = func() { _ = dir.Remove() }
	path = filepath.Join(dir.Path, filepath.Base(name))
	if err := write(path); err != nil {
		done()
		return "", nil, err
	}
	return path, done, nil
}

// remoteFile is an open file on the command's side. Numbers 0, 1 and 2 are its standard streams.
type remoteFile struct {
	link *control.Link
	n    int64
}

// chunkSize is the size of the data in one message.
const chunkSize = 256 << 10

func (f *remoteFile) Read(p []byte) (int, error) {
	m, err := f.link.Ask(control.Message{Do: "read", N: f.n, M: int64(min(len(p), chunkSize))})
	return copy(p, m.Data), err
}

func (f *remoteFile) Write(p []byte) (n int, err error) {
	for err == nil && n < len(p) {
		var m control.Message
		m, err = f.link.Ask(control.Message{Do: "write", N: f.n, Data: p[n:min(len(p), n+chunkSize)]})
		n += int(m.N)
	}
	return n, err
}

func (f *remoteFile) Seek(offset int64, whence int) (int64, error) {
	m, err := f.link.Ask(control.Message{Do: "seek", N: f.n, M: offset, Data: []byte{byte(whence)}})
	return m.N, err
}

func (f *remoteFile) Sync() error {
	_, err := f.link.Ask(control.Message{Do: "sync", N: f.n})
	return err
}

func (f *remoteFile) Close() error {
	_, err := f.link.Ask(control.Message{Do: "close", N: f.n})
	return err
}

func (f *remoteFile) Stat() (fs.FileInfo, error) {
	return Disk{f.link}.stat(control.Message{Do: "fstat", N: f.n})
}

// fileInfo is an fs.FileInfo that can be sent.
type fileInfo struct {
	Called  string
	Bytes   int64
	Access  fs.FileMode
	Changed time.Time
	Exact   []byte `json:",omitempty"` // the name if it is not UTF-8, because JSON would replace its bytes in Called
}

func infoOf(i fs.FileInfo) *fileInfo {
	info := &fileInfo{Called: i.Name(), Bytes: i.Size(), Access: i.Mode(), Changed: i.ModTime()}
	if !utf8.ValidString(i.Name()) {
		info.Exact = []byte(i.Name())
	}
	return info
}

func (i *fileInfo) Name() string       { return cmp.Or(string(i.Exact), i.Called) }
func (i *fileInfo) Size() int64        { return i.Bytes }
func (i *fileInfo) Mode() fs.FileMode  { return i.Access }
func (i *fileInfo) ModTime() time.Time { return i.Changed }
func (i *fileInfo) IsDir() bool        { return i.Access.IsDir() }
func (i *fileInfo) Sys() any           { return nil }

// ResolvePath resolves a path that is given in a folder. On Windows, a path can have only a drive, or only a root.
func ResolvePath(dir, p string) string {
	if filepath.IsAbs(p) || dir == "" || filepath.VolumeName(p) != "" {
		return p
	} else if p != "" && os.IsPathSeparator(p[0]) {
		dir = filepath.VolumeName(dir)
	}
	return filepath.Join(dir, p)
}
