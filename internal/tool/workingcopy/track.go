package workingcopy

import (
	"errors"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
)

// TrackOptions say how to store a file or a folder.
type TrackOptions struct {
	Force bool // an existing database becomes equal to it

	// These are only for table files.
	Tables  tabletext.Options
	FromGit bool // the versions that Git has are committed first
}

// Track makes a file or a folder the working copy of a new plain database, and commits it. If the database exists, the two must be equal.
func (s *Set) Track(name, path string, o TrackOptions, submit Submit) error {
	head, err := s.present(name)
	if err != nil {
		return err
	}
	c := s.newCopy(name, path, KindOf(path))
	if err := o.check(c, head); err != nil {
		return err
	}

	old, same := s.Named(name), s.At(path)
	switch {
	case same != nil && same != old:
		return fault.New(fault.AlreadyExists, "aergo track --stop "+same.Name, "%s is the working copy of %s already", same.Path, same.Name)
	case same != nil && !o.Force && head.Source != "":
		same.options = o.Tables
		return same.Commit(submit, 0)
	case old != nil && same == nil && exists(old.File()):
		return fault.New(fault.AlreadyExists, "Choose another name with --as. Or: aergo track --stop "+name, "%s has the working copy %s already", name, old.Path)
	}

	c.options = o.Tables
	if err := c.beginAt(head, o.Force); err != nil {
		return err
	}
	if err := s.put(c); err != nil {
		return err
	}
	if err := c.commitFirst(o.FromGit, submit); err != nil {
		if old != nil {
			return errors.Join(err, s.put(old))
		}
		return errors.Join(err, s.Forget(c))
	}
	_, err = c.Follow()
	return err
}

func (o TrackOptions) check(c *Copy, head target) error {
	isForTables := o.FromGit || len(o.Tables.Keys) > 0 || o.Tables.Format != csvfile.Format{}
	if isForTables && c.Kind == SQLiteFile {
		return fault.New(fault.InvalidArgument, "Leave them out.", "a key, a separator, an encoding and a history are only for CSV and TSV files, and %s is none", c.Path)
	}
	if o.FromGit && head.Source != "" {
		return fault.New(fault.AlreadyExists, "Choose another name with --as.", "the ledger has a plain database %s already, so its history cannot come from Git", c.Name)
	}
	return c.set.checkApart(c)
}

// beginAt gives a new working copy its base.
func (c *Copy) beginAt(head target, force bool) error {
	c.setBase(head)
	if head.Source != "" && !force {
		err := c.medium().readChanges(c.checkClean)
		if fault.Is(err, fault.UncommittedChanges) {
			return fault.New(fault.AlreadyExists, "Choose another name with --as. To make the database equal to the file, add --force.", "the ledger has a plain database %s already, with other content", c.Name)
		}
		return err
	}

	c.Branch = head.branch // the file goes on counting where it is
	if c.Kind != SQLiteFile {
		if _, err := os.Stat(c.File()); err != nil {
			return fault.New(fault.FileAccess, "", "%w", err)
		}
		return nil
	}
	if err := checkOpens(c.File()); err != nil {
		return err
	}
	return head.KeepOwnKeys()
}

func (c *Copy) commitFirst(fromGit bool, submit Submit) error {
	if fromGit {
		return tableFiles{c}.commitWithHistory(submit)
	}
	return c.Commit(submit, 0)
}

func checkOpens(path string) error {
	conn, err := open(path)
	if err != nil {
		return err
	}
	return conn.Close()
}
