package workingcopy

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Submit signs a call, and commits it or leaves it for its producer.
type Submit func(repo.Call) (repo.Result, error)

// Status is what a working copy has besides its uncommitted rows.
type Status struct {
	Missing bool                   `json:"missing"` // the file does not exist
	Behind  bool                   `json:"behind"`  // the branch has another version than its base
	Absent  bool                   `json:"absent"`  // the branch lacks the database
	Waits   bool                   `json:"-"`       // its commits wait, and it cannot follow the branch before a push
	Schema  []plaindb.SchemaChange `json:"schema"`

	Notes []string `json:"notes,omitempty"` // about the columns and keys of table files

	Kind         Kind   `json:"-"`
	Base, Source string `json:"-"` // the sources of its base and of the file
}

// Changes calls fn for each uncommitted row.
func (c *Copy) Changes(fn func(plaindb.RowChange) error) (s Status, err error) {
	s.Kind = c.Kind
	if s.Schema, s.Missing = []plaindb.SchemaChange{}, !exists(c.File()); s.Missing {
		return s, nil
	}
	release, err := c.set.holdBranch()
	if err != nil {
		return s, err
	}
	defer release()

	head, current, err := c.compareWithPresent()
	if err != nil {
		return s, err
	}
	s.Behind, s.Absent, s.Waits = !current, head.Source == "", !c.fits(head)
	err = c.medium().readChanges(func(changes *plaindb.Comparison) error {
		s.Base, s.Source = c.base.Source, changes.New.Source
		s.Schema = append(s.Schema, changes.New.ChangesSince(c.base.Schema)...)
		if c.Kind != SQLiteFile {
			s.Notes = c.notes
			changes = c.afterRenames(changes)
			s.Base = changes.Old.Source
		}
		return changes.EachShown(fn)
	})
	return s, err
}

// afterRenames returns a comparison of table files in which a renamed column changes no row.
func (c *Copy) afterRenames(changes *plaindb.Comparison) *plaindb.Comparison {
	for _, t := range c.base.Tables {
		if c.renamedBase.Table(t.Name) == nil { // the rows of a renamed table have other state keys
			return changes
		}
	}
	return changes.Since(plaindb.Version{Schema: c.renamedBase, Rows: c.base.Rows})
}

// CountChanges returns the number of uncommitted rows by table. It lists internal tables only if no other has any.
func (c *Copy) CountChanges() (Status, map[string]int, error) {
	rows, internal := map[string]int{}, map[string]int{}
	status, err := c.Changes(func(r plaindb.RowChange) error {
		if t := r.Table(); t.Internal {
			internal[t.Name]++
		} else {
			rows[t.Name]++
		}
		return nil
	})
	if len(rows) == 0 {
		rows = internal
	}
	return status, rows, err
}

// checkClean fails if the file differs from its base in more than its statistics.
func (c *Copy) checkClean(changes *plaindb.Comparison) error {
	hasWork, err := changes.HasWork()
	if err != nil || !hasWork {
		return err
	}
	return c.uncommittedError()
}

func (c *Copy) uncommittedError() error {
	next := fmt.Sprintf("Commit them: aergo commit -m TEXT. To discard them: aergo checkout %s %s --force", c.Name, c.word())
	return fault.New(fault.UncommittedChanges, next, "%s has uncommitted changes", c.Path)
}

// Notes returns what the last commit has found about the columns and keys of table files.
func (c *Copy) Notes() []string { return c.notes }

// commitAttempts bounds how often a commit begins again, because the branch has moved while the file was read.
const commitAttempts = 10

// Commit signs what has changed in the file, for the set's branch. It does not call submit if that is nothing. If the branch has changed
// since the base, it signs the merged changes, and take settles their conflicts. It writes no row to the file.
func (c *Copy) Commit(submit Submit, take Take) error {
	if !exists(c.File()) {
		return c.MissingError()
	}
	release, err := c.set.holdBranch()
	if err != nil {
		return err
	}
	defer release()

	for attempt := 1; ; attempt++ {
		head, current, err := c.compareWithPresent()
		if err != nil {
			return err
		}
		failure := c.commitOnto(head, current, submit, take)
		if failure == nil || attempt == commitAttempts {
			return failure
		}

		wasOvertaken, err := c.wasOvertaken(head)
		if err != nil || !wasOvertaken {
			return errors.Join(failure, err)
		}
	}
}

