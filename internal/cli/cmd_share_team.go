package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

// shareWithTeam is aergo share --team. consents names contracts of the user that have rules of their own.
func (a *app) shareWithTeam(r *repo.Repository, consents []string) error {
	plan, err := roles.PlanTeam(a.ahead(r, string(branch.Main)).Ledger(), a.account(), consents)
	if err != nil {
		return err
	}
	var done repo.TeamUpdate
	if len(plan.Changes)+len(plan.Joining) == 0 {
		a.Say("The ledger and its tables are the team's already.")
		a.sayStaying(plan)
	} else {
		a.sayTeamPlan(plan)
		command := strings.Join(slices.Concat([]string{"aergo share --team"}, consents, []string{"--yes"}), " ")
		if err := a.confirm("Go on?", command); err != nil {
			return err
		}
		if done, err = a.runTeamPlan(r, plan); err != nil {
			return err
		}
	}
	return a.document(shareRecord(done, roles.ContractsOf(plan.Staying)))
}

func (a *app) sayTeamPlan(plan roles.TeamPlan) {
	if len(plan.Changes) > 0 {
		a.Say("This makes the ledger the team's:")
		a.Say("  Admins manage its tables and editors write them, as soon as they have the role.")
		a.Say("  New tables are the team's too.")
		a.Say("  Every merge stops before it overwrites somebody's change.")
		a.Say("  The ledger gets engine 3, for good. Release 1.2 and earlier can then only read it.")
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
	a.sayStaying(plan)
}

func (a *app) sayStaying(plan roles.TeamPlan) {
	for _, j := range plan.Staying {
		if j.NeedsConsent {
			a.Say("%s has rules of its own, and stays with its owner (%s), who can consent: aergo share --team %[1]s", j.Contract, a.Who(j.Owner))
		} else {
			a.Say("%s becomes the team's when an admin runs: aergo share --team", j.Contract)
		}
	}
}

func (a *app) runTeamPlan(r *repo.Repository, plan roles.TeamPlan) (done repo.TeamUpdate, err error) {
	key, err := a.key()
	if err != nil {
		return done, err
	}
	if len(plan.Changes) > 0 {
		if err := a.changeAll(plan.Changes); err != nil {
			return done, err
		}
	}
	a.teamUpdated = true
	if done, err = plan.MoveTables(a.ctx, a.sending(r), key); err != nil {
		return done, fmt.Errorf("the ledger is the team's, but its tables are not yet; run aergo share --team again: %w", err)
	}

	if len(plan.Changes) > 0 {
		a.Done("The ledger is the team's.")
	} else {
		a.Done("The team has %s.", strings.Join(done.Shared, ", "))
	}
	if done.Queued {
		a.Note("This takes effect with your next push.")
	}
	return done, nil
}

// offerTeam asks at a terminal whether a ledger that was just published is to be the team's. --yes is no answer to that.
func (a *app) offerTeam(r *repo.Repository) (isTeams bool, err error) {
	if isTeams, err := r.Ledger().IsTeams(); err != nil || isTeams {
		return isTeams, err
	}
	if !a.inTerminal || a.JSON || a.cmd.Bool("yes") {
		return false, nil
	}
	plan, err := roles.PlanTeam(a.ahead(r, string(branch.Main)).Ledger(), a.account(), nil)
	if err != nil {
		return false, err
	}
	a.sayTeamPlan(plan)
	err = a.confirm("Make it the team's now?", "")
	if fault.Is(err, fault.Declined) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	_, err = a.runTeamPlan(r, plan)
	return err == nil, err
}
