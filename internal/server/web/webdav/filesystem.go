package webdav

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"mime"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/webdav"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// tree shows the files of a ledger to one client.
type tree struct {
	*gateway.Session
	desk   *ledgerState
	at     string       // revision
	prefix string       // of the URL paths of the ledger
	head   branch.Block // see pinHead

	seen   aergofs.File // the version for which the conditions of the request were true
	source *info        // what the request copies or moves; nil for other requests
}

// info describes a file, or a folder, whose hash is zero.
type info struct {
	aergofs.File
	folder   bool
	modified time.Time // set only by readFile.Stat
}

func (i info) Name() string       { return path.Base(i.Path) }
func (i info) Size() int64        { return i.File.Size }
func (i info) IsDir() bool        { return i.folder }
func (i info) Sys() any           { return nil }
func (i info) ModTime() time.Time { return i.modified }

func (i info) Mode() fs.FileMode {
	if i.folder {
		return fs.ModeDir | 0o755
	}
	return 0o644
}

// ETag implements webdav.ETager.
func (i info) ETag(context.Context) (string, error) { return i.etag(), nil }

func (i info) etag() string { return `"` + i.File.Name.String() + `"` }

// ContentType implements webdav.ContentTyper, so that a list of files reads none of them.
func (i info) ContentType(context.Context) (string, error) {
	return cmp.Or(mime.TypeByExtension(path.Ext(i.Path)), "application/octet-stream"), nil
}

// clean gives the path as the ledger has it.
func clean(name string) string { return portable.Path(path.Clean("/" + name)) }

// Stat implements webdav.FileSystem.
func (t *tree) Stat(ctx context.Context, name string) (os.FileInfo, error) {
	name = clean(name)
	f, err := aergofs.Find(ctx, t.View, t.at, name)
	if err == nil || !fault.Is(err, fault.NoSuchPath) {
		return info{File: f}, err
	}
	filled, err := t.hasFiles(name)
	if err == nil && name != "/" && !filled && len(t.emptyFolders(name)) == 0 {
		err = &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist} // a list of files goes on after such an error
	}
	return info{File: aergofs.File{Path: name}, folder: true}, err
}

// hasFiles reports whether any file is below a path. It does not list them, because each new file asks this about its folder.
func (t *tree) hasFiles(folder string) (bool, error) {
	b, err := t.block()
	if err != nil {
		return false, err
	}
	found := errors.New("found")
	err = t.View.Ledger().FilesIn(b.State, folder+"/", folder+"0", func(string, sqlcontract.File) error { return found }) // 0 comes after /
	if errors.Is(err, found) {
		return true, nil
	}
	return false, err
}

// block returns the block that the tree shows now.
func (t *tree) block() (branch.Block, error) {
	id, err := t.View.Ledger().Resolve(t.at)
	if err != nil {
		return branch.Block{}, err
	}
	return t.View.Ledger().History().Read(id)
}

// lookup is Stat for a path that need not exist.
func (t *tree) lookup(ctx context.Context, name string) (_ info, exists bool, err error) {
	is, err := t.Stat(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return is.(info), false, nil
	}
	return is.(info), err == nil, err
}

// emptyFolders returns what desk.below does. An earlier block has none.
func (t *tree) emptyFolders(name string) []string {
	if t.at != "" {
		return nil
	}
	return t.desk.below(name, false)
}

// Mkdir implements webdav.FileSystem. The ledger has a folder as soon as a file is in it. Until then, only the desk has it.
func (t *tree) Mkdir(_ context.Context, name string, _ os.FileMode) error {
	if len(name) > maxPath {
		return fs.ErrInvalid
	}
	err := t.may("put")
	if err == nil {
		t.desk.addFolder(name)
	}
	return err
}

// may fails if the client cannot call an action of the contract of files.
func (t *tree) may(action string) error {
	if t.at != "" {
		return fault.New(fault.PermissionDenied, "Leave out ?at= to write to the newest block.", "?at= shows an earlier block, which cannot be changed")
	}
	return t.Client.May(ledger.FilesContract, action)
}

