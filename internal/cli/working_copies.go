package cli

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/workcopy"
)

// isPlainDatabase reports whether the current branch has a plain database with a name.
func isPlainDatabase(r *repo.Repository, name string) bool {
	c, _, err := r.Ledger().Contract("", name)
	return err == nil && c.Plain() != nil
}

var unchangedFile = map[string]string{"status": "unchanged"}

type copyJSON struct {
	Database string `json:"database"`
	File     string `json:"file"`
	Tracked  bool   `json:"tracked"`
}

// workingCopyPath returns the absolute path of an argument.
func (a *app) workingCopyPath(given string) string {
	path, _ := filepath.Abs(a.absolutePath(given)) // without a current folder, no ledger was found either
	return path
}

// ledgerFolder is repoDir, also for a daemon, which has another current folder.
func (a *app) ledgerFolder() string { return a.absolutePath(cmp.Or(a.cmd.String("repo"), ".")) }

// workingCopyPaths returns the working copies without opening the repository.
func (a *app) workingCopyPaths() ([]string, error) {
	dir, err := repo.Find(a.ledgerFolder())
	if err != nil {
		return nil, nil //nolint:nilerr // outside a ledger there are none
	}
	return workingcopy.Paths(dir)
}

func (a *app) withWorkingCopies(open func() (*repo.Repository, error), fn func(*repo.Repository, *workingcopy.Set) error) error {
	r, err := open()
	if err != nil {
		return err
	}
	user := a.copyUser(r)
	return workingcopy.With(a.ctx, r, user.branch, user, user.Queue(""), func(s *workingcopy.Set) error { return fn(r, s) })
}

// changingCopyList refuses --read-only for an action that changes the list of working copies.
func (a *app) changingCopyList(action ucli.ActionFunc) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if !c.Bool("read-only") {
			return action(c)
		}
		return a.withWorkingCopies(a.open, func(r *repo.Repository, _ *workingcopy.Set) error { return r.Ledger().Store().Writable() })
	}
}

// eachWorkingCopy calls fn for each working copy, also after an error.
func (a *app) eachWorkingCopy(fn func(*repo.Repository, *workingcopy.Copy) error) error {
	if paths, err := a.workingCopyPaths(); len(paths) == 0 {
		return err
	}
	return a.withWorkingCopies(a.open, func(r *repo.Repository, s *workingcopy.Set) (failed error) {
		for _, c := range s.Copies {
			failed = errors.Join(failed, fn(r, c))
		}
		return failed
	})
}

// eachTrackedDatabase is eachWorkingCopy for a function that calls package workcopy, which locks the working copies itself. path is
// that of the file, as messages show it.
func (a *app) eachTrackedDatabase(fn func(r *repo.Repository, name, path string) error) error {
	var calls []func() error
	failed := a.eachWorkingCopy(func(r *repo.Repository, c *workingcopy.Copy) error {
		calls = append(calls, func() error { return fn(r, c.Name, c.Path) })
		return nil
	})
	for _, call := range calls {
		failed = errors.Join(failed, call())
	}
	return failed
}

// guardWorkingCopies fails if a working copy cannot follow a switch to a revision.
func guardWorkingCopies(a *app, revision string) error {
	return a.eachWorkingCopy(func(r *repo.Repository, c *workingcopy.Copy) error {
		if _, err := r.Ledger().Resolve(revision); err != nil || revision == "" {
			return nil //nolint:nilerr // the command says what is wrong
		}
		return c.Guard(revision)
	})
}

// runWithCopies runs the action of a command, and applies its rule for the working copies.
func (a *app) runWithCopies(command *cmdline.Command, c *ucli.Context) error {
	if command.Copies == 0 {
		return command.Action(c)
	}
	if command.Copies != cmdline.Follow {
		if err := a.checkCopiesCanFollow(command.Copies, c); err != nil {
			return err
		}
	}

	failure := command.Action(c)
	changesNothing := isPreview(c) || c.Bool("read-only")
	isUnexpected := failure != nil && fault.Of(failure) == nil
	if changesNothing || isUnexpected || fault.Is(failure, fault.LedgerLocked) {
		return failure
	}
	// A command that fails may have moved the branch all the same. Its own error comes first.
	followed := a.eachTrackedDatabase(a.updateCopy)
	if a.waitingBranch != "" && a.hasOwnWaiting(a.waitingBranch) { // the update of a working copy may have pushed the change
		a.sayRepairWaits()
	}
	return cmp.Or(failure, followed)
}

