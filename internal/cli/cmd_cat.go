package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/repo"
)

func catCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "cat", Usage: "print a file of the ledger", ArgsUsage: "PATH[@REV]", Category: "files", Action: a.inRepo(runCat),
		Rights: connects,
	}
}

func runCat(a *app, c *ucli.Context, r *repo.Repository) error {
	r, rev, path, err := a.atRevision(r, c.Args().First())
	if err != nil {
		return err
	}
	f, err := aergofs.Find(a.ctx, r, rev, path)
	if err != nil {
		return err
	}
	in, err := a.openFile(r, f)
	if err == nil {
		_, err = in.WriteTo(a.Out)
	}
	return err
}
