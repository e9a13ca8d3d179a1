package places

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// BundleKey returns the key that decides what a bundle has, or nil for all. Whoever can read the folder has all its data anyway.
func BundleKey(a *command.Context, c *ucli.Context) (crypto.Signer, error) {
	if c.Bool("no-key") {
		return nil, nil
	}
	key, err := a.Key()
	if fault.Is(err, fault.NoSuchKey) && a.NamedKey() == "" {
		a.Warn("The key of this folder is missing, so the bundle has all branches, and their newest heads are not published.")
		return nil, nil
	}
	return key, err
}

// NoKeyFlag returns the flag --no-key.
func NoKeyFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "no-key", Usage: "use no key, and write all branches of this folder"}
}

// IsBucketBundle reports whether an address is that of a bundle in a bucket. Other addresses there are those of stores.
func IsBucketBundle(address string) bool {
	return strings.HasPrefix(address, "s3://") && strings.HasSuffix(address, ".bundle")
}

// BundlePlaceAt returns the file or the bucket that the user has named for a bundle.
func BundlePlaceAt(a *command.Context, given string) (repo.ArchivePlace, error) {
	if IsBucketBundle(given) {
		b, err := bucket.Open(given)
		return bucketPlace{a.Ctx, b, given}, err
	} else if strings.Contains(given, "://") || given == "-" {
		return nil, fault.New(fault.InvalidArgument, "Name a file, or s3://BUCKET/NAME.bundle.", "%q is no place for a bundle", given)
	}
	name, err := filepath.Abs(a.AbsolutePath(given))
	return FilePlace{a, given, name}, err
}

// OpenBundle opens the bundle in a file or a bucket that the user has named.
func OpenBundle(a *command.Context, given string) (repo.Source, error) {
	at, err := BundlePlaceAt(a, given)
	if err != nil {
		return nil, err
	}
	file, err := at.Open()
	if err != nil {
		return nil, err
	}
	return readBundle(a, file)
}

// FilePlace is a file of the user, even if a daemon runs the command.
type FilePlace struct {
	env             *command.Context
	given, Absolute string
}

func (p FilePlace) String() string { return p.Absolute }

func (p FilePlace) Create(write func(io.Writer) error) error {
	path, err := p.env.Output(p.given)
	if err != nil {
		return err
	}
	if err := gitignore.File(p.Absolute); err != nil { // it has drafts and hidden cells, and that of a host has keys
		return fault.MarkOS(err)
	}
	f, err := p.env.Disk.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrExist) { // a process that was killed may not have synced it
		return cmp.Or(p.syncExisting(path), err)
	} else if err != nil {
		return fault.New(fault.FileAccess, "", "the bundle cannot be written: %w", err)
	}
	if err := cmp.Or(write(f), p.syncAndClose(f)); err != nil {
		_ = p.env.Disk.RemoveAll(path) // return the first error, not this one
		return err
	}
	return nil
}

// PartialSuffix ends the name of a file until CreateWhole has finished it.
const PartialSuffix = ".partial"

// CreateWhole is Create, but the file gets its name only when it is complete. It replaces what a killed command has left.
func (p FilePlace) CreateWhole(write func(io.Writer) error) error {
	disk, path := p.env.Disk, p.env.Path(p.given)
	if _, err := disk.Lstat(path); err == nil {
		return fs.ErrExist
	}
	if left, err := disk.Lstat(path + PartialSuffix); err == nil && left.Mode().IsRegular() {
		if err := disk.RemoveAll(path + PartialSuffix); err != nil {
			return fault.New(fault.FileAccess, "", "the bundle cannot be written: %w", err)
		}
	}

	var out CountingWriter
	partial := FilePlace{p.env, p.given + PartialSuffix, p.Absolute + PartialSuffix}
	err := partial.Create(func(to io.Writer) error {
		out.To = to
		return write(&out)
	})
	if err != nil {
		return err
	}

	written, err := disk.Lstat(path + PartialSuffix)
	if err != nil || written.Size() != out.Bytes {
		return fault.New(fault.OutputExists, "Choose another name.", "another command has replaced %s meanwhile", partial.given)
	}
	return disk.Move(path+PartialSuffix, path)
}

// syncExisting syncs a file if it may be one that Create has written.
func (p FilePlace) syncExisting(path string) error {
	if info, err := p.env.Disk.Stat(path); err == nil && info.Mode().IsRegular() {
		if f, err := p.env.Disk.OpenFile(path, os.O_WRONLY, 0); err == nil {
			return p.syncAndClose(f)
		}
	}
	return nil
}

func (p FilePlace) syncAndClose(f forward.File) error {
	return cmp.Or(f.Sync(), f.Close(), atomicfile.SyncFolder(filepath.Dir(p.Absolute)))
}

func (p FilePlace) Open() (io.ReadSeekCloser, error) {
	f, err := p.env.Disk.Open(p.env.Path(p.given))
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	return f, nil
}

// CountingWriter counts the bytes that it passes on.
type CountingWriter struct {
	To    io.Writer
	Bytes int64
}

func (w *CountingWriter) Write(p []byte) (int, error) {
	w.Bytes += int64(len(p))
	return w.To.Write(p)
}

// HostBackup is the backup of a host, where a command expects the source of a ledger. Only aergo clone and aergo bundle verify read it.
type HostBackup struct {
	io.Reader // of its plain text
	File      io.Closer
}

// Fetch implements repo.Source.
func (HostBackup) Fetch(context.Context, sync.Request) (none sync.Answer, err error) {
	return none, fault.New(fault.InvalidArgument, "Restore it with aergo clone FILE DIR, and name the folder DIR/OWNER/NAME.", "this is the backup of a whole host, not the bundle of one ledger")
}

// Close implements repo.Source.
func (b HostBackup) Close() {
	_ = b.File.Close() // it was only read
}
