package workingcopy

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Guard fails unless the file could be brought to a revision. An empty revision stands for one that is not known yet.
func (c *Copy) Guard(revision string) error {
	if !exists(c.File()) {
		return nil
	}
	if err := c.findBase(); err != nil {
		return err
	}
	if revision == "" {
		return c.medium().checkWritable(nil)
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
	return c.medium().checkWritable(&to)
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
	if c.Branch = to.branch; !to.HasSequences() || c.Kind != SQLiteFile {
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

// update writes the differences to the file. With force it replaces whatever the file has.
func (c *Copy) update(to target, force bool) error {
	if err := c.medium().write(to, force); err != nil {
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

	kind, err := kindFor(to.Version, path)
	if err != nil {
		return false, err
	}
	c = s.newCopy(name, path, kind)
	if err := s.checkApart(c); err != nil && tracked {
		return false, err
	}
	c.setBase(to)
	if err := c.medium().create(to, force, tracked); err != nil || !tracked {
		return false, err
	}
	return true, s.put(c)
}

// occupiedError says that a checkout would overwrite what is no working copy.
func (c *Copy) occupiedError() error {
	next := fmt.Sprintf("Name another file, or delete this one first.\nIf it has newer rows than the ledger, keep it and make %s equal to it: aergo track %s --as %[1]s --force", c.Name, c.word())
	return fault.New(fault.UncommittedChanges, next, "%s exists with other content, and is not the working copy of %s", c.Path, c.Name)
}
