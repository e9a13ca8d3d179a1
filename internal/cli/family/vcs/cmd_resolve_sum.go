package vcs

import (
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// confirmSums asks for a confirmation if choices take one side of a column with MERGE RULE DELTA,
// and records the answer in the choices.
func confirmSums(a *command.Context, m repo.MergeResult, choices []request.Choice, command string) error {
	lost, err := m.GivenUp(choices...)
	if err != nil || len(lost) == 0 {
		return err
	}
	for _, c := range lost[:min(len(lost), mostSums)] {
		a.Note("%s has MERGE RULE DELTA: %s. Taking one side discards the change of the other side.", human.Clean(mergeview.Path(c)), mergeview.SumText(c))
	}
	if len(lost) > mostSums {
		a.Note("and %s more", human.Grouped(len(lost)-mostSums))
	}
	a.Note("  To keep both changes run the calls again: aergo merge --abort, then %s %s --automatic", mergeview.Command(m), m.Source.Short())
	loss := "this discards the other side's change of " + human.Plural(len(lost), "sum")
	if err := a.AcceptLoss(loss, "drop-sums", "To accept that: "+command); err != nil {
		return err
	}
	for i := range choices {
		choices[i].GiveUp = true
	}
	return nil
}

// mostSums is how many sums are listed before the question.
const mostSums = 20
