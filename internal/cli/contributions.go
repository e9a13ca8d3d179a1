package cli

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// sayContributed prints the results of client.Pull.RunContributions, and returns their records. A colleague's refused change does not fail the command.
func (a *app) sayContributed(answers []repo.Answer) (records []jsonview.Answer) {
	if len(answers) == 0 {
		return nil
	}
	a.Say("Changes that colleagues have sent to your branches:")
	var branches []string
	for _, s := range answers {
		records = append(records, a.answer(s, false))
		if !s.Block.IsZero() && !slices.Contains(branches, s.Branch) {
			branches = append(branches, s.Branch)
		}
	}
	for _, name := range branches {
		a.Done("Branch %s has new blocks with these changes.", human.Clean(name))
	}
	a.unpushed = true
	return records
}

// sayContributions names the contributions of a fetch that still wait, and says who runs them.
func (a *app) sayContributions(did repo.Fetched) {
	for _, draft := range did.Awaited {
		if draft.Creator == a.account() {
			name := human.ShellWord(human.Clean(string(draft.Name)))
			a.Say("  Changes of colleagues wait for branch %s, which you have deleted only here.", name)
			a.Say("  To run them: aergo pull --branch %s. To refuse them: aergo push origin --delete %[1]s", name)
		}
	}
	if len(did.Contributions) == 0 {
		return
	}

	list, err := client.Contributions(a.repo.Ledger())
	if err != nil {
		a.Note("The changes that wait for branches cannot be listed: %s", human.CleanLines(err.Error()))
		return
	}
	for _, c := range list {
		if slices.Contains(did.Contributions, c.ID) {
			a.Say("  %s by %s  %s", human.Clean(c.Text(a.Who)), a.Who(c.Account), a.waitingForCreator(c.Draft.Creator))
		}
	}
}

// waitingText says for whom a stored request waits that a server has accepted.
func (a *app) waitingText(id objectstore.Hash) string {
	const forProducer = "waiting on the server for the producer"
	l := a.repo.Ledger()
	q, err := request.Stored(l, id)
	if err != nil { // the general text is true of every request
		return forProducer
	}
	state, err := l.DD().Head()
	if err != nil {
		return forProducer
	}
	draft, isContribution, err := request.DraftOf(l, state, q)
	if err != nil || !isContribution {
		return forProducer
	}
	return a.waitingForCreator(draft.Creator)
}

func (a *app) waitingForCreator(creator objectstore.Account) string {
	if creator == a.account() {
		return "waiting for you to run: aergo pull"
	}
	return fmt.Sprintf("waiting on the server until %s, who created the branch, runs: aergo pull, then aergo push", a.Who(creator))
}

// isStuck reports whether a stored request of the user cannot run, and has not been rejected by a person.
func (a *app) isStuck(st request.Status) bool {
	return st.Problem != nil && !st.Ran() && !fault.Is(st.Problem, fault.Rejected) && a.signsFor(st.Account)
}

// isContribution reports whether a request is known to be for a colleague's unregistered branch.
func (a *app) isContribution(st request.Status) bool {
	state, err := a.repo.Ledger().DD().Head()
	if err != nil { // this only chooses between two true texts
		return false
	}
	_, is, err := request.DraftOf(a.repo.Ledger(), state, st.Request)
	return is && err == nil
}

// sayStranded names the user's changes to colleagues' branches that will not run.
func (a *app) sayStranded(kept []request.Status) {
	for _, st := range kept {
		if !a.isStuck(st) || !a.isContribution(st) {
			continue
		}
		a.Note("  ✗ %s  will not run: %s.", human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()))
		a.Note("      To keep the work, switch to another branch and run: aergo request redo %s", st.ID.Short())
		a.Note("      To delete it: aergo request drop %s", st.ID.Short())
	}
}

// mayProposeElsewhere reports whether the command works on a colleague's unregistered branch, where only the creator can make proposals.
func (a *app) mayProposeElsewhere() bool {
	if a.repo == nil {
		return false
	}
	l := a.repo.Ledger()
	b, err := l.Branch(a.cmd.String("branch"))
	if err != nil || b.Registered || b.Creator == a.account() { // after an error the hint is left out
		return false
	}
	state, err := l.DD().Head()
	if err != nil {
		return false
	}
	engine, err := state.Engine()
	return err == nil && engine >= 2
}
