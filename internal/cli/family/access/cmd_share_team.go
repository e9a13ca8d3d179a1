package access

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

// shareWithTeam is aergo share --team. consents names contracts of the user that have rules of their own.
func shareWithTeam(a *command.Context, r *repo.Repository, consents []string) error {
	plan, err := roles.PlanTeam(sending.Ahead(a, r, string(branch.Main)).Ledger(), a.Account(), consents)
	if err != nil {
		return err
	}
	var done repo.TeamUpdate
	if len(plan.Changes)+len(plan.Joining) == 0 {
		a.Say("The ledger and its tables are the team's already.")
		rights.SayStaying(a, plan)
	} else {
		rights.SayTeamPlan(a, plan)
		command := strings.Join(slices.Concat([]string{"aergo share --team"}, consents, []string{"--yes"}), " ")
		if err := a.Confirm("Go on?", command); err != nil {
			return err
		}
		if done, err = rights.RunTeamPlan(a, r, plan); err != nil {
			return err
		}
	}
	return a.Document(shareRecord(done, roles.ContractsOf(plan.Staying)))
}
