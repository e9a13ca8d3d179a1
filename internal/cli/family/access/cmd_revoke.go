package access

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
)

func RevokeCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "revoke", Usage: "revoke a role from an account", ArgsUsage: "ROLE [--contract=C] --from=WHO", Category: "trust",
		UpdatesTeam:  true,
		Flags:        roleFlags("from"),
		Action:       func(c *ucli.Context) error { return changeRole(a, c, "revoke", "from") },
		TakesMessage: true, Requestable: true, Completes: cmdline.Role,
		Description: `A former editor is a reader, unless they are an admin or the editor of a single contract.
To give a person exactly one role: aergo grant ROLE --to WHO --only`,
	}
}
