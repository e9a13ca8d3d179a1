package cli

import (
	_ "embed"
	"strings"
	"sync"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
)

func (a *app) helpCommand() *ucli.Command {
	return &ucli.Command{
		Name: "help", Usage: "show the help of a command", ArgsUsage: "[COMMAND…]", Category: "care",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "all", Aliases: []string{"a"}, Usage: "list every command"},
		},
		Action: func(c *ucli.Context) error {
			return a.help(c.App.Commands, c.Args().Slice(), c.Bool("all"))
		},
	}
}

func (a *app) help(verbs []*ucli.Command, path []string, all bool) error {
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

// descriptions has a part for each command that needs more than a line: "# branch policy", then the
// text, with lines of at most 100 characters.
//
//go:embed help.txt
var descriptions string

// described has the parts by command.
var described = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for part := range strings.SplitSeq("\n\n"+descriptions, "\n\n# ") {
		command, text, _ := strings.Cut(part, "\n")
		all[command] = strings.TrimSpace(text)
	}
	return all
})
