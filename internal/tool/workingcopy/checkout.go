package workingcopy

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// cookieStep is what writing a file adds to its schema_version. No application changes its schema so often between two commands.
const cookieStep = 10_000

// Guard fails unless the file could be brought to a revision. An empty revision stands for one that is not known yet.
func (c *Copy) Guard(revision string) error {
	if !exists(c.File()) {
		return nil
	}
	if err := c.findBase(); err != nil {
		return err
	}
	if revision == "" {
		return write(c.set.ctx, c.File(), true, c.beginVisit().checkFileIsClean)
	}

	to, err := c.set.target(revision, c.Name)
	if err != nil || to.Source == "" {
		return err
	}
	if len(c.waiting) > 0 {
		next := "aergo push\nTo commit these changes on another branch instead, first make them uncommitted: " + c.TakeBackCommand()
		return fault.New(fault.UncommittedChanges, next, "%w", c.waitingError())
	}
	isCurrent, err := c.base.Equal(to.Version)
	if err != nil || isCurrent || to.block == c.Block {
		return err
	}
	if err := write(c.set.ctx, c.File(), true, c.beginVisit().checkFileIsClean); err != nil {
		return err
	}
	return c.rehearse(to)
}

// ErrCommitsWait is the cause of an error if commits of a file wait for a push, and do not apply to the branch as they are. The plan of the
// push may restate them.
var ErrCommitsWait = errors.New("has commits that still wait for the producer")

func (c *Copy) waitingError() error {
	return fault.New(fault.UncommittedChanges, "aergo push", "%s %w", c.Path, ErrCommitsWait)
}

// TakeBackCommand returns the command line that deletes the waiting commits of the file. Their changes are uncommitted then.
func (c *Copy) TakeBackCommand() string {
	var commands []string
	for _, id := range slices.Compact(slices.Clone(c.waiting)) {
		commands = append(commands, "aergo request drop "+id.Short())
	}
	return strings.Join(commands, " && ")
}

// ErrCannotFollow is the cause of an error if a file is missing, or if the branch lacks its database.
var ErrCannotFollow = errors.New("the working copy cannot follow the branch")

func cannotFollow(why *fault.Error) error {
	why.Err = ErrCannotFollow
	return why
}

// Follow is Update, but leaves a file alone that cannot follow.
func (c *Copy) Follow() (written bool, err error) {
	written, err = c.Update()
	if errors.Is(err, ErrCannotFollow) {
		return false, nil
	}
	return written, err
}

// Update brings the file to the present of the set's branch, and reports whether it has changed.
func (c *Copy) Update() (written bool, err error) {
	if !exists(c.File()) {
		return false, cannotFollow(c.missingError())
	}
	release, err := c.set.holdBranch()
	if err != nil {
		return false, err
	}
	defer release()

	before := c.record
	head, current, err := c.compareWithPresent()
	if err != nil {
		return false, err
	}
	// On a branch that starts before commits which have met others, the changes of those commits are uncommitted.
	if head.block == c.Block && len(c.waiting) == 0 && c.Branch != head.branch {
		c.setBase(head)
		current = true
	}
	switch {
	case head.Source == "":
		return false, cannotFollow(fault.New(fault.NotDeployed, "To add it: aergo track "+c.word(), "branch %s lacks the plain database %s", c.set.branch, c.Name))
	case !current && !c.fits(head):
		return false, c.waitingError()
	case !current:
		return true, c.update(head, false)
	case c.Branch != head.branch:
		if err := c.assignRanges(head); err != nil {
			return false, err
		}
	case reflect.DeepEqual(before, c.record):
		return false, nil
	}
	return false, c.set.save()
}

// assignRanges lets the file count its keys in the ranges of another branch. That is safe while the application writes.
func (c *Copy) assignRanges(to target) error {
	if c.Branch = to.branch; !to.HasSequences() {
		return nil
	}
	v := c.beginVisit()
	return write(c.set.ctx, c.File(), false, func(conn *sqlite.Conn) error {
		file, _ := v.describe(conn)
		changes, err := c.compare(file)
		if err != nil {
			return err
		}
		return to.AssignRanges(conn, plaindb.Version{Schema: changes.New, Rows: to.Rows})
	})
}

