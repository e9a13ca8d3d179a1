package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/sqlcontract"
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
	if err := sqlcontract.CheckSQLite(); err != nil {
		a.Note("! AG0940 %s, and makes no blocks of engine 1", err)
	}
	return a.Document(v)
}