// sayRepairWaits says how a revert or restore reaches the others. On a host it is the exception, because the mistake has reached them at once.
func (a *app) sayRepairWaits() {
	if !a.direct() {
		a.nextPush()
		return
	}
	a.Advised = true
	a.Say("  Only you have this change. Everybody else sees the rows as they were, until you run: aergo push")
}

func isPreview(c *ucli.Context) bool { return c.Bool("preview") || c.Bool("dry-run") }

// checkCopiesCanFollow fails if a command would move the current branch away from a working copy that cannot follow.
func (a *app) checkCopiesCanFollow(rule cmdline.CopyRule, c *ucli.Context) error {
	return a.eachWorkingCopy(func(r *repo.Repository, file *workingcopy.Copy) error {
		branch, _ := c.Value("branch").(string) // that of pull is a list of what to fetch
		into := cmp.Or(c.String("into"), branch, r.Ledger().Current())
		if isPreview(c) || c.Bool("abort") || into != r.Ledger().Current() {
			return nil
		}
		if a.hasOwnWaiting("") && a.hasOpenConflicts() { // a commit needs the conflicts of the push resolved, so that must not need a commit
			return nil
		}
		if rule == cmdline.MustFollowMerge && mergeLeaves(r, c.Args().First(), file.Name) {
			return nil
		}
		return file.Guard("")
	})
}

// updateCopy brings a working copy to the current branch, unless it is in use or has changes.
func (a *app) updateCopy(r *repo.Repository, name, path string) error {
	expectsNoPush, err := a.leavesWaiting()
	if err != nil {
		return err
	}

	user := a.copyUser(r)
	user.mayNotPush = expectsNoPush || a.pushDeclined
	user.leavesWaiting = a.invocation.Command().Name != "pull"
	done, err := workcopy.Update(a.ctx, user, name)
	if user.undelivered && fault.Is(err, fault.StateConflict) {
		a.Note("The working copy was not updated, because changes of %s wait for a push.", name)
		return nil
	}
	if errors.Is(err, workingcopy.ErrCannotFollow) { // aergo status shows why
		return nil
	}
	if errors.Is(err, workingcopy.ErrCommitsWait) && a.hasOpenConflicts() { // the command has said what to do
		return nil
	}
	if fault.Is(err, fault.UncommittedChanges) || fault.Is(err, fault.FileInUse) {
		a.Note("The working copy was not updated, because %s. See: aergo status", human.Clean(fault.Of(err).What))
		return nil
	}
	if _, is := errors.AsType[workingcopy.ComputedDifferently](err); is {
		user.Warn(fault.Of(err).What + ".\n" + fault.Of(err).Next)
		return nil
	}
	if done.Changed {
		a.Note("Updated %s.", human.Clean(path))
	}
	return err
}

// planWaitingCommits merges the work that waits for a push with the newest head, as the push would. It fails if that opens conflicts.
func (a *app) planWaitingCommits(r *repo.Repository, file *workingcopy.Copy) error {
	key, err := a.key()
	if err != nil {
		return err
	}
	db, err := r.Plain("", file.Name)
	if err != nil {
		return err
	}
	plan, err := db.PlanWork(a.ctx, key, a.pushOptions())
	if err != nil {
		return err
	}

	stopped := a.sayPlans([]repo.PlannedWork{plan}, false)
	takeBack := file.TakeBackCommand()
	isElsewhere := func(c repo.Conflict) bool { return c.Contract != file.Name }
	if len(plan.Conflicts) == 0 || slices.ContainsFunc(plan.Conflicts, isElsewhere) || takeBack == "" {
		return stopped
	}
	next := "To see the rows and the ways out: aergo conflicts\nTo correct the file instead, first make its commits uncommitted changes again: aergo merge --abort && " + takeBack
	return fault.New(fault.ReplayDiffers, next, "the waiting commits of %s have %s with the branch", file.Path, human.Plural(len(plan.Conflicts), "conflict"))
}

// mergeLeaves reports whether the merge of a source is known to leave a database as it is.
func mergeLeaves(r *repo.Repository, source, name string) bool {
	l := r.Ledger()
	base, err1 := l.MergeBase(l.Current(), source)
	before, err2 := l.StateOf(base.String())
	after, err3 := l.StateOf(source)
	if source == "" || cmp.Or(err1, err2, err3) != nil {
		return false
	}
	same, _ := l.Engine().SameContract(before, after, name)
	return same
}
