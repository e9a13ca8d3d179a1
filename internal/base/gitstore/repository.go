package gitstore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"unicode"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
)

// Options say how a Repository is reached.
type Options struct {
	// Cache is the folder for the local copy. It is made when it is needed, and may be deleted between two uses. Without it,
	// the copy is temporary.
	Cache string
	// InPlace uses a repository on this machine without a cache and without git, so its hooks do not run.
	InPlace bool

	WorkDir     string   // in which git runs
	Environment []string // is added to that of this process
}

// An Update moves a ref, if it still has the Old target. Zero stands for a missing ref.
type Update struct {
	Ref      string
	Old, New plumbing.Hash
}

// A transport connects the local folder of a Repository with its address.
type transport interface {
	// fetch makes Ref in the local folder what it is at the address.
	fetch(ctx context.Context) error
	refs(ctx context.Context) (map[string]plumbing.Hash, error)
	// push makes all updates or none, as far as the host can promise that. The local folder has their objects.
	push(ctx context.Context, updates []Update) error
}

// A Repository is a Git repository with the local folder through which it is read and written.
type Repository struct {
	address   string
	dir       string
	isCache   bool
	transport transport
	temporary *tempdir.Dir // has the cache, or is nil
}

// Open prepares the use of the repository at an address or in an absolute path. It does not use the network.
func Open(address string, o Options) (*Repository, error) {
	location, err := locationOf(address)
	if err != nil {
		return nil, err
	}
	program, notInstalled := exec.LookPath("git")
	if filepath.IsAbs(location) && (o.InPlace || notInstalled != nil) {
		_, dir, err := gitDirs(location)
		if err != nil {
			return nil, fault.New(fault.FileAccess, "", "%s is not a git repository: %w", location, err)
		}
		return &Repository{address: address, dir: dir, transport: inPlace{dir}}, nil
	}

	r := &Repository{address: address, isCache: true}
	if o.Cache == "" {
		if r.temporary, err = tempdir.New("git"); err != nil {
			return nil, fault.MarkOS(err)
		}
		o.Cache = filepath.Join(r.temporary.Path, "cache")
	}
	r.dir = o.Cache
	r.transport = command{program: program, location: location, options: o}
	if notInstalled != nil {
		r.transport = builtin{location: location, dir: r.dir}
	}
	return r, nil
}

// Close removes a temporary cache.
func (r *Repository) Close() {
	if r.temporary != nil {
		_ = r.temporary.Remove() // the next sweep removes what is left
		r.temporary = nil
	}
}

// String returns the address without a login.
func (r *Repository) String() string { return tracking.WithoutLogin(Canonical(r.address)) }

// folderLocks has a *sync.Mutex for each local folder. A server can run several commands at once.
var folderLocks sync.Map

// lock makes the cache if it is missing, and reserves it.
func (r *Repository) lock() (unlock func(), err error) {
	entry, _ := folderLocks.LoadOrStore(r.dir, &sync.Mutex{})
	mutex := entry.(*sync.Mutex)
	mutex.Lock()
	if err := r.makeCache(); err != nil {
		mutex.Unlock()
		return nil, fault.MarkOS(err)
	}
	return mutex.Unlock, nil
}

// cacheConfig keeps Git from packing the cache in the background, while this process reads it.
const cacheConfig = `[core]
	repositoryformatversion = 0
	bare = true
[gc]
	autoDetach = false
[maintenance]
	autoDetach = false
`

func (r *Repository) makeCache() error {
	if !r.isCache || IsRepository(r.dir) {
		return nil
	}
	for _, sub := range []string{"objects/pack", "refs"} {
		if err := os.MkdirAll(filepath.Join(r.dir, sub), 0o700); err != nil {
			return err
		}
	}
	if err := atomicfile.Replace(filepath.Join(r.dir, "config"), []byte(cacheConfig), 0o600); err != nil {
		return err
	}
	return atomicfile.Replace(filepath.Join(r.dir, "HEAD"), []byte("ref: refs/heads/main\n"), 0o600)
}

// renewCache replaces the local copy by an empty one. The caller holds the lock.
func (r *Repository) renewCache() error {
	if !r.isCache {
		return nil
	}
	if err := os.RemoveAll(r.dir); err != nil {
		return fault.MarkOS(err)
	}
	return fault.MarkOS(r.makeCache())
}

// Refs returns the refs at the address.
func (r *Repository) Refs(ctx context.Context) (map[string]plumbing.Hash, error) {
	unlock, err := r.lock()
	if err != nil {
		return nil, err
	}
	defer unlock()
	return r.transport.refs(ctx)
}

// CachedRefs returns the last argument of Cache, or nil.
func (r *Repository) CachedRefs() ([]byte, error) {
	packed, err := os.ReadFile(filepath.Join(r.dir, "packed-refs"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return packed, fault.MarkOS(err)
}

// A PackWriter writes a pack and its index, and returns the checksum of the pack.
type PackWriter func(pack, index io.Writer) (plumbing.Hash, error)

// Cache adds objects to the cache for a later Push, and replaces its refs by a file in the format of packed-refs. write may be nil.
func (r *Repository) Cache(write PackWriter, packedRefs []byte) error {
	unlock, err := r.lock()
	if err != nil {
		return err
	}
	defer unlock()
	if write != nil {
		if err := addPack(r.dir, write); err != nil {
			return err
		}
	}
	return fault.MarkOS(atomicfile.Replace(filepath.Join(r.dir, "packed-refs"), packedRefs, 0o600))
}

// Push moves refs at the address to objects of the cache.
func (r *Repository) Push(ctx context.Context, updates []Update) error {
	unlock, err := r.lock()
	if err != nil {
		return err
	}
	defer unlock()
	if git, isInstalled := r.transport.(command); isInstalled {
		if err := git.compact(ctx); err != nil {
			return err
		}
	}
	return r.transport.push(ctx, updates)
}

// transferError describes a failed transfer. reason is foreign text, which may have the address.
func transferError(ctx context.Context, what, reason string) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var lines []string
	for line := range strings.Lines(tracking.WithoutLogin(reason)) {
		line = strings.Map(printable, strings.TrimSpace(line))
		if line != "" && !strings.HasPrefix(line, "hint:") {
			lines = append(lines, line)
		}
	}
	return fault.New(fault.Unreachable, "Check the address and your rights with git ls-remote.", "%s: %s", what, strings.Join(lines, "\n"))
}

func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return ' '
}

// The beginnings of the errors of a transport.
const (
	cannotRead = "the git host cannot be read"
	cannotPush = "the git host did not accept the commits"
)
