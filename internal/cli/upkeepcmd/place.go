package upkeepcmd

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// IsBucketBundle reports whether an address is that of a bundle in a bucket. Other addresses there are those of stores.
func IsBucketBundle(address string) bool {
	return strings.HasPrefix(address, "s3://") && strings.HasSuffix(address, ".bundle")
}

// place returns the file or the bucket that the user has named for a bundle.
func (a Env) place(given string) (repo.ArchivePlace, error) {
	if IsBucketBundle(given) {
		b, err := bucket.Open(given)
		return bucketPlace{a.Ctx, b, given}, err
	} else if strings.Contains(given, "://") || given == "-" {
		return nil, fault.New(fault.InvalidArgument, "Name a file, or s3://BUCKET/NAME.bundle.", "%q is no place for a bundle", given)
	}
	name, err := filepath.Abs(a.Absolute(given))
	return filePlace{a, given, name}, err
}

// isInside reports whether a place that the user has named is below the address of a store.
func (a Env) isInside(given, store string) bool {
	if file, err := filepath.Abs(a.Absolute(given)); err == nil && !IsBucketBundle(given) {
		given, store = filepath.ToSlash(file), filepath.ToSlash(store)
	}
	return strings.HasPrefix(given, strings.TrimRight(store, "/")+"/")
}

// OpenBundle opens the bundle in a file or a bucket that the user has named.
func (a Env) OpenBundle(given string) (repo.Source, error) {
	at, err := a.place(given)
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
	env             Env
	given, absolute string
}

func (p filePlace) String() string { return p.absolute }

func (p filePlace) Create(write func(io.Writer) error) error {
	path, err := p.env.Output(p.given)
	if err != nil {
		return err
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

// syncExisting syncs a file if it may be one that Create has written.
func (p filePlace) syncExisting(path string) error {
	if info, err := p.env.Disk.Stat(path); err == nil && info.Mode().IsRegular() {
		if f, err := p.env.Disk.OpenFile(path, os.O_WRONLY, 0); err == nil {
			return p.syncAndClose(f)
		}
	}
	return nil
}

func (p filePlace) syncAndClose(f forward.File) error {
	return cmp.Or(f.Sync(), f.Close(), atomicfile.SyncFolder(filepath.Dir(p.absolute)))
}

func (p filePlace) Open() (io.ReadSeekCloser, error) {
	f, err := p.env.Disk.Open(p.env.Path(p.given))
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "the bundle cannot be read: %w", err)
	}
	return f, nil
}
