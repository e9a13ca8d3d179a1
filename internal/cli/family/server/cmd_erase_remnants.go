package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// remnants are the known copies that an erasure cannot change.
type remnants struct {
	Archives []string `json:"archives,omitempty"`
	Locked   []string `json:"locked,omitempty"`  // deleted objects that the store's Object Lock keeps
	Git      []string `json:"git,omitempty"`     // repositories with which this replica has exchanged
	Format0  string   `json:"format0,omitempty"` // the ledger as it was before aergo migrate
}

// tellRemnants finds and prints the copies that may still have erased data. The command fails at its end for those that
// belong to this replica.
func tellRemnants(a *command.Context, c *ucli.Context, r *repo.Repository, archives []branch.Archive) (left remnants, err error) {
	left.Archives = branch.PlacesOf(archives)
	for _, place := range left.Archives {
		a.Say("The archive %s may still have the data.", place)
	}
	if len(archives) > 0 {
		a.Say("  To replace an archive, run aergo fetch --unshallow ARCHIVE, erase again, archive under a new name, and delete the old one.")
	}
	if left.Git, err = tellGitRemnants(a, r); err != nil {
		return left, err
	}
	old := metadir.Path(r.Dir(), "format0")
	if _, err := os.Lstat(old); !errors.Is(err, fs.ErrNotExist) {
		left.Format0 = old
		a.LeftUndone("%s has the ledger as it was before aergo migrate, and may still have the data. Delete it, or move it to your backups.", human.Clean(old))
	}
	if c.Bool("dry-run") {
		return left, nil
	}
	if left.Locked, err = r.Ledger().Store().PurgeDeleted(a.Ctx); err != nil {
		return left, fmt.Errorf("looking for locked objects that may still have the data: %w", err)
	}
	if len(left.Locked) > 0 {
		a.LeftUndone("Object Lock keeps %s that may still have the data. When the locks have ended, run: aergo gc", human.Plural(len(left.Locked), "deleted object"))
		a.Say("These objects of the store are locked:")
		shown, omitted := render.Truncate(&a.Printer, false, left.Locked, func(string) bool { return false })
		for _, name := range shown {
			a.Say("  %s", human.Clean(name))
		}
		a.SayOmitted(omitted, "aergo gc --json")
	}
	return left, nil
}

// tellGitRemnants says how to remove erased data from the Git repositories that the replica has used, and returns their addresses.
func tellGitRemnants(a *command.Context, r *repo.Repository) (addresses []string, err error) {
	all, err := gitremote.AllUsed(r.Ledger())
	if err != nil {
		return nil, err
	}
	for _, used := range all {
		address, command := human.Clean(used.Address), "aergo push"
		if used.IsMirror {
			command = "aergo git push --force"
		}
		a.Say("The Git repository %s may still have the data, and so may each clone's copy of it.", address)
		a.Say("  To remove it, run %s %s, and ask the Git host to delete unreachable commits.", command, human.ShellWord(address))
		addresses = append(addresses, used.Address)
	}
	return addresses, nil
}
