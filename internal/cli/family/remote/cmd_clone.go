package remote

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
)

func CloneCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "clone", Usage: "clone a ledger from a server, a folder or a file", ArgsUsage: "SOURCE [DIR]", Category: "start",
		UpdatesTeam: true,
		Flags: append(flags.Fetch(), flags.DecryptWith(), &ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"},
			&ucli.StringFlag{Name: "at", Usage: "begin on a new branch with the rows of revision `REV`"}),
		Action:   func(c *ucli.Context) error { return clone(a, c) },
		Everyday: 2, RunsLocally: cmdline.Always,
		Description: `A clone contains everything that your key may read. That key becomes the replica's default key. To
resume an interrupted clone, repeat the command.

SOURCE is a server address, a ledger's folder, or a bundle file. It can also be DOMAIN/NAME, which
is looked up in https://DOMAIN/.well-known/aergo.json; the ledger id is remembered, and a different
id is refused later.

SOURCE can be a Git repository to which aergo push has sent a ledger. The installed git reads it,
with your Git login. If an HTTP address is not recognized as Git's, write git+https://….

SOURCE can be the link of an invitation to a ledger, which is then accepted as by aergo join. The
link of a device also works, if you can read only one ledger. If you have joined only one host,
OWNER/NAME is enough.

An address can begin with an access token, as in https://NAME:SECRET@HOST/…, or AERGO_TOKEN can have
NAME:SECRET. The clone then works under that token, which is stored in your key folder.

If SOURCE is the backup of a host, or - for one on standard input, DIR becomes that host.

You need not trust the source: aergo clone verifies every signature, permission and state. It also
executes the oldest transactions again, and reports how many: up to 50,000 small ones, or fewer large
ones, such as those that import about 35,000 rows. --verify full executes all, and --verify state
none. Each later fetch or pull checks its blocks in the same way.

With --at, the current branch is a new one that begins at a block, tag or time. The other branches
keep their newer blocks.

A shallow clone has only the headers of older blocks. --depth, --state-only and --contract create
such a clone; so does --verify headers, which downloads no rows. aergo fetch --unshallow downloads
the rest.`,
	}
}
