package cli

import (
	_ "embed"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
)

func helpCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "help", Usage: "show the help of a command", ArgsUsage: "[COMMAND…]", Category: "care",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "all", Aliases: []string{"a"}, Usage: "list every command"},
		},
		Action: func(c *ucli.Context) error {
			return a.help(a.commands(), c.Args().Slice(), c.Bool("all"))
		},
		Completes: cmdline.Commands, RunsLocally: cmdline.Always,
	}
}

func (a *app) help(verbs []*cmdline.Command, path []string, all bool) error {
	if len(path) == 0 {
		if all {
			cmdline.PrintAllCommands(&a.Printer, verbs, flags.Global())
		} else {
			cmdline.PrintOverview(&a.Printer, verbs)
		}
		return a.document(cmdline.DescribeCommands(verbs))
	}
	command, err := cmdline.PrintCommand(&a.Printer, verbs, path)
	if err != nil {
		return err
	}
	return a.document(command)
}
