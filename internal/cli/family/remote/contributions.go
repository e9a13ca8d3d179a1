package remote

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// sayContributed prints the results of client.Pull.RunContributions, and returns their records. A colleague's refused change does not fail the command.
func sayContributed(a *command.Context, answers []repo.Answer) (records []jsonview.Answer) {
	if len(answers) == 0 {
		return nil
	}
	a.Say("Changes that colleagues have sent to your branches:")
	var branches []string
	for _, s := range answers {
		records = append(records, places.Answer(a, s, false))
		if !s.Block.IsZero() && !slices.Contains(branches, s.Branch) {
			branches = append(branches, s.Branch)
		}
	}
	for _, name := range branches {
		a.Done("Branch %s has new blocks with these changes.", human.Clean(name))
	}
	a.Unpushed = true
	return records
}

// sayContributions names the contributions of a fetch that still wait, and says who runs them.
func sayContributions(a *command.Context, did repo.Fetched) {
	for _, draft := range did.Awaited {
		if draft.Creator == a.Account() {
			name := human.ShellWord(human.Clean(string(draft.Name)))
			a.Say("  Changes of colleagues wait for branch %s, which you have deleted only here.", name)
			a.Say("  To run them: aergo pull --branch %s. To refuse them: aergo push origin --delete %[1]s", name)
		}
	}
	if len(did.Contributions) == 0 {
		return
	}

	list, err := client.Contributions(a.Repo.Ledger())
	if err != nil {
		a.LeftUndone("The changes that wait for branches cannot be listed: %s", human.CleanLines(err.Error()))
		return
	}
	for _, c := range list {
		if slices.Contains(did.Contributions, c.ID) {
			a.Say("  %s by %s  %s", human.Clean(c.Text(a.Who)), a.Who(c.Account), places.WaitingForCreator(a, c.Draft.Creator))
		}
	}
}
