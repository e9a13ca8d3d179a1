package tenant

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// Folder gives the commands of an operator all ledgers of a host, whether it runs or not. It checks no right.
type Folder struct {
	Root  string
	Store string // the address of the store that the host shares with others, or ""
	Host  *Host  // nil if the host is stopped; with a Store, the methods need it
}

// Folder returns the folder of a running host.
func (h *Host) Folder() Folder {
	f := Folder{Root: h.root, Host: h}
	if h.store != nil {
		f.Store = h.store.address
	}
	return f
}

// IsSecondCopy reports whether the host makes the blocks of a ledger at another place than the given one.
func (f Folder) IsSecondCopy(place string, id objectstore.Hash) (bool, error) {
	producedAt, err := f.records().Get(producesPrefix + id.String())
	return producedAt != nil && string(producedAt) != place, err
}

func (f Folder) records() Records {
	if f.Host != nil {
		return f.Host.Records
	}
	return FolderRecords(filepath.Join(f.Root, recordsFolder))
}

// FirstAdmin returns the name of the host's first admin, or "".
func (f Folder) FirstAdmin() (string, error) {
	admin, err := f.records().admin()
	return admin.Name, err
}

// RestoringFolder exists in the folder with the ledgers until a restore from a backup is complete.
const RestoringFolder = ".aergo-restoring"

// CheckRestored fails if a restore into a folder is still running, or was interrupted.
func CheckRestored(root string) error {
	_, err := os.Lstat(filepath.Join(root, RestoringFolder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "the folder of the host cannot be read: %w", err)
	}
	return fault.New(fault.NoLedger, "Wait for it. If it was interrupted, repeat it: aergo clone FILE DIR", "the restore of a host into %s is not complete", root)
}

// MarkFolder makes a folder that of a host. The host fills its index when it starts.
func MarkFolder(root string) error {
	if err := os.MkdirAll(filepath.Join(root, indexFolder), 0o700); err != nil {
		return err
	}
	return gitignore.Add(root, metadir.Name+"/") // also in the ledgers that nobody opens
}

// Dir returns the folder of a place, or of a path that Deleted has returned.
func (f Folder) Dir(place string) string { return filepath.Join(f.Root, filepath.FromSlash(place)) }

// Places returns the places of the ledgers in order. It reads the folder and not the index, so it includes ledgers that cannot be opened.
func (f Folder) Places() (places []string, err error) {
	if f.Store != "" {
		return f.Host.Places("")
	}
	owners, err := f.subfolders("")
	if err != nil {
		return nil, err
	}

	for _, owner := range owners {
		if !placePart().MatchString(owner) {
			continue
		}
		names, err := f.subfolders(owner)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if place := owner + "/" + name; IsPlace(place) && f.hasLedger(place) {
				places = append(places, place)
			}
		}
	}
	return places, nil
}

// hasLedger reports whether a place has what is, or once was, a repository. One that somebody is creating does not count yet.
func (f Folder) hasLedger(place string) bool {
	if h := f.Host; h != nil {
		h.mu.Lock()
		isBeingCreated := h.creating[place]
		h.mu.Unlock()
		if isBeingCreated {
			return false
		}
	}
	_, err := os.Stat(filepath.Join(f.Dir(place), ".aergo"))
	return !errors.Is(err, fs.ErrNotExist)
}

// subfolders returns the names of the folders in a folder of the host, and of the symbolic links, which may lead to another disk.
func (f Folder) subfolders(path string) (names []string, err error) {
	entries, err := os.ReadDir(f.Dir(path))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fault.MarkOS(err)
	}
	for _, e := range entries {
		info, err := os.Stat(filepath.Join(f.Dir(path), e.Name()))
		if err == nil && info.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// DeletedLedger is a deleted ledger that the host keeps.
type DeletedLedger struct {
	Path  string // of its repository below the host's folder, with slashes
	Place string // that it had; empty if its description cannot be read
}

// Deleted returns the deleted ledgers that the host keeps.
func (f Folder) Deleted() (list []DeletedLedger, err error) {
	names, err := f.subfolders(deletedFolder)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		k, isWhole, err := readKept(filepath.Join(f.Root, deletedFolder, name))
		if isWhole || err != nil { // the host's scan reports the error
			path := keptLedger{dir: filepath.Join(deletedFolder, name)}.repository()
			list = append(list, DeletedLedger{filepath.ToSlash(path), k.Place})
		}
	}
	return list, nil
}

// IsDeletedPath reports whether a path with slashes can be that of a DeletedLedger.
func IsDeletedPath(path string) bool {
	native := filepath.FromSlash(path)
	dir := filepath.Dir(native)
	return filepath.Dir(dir) == deletedFolder && keptLedger{dir: dir}.repository() == native
}

// Use runs fn on the ledger at a place, or at a path that Deleted has returned. The options apply unless the host has the ledger open.
func (f Folder) Use(place string, o repo.Options, fn func(*repo.Repository) error) error {
	if f.Host == nil || !IsPlace(place) {
		return f.openHere(place, o, fn)
	}

	is, err := f.Host.use(place)
	if err == nil {
		defer f.Host.unref(is)
		return f.useOpen(is, o, fn)
	}
	if f.Store != "" || fault.Is(err, fault.LedgerLocked) {
		return err
	}

	// The options may allow what the host refuses, such as a moved head. If not, this gives the cause that the host hides from its clients.
	done, err := f.Host.withExclusive(place)
	if err != nil {
		return err
	}
	defer done()
	return f.openHere(place, o, fn)
}

func (f Folder) useOpen(is *openRepo, o repo.Options, fn func(*repo.Repository) error) error {
	if !o.ReadOnly {
		if err := f.Host.acquireWriteLease(is); err != nil {
			return err
		}
	}
	return fn(is.r)
}

// openHere runs fn on a repository that it opens itself.
func (f Folder) openHere(place string, o repo.Options, fn func(*repo.Repository) error) error {
	dir := f.Dir(place)
	if !hasDatabase(dir) {
		return fault.New(fault.Damaged, "Restore the ledger from a backup, or delete its folder.", "the database in %s is missing", dir)
	}
	o.Bucket = bucket.Open
	r, err := repo.Open(dir, o)
	if err != nil {
		return err
	}

	err = fn(r)
	return errors.Join(err, r.Close())
}

// Strays returns the paths of the files and folders that belong neither to the host nor to the ledgers at some places.
func (f Folder) Strays(places []string) (paths []string, err error) {
	top, err := os.ReadDir(f.Root)
	if err != nil {
		return nil, fault.MarkOS(err)
	}
	owners, err := f.subfolders("")
	if err != nil {
		return nil, err
	}

	for _, e := range top {
		isOwner := placePart().MatchString(e.Name()) && slices.Contains(owners, e.Name())
		if !isOwner {
			paths = append(paths, e.Name())
			continue
		}
		below, err := os.ReadDir(f.Dir(e.Name()))
		if err != nil {
			return nil, fault.MarkOS(err)
		}
		for _, name := range below {
			paths = append(paths, e.Name()+"/"+name.Name())
		}
	}

	isKnown := slicesx.Set(places)
	isKnown[".aergo"], isKnown[gitignore.Name] = true, true
	return slices.DeleteFunc(paths, func(path string) bool { return isKnown[path] }), nil
}
