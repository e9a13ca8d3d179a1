package cli

import (
	"cmp"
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
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// bundleKey returns the key that decides what a bundle has, or nil for all. Whoever can read the folder has all its data anyway.
func (a *app) bundleKey(c *ucli.Context) (crypto.Signer, error) {
	if c.Bool("no-key") {
		return nil, nil
	}
	key, err := a.key()
	if fault.Is(err, fault.NoSuchKey) && a.namedKey() == "" {
		a.Note("The key of this folder is missing, so the bundle has all branches, and their newest heads are not published.")
		return nil, nil
	}
	return key, err
}

func noKeyFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "no-key", Usage: "use no key, and write all branches of this folder"}
}

// isBucketBundle reports whether an address is that of a bundle in a bucket. Other addresses there are those of stores.
func isBucketBundle(address string) bool {
	return strings.HasPrefix(address, "s3://") && strings.HasSuffix(address, ".bundle")
}

// bundlePlaceAt returns the file or the bucket that the user has named for a bundle.
func (a *app) bundlePlaceAt(given string) (repo.ArchivePlace, error) {
	if isBucketBundle(given) {
		b, err := bucket.Open(given)
		return bucketPlace{a.ctx, b, given}, err
	} else if strings.Contains(given, "://") || given == "-" {
		return nil, fault.New(fault.InvalidArgument, "Name a file, or s3://BUCKET/NAME.bundle.", "%q is no place for a bundle", given)
	}
	name, err := filepath.Abs(a.absolutePath(given))
	return filePlace{a, given, name}, err
}

// isInsideLedger reports whether a place that the user has named is below the address of a store.
func (a *app) isInsideLedger(given, store string) bool {
	if file, err := filepath.Abs(a.absolutePath(given)); err == nil && !isBucketBundle(given) {
		given, store = filepath.ToSlash(file), filepath.ToSlash(store)
	}
	return strings.HasPrefix(given, strings.TrimRight(store, "/")+"/")
}

// openBundle opens the bundle in a file or a bucket that the user has named.
func (a *app) openBundle(given string) (repo.Source, error) {
	at, err := a.bundlePlaceAt(given)
	if err != nil {
		return nil, err
	}
	file, err := at.Open()
	if err != nil {
		return nil, err
	}
	return a.readBundle(file)
}

// filePlace is a file of the user, even if a daemon runs the command.
type filePlace struct {
	env             *app
	given, absolute string
}

func (p filePlace) String() string { return p.absolute }

func (p filePlace) Create(write func(io.Writer) error) error {
	path, err := p.env.output(p.given)
	if err != nil {
		return err
	}
	f, err := p.env.disk.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrExist) { // a process that was killed may not have synced it
		return cmp.Or(p.syncExisting(path), err)
	} else if err != nil {
		return fault.New(fault.FileAccess, "", "the bundle cannot be written: %w", err)
	}
	if err := cmp.Or(write(f), p.syncAndClose(f)); err != nil {
		_ = p.env.disk.RemoveAll(path) // return the first error, not this one
		return err
	}
	return nil
}

// partialSuffix ends the name of a file until createWhole has finished it.
const partialSuffix = ".partial"

// createWhole is Create, but the file gets its name only when it is complete. It replaces what a killed command has left.
func (p filePlace) createWhole(write func(io.Writer) error) error {
	disk, path := p.env.disk, p.env.path(p.given)
	if _, err := disk.Lstat(path); err == nil {
		return fs.ErrExist
	}
	if left, err := disk.Lstat(path + partialSuffix); err == nil && left.Mode().IsRegular() {
		if err := disk.RemoveAll(path + partialSuffix); err != nil {
			return fault.New(fault.FileAccess, "", "the bundle cannot be written: %w", err)
		}
	}

	var out countingWriter
	partial := filePlace{p.env, p.given + partialSuffix, p.absolute + partialSuffix}
	err := partial.Create(func(to io.Writer) error {
		out.to = to
		return write(&out)
	})
	if err != nil {
		return err
	}

	written, err := disk.Lstat(path + partialSuffix)
	if err != nil || written.Size() != out.bytes {
		return fault.New(fault.OutputExists, "Choose another name.", "another command has replaced %s meanwhile", partial.given)
	}
	return disk.Move(path+partialSuffix, path)
}

// syncExisting syncs a file if it may be one that Create has written.
func (p filePlace) syncExisting(path string) error {
	if info, err := p.env.disk.Stat(path); err == nil && info.Mode().IsRegular() {
		if f, err := p.env.disk.OpenFile(path, os.O_WRONLY, 0); err == nil {
			return p.syncAndClose(f)
		}
	}
	return nil
}

func (p filePlace) syncAndClose(f forward.File) error {
	return cmp.Or(f.Sync(), f.Close(), atomicfile.SyncFolder(filepath.Dir(p.absolute)))
}

func (p filePlace) Open() (io.ReadSeekCloser, error) {
	f, err := p.env.disk.Open(p.env.path(p.given))
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	return f, nil
}
