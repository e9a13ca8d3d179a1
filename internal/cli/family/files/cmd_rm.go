package files

import (
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func RmCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "rm", Usage: "remove files from a branch; earlier blocks keep them", ArgsUsage: "PATH…", Category: "files",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "recursive", Aliases: []string{"r"}, Usage: "remove folders recursively"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "remove from branch `B`, not the current one"},
		},
		Action:       a.Action(runRm),
		TakesMessage: true,
		Description:  `A removed file remains in earlier blocks. To delete its contents everywhere, use aergo erase.`,
	}
}

func runRm(a *command.Context, c *ucli.Context) error {
	r, key, err := a.OpenSigning()
	if err != nil {
		return err
	}
	r = sending.Sending(a, r)
	branch := c.String("branch")
	var list []aergofs.File
	listed := map[string]bool{}
	for _, path := range c.Args().Slice() {
		if path = portable.Path(path); !strings.HasPrefix(path, "/") {
			return fault.New(fault.InvalidArgument, "aergo ls /", "%q is not a path in the ledger, because it does not begin with /", path)
		}
		f, err := aergofs.Find(a.Ctx, r, branch, path)
		found := []aergofs.File{f}
		if fault.Is(err, fault.NoSuchPath) {
			below, e := aergofs.Below(a.Ctx, r, branch, path)
			if e != nil {
				return e
			}
			if len(below) > 0 && !c.Bool("recursive") {
				return fault.New(fault.InvalidArgument, "aergo rm -r "+human.ShellWord(path), "%s is a folder", human.Clean(path))
			}
			if found = below; len(below) > 0 {
				err = nil
			}
		}
		if err != nil {
			return err
		}
		for _, f := range found {
			if !listed[f.Path] {
				list, listed[f.Path] = append(list, f), true
			}
		}
	}
	return writeFiles(a, r, key, branch, "remove", list, 0, func(f aergofs.File) (*repo.Call, error) { return new(aergofs.Remove(branch, f)), nil })
}
