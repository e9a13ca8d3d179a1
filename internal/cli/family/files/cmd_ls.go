package files

import (
	"cmp"
	"path"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func LsCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{Name: "ls", Usage: "list files of the ledger", ArgsUsage: "[PATH[@REV]]", Category: "files", Action: a.InRepo(runLs)}
}

func runLs(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	given := cmp.Or(c.Args().First(), "/")
	r, rev, folder, err := contents.AtRevision(a, r, given)
	if err != nil {
		return err
	}
	if a.JSON {
		return lsJSON(a, r, rev, folder)
	}
	list, folders, err := aergofs.Folder(a.Ctx, r, rev, folder)
	if err != nil {
		return err
	}
	lines := slicesx.Map(folders, func(name string) []string { return []string{human.Clean(name) + "/"} })
	if len(lines)+len(list) == 0 && strings.Trim(folder, "/") != "" {
		one, err := aergofs.Find(a.Ctx, r, rev, folder)
		if err != nil {
			return err
		}
		list = append(list, one)
	}
	for _, f := range list {
		lines = append(lines, []string{human.Clean(path.Base(f.Path)), render.FileSize(f.Size)})
	}
	if len(lines) == 0 {
		a.Say("There are no files. To store one: aergo put FILE /PATH")
		noteTables(a, r, rev)
	}
	a.Columns(lines)
	return nil
}

// noteTables names the tables at a revision, which Dolt's ls lists.
func noteTables(a *command.Context, r *repo.Repository, rev string) {
	contracts, err := shell.DeployedContracts(r, rev)
	if err != nil {
		a.LeftUndone("The tables cannot be listed: %s", human.Clean(err.Error()))
		return
	}
	var names []string
	for _, c := range contracts {
		for _, t := range c.Tables {
			names = append(names, human.Clean(c.Name+"."+t.Name))
		}
	}
	if len(names) > 0 {
		a.Note("The tables are:\n  %s", strings.Join(names, "\n  "))
	}
}

// lsJSON prints all files below a folder.
func lsJSON(a *command.Context, r *repo.Repository, rev, folder string) error {
	list, err := aergofs.Below(a.Ctx, r, rev, folder)
	if err != nil {
		return err
	}
	return a.Emit(slicesx.Map(list, fileOf))
}