// find returns the version that a call replaces. If the request has conditions, that is the one for which they were true, so
// the contract refuses the call if somebody else has written since.
func (t *tree) find(ctx context.Context, name string) (aergofs.File, error) {
	switch {
	case name != t.seen.Path:
		return aergofs.Find(ctx, t.View, t.at, name)
	case t.seen.Name.IsZero():
		return aergofs.File{}, fault.New(fault.NoSuchPath, "", "there is no file %s", name)
	}
	return t.seen, nil
}

// below returns a file, or all files in a folder.
func (t *tree) below(ctx context.Context, name string) ([]aergofs.File, error) {
	f, err := t.find(ctx, clean(name))
	if fault.Is(err, fault.NoSuchPath) {
		return aergofs.Below(ctx, t.View, t.at, clean(name))
	}
	return []aergofs.File{f}, err
}

// RemoveAll implements webdav.FileSystem. COPY and MOVE call it for their destination, and then it deletes no file: each file
// is a call of its own, and a later call may fail. One file can replace another, because that is one call.
func (t *tree) RemoveAll(ctx context.Context, name string) error {
	if t.source != nil {
		list, err := t.below(ctx, name)
		if err != nil || len(list) == 1 && list[0].Path == clean(name) && !t.source.folder {
			return err
		}
		if len(list) > 0 {
			return fault.New(fault.InvalidArgument, "Delete it first, or choose another name.", "%s is not replaced, because its files would be lost if the request failed halfway", name)
		}
		t.desk.below(clean(name), true)
		return nil
	}
	return t.move(ctx, name, "")
}

// Rename implements webdav.FileSystem. The bytes stay where they are.
func (t *tree) Rename(ctx context.Context, from, to string) error {
	if len(to) > maxPath {
		return fs.ErrInvalid
	}
	return t.move(ctx, from, clean(to))
}

// move moves a file, or a folder with all that is in it, to another path, or to none. A file goes only when the other path has it.
func (t *tree) move(ctx context.Context, from, to string) error {
	from = clean(from)
	list, err := t.below(ctx, from)
	if err = cmp.Or(err, t.may("remove")); err != nil {
		return err
	}
	for _, f := range list {
		var was aergofs.File
		if to != "" {
			if was, err = t.put(ctx, aergofs.File{Path: path.Join(to, strings.TrimPrefix(f.Path, from)), Info: f.Info}); err != nil {
				return err
			}
		}
		if err := t.call(ctx, aergofs.Remove("", f)); err != nil {
			if !was.Name.IsZero() {
				_, _ = t.put(context.WithoutCancel(ctx), was) // if this fails, too, the history still has the replaced version
			}
			return err
		}
	}
	for _, rest := range t.desk.below(from, true) {
		if to != "" {
			t.desk.addFolder(to + "/" + rest)
		}
	}
	t.desk.addFolder(path.Dir(from)) // it stays when its last file has gone
	return nil
}

// put points a path to file contents that are already stored. It returns the version that the path had before.
func (t *tree) put(ctx context.Context, f aergofs.File) (aergofs.File, error) {
	was, err := t.find(ctx, f.Path)
	if err != nil && !fault.Is(err, fault.NoSuchPath) {
		return was, err
	}
	call, err := aergofs.Put(t.Repository, "", f, was)
	if err != nil || call == nil {
		return was, err
	}
	return was, t.call(ctx, *call)
}

// call signs a call for the token, and runs it.
func (t *tree) call(ctx context.Context, c repo.Call) error {
	if err := t.may(c.Action); err != nil {
		return err
	}
	_, err := t.Commit(ctx, c)
	return err
}

