package access

import (
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func ShareCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "share", Usage: "make the ledger a team's, or let its editors write your older tables", ArgsUsage: "[NAME…]", Category: "trust",
		Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "team", Usage: "give the ledger and its tables to the team; with NAME, also your contract that has rules of its own"}},
		Action: a.Action(runShare), Completes: cmdline.Contracts, TakesMessage: true,
		Description: `With --team, the tables of the ledger become the team's, now and in future. Each admin may then do
what their owner may, each editor writes their rows, and a change of a role takes effect at once.
The ledger gets engine 3, so release 1.2 can then only read it.
The command shows its plan first. A contract with actions or rules of its own joins the team only
if its owner names it.

Without --team the tables keep their owners. Once a ledger has an editor, all tables that import,
CREATE TABLE and commit make are shared with its editors and admins. This command shares older ones
on main: the named contracts and tracked files, or all of yours.

It also gives new editors their role in the tables that you have shared, as pull and push do.`,
	}
}

// shareJSON is the document of share.
type shareJSON struct {
	Shared  []string `json:"shared"`
	Updated []string `json:"updated"`        // their roles have changed
	Others  []string `json:"left_to_owners"` // only their owners can share them or change their roles
	Waiting bool     `json:"waiting"`        // for a push
}

func runShare(a *command.Context, c *ucli.Context) error {
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	names := slicesx.Map(c.Args().Slice(), strings.ToLower)
	if c.Bool("team") {
		return shareWithTeam(a, r, names)
	}
	done, err := roles.Share(a.Ctx, sending.Sending(a, r), key, names)
	if err != nil {
		return err
	}

	rights.SayTeamUpdate(a, done, a.Done)
	if len(done.Shared)+len(done.Updated)+len(done.Rekeyed) == 0 {
		a.Say("Nothing to do.")
	}
	if len(names) == 0 {
		rights.SayLeftToOwners(a, done)
	}
	others := slicesx.Map(append(done.Waiting, done.Unshared...), func(t ledger.TeamTable) string { return t.Name })
	return a.Document(shareRecord(done, others))
}

func shareRecord(done repo.TeamUpdate, others []string) shareJSON {
	return shareJSON{
		Shared:  append([]string{}, done.Shared...),
		Updated: append([]string{}, done.Updated...),
		Others:  append([]string{}, others...),
		Waiting: done.Queued,
	}
}
