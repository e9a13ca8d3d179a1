package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
)

func versionCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "version", Usage: "print the version", Category: "care",
		Action: func(c *ucli.Context) error {
			return version(a)
		},
		RunsLocally: cmdline.Always,
	}
}

func version(a *command.Context) error {
	v := command.ThisVersion()
	a.Say("aergo-git %s  engine %d  %s  %s", v.Version, v.MaxEngine, v.Go, v.Platform)
	return a.Document(v)
}