// wasOvertaken reports whether a failed commit has left no trace, and somebody else has changed the database since a target.
func (c *Copy) wasOvertaken(before target) (bool, error) {
	if len(c.Signed) > 0 {
		last, err := c.fateOf(before.Plain, c.Signed[len(c.Signed)-1])
		isEarlier := slices.Contains(c.waiting, last.request)
		if err != nil || !last.isDropped && !isEarlier {
			return false, err
		}
	}
	now, err := c.set.present(c.Name)
	if err != nil {
		return false, err
	}
	isSame, err := before.Equal(now.Version)
	if err != nil || !isSame {
		return !isSame, err
	}
	return c.wasWrittenBetween(before.block, now.block) // the row that the commit has met may be deleted again
}

// wasWrittenBetween reports whether a transaction after one block, and up to another, has changed the database.
func (c *Copy) wasWrittenBetween(earlier, later string) (bool, error) {
	from, err := objectstore.ParseHash(earlier)
	if err != nil {
		return false, err
	}
	to, err := objectstore.ParseHash(later)
	if err != nil {
		return false, err
	}
	landed, err := merge.Candidates(c.set.r.Ledger().History(), to, from)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(landed, func(t merge.Candidate) bool { return changesContract(t.Transaction, c.Name) }), nil
}

func (c *Copy) commitOnto(head target, current bool, submit Submit, take Take) error {
	hasLostRanges, changesSchema := false, false
	err := c.medium().readChanges(func(changes *plaindb.Comparison) error {
		changesSchema = changes.ChangesOwnSchema()
		if err := c.checkCommit(changes); err != nil {
			return err
		}
		if changes.HasDatabase() {
			counters, err := changes.Ranges()
			if err != nil {
				return err
			}
			if hasLostRanges, err = head.HasLostRanges(counters); err != nil {
				return err
			}
		}
		if !current {
			return c.commitBehind(head, changes, submit, take)
		}
		return c.sign(head, changes, nil, submit)
	})
	if fault.Is(err, fault.ContractOwnerChanged) && !changesSchema && !c.LocalStatistics {
		return c.commitWithoutStatistics(submit, take)
	}
	if err != nil || !hasLostRanges || c.Branch != head.branch {
		return err
	}

	head.Version = c.base
	return c.assignRanges(head)
}

// commitWithoutStatistics repeats a commit that was refused because ANALYZE had added a table.
func (c *Copy) commitWithoutStatistics(submit Submit, take Take) error {
	c.LocalStatistics = true
	if err := c.set.save(); err != nil {
		return err
	}
	return c.Commit(submit, take)
}

// sign submits changes. own has the changes of the file if they differ from those, and is nil otherwise.
func (c *Copy) sign(head target, changes *plaindb.Comparison, own *patch, submit Submit) error {
	changes.IsTyped = c.Kind != SQLiteFile
	var call repo.Call
	call, some, err := head.Call(changes, nil, func(id objectstore.Hash) error {
		if err := c.checkHeadStays(head); err != nil {
			return err
		}
		return c.announce(id, call, own)
	})
	switch {
	case err != nil || !some && own == nil:
		return err
	case some:
		if _, err := submit(call); err != nil {
			return err
		}
	default:
		c.Signed = append(c.Signed, signed{Patch: own})
	}

	if _, _, err := c.compareWithPresent(); err != nil {
		return err
	}
	return c.set.save()
}

// checkHeadStays fails if a block has changed the database while the file was read. The commit would pass by that change without a merge.
func (c *Copy) checkHeadStays(head target) error {
	now, err := c.set.target("", c.Name)
	if err != nil || now.block == head.block {
		return err
	}
	before, err := c.set.target(head.block, c.Name)
	if err != nil {
		return err
	}
	isSame, err := before.Equal(now.Version)
	if err != nil || isSame {
		return err
	}
	return c.overtakenError()
}

func (c *Copy) overtakenError() error {
	return fault.New(fault.WorkingCopyBehind, "aergo commit", "%s has changed on the branch while %s was read", c.Name, c.Path)
}

// announce records a commit before it can take effect. The plan of a push may replace one that waits, so that gets its patch at once.
func (c *Copy) announce(id objectstore.Hash, call repo.Call, own *patch) (err error) {
	if own == nil && c.set.queue != nil && !call.IsGroup() {
		if own, err = patchOfArguments(call.Args); err != nil {
			return err
		}
	}
	c.Signed = append(c.Signed, signed{Transaction: id.String(), Request: c.set.jointRequest, Group: call.IsGroup(), Patch: own})
	return c.set.save()
}

// MissingError says that the file does not exist.
func (c *Copy) MissingError() error { return c.missingError() }

func (c *Copy) missingError() *fault.Error {
	next := fmt.Sprintf("To write it again: aergo checkout %s %s. To forget it: aergo track --stop %[1]s", c.Name, c.word())
	if c.Kind != SQLiteFile {
		next += "\nIf you have moved it: aergo track PATH --as " + c.Name
	}
	return fault.New(fault.FileAccess, next, "%s, the working copy of %s, is missing", c.Path, c.Name)
}
