// Package workingcopy ties ordinary SQLite files and table files to plain databases, as Git ties a working tree to a branch. Package workcopy is its
// public face.
//
// The file .aergo/tracked.json says for each working copy which version it had when it was last committed or written: its base. What differs from the base
// is uncommitted. If a merge has changed a commit on its way to the branch, no block has the base, so the record has it as a block and patches.
//
// The ledger, the file and this record cannot change together, so the record first names what is about to happen. After a crash, the
// ledger or the file shows whether it did.
//
//	record.go        the record, and the set of working copies
//	base.go          works out the base from what has become of the commits
//	patch.go         the changes of a commit, as the file has made them
//	target.go        a database at a revision, and after the work that waits for a push
//	waiting.go       the work that waits for a push
//	track.go         begins a working copy
//	commit.go        signs the changes of a file
//	commit_together.go  signs those of several files as one change
//	behind.go        merges them into a branch that has changed since the base
//	checkout.go      writes a version to a file
//	medium.go        what differs between the kinds of working copies
//
// These are for SQLite files:
//
//	sqlite_file.go   their medium
//	compare.go       compares a file with its base, while the application may write
//	fingerprints.go  keeps the digests of the pages that are equal to the base
//	application.go   checks what the application's SQLite may compute differently
//	file.go          opens, locks and creates files
//
// These are for CSV and TSV files:
//
//	table_files.go        reads them
//	table_files_write.go  writes them
//	git_history.go        commits their past versions
package workingcopy

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

const recordFile = "tracked.json"

// record is what the ledger's folder remembers of a working copy. Its ids are in hexadecimal.
type record struct {
	Name   string `json:"name"`
	Kind   Kind   `json:"kind,omitempty"`
	Path   string `json:"path"`   // relative if it is inside the ledger's folder, so that a copy of the folder has its own files
	Branch string `json:"branch"` // in whose ranges the file counts its keys
	Block  string `json:"block"`

	// Patch has the commits after Block that no longer wait. Signed has the later ones. Each of those is part of the base unless it has
	// failed or was dropped.
	Patch  *patch   `json:"patch,omitempty"`
	Signed []signed `json:"signed,omitempty"`

	// Next and NextSigned are the base if a write has taken effect. A SQLite file then has at least Cookie as its schema_version, and table
	// files have got what was Staged.
	Next       string       `json:"next,omitempty"`
	NextSigned []signed     `json:"next_signed,omitempty"`
	Cookie     int32        `json:"cookie,omitempty"`
	Staged     []stagedFile `json:"staged,omitempty"`

	SQLite sqlite.Release `json:"sqlite,omitempty"` // of the application, see noteRelease

	// LocalStatistics tells that new tables of statistics stay in the file, because its user may not change the schema.
	LocalStatistics bool `json:"local_statistics,omitempty"`
}

// signed is a commit.
type signed struct {
	Transaction string `json:"transaction"`       // empty if a merge has left nothing to sign
	Request     string `json:"request,omitempty"` // the id under which it waits, if other databases share the commit
	Group       bool   `json:"group,omitempty"`   // it is the last of several
	Patch       *patch `json:"patch,omitempty"`   // nil if the transaction has the same changes
}