// fill changes a database from one version to that of a target.
func (c *Copy) fill(conn *sqlite.Conn, from plaindb.Version, to target, force bool) error {
	doubts, err := c.writeRows(conn, from, to, force)
	if fault.Is(err, fault.Erased) {
		return fault.New(fault.Erased, "Use a later revision. aergo query --at reads the other rows.", "%s cannot be written as of block %.7s, because a row of that version was erased", to.Name, to.block)
	} else if err != nil {
		return err
	}
	c.warnOf(doubts)
	if err := c.fingerprints().NoteWritten(conn, from, to.Version); err != nil { // it may have ended the transaction
		return err
	}
	return to.AssignRanges(conn, to.Version)
}

// update writes the differences to the file, in one transaction of SQLite. With force it replaces whatever the file has.
func (c *Copy) update(to target, force bool) error {
	v := c.beginVisit()
	err := write(c.set.ctx, c.File(), true, func(conn *sqlite.Conn) (err error) {
		if force {
			c.base = plaindb.Missing(c.Name, to.Rows)
		} else if err = v.checkFileIsClean(conn); err == nil && !c.fits(to) {
			err = c.waitingError()
		}
		if err == nil {
			err = c.fill(conn, c.base, to, force)
		}
		cookie, failed := cookieOf(conn)
		if err := cmp.Or(err, failed); err != nil {
			return err
		}
		c.Next, c.NextSigned, c.Cookie = to.block, to.commits, cookie+cookieStep
		if err := conn.Exec(fmt.Sprintf("PRAGMA schema_version = %d", c.Cookie)); err != nil {
			return err
		}
		return c.set.save()
	})
	if err != nil {
		return err
	}
	c.setBase(to)
	c.Branch = to.branch
	if err := c.set.save(); err != nil {
		return err
	}

	// If commits wait, the next command finds the same rows in another state.
	if len(to.commits) > 0 {
		if err := c.findBase(); err != nil {
			return err
		}
	}
	c.moveFingerprints(to.Version)
	return nil
}

// Checkout writes a plain database at a revision to a file. If the revision is empty, and the database has no other working copy, the file becomes that.
// force discards the uncommitted changes of a working copy.
func (s *Set) Checkout(name, path, revision string, force bool) (tracked bool, err error) {
	release, err := s.holdBranch()
	if err != nil {
		return false, err
	}
	defer release()

	to, err := s.target(revision, name)
	old, c := s.Named(name), s.At(path)
	switch {
	case err != nil:
		return false, err
	case to.Source == "":
		return false, fault.New(fault.NotDeployed, "To list the contracts and databases: aergo contract list", "there is no plain database %s in block %.7s", name, to.block)
	case c != nil && c != old:
		return false, fault.New(fault.AlreadyExists, "Name another file.", "%s is the working copy of %s", c.Path, c.Name)
	case c != nil && exists(path):
		if err := c.findBase(); err != nil && !force {
			return false, err
		}
		if revision == "" && !force {
			if to, err = s.present(name); err != nil {
				return false, err
			}
		}
		return true, c.update(to, force)
	}
	if tracked = c != nil || revision == "" && (old == nil || !exists(old.File())); !tracked { // such a file must not count in the ranges of a branch
		if to, err = s.target(to.block, name); err != nil {
			return false, err
		}
	}
	c = s.newCopy(name, path)
	if c.setBase(to); !exists(path) {
		c.Branch = to.branch
		err = create(s.ctx, path, to.Schema, func(conn *sqlite.Conn) error { return c.fill(conn, plaindb.Missing(name, to.Rows), to, force) })
	} else if err = c.readChanges(c.checkClean); fault.Of(err) != nil && !fault.Is(err, fault.FileInUse) {
		next := fmt.Sprintf("Name another file, or delete this one first.\nIf it has newer rows than the ledger, keep it and make %s equal to it: aergo track %s --as %[1]s --force", name, c.word())
		err = fault.New(fault.UncommittedChanges, next, "%s exists with other content, and is not the working copy of %s", c.Path, name)
	} else if err == nil && tracked {
		err = c.assignRanges(to)
	}
	if err != nil || !tracked {
		return false, err
	}
	return true, s.put(c)
}
