package rights

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

// SayTeamPlan prints what it means to give a ledger to its team.
func SayTeamPlan(a *command.Context, plan roles.TeamPlan) {
	if len(plan.Changes) > 0 {
		a.Say("This makes the ledger the team's:")
		a.Say("  Admins manage its tables and editors write them, as soon as they have the role.")
		a.Say("  New tables are the team's too.")
		a.Say("  The ledger gets engine 3, for good.")
	}
	if len(plan.Joining) > 0 {
		a.Say("The team gets %s.", strings.Join(roles.ContractsOf(plan.Joining), ", "))
	}
	for _, j := range plan.Joining {
		if j.NeedsConsent {
			a.Say("  In %s, every admin may then do what its owner may, and editors write the rows unless its rules forbid that.", j.Contract)
		}
		for _, grant := range j.Keeps {
			role, _ := grant.OfContract()
			a.Say("  %s no editor of the team, and gets the role %s of %s alone.", a.WhoDoes(grant.Account, "is"), role, j.Contract)
		}
	}
	for _, c := range plan.Revoked {
		a.Say("%s loses the roles that were copied from the directory, so this ends the role editor of %s there.", c.Contract, a.WhoAll(c.Holders))
	}
	SayStaying(a, plan)
}

// SayStaying prints the contracts that stay with their owners.
func SayStaying(a *command.Context, plan roles.TeamPlan) {
	for _, j := range plan.Staying {
		if j.NeedsOwner {
			a.SayNote("%s has rules of its own, and stays with its owner (%s), who can consent: aergo share %[1]s", j.Contract, a.Who(j.Owner))
		} else {
			a.Say("%s becomes the team's when an admin runs: aergo share", j.Contract)
		}
	}
	for _, c := range plan.Kept {
		a.Say("%s keeps the roles that were copied from the directory until its owner (%s) runs: aergo share", c.Contract, a.Who(c.Owner))
	}
}

// RunTeamPlan gives a ledger to its team, and signs with the user's key.
func RunTeamPlan(a *command.Context, r *repo.Repository, plan roles.TeamPlan) (done repo.TeamUpdate, err error) {
	key, err := a.Key()
	if err != nil {
		return done, err
	}
	if len(plan.Changes) > 0 {
		if err := ChangeAll(a, plan.Changes); err != nil {
			return done, err
		}
	}
	a.TeamUpdated = true
	if done, err = plan.MoveTables(a.Ctx, sending.Sending(a, r), key); err != nil {
		return done, fmt.Errorf("the ledger is the team's, but its tables are not yet; run aergo share again: %w", err)
	}

	if len(plan.Changes) > 0 {
		a.Done("The ledger is the team's.")
	} else if len(done.Shared) > 0 {
		a.Done("The team has %s.", strings.Join(done.Shared, ", "))
	}
	if len(done.Updated) > 0 {
		a.Done("Revoked the copied roles of %s.", strings.Join(done.Updated, ", "))
	}
	if done.Queued {
		a.Note("This takes effect with your next push.")
	}
	return done, nil
}