// OpenFile implements webdav.FileSystem.
func (t *tree) OpenFile(ctx context.Context, name string, flag int, _ os.FileMode) (webdav.File, error) {
	if flag&os.O_CREATE != 0 {
		return t.create(ctx, clean(name))
	}
	if err := t.pinHead(); err != nil {
		return nil, err
	}
	is, err := t.Stat(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &readFile{ctx: ctx, t: t, info: is.(info)}
	o.ReadSeeker = io.NewSectionReader(o, 0, o.Size())
	return o, nil
}

// readFile is a file or folder that somebody reads.
type readFile struct {
	io.ReadSeeker
	info
	ctx  context.Context
	t    *tree
	read bool
	in   *files.File // nil: nobody has asked for bytes yet
}

// ReadAt opens the bytes only now: a list of files has those, too, whose bytes are erased or not in this replica.
func (o *readFile) ReadAt(p []byte, at int64) (int, error) {
	if o.in == nil {
		in, err := aergofs.Open(o.t.View, o.File)
		if err != nil {
			return 0, err
		}
		o.in = in
	}
	return o.in.ReadAt(p, at)
}

func (o *readFile) Close() error                { return nil }
func (o *readFile) Write(p []byte) (int, error) { return 0, fs.ErrPermission }

// Stat implements http.File.
func (o *readFile) Stat() (_ fs.FileInfo, err error) {
	o.modified, err = o.t.modified(o.info)
	return o.info, err
}

// Readdir implements http.File.
func (o *readFile) Readdir(int) (all []fs.FileInfo, err error) {
	if o.read {
		return nil, io.EOF
	}
	o.read = true
	list, folders, err := aergofs.Folder(o.ctx, o.t.View, o.t.at, o.Path)
	for _, f := range list {
		all = append(all, info{File: f})
	}
	isFile := func(name string) bool { // another protocol can store a file under the name of an empty folder
		return slices.ContainsFunc(list, func(f aergofs.File) bool { return path.Base(f.Path) == name })
	}
	for _, rest := range o.t.emptyFolders(o.Path) {
		if name, _, _ := strings.Cut(rest, "/"); name != "" && !slices.Contains(folders, name) && !isFile(name) {
			folders = append(folders, name)
		}
	}
	for _, name := range folders {
		all = append(all, info{File: aergofs.File{Path: strings.TrimRight(o.Path, "/") + "/" + name}, folder: true})
	}
	return all, err
}

// writeFile is a file that somebody writes. Its call runs when it is closed.
type writeFile struct {
	info
	ctx       context.Context
	t         *tree
	to        *io.PipeWriter
	done      chan error // receives the result of storing; nil once it was received
	failed    error
	truncated bool // not all bytes have come
}

func (t *tree) create(ctx context.Context, name string) (webdav.File, error) {
	if err := t.may("put"); err != nil {
		return nil, err
	}
	from, to := io.Pipe()
	c := &writeFile{info: info{File: aergofs.File{Path: name}}, ctx: ctx, t: t, to: to, done: make(chan error, 1)}
	go func() {
		w := t.Files().NewWriter()
		f, err := w.Write(from)
		if err == nil {
			err = w.Flush()
		}
		if err == nil {
			err = t.Node(nil).NoteFile(t.Account, f.Name)
		}
		c.Info = f
		_ = from.CloseWithError(err) // it returns nil
		c.done <- err
	}()
	return c, nil
}

// ReadFrom is how all bytes come: from the client, or from the file that it copies.
func (c *writeFile) ReadFrom(from io.Reader) (int64, error) {
	n, err := io.Copy(c.to, quotaReader{from, c.t.Upload})
	c.truncated = err != nil
	return n, err
}

// finish waits until the bytes are stored. It fails if the client was cut off.
func (c *writeFile) finish() error {
	if c.done == nil {
		return c.failed
	}
	why := error(nil)
	if c.truncated {
		why = io.ErrUnexpectedEOF
	}
	_ = c.to.CloseWithError(why) // it returns nil
	c.failed = <-c.done
	c.done = nil
	return c.failed
}

// Stat is called when all was written, before Close.
func (c *writeFile) Stat() (fs.FileInfo, error) {
	err := c.finish()
	return c.info, err
}

func (c *writeFile) Close() error {
	err := c.finish()
	if err == nil {
		_, err = c.t.put(c.ctx, c.File)
	}
	return err
}

func (c *writeFile) Write([]byte) (int, error)          { c.truncated = true; return 0, fs.ErrInvalid }
func (c *writeFile) Read([]byte) (int, error)           { return 0, fs.ErrPermission }
func (c *writeFile) Seek(int64, int) (int64, error)     { return 0, fs.ErrPermission }
func (c *writeFile) Readdir(int) ([]fs.FileInfo, error) { return nil, fs.ErrInvalid }
