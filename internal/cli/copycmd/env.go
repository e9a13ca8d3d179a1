// Package copycmd has the commands for working copies: track, commit and checkout. It also adds working copies to status and diff, and guards them
// against the commands that move a branch. Package workingcopy does the work.
package copycmd

import (
	"cmp"
	"context"
	"errors"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx context.Context

	// Dir returns the folder of the command, and Path the absolute path of an argument.
	Dir  func() string
	Path func(string) string
	// Output fails for a file that --read-only protects.
	Output func(string) (string, error)
	// Open opens the repository. Current also fetches from its host.
	Open, Current func() (*repo.Repository, error)
	Close         func() error
	// Submit signs and runs a call, and prints the result.
	Submit func(*repo.Repository, repo.Call) (repo.Result, error)
	// Extended runs fn, and adds the fields that it returns to the JSON documents that it has printed.
	Extended func(fn func() (any, error)) error
	Document func(record any) error
}

// paths returns the working copies without opening the repository.
func (e Env) paths() ([]string, error) {
	dir, err := repo.Find(e.Dir())
	if err != nil {
		return nil, nil //nolint:nilerr // outside a ledger there are none
	}
	return workingcopy.Paths(dir)
}

func (e Env) with(open func() (*repo.Repository, error), fn func(*repo.Repository, *workingcopy.Set) error) error {
	r, err := open()
	if err != nil {
		return err
	}
	return workingcopy.With(e.Ctx, r, func(s *workingcopy.Set) error { return fn(r, s) })
}

// writing refuses --read-only for an action that changes the list of working copies.
func (e Env) writing(action ucli.ActionFunc) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if !c.Bool("read-only") {
			return action(c)
		}
		return e.with(e.Open, func(r *repo.Repository, _ *workingcopy.Set) error { return r.Ledger().Store().Writable() })
	}
}

// each calls fn for each working copy, also after an error.
func (e Env) each(fn func(*repo.Repository, *workingcopy.Copy) error) error {
	if paths, err := e.paths(); len(paths) == 0 {
		return err
	}
	return e.with(e.Open, func(r *repo.Repository, s *workingcopy.Set) (failed error) {
		for _, c := range s.Copies {
			failed = errors.Join(failed, fn(r, c))
		}
		return failed
	})
}

// Guard fails if a working copy cannot follow a switch to a revision.
func (e Env) Guard(revision string) error {
	return e.each(func(r *repo.Repository, c *workingcopy.Copy) error {
		if _, err := r.Ledger().Resolve(revision); err != nil || revision == "" {
			return nil //nolint:nilerr // the command says what is wrong
		}
		return c.Guard(revision)
	})
}

// Guarded makes a command that moves the current branch refuse to begin unless the working copies can follow it.
func (e Env) Guarded(command *ucli.Command) *ucli.Command {
	action := e.Following(command).Action
	command.Action = func(c *ucli.Context) error {
		err := e.each(func(r *repo.Repository, file *workingcopy.Copy) error {
			branch, _ := c.Value("branch").(string) // that of pull is a list of what to fetch
			into := cmp.Or(c.String("into"), branch, r.Ledger().Current())
			if c.Bool("preview") || c.Bool("dry-run") || c.Bool("abort") || into != r.Ledger().Current() || command.Name == "merge" && leaves(r, c.Args().First(), file.Name) {
				return nil
			}
			return file.Guard("")
		})
		if err != nil {
			return err
		}
		return action(c)
	}
	return command
}

// leaves reports whether the merge of a source is known to leave a database as it is.
func leaves(r *repo.Repository, source, name string) bool {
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

// Following brings the working copies to the current branch after a command. One that is in use or has changes stays behind.
func (e Env) Following(command *ucli.Command) *ucli.Command {
	action := command.Action
	command.Action = func(c *ucli.Context) error {
		err := action(c)
		if c.Bool("preview") || c.Bool("dry-run") || c.Bool("read-only") || fault.Is(err, fault.LedgerLocked) || err != nil && fault.Of(err) == nil {
			return err
		}
		return cmp.Or(err, e.each(func(_ *repo.Repository, file *workingcopy.Copy) error {
			written, err := file.Follow()
			if fault.Is(err, fault.UncommittedChanges) || fault.Is(err, fault.FileInUse) {
				e.Note("The working copy was not updated, because %s. See: aergo status", human.Clean(fault.Of(err).What))
				return nil
			} else if written && err == nil {
				e.Note("Updated %s.", human.Clean(file.Path))
			}
			return err
		}))
	}
	return command
}
