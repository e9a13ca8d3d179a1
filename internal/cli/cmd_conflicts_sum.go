package cli

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// sumText gives both sides of a sum with their differences: "ours 85 (-15), theirs 70 (-30)".
func sumText(c repo.Conflict) string {
	side := func(name string, cells []any) string {
		now, ok1 := sqlvalue.Exact(cells[0])
		was, ok2 := sqlvalue.Exact(c.Base[0])
		if !ok1 || !ok2 || c.BaseUnknown {
			return name + " " + human.Cell(cells[0])
		}
		return strings.Replace(fmt.Sprintf("%s %s (+%s)", name, now, now.Sub(was)), "+-", "-", 1)
	}
	return fmt.Sprintf("%s, %s", side("ours", c.Ours), side("theirs", c.Theirs))
}

// confirmSums asks for a confirmation if choices take one side of a column with MERGE RULE DELTA,
// and records the answer in the choices.
func (a *app) confirmSums(m repo.MergeResult, choices []request.Choice, command string) error {
	lost, err := m.GivenUp(choices...)
	if err != nil || len(lost) == 0 {
		return err
	}
	for _, c := range lost[:min(len(lost), mostSums)] {
		a.Note("%s has MERGE RULE DELTA: %s. Taking one side discards the change of the other side.", human.Clean(jsonview.ConflictPath(c)), sumText(c))
	}
	if len(lost) > mostSums {
		a.Note("and %s more", human.Grouped(len(lost)-mostSums))
	}
	a.Note("  To keep both changes run the calls again: aergo merge --abort, then %s %s --automatic", mergeCommand(m), m.Source.Short())
	if err := a.confirm("Discard the other side's change of "+human.Plural(len(lost), "sum")+"?", command); err != nil {
		return err
	}
	for i := range choices {
		choices[i].GiveUp = true
	}
	return nil
}

// mostSums is how many sums are listed before the question.
const mostSums = 20
