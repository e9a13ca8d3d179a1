package vcs

import (
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

var unchangedFile = map[string]string{"status": "unchanged"}

type copyJSON struct {
	Database string `json:"database"`
	File     string `json:"file"`
	Tracked  bool   `json:"tracked"`
}

// workingCopyPath returns the absolute path of an argument.
func workingCopyPath(a *command.Context, given string) string {
	path, _ := filepath.Abs(a.AbsolutePath(given)) // without a current folder, no ledger was found either
	return path
}

// changingCopyList refuses --read-only for an action that changes the list of working copies.
func changingCopyList(a *command.Context, action ucli.ActionFunc) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		if !c.Bool("read-only") {
			return action(c)
		}
		return copies.WithWorkingCopies(a, a.Open, func(r *repo.Repository, _ *workingcopy.Set) error { return r.Ledger().Store().Writable() })
	}
}

// guardWorkingCopies fails if a working copy cannot follow a switch to a revision.
func guardWorkingCopies(a *command.Context, revision string) error {
	return copies.EachWorkingCopy(a, func(r *repo.Repository, c *workingcopy.Copy) error {
		if _, err := r.Ledger().Resolve(revision); err != nil || revision == "" {
			return nil //nolint:nilerr // the command says what is wrong
		}
		return c.Guard(revision)
	})
}
