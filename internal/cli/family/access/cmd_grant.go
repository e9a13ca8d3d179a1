package access

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
)

func GrantCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "grant", Usage: "grant an account a role in a contract or on branches", ArgsUsage: "ROLE [--contract=C] --to=WHO", Category: "trust",
		Flags:        append(roleFlags("to"), rights.DiscloseFlag(), &ucli.BoolFlag{Name: "only", Usage: "also revoke the account's other roles on branches, as to make an editor or admin a reader"}),
		Action:       func(c *ucli.Context) error { return changeRole(a, c, "grant", "to") },
		TakesMessage: true, Requestable: true, Completes: cmdline.Role,
		UpdatesTeam: true,
		Description: `Branch roles are reader, writer, producer and admin. --branch selects the branches: main, eu/*, or *
(the default). A writer can call actions, and produce blocks on branches they create. A producer
signs blocks. The role registrar, which a single sign-on server needs, can name accounts and make
them readers or writers. A caller can call actions on registered branches, and reads nothing.

An editor is a writer of all branches who also edits the rows of the team's tables.

aergo grant caller --to anybody --contract C lets every account call the PUBLIC actions of C on main,
which must have a price. aergo grant deployer --to anybody lets every account deploy contracts there,
under names that only this account can use.

A contract defines its own roles, as in ROLE (manager), and its owner grants them with --contract.
The recipient WHO is an account (ag1…), one of your keys, or another contract that calls this one.
The grant is a call on the current branch, and reaches other branches by merge. SELECT * FROM
aergo_role.role lists the grants.

Admins grant the roles of the team's contracts. The roles editor and admin can be granted for one
such contract too, and take effect on all branches at once.`,
	}
}
