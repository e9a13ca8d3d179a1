package vcs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/mergerules"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/workcopy"
)

func CommitCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "commit", Usage: "sign what has changed in the tracked files", Category: "work", Action: changingCopyList(a, a.Action(runCommit)),
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "watch", Usage: "commit whenever a file changes, until Ctrl-C"},
			&ucli.BoolFlag{Name: "ours", Usage: "in a conflict, take the values of the branch"},
			&ucli.BoolFlag{Name: "theirs", Usage: "in a conflict, take the values of the file"},
			&ucli.BoolFlag{Name: "both", Usage: "keep two new rows: join them if they have one UNIQUE value, and otherwise renumber that of the file"},
			copies.NotReferencesFlag(),
			&ucli.BoolFlag{Name: "delete-all", Usage: "commit a file that has lost all its rows or tables"},
		},
		TakesMessage: true,
		Description: `Signs the rows and the schema that have changed in the working copies. They are one change, of
which all takes effect or nothing. It reads a consistent snapshot of each file, so the application
may go on writing.

If the branch has changed since the file was written, the file's changes are merged with it. The
file gets the branch's rows with the next aergo pull, push or checkout. A conflict stops the commit,
unless a flag settles it. As in aergo resolve, "ours" is the branch. --both can be combined with
--ours or --theirs, which then settle the other conflicts.`,
	}
}

func runCommit(a *command.Context, c *ucli.Context) error {
	paths, err := sending.WorkingCopyPaths(a)
	if err != nil {
		return err
	}
	if len(paths) == 0 {
		return commitWithoutFiles(a)
	}
	take := workcopy.CommitOptions{TakeBranch: c.Bool("ours"), TakeFile: c.Bool("theirs"), KeepBoth: c.Bool("both")}
	if _, err := workingcopy.TakeOf(take.TakeBranch, take.TakeFile, take.KeepBoth); err != nil { // once, and not for each file
		return err
	}
	if c.Bool("watch") {
		return watchAndCommit(a, take)
	}

	signed, err := commitAll(a, take)
	if err != nil || signed {
		return err
	}
	a.Done("Nothing to commit.")
	return a.Document(unchangedFile)
}

// commitWithoutFiles succeeds only right after a resolved merge, which a user of Git completes with a commit.
func commitWithoutFiles(a *command.Context) error {
	if r, err := a.Open(); err == nil { // otherwise there is nothing to commit either
		if done, err := saySettledMerge(a, r, r.Ledger().Current()); done || err != nil {
			return err
		}
	}
	next := `To give a change a message: aergo sql "UPDATE …" -m TEXT` + "\nTo edit a plain database as a file in this clone: aergo checkout DATABASE FILE"
	return fault.New(fault.UnknownCommand, next, "there is nothing to commit: each statement is committed when it runs, and no file is tracked")
}

func commitAll(a *command.Context, take workcopy.CommitOptions) (signed bool, err error) {
	opened, err := sending.OpenForRows(a)
	if err != nil {
		return false, err
	}
	if err := sending.CatchUp(a, opened, ""); err != nil { // a commit fails if the head moves while it reads the file
		return false, err
	}

	results, err := workcopy.CommitAll(a.Ctx, copies.NewSession(a, opened), take)
	if err != nil {
		return false, err
	}
	for _, done := range results {
		signed = signed || done.Changed
		copies.NoteTableFiles(a, done.Notes)
		if !done.Migrated {
			continue
		}

		database, err := mergerules.Read(a.Ctx, opened, "", done.Database)
		if err != nil {
			return signed, err
		}
		if len(database.Accepted) > 0 { // a new column may need a rule too
			noteProposedRules(a, database)
		}
	}
	return signed, nil
}

const (
	watchEvery = 500 * time.Millisecond
	// coarsestClock is the largest step in which file systems store times. Within it, a file can change and keep its time.
	coarsestClock = 2 * time.Second
)

// watchAndCommit commits until the command is interrupted. In between the ledger is closed, for at least as long as the last commit took.
func watchAndCommit(a *command.Context, take workcopy.CommitOptions) error {
	a.Aside("Committing each change. To stop: Ctrl-C")
	for seen, told := "", ""; ; {
		began := time.Now()
		now, err := fileStamp(a)
		if err == nil && now != seen {
			if _, err = commitAll(a, take); err == nil {
				seen, told = now, ""
			} else if mayPass(err) {
				told, err = noteRetry(a, fault.Of(err), told), nil
			}
			err = errors.Join(err, a.Close(), a.Out.Flush(), a.FlushMessages())
		}
		if err != nil && a.Ctx.Err() == nil {
			return err
		} else if !notify.Sleep(a.Ctx, max(watchEvery, time.Since(began))) {
			return nil
		}
	}
}

// mayPass reports whether a commit may succeed later, when a lock is free or somebody has settled a conflict or corrected a line.
func mayPass(err error) bool {
	codes := []string{
		fault.FileInUse, fault.LedgerLocked, fault.LockTimeout,
		fault.WorkingCopyBehind, fault.ReplayDiffers, fault.UncommittedChanges,
		fault.ImportRefused,
	}
	return slices.ContainsFunc(codes, func(code string) bool { return fault.Is(err, code) })
}

// noteRetry prints why a commit must be repeated, unless that was told last. It returns the reason.
func noteRetry(a *command.Context, why *fault.Error, told string) string {
	if why.What == told {
		return told
	}
	a.Warn("Trying again: %s", human.CleanLines(why.What))
	for line := range strings.Lines(why.Next) {
		a.Warn("  %s", human.Clean(strings.TrimSpace(line)))
	}
	return why.What
}

// fileStamp returns a text that changes when a working copy does, and once more when its time can be trusted.
func fileStamp(a *command.Context) (stamp string, err error) {
	paths, err := sending.WorkingCopyPaths(a)
	for _, path := range paths {
		stamp += path
		path, _ = filepath.EvalSymlinks(path) // the commit reports a missing file
		files := []string{path, path + "-wal"}
		tables, _ := workingcopy.TableFilesIn(os.DirFS(path)) // only a folder has any, and the commit reports its errors
		for _, name := range tables {
			stamp += name
			files = append(files, filepath.Join(path, name))
		}
		for _, file := range files {
			if info, err := os.Stat(file); err == nil {
				stamp += fmt.Sprintln(info.Size(), info.ModTime().UnixNano(), time.Since(info.ModTime()) > coarsestClock)
			}
		}
	}
	return stamp, err
}
