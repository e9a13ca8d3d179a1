package copycmd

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
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// CommitCommand returns aergo commit.
func (e Env) CommitCommand() *ucli.Command {
	return &ucli.Command{
		Name: "commit", Usage: "sign what has changed in the tracked SQLite files", Category: "work", Action: e.writing(e.commit),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "watch", Usage: "commit whenever a file changes, until Ctrl-C"}},
	}
}

var unchanged = map[string]string{"status": "unchanged"}

// submit returns a function that signs a commit, and notes that.
func (e Env) submit(r *repo.Repository, signed *bool) workingcopy.Submit {
	return func(call repo.Call) (repo.Result, error) {
		*signed = true
		return e.Submit(r, call)
	}
}

func (e Env) commit(c *ucli.Context) error {
	if paths, err := e.paths(); len(paths) == 0 {
		return cmp.Or[error](err, fault.New(fault.UnknownCommand, "aergo call CONTRACT.ACTION NAME=VALUE",
			"there is nothing to commit: each call is stored in a block at once, and aergo track has not been given a SQLite file"))
	} else if c.Bool("watch") {
		return e.watch()
	}
	signed, err := e.commitAll()
	if err != nil || signed {
		return err
	}
	e.Done("Nothing to commit.")
	return e.Document(unchanged)
}

func (e Env) commitAll() (signed bool, err error) {
	if _, err = e.Current(); err == nil {
		err = e.each(func(r *repo.Repository, c *workingcopy.Copy) error { return c.Commit(e.submit(r, &signed)) })
	}
	return signed, err
}

const (
	watchEvery = 500 * time.Millisecond
	// coarsestClock is the largest step in which file systems store times. Within it, a file can change and keep its time.
	coarsestClock = 2 * time.Second
)

// watch commits until the command is interrupted. In between the ledger is closed, for at least as long as the last commit took.
func (e Env) watch() error {
	e.Note("Committing each change. To stop: Ctrl-C")
	for seen := ""; ; {
		began := time.Now()
		now, err := e.stamp()
		if err == nil && now != seen {
			if _, err = e.commitAll(); err == nil {
				seen = now
			} else if fault.Is(err, fault.FileInUse) || fault.Is(err, fault.LedgerLocked) || fault.Is(err, fault.LockTimeout) {
				e.Note("Trying again: %s", human.Clean(fault.Of(err).What))
				err = nil
			}
			err = errors.Join(err, e.Close(), e.Out.Flush())
		}
		if err != nil && e.Ctx.Err() == nil {
			return err
		} else if !notify.Sleep(e.Ctx, max(watchEvery, time.Since(began))) {
			return nil
		}
	}
}

// stamp returns a text that changes when a working copy does, and once more when its time can be trusted.
func (e Env) stamp() (stamp string, err error) {
	paths, err := e.paths()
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
