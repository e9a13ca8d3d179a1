package workingcopy

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Submit signs a call, and commits it or leaves it for its producer.
type Submit func(repo.Call) (repo.Result, error)

func (c *Copy) compare(conn *sqlite.Conn) (*plaindb.Comparison, error) {
	return plaindb.Compare(conn, c.base, nil, c.set.r.Ledger().Engine().CompilePlain)
}

// Status is what a working copy has besides its uncommitted rows.
type Status struct {
	Missing bool                   `json:"missing"` // the file does not exist
	Behind  bool                   `json:"behind"`  // the branch has another version than its base
	Absent  bool                   `json:"absent"`  // the branch lacks the database
	Schema  []plaindb.SchemaChange `json:"schema"`

	Base, Source string `json:"-"` // the sources of its base and of the file
}

// Changes calls fn for each uncommitted row.
func (c *Copy) Changes(fn func(plaindb.RowChange) error) (s Status, err error) {
	if s.Schema, s.Missing = []plaindb.SchemaChange{}, !exists(c.File()); s.Missing {
		return s, nil
	}
	head, current, err := c.compareWith("")
	if err != nil {
		return s, err
	}
	s.Behind, s.Absent = !current, head.Source == ""
	err = read(c.set.ctx, c.File(), func(conn *sqlite.Conn) error {
		changes, err := c.compare(conn)
		if err != nil {
			return err
		}
		s.Base, s.Source = c.base.Source, changes.New.Source
		s.Schema = append(s.Schema, changes.New.ChangesSince(c.base.Schema)...)
		return changes.Each(fn)
	})
	return s, err
}

// checkClean fails if the file differs from its base in more than its statistics.
func (c *Copy) checkClean(conn *sqlite.Conn) error {
	dirty := fault.New(fault.UncommittedChanges, fmt.Sprintf("Commit them: aergo commit -m TEXT. To discard them: aergo checkout %s %s --force", c.Name, c.word()), "%s has uncommitted changes", c.Path)
	changes, err := c.compare(conn)
	if err != nil {
		return err
	}
	hasWork, err := changes.HasWork()
	if err != nil || !hasWork {
		return err
	}
	return dirty
}

// Commit signs what has changed in the file, for the current branch. It does not call submit if that is nothing.
func (c *Copy) Commit(submit Submit) error {
	if !exists(c.File()) {
		return c.MissingError()
	}
	head, current, err := c.compareWith("")
	if err != nil {
		return err
	}
	return read(c.set.ctx, c.File(), func(conn *sqlite.Conn) error {
		if !current {
			if err := c.checkClean(conn); !fault.Is(err, fault.UncommittedChanges) {
				return err
			}
			return fault.New(fault.WorkingCopyBehind, fmt.Sprintf("Commit them on a branch: aergo switch -c NAME %.12s && aergo commit\nThen merge that: aergo switch - && aergo merge NAME", c.Block),
				"%s has changes, but %s has changed on this branch since the file was written", c.Path, c.Name)
		}
		changes, err := c.compare(conn)
		if err != nil {
			return err
		}
		if err := c.checkCommit(conn, changes); err != nil {
			return err
		}
		return c.sign(head, changes, submit)
	})
}

func (c *Copy) sign(head target, changes *plaindb.Comparison, submit Submit) error {
	var call repo.Call
	call, some, err := head.Call(changes, nil, func(id objectstore.Hash) error {
		c.Signed = append(c.Signed, signed{id.String(), call.IsGroup()})
		return c.set.save()
	})
	if err != nil || !some {
		return err
	}
	if _, err = submit(call); err == nil {
		_, _, err = c.compareWith("")
	}
	if err != nil {
		return err
	}
	return c.set.save()
}

// Track makes a file the working copy of a new plain database, and commits it. If the database exists, the file must be equal to it, unless force is set.
func (s *Set) Track(name, path string, force bool, submit Submit) error {
	head, err := s.target("", name)
	old, same := s.Named(name), s.At(path)
	switch {
	case err != nil:
		return err
	case same != nil && same != old:
		return fault.New(fault.AlreadyExists, "aergo track --stop "+same.Name, "%s is the working copy of %s already", same.Path, same.Name)
	case same != nil && !force && head.Source != "":
		return same.Commit(submit)
	case old != nil && same == nil && exists(old.File()):
		return fault.New(fault.AlreadyExists, "Choose another name with --as. Or: aergo track --stop "+name, "%s has the working copy %s already", name, old.Path)
	}
	c := s.newCopy(name, path)
	if c.setBase(head); head.Source == "" || force {
		c.Branch = head.branch // the file goes on counting where it is
		err = checkOpens(path)
	} else if err = read(s.ctx, path, c.checkClean); fault.Is(err, fault.UncommittedChanges) {
		err = fault.New(fault.AlreadyExists, "Choose another name with --as. To make the database equal to the file, add --force.", "the ledger has a plain database %s already, with other content", name)
	}
	if err == nil {
		err = s.put(c)
	}
	if err != nil {
		return err
	} else if err = c.Commit(submit); err == nil {
		_, err = c.Follow()
		return err
	} else if old != nil {
		return errors.Join(err, s.put(old))
	}
	return errors.Join(err, s.Forget(c))
}

func checkOpens(path string) error {
	conn, err := open(path)
	if err != nil {
		return err
	}
	return conn.Close()
}

// MissingError says that the file does not exist.
func (c *Copy) MissingError() error {
	return fault.New(fault.FileAccess, fmt.Sprintf("To write it again: aergo checkout %s %s. To forget it: aergo track --stop %[1]s", c.Name, c.word()), "%s, the working copy of %s, is missing", c.Path, c.Name)
}
