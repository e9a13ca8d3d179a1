package access

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func VisibilityCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "visibility", Usage: "show or set who can read the ledger", ArgsUsage: "[public|private]", Category: "trust",
		Action:       a.InRepo(runVisibility),
		TakesMessage: true, Requestable: true,
		Description: `Only accounts with a role can read a private ledger (the default). Anyone can read a public ledger
and its history, but writing still requires a role. Making a ledger private does not delete
existing replicas.`,
	}
}

// isCaller reports whether a grant gives somebody the role caller. The grants to marks have that role too, but only record a setting.
func isCaller(g dd.RoleRecord) bool {
	isMark := g.Account == dd.TeamMark || g.Account == dd.ReviewMark || g.Account == dd.CopiesMark
	return g.Role == dd.Caller && !isMark
}

func runVisibility(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	d, err := r.Ledger().DirectoryHead()
	if err != nil {
		return err
	}
	words := map[bool]string{true: "public", false: "private"}
	want := c.Args().First()
	switch {
	case want == "":
	case want != "public" && want != "private":
		return fault.New(fault.InvalidArgument, "aergo visibility public, or private", "the visibility must be public or private, not %q", want)
	case want != words[d.Public]:
		grants, err := r.Ledger().Grants()
		if err != nil {
			return err
		}
		if want == "public" && slices.ContainsFunc(grants, isCaller) {
			a.Warn("In a public ledger, tokens with --no-read and accounts with the role caller can query all that no READ RULE hides.")
		}
		if done, err := rights.Change(a, r, dd.SetVisibility{Public: want == "public"}); done || err != nil {
			return err
		}
		d.Public = want == "public"
	}
	if want == "" {
		a.Say("The ledger is %s.", words[d.Public])
	} else {
		a.Done("The ledger is %s.", words[d.Public])
	}
	return a.Document(map[string]any{"ledger": jsonview.ID(d.Ledger), "visibility": words[d.Public]})
}
