// Package workingcopy ties ordinary SQLite files to plain databases, as Git ties a working tree to a branch.
//
// The file .aergo/tracked.json says for each working copy which version it had when it was last committed or written: its base. What differs from the base
// is uncommitted. The ledger, the file and this record cannot change together, so the record first names what is about to happen. After a crash, the
// ledger or the file shows whether it did.
package workingcopy

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const recordFile = "tracked.json"

// record is what the ledger's folder remembers of a working copy. Its ids are in hexadecimal.
type record struct {
	Name   string `json:"name"`
	Path   string `json:"path"`   // relative if it is inside the ledger's folder, so that a copy of the folder has its own files
	Branch string `json:"branch"` // in whose ranges the file counts its keys
	Block  string `json:"block"`

	// Signed has the commits after Block. Each is part of the base if it has succeeded or still waits for its producer.
	Signed []signed `json:"signed,omitempty"`
	// Next is the base if the file's schema_version has reached Cookie, which the transaction that writes the file sets.
	Next   string `json:"next,omitempty"`
	Cookie int32  `json:"cookie,omitempty"`

	SQLite sqlite.Release `json:"sqlite,omitempty"` // of the application, see noteRelease
}

type signed struct {
	Transaction string `json:"transaction"`
	Group       bool   `json:"group,omitempty"` // it is the last of several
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

	ctx context.Context
	r   *repo.Repository
}

// Copy is a working copy.
type Copy struct {
	record
	set *Set

	base    plaindb.Version
	settled plaindb.Version // the base without the commits that wait
	waiting bool
}

// With runs fn on the working copies. Meanwhile no other command of this process uses them.
func With(ctx context.Context, r *repo.Repository, user User, fn func(*Set) error) error {
	db, err := r.Plain("", "")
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
	list, err := readRecords(r.Dir())
	if err != nil {
		return err
	}
	s := &Set{User: user, ctx: ctx, r: r}
	s.Copies = slicesx.Map(list, func(x record) *Copy { return &Copy{record: x, set: s} })
	return fn(s)
}

func (s *Set) save() error {
	data, err := json.MarshalIndent(slicesx.Map(s.Copies, func(c *Copy) record { return c.record }), "", " ")
	if err != nil {
		return err
	}
	return fault.MarkOS(atomicfile.Replace(metadir.Path(s.r.Dir(), recordFile), data, 0o600))
}

// Named returns the working copy of a database, or nil.
func (s *Set) Named(name string) *Copy {
	return slicesx.Find(s.Copies, func(c *Copy) bool { return c.Name == name })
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
func (s *Set) newCopy(name, path string) *Copy {
	if inside, err := filepath.Rel(s.r.Dir(), path); err == nil && filepath.IsLocal(inside) {
		path = inside
	}
	c := &Copy{record: record{Name: name, Path: path}, set: s}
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
	return s.save()
}

// Forget ends the tie of a working copy. The file and the database stay.
func (s *Set) Forget(c *Copy) error {
	s.Copies = slices.DeleteFunc(s.Copies, func(x *Copy) bool { return x == c })
	return s.save()
}

// File returns the absolute path.
func (c *Copy) File() string { return c.pathIn(c.set.r.Dir()) }

// HasCommit reports whether a transaction is one of the file's commits after its base.
func (c *Copy) HasCommit(transaction objectstore.Hash) bool {
	return slices.ContainsFunc(c.Signed, func(s signed) bool { return s.Transaction == transaction.String() })
}

// target is a database at a revision.
type target struct {
	repo.Plain
	plaindb.Version
	block, branch string
}

func (s *Set) target(revision, name string) (t target, err error) {
	if t.Plain, err = s.r.Plain(revision, name); err != nil {
		return t, err
	}
	head, err := t.Head()
	if err != nil {
		return t, err
	}
	key, _ := t.Lock()
	t.block, t.branch = head.ID.String(), objectstore.Hash(key.Branch).String()
	t.Version, err = s.r.Ledger().Engine().Plain(head.State, name)
	return t, err
}

// setBase notes that the file has the version of a target.
func (c *Copy) setBase(t target) {
	c.Block, c.Signed, c.Next, c.Cookie = t.block, nil, "", 0
	c.base, c.settled, c.waiting = t.Version, t.Version, false
}

// findBase works out the base, and what has become of the steps that the record announces.
func (c *Copy) findBase() error {
	if c.Next != "" {
		cookie, err := readCookie(c.set.ctx, c.File())
		if err != nil {
			return err
		} else if cookie-c.Cookie >= 0 {
			c.Block, c.Signed = c.Next, nil
		}
	}
	at, err := c.set.target(c.Block, c.Name)
	if fault.Is(err, fault.NoSuchObject) {
		return fault.New(fault.WorkingCopyBehind, fmt.Sprintf("To keep the file: aergo track %s --as %s --force. To replace it: aergo checkout %[2]s %[1]s --force", c.word(), c.Name),
			"the block from which %s comes is no longer in the ledger", c.Path)
	}
	list := c.Signed
	c.setBase(at)
	for _, commit := range list {
		if err == nil {
			err = c.addCommit(at, commit)
		}
	}
	return err
}

// addCommit moves the base over a commit, unless that has failed or was never made.
func (c *Copy) addCommit(db target, commit signed) error {
	l := c.set.r.Ledger()
	id, err := objectstore.ParseHash(commit.Transaction)
	if err != nil {
		return err
	}
	found, err := l.Find(id)
	switch waits := fault.Is(err, fault.NoSuchObject); {
	case waits:
		q, failed := request.Stored(l, id)
		if errors.Is(failed, objectstore.ErrNotFound) || failed == nil && q.Refused != nil {
			return nil
		}
		_, found.Args, err = sqlcontract.Transaction{Data: q.Data, Blind: q.Blind, Arguments: q.Arguments}.Read()
		c.waiting, err = true, cmp.Or(failed, err)
	case err == nil && found.Receipt.Status != sqlcontract.StatusOK:
		return nil
	case commit.Group:
		found.Args = nil
	}
	if err != nil {
		return err
	}
	stored := false
	if c.base, stored, err = db.Plain.After(c.base, found.Args, found.Block.ID); stored {
		c.Block, c.Signed = found.Block.ID.String(), nil
	} else {
		c.Signed = append(c.Signed, commit)
	}
	if !c.waiting {
		c.settled = c.base
	}
	return err
}

// compareWith finds the base, and reports whether a revision has it.
func (c *Copy) compareWith(revision string) (t target, current bool, err error) {
	if err = c.findBase(); err == nil {
		t, err = c.set.target(revision, c.Name)
	}
	if err == nil {
		current, err = c.settled.Equal(t.Version)
	}
	if current && !c.waiting {
		c.setBase(t)
	}
	return t, current, err
}

func (c *Copy) word() string { return human.ShellWord(c.File()) }
