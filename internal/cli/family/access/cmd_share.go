package access

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

func ShareCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "share", Usage: "give the team a contract with rules of its own, or an older ledger", ArgsUsage: "[NAME…]", Category: "trust",
		Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "team", Usage: "share with the team, which is the default"}},
		Action: a.Action(runShare), Completes: cmdline.Contracts, TakesMessage: true,
		Description: `The tables and files of a new ledger are the team's: each admin may do what their owner may, and each
editor writes them. A contract with actions or rules of its own joins the team only if its owner
names it here.

The command also makes an older ledger the team's, with its tables. That ledger gets engine 3, which
cannot be undone. Your contracts that stay outside the team lose the roles that were copied into
them from the directory. The command shows its plan first, and succeeds if there is nothing to do.`,
	}
}

// shareJSON is the document of share.
type shareJSON struct {
	Shared  []string `json:"shared"`
	Updated []string `json:"updated"`        // their copied roles are revoked
	Others  []string `json:"left_to_owners"` // they are not the team's
	Waiting bool     `json:"waiting"`        // for a push
}

func runShare(a *command.Context, c *ucli.Context) error {
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	if _, err := a.Key(); err != nil {
		return err
	}
	consents := slicesx.Map(c.Args().Slice(), strings.ToLower)
	plan, err := roles.PlanTeam(sending.Ahead(a, r, string(branch.Main)).Ledger(), a.Account(), consents)
	if err != nil {
		return err
	}
	if plan.IsEmpty() {
		a.Say("The ledger and its tables are the team's already.")
		rights.SayStaying(a, plan)
		return a.Document(shareRecord(plan, repo.TeamUpdate{}))
	}

	rights.SayTeamPlan(a, plan)
	confirmed := strings.Join(slices.Concat([]string{"aergo share"}, consents, []string{"--yes"}), " ")
	if err := a.Confirm("Go on?", confirmed); err != nil {
		return err
	}
	done, err := rights.RunTeamPlan(a, r, plan)
	if err != nil {
		return err
	}
	return a.Document(shareRecord(plan, done))
}

func shareRecord(plan roles.TeamPlan, done repo.TeamUpdate) shareJSON {
	return shareJSON{
		Shared:  append([]string{}, done.Shared...),
		Updated: append([]string{}, done.Updated...),
		Others:  append([]string{}, roles.ContractsOf(plan.Staying)...),
		Waiting: done.Queued,
	}
}
