package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
)

func helpCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "help", Usage: "show the help of a command", ArgsUsage: "[COMMAND…]", Category: "care",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "all", Aliases: []string{"a"}, Usage: "list every command"},
		},
		Action: func(c *ucli.Context) error {
			return help(a, commands(a), c.Args().Slice(), c.Bool("all"))
		},
		Completes: cmdline.Commands, RunsLocally: cmdline.Always,
	}
}

func help(a *command.Context, verbs []*cmdline.Command, path []string, all bool) error {
	if len(path) == 0 {
		if all {
			cmdline.PrintAllCommands(&a.Printer, verbs, flags.Global())
		} else {
			cmdline.PrintOverview(&a.Printer, verbs)
		}
		return a.Document(cmdline.DescribeCommands(verbs))
	}
	command, err := cmdline.PrintCommand(&a.Printer, verbs, path)
	if err != nil {
		return err
	}
	return a.Document(command)
}
