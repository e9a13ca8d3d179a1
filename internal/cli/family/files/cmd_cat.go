package files

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/repo"
)

func CatCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "cat", Usage: "print a file of the ledger", ArgsUsage: "PATH[@REV]", Category: "files", Action: a.InRepo(runCat),
		Rights: places.Connects,
	}
}

func runCat(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	r, rev, path, err := contents.AtRevision(a, r, c.Args().First())
	if err != nil {
		return err
	}
	f, err := aergofs.Find(a.Ctx, r, rev, path)
	if err != nil {
		return err
	}
	in, err := contents.OpenFile(a, r, f)
	if err == nil {
		_, err = in.WriteTo(a.Out)
	}
	return err
}
