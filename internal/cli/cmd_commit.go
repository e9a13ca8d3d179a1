package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

func commitCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "commit", Usage: "sign what has changed in the tracked SQLite files", Category: "work", Action: a.changingCopyList(a.action(runCommit)),
		Flags:        []ucli.Flag{&ucli.BoolFlag{Name: "watch", Usage: "commit whenever a file changes, until Ctrl-C"}},
		TakesMessage: true,
		Description: `Signs the rows and the schema that have changed in each working copy. It reads a consistent
snapshot, so the application may go on writing.`,
	}
}

func runCommit(a *app, c *ucli.Context) error {
	if paths, err := a.workingCopyPaths(); len(paths) == 0 {
		return cmp.Or[error](err, fault.New(fault.UnknownCommand, "aergo call CONTRACT.ACTION NAME=VALUE",
			"there is nothing to commit: each call is stored in a block at once, and aergo track has not been given a SQLite file"))
	} else if c.Bool("watch") {
		return watchAndCommit(a)
	}
	signed, err := commitAll(a)
	if err != nil || signed {
		return err
	}
	a.Done("Nothing to commit.")
	return a.document(unchangedFile)
}

func commitAll(a *app) (signed bool, err error) {
	if _, err = a.openCurrent(); err == nil {
		err = a.eachWorkingCopy(func(r *repo.Repository, c *workingcopy.Copy) error { return c.Commit(a.commitCopy(r, &signed)) })
	}
	return signed, err
}

const (
	watchEvery = 500 * time.Millisecond
	// coarsestClock is the largest step in which file systems store times. Within it, a file can change and keep its time.
	coarsestClock = 2 * time.Second
)

// watchAndCommit commits until the command is interrupted. In between the ledger is closed, for at least as long as the last commit took.
func watchAndCommit(a *app) error {
	a.Note("Committing each change. To stop: Ctrl-C")
	for seen := ""; ; {
		began := time.Now()
		now, err := fileStamp(a)
		if err == nil && now != seen {
			if _, err = commitAll(a); err == nil {
				seen = now
			} else if fault.Is(err, fault.FileInUse) || fault.Is(err, fault.LedgerLocked) || fault.Is(err, fault.LockTimeout) {
				a.Note("Trying again: %s", human.Clean(fault.Of(err).What))
				err = nil
			}
			err = errors.Join(err, a.close(), a.Out.Flush())
		}
		if err != nil && a.ctx.Err() == nil {
			return err
		} else if !notify.Sleep(a.ctx, max(watchEvery, time.Since(began))) {
			return nil
		}
	}
}

// fileStamp returns a text that changes when a working copy does, and once more when its time can be trusted.
func fileStamp(a *app) (stamp string, err error) {
	paths, err := a.workingCopyPaths()
	for _, path := range paths {
		stamp += path
		path, _ = filepath.EvalSymlinks(path) // the commit reports a missing file
		for _, file := range []string{path, path + "-wal"} {
			if info, err := os.Stat(file); err == nil {
				stamp += fmt.Sprintln(info.Size(), info.ModTime().UnixNano(), time.Since(info.ModTime()) > coarsestClock)
			}
		}
	}
	return stamp, err
}
