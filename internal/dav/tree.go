package dav

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"time"

	"golang.org/x/net/webdav"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/api"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// tree shows the files of a ledger to one client.
type tree struct {
	api.Ledger
	client  api.Client
	account objectstore.Account
	sees    *repo.Repository // the view that the client may read
	at      string           // revision
	body    *body            // the uploaded file, or nil
}

// info describes a file, or a folder, whose hash is zero.
type info struct {
	aergofs.File
	folder bool
}

func (i info) Name() string { return path.Base(i.Path) }
func (i info) Size() int64  { return i.File.Size }
func (i info) IsDir() bool  { return i.folder }
func (i info) Sys() any     { return nil }

// ModTime returns a constant: a file has a hash instead of a time, and blame tells when it was added.
func (i info) ModTime() time.Time { return time.Unix(0, 0) }

func (i info) Mode() fs.FileMode {
	if i.folder {
		return fs.ModeDir | 0o755
	}
	return 0o644
}

// ETag implements webdav.ETager.
func (i info) ETag(context.Context) (string, error) {
	return `"` + i.File.Name.String() + `"`, nil
}

// clean gives the path as the ledger has it.
func clean(name string) string { return path.Clean("/" + name) }

// Stat implements webdav.FileSystem.
func (t *tree) Stat(ctx context.Context, name string) (os.FileInfo, error) {
	name = clean(name)
	f, err := aergofs.Find(ctx, t.sees, t.at, name)
	if err == nil || !fault.Is(err, "AG0227") {
		return info{File: f}, err
	}
	list, folders, err := aergofs.Folder(ctx, t.sees, t.at, name)
	if err == nil && name != "/" && len(list)+len(folders) == 0 {
		err = os.ErrNotExist
	}
	return info{File: aergofs.File{Path: name}, folder: true}, err
}

// Mkdir implements webdav.FileSystem. It does nothing: a folder exists as soon as it contains a file.
func (t *tree) Mkdir(context.Context, string, os.FileMode) error { return nil }

// below returns a file, or all files in a folder.
func (t *tree) below(ctx context.Context, name string) ([]aergofs.File, error) {
	f, err := aergofs.Find(ctx, t.sees, t.at, clean(name))
	if fault.Is(err, "AG0227") {
		return aergofs.Below(ctx, t.sees, t.at, clean(name))
	}
	return []aergofs.File{f}, err
}

// RemoveAll implements webdav.FileSystem.
func (t *tree) RemoveAll(ctx context.Context, name string) error {
	list, err := t.below(ctx, name)
	for _, f := range list {
		if err == nil {
			err = t.remove(ctx, f)
		}
	}
	return err
}

func (t *tree) remove(ctx context.Context, f aergofs.File) error {
	return t.call(ctx, aergofs.Remove("", f))
}

// put points a path to file contents that are already stored.
func (t *tree) put(ctx context.Context, f aergofs.File) error {
	was, err := aergofs.Find(ctx, t.sees, "", f.Path)
	if err != nil && !fault.Is(err, "AG0227") {
		return err
	}
	call, err := aergofs.Put(t.Repository, "", f, was)
	if err != nil || call == nil {
		return err
	}
	return t.call(ctx, *call)
}

// call signs a call for the token, and runs it.
func (t *tree) call(ctx context.Context, c repo.Call) error {
	if t.at != "" {
		return fault.New("AG0501", "Leave out ?at= to write to the newest block.", "?at= shows an earlier block, which cannot be changed")
	}
	if err := t.client.May(ledger.FilesContract, c.Action); err != nil {
		return err
	}
	st, err := t.Ask(ctx, t.client.Signer, c, "")
	if err != nil {
		return err
	}
	answers, err := t.Node(t.Producer).Accept(context.WithoutCancel(ctx), t.account, []request.Request{st.Request})
	if err == nil {
		err = answers[0].Err
	}
	return err
}

// OpenFile implements webdav.FileSystem.
func (t *tree) OpenFile(ctx context.Context, name string, flag int, _ os.FileMode) (webdav.File, error) {
	if flag&(os.O_WRONLY|os.O_RDWR) != 0 {
		return t.create(ctx, clean(name))
	}
	is, err := t.Stat(ctx, name)
	if err != nil {
		return nil, err
	}
	o := &opened{ctx: ctx, t: t, info: is.(info)}
	if o.folder {
		return o, nil
	}
	in, err := aergofs.Open(t.sees, o.File)
	if err == nil {
		o.ReadSeeker = io.NewSectionReader(in, 0, in.Size)
	}
	return o, err
}

// opened is a file or folder that somebody reads.
type opened struct {
	io.ReadSeeker
	info
	ctx  context.Context
	t    *tree
	read bool
}

func (o *opened) Close() error                { return nil }
func (o *opened) Stat() (fs.FileInfo, error)  { return o.info, nil }
func (o *opened) Write(p []byte) (int, error) { return 0, fs.ErrPermission }

// Readdir implements http.File.
func (o *opened) Readdir(int) (all []fs.FileInfo, err error) {
	if o.read {
		return nil, io.EOF
	}
	o.read = true
	list, folders, err := aergofs.Folder(o.ctx, o.t.sees, o.t.at, o.Path)
	for _, f := range list {
		all = append(all, info{File: f})
	}
	for _, name := range folders {
		all = append(all, info{File: aergofs.File{Path: strings.TrimRight(o.Path, "/") + "/" + name}, folder: true})
	}
	return all, err
}

// created is a file that somebody writes. Its call runs when it is closed.
type created struct {
	info
	ctx    context.Context
	t      *tree
	to     *io.PipeWriter
	done   chan error // receives the result of storing; nil once it was received
	failed error
}

func (t *tree) create(ctx context.Context, name string) (webdav.File, error) {
	if err := t.client.May(ledger.FilesContract, "put"); err != nil {
		return nil, err
	}
	from, to := io.Pipe()
	c := &created{info: info{File: aergofs.File{Path: name}}, ctx: ctx, t: t, to: to, done: make(chan error, 1)}
	go func() {
		w := t.Files().NewWriter()
		f, err := w.Write(from)
		if err == nil {
			err = w.Flush()
		}
		if err == nil {
			err = t.Node(nil).NoteFile(t.account, f.Name)
		}
		c.Info = f
		_ = from.CloseWithError(err) // it returns nil
		c.done <- err
	}()
	return c, nil
}

func (c *created) Write(p []byte) (int, error) {
	if c.t.Room != nil {
		if err := c.t.Room(len(p)); err != nil {
			return 0, err
		}
	}
	return c.to.Write(p)
}

// finish waits until the bytes are stored. It fails if the client was cut off.
func (c *created) finish() error {
	if c.done == nil {
		return c.failed
	}
	why := error(nil)
	if c.t.body == nil || !c.t.body.whole {
		why = io.ErrUnexpectedEOF
	}
	_ = c.to.CloseWithError(why) // it returns nil
	c.failed = <-c.done
	c.done = nil
	return c.failed
}

// Stat is called when all was written, before Close.
func (c *created) Stat() (fs.FileInfo, error) {
	err := c.finish()
	return c.info, err
}

func (c *created) Close() error {
	if err := c.finish(); err != nil {
		return err
	}
	return c.t.put(c.ctx, c.File)
}

func (c *created) Read([]byte) (int, error)           { return 0, fs.ErrPermission }
func (c *created) Seek(int64, int) (int64, error)     { return 0, fs.ErrPermission }
func (c *created) Readdir(int) ([]fs.FileInfo, error) { return nil, fs.ErrInvalid }