func readRecords(dir string) (list []record, err error) {
	data, err := atomicfile.Read(metadir.Path(dir, recordFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err = cmp.Or(err, json.Unmarshal(data, &list)); err != nil {
		return nil, fault.New(fault.FileAccess, "Delete it, and run aergo track again.", "the list of working copies in %s cannot be read: %w", metadir.Path(dir, recordFile), err)
	}
	return list, nil
}

func (r record) pathIn(dir string) string {
	if filepath.IsAbs(r.Path) {
		return r.Path
	}
	return filepath.Join(dir, r.Path)
}

// Paths returns the working copies of the ledger in a folder, without opening it.
func Paths(dir string) ([]string, error) {
	list, err := readRecords(dir)
	return slicesx.Map(list, func(r record) string { return r.pathIn(dir) }), err
}

// Set has the working copies of a repository.
type Set struct {
	Copies []*Copy
	User   User
	// SkippedVersions has a sentence for each version in Git that Track could not read.
	SkippedVersions []string

	ctx    context.Context
	r      *repo.Repository
	dir    string // of the repository, absolute
	branch string // which commits go to, and files follow
	queue  Queue  // of that branch

	holdsBranch  bool
	jointRequest string // of the commit of several copies that is being signed
}

// Copy is a working copy.
type Copy struct {
	record
	set *Set

	base    plaindb.Version
	waiting []objectstore.Hash    // the requests that have commits of the base
	known   *plaindb.Fingerprints // nil until they are needed

	// These are only for table files.
	options     tabletext.Options
	notes       []string        // of the last comparison
	renamedBase *plaindb.Schema // the base with the names that the last comparison has found
}

// With runs fn on the working copies, for a branch. Meanwhile no other command of this process uses them.
func With(ctx context.Context, r *repo.Repository, branch string, user User, queue Queue, fn func(*Set) error) error {
	if r.Dir() == "" {
		return fault.New(fault.InvalidArgument, "Open the ledger in a folder.", "a ledger in memory cannot have working copies")
	}
	dir, err := filepath.Abs(r.Dir())
	if err != nil {
		return err
	}
	db, err := r.Plain(branch, "")
	if err != nil {
		return err
	}
	_, locks := db.Lock()
	owner := locks.NewOwner()
	owner.Busy()
	defer owner.Release()
	if err := owner.Lock(ctx, txlock.Key{Contract: "the working copies"}, txlock.Write); err != nil {
		return err
	}
	list, err := readRecords(dir)
	if err != nil {
		return err
	}
	s := &Set{User: user, ctx: ctx, r: r, dir: dir, branch: branch, queue: queue}
	s.Copies = slicesx.Map(list, func(x record) *Copy { return &Copy{record: x, set: s} })
	return fn(s)
}

// holdBranch keeps syncs and merges from moving the set's branch, and from restating its waiting commits, until release. Otherwise the base of
// a file and the present of the branch could be from different moments. Calls may nest.
func (s *Set) holdBranch() (release func(), err error) {
	if s.holdsBranch {
		return func() {}, nil
	}
	db, err := s.r.Plain(s.branch, "")
	if err != nil {
		return nil, err
	}
	key, locks := db.Lock()
	endDelay, err := locks.DelayPauses(s.ctx, key.Branch)
	if err != nil {
		return nil, err
	}

	s.holdsBranch = true
	return func() {
		s.holdsBranch = false
		endDelay()
	}, nil
}

func (s *Set) save() error {
	data, err := json.MarshalIndent(slicesx.Map(s.Copies, func(c *Copy) record { return c.record }), "", " ")
	if err != nil {
		return err
	}
	return fault.MarkOS(atomicfile.Replace(metadir.Path(s.dir, recordFile), data, 0o600))
}

// Named returns the working copy of a database, or nil.
func (s *Set) Named(name string) *Copy {
	return slicesx.Find(s.Copies, func(c *Copy) bool { return c.Name == name })
}

// NoCopyError says that a database has no working copy.
func NoCopyError(name string) error {
	return fault.New(fault.NoSuchEntry, "To list them: aergo status", "there is no working copy of a database %s", human.Clean(name))
}

// NameFor returns the database of a tracked file, or else the name of the file without its ending. That of a table file is made valid.
func (s *Set) NameFor(path string) string {
	if known := s.At(path); known != nil {
		return known.Name
	}
	if KindOf(path) != SQLiteFile {
		return tabletext.DatabaseName(filepath.Base(path))
	}
	return strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
}

// PathFor returns the absolute path of a checkout. An empty one stands for the working copy of the database. Table files that have
// none get their usual name in the ledger's folder.
func (s *Set) PathFor(name, path string) (string, error) {
	if path != "" {
		return filepath.Abs(path)
	}
	if own := s.Named(name); own != nil {
		return own.File(), nil
	}

	head, err := s.target("", name)
	if fault.IsLocalFailure(err) {
		return "", err
	}
	if err != nil || !head.HasTableFiles() {
		return "", fault.New(fault.InvalidArgument, "aergo checkout "+name+" FILE", "%s has no working copy yet, so it needs a file", name)
	}
	usual, err := tabletext.UsualName(head.Version)
	return filepath.Join(s.dir, usual), err
}

// At returns the working copy in a file, or nil.
func (s *Set) At(path string) *Copy {
	file, _ := os.Stat(path) // a missing file is the same as no other
	return slicesx.Find(s.Copies, func(c *Copy) bool {
		other, _ := os.Stat(c.File())
		return c.File() == path || os.SameFile(file, other)
	})
}

// newCopy returns a working copy that is not in the set yet. path is absolute.
func (s *Set) newCopy(name, path string, kind Kind) *Copy {
	if inside, err := filepath.Rel(s.dir, path); err == nil && filepath.IsLocal(inside) {
		path = inside
	}
	c := &Copy{record: record{Name: name, Kind: kind, Path: path}, set: s}
	if old := s.Named(name); old != nil {
		c.SQLite = old.SQLite
	}
	return c
}

// put makes a copy the working copy of its database.
func (s *Set) put(c *Copy) error {
	if !utf8.ValidString(c.Path) {
		return fault.New(fault.InvalidArgument, "Rename it.", "the path of a working copy must be UTF-8, and %q is not", c.Path)
	}
	s.Copies = append(slices.DeleteFunc(s.Copies, func(x *Copy) bool { return x.Name == c.Name }), c)
	if err := s.save(); err != nil {
		return err
	}
	c.saveFingerprints()
	return nil
}

// Forget ends the tie of a working copy. The file and the database stay.
func (s *Set) Forget(c *Copy) error {
	s.Copies = slices.DeleteFunc(s.Copies, func(x *Copy) bool { return x == c })
	if err := s.save(); err != nil {
		return err
	}
	return c.removeFingerprints()
}

// File returns the absolute path.
func (c *Copy) File() string { return c.pathIn(c.set.dir) }

func (c *Copy) word() string { return human.ShellWord(c.File()) }
