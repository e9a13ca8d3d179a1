package cli

import (
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/repo"
)

// overwritten prints the first changes of branch into that a merge, cherry-pick or rebase overwrites, and their authors. does is
// the phrase for the operation; all is the command that lists all changes.
func (a *app) overwritten(m repo.MergeResult, does, into, all string) error {
	if len(m.Overwritten) == 0 {
		return nil
	}
	a.Say("%s %s made since the merge base:", does, human.Plural(len(m.Overwritten), "change"))
	var lines [][]string
	for _, row := range m.Overwritten[:min(len(m.Overwritten), maxOverwritten)] {
		by, known, err := history.LastSet(a.ctx, a.repo.Ledger(), m.Target.String(), row)
		if err != nil {
			return err
		}
		mark, values := a.RowValues(row)
		line := []string{"  " + mark + " " + row.Contract + "." + row.Table, human.KeyTextWith(row, human.ShortCell), values}
		if known {
			what := "old value set"
			if row.Old == nil {
				what = "row deleted"
			}
			line = append(line, what+" on "+into+" "+a.Date(by.Time)+" by "+a.Who(by.Call.Account))
		}
		lines = append(lines, line)
	}
	a.Columns(lines)
	if more := len(m.Overwritten) - len(lines); more > 0 {
		a.Say("  … and %d more. To list all: %s", more, all)
	}
	return nil
}

// takenBack prints the calls of branch into that a merge by cell takes back.
func (a *app) takenBack(m repo.MergeResult, into string) {
	if len(m.TakenBack) == 0 {
		return
	}
	a.Say("This consistent merge undoes %s of %s that the source %s has excluded:", human.Plural(len(m.TakenBack), "call"), into, m.Source.Short())
	var lines [][]string
	for _, v := range m.TakenBack[:min(len(m.TakenBack), maxVerdicts)] {
		lines = append(lines, []string{"  " + human.Clean(v.Text), "block " + v.From.Short(), "by " + a.Who(v.Account), reason(v.CallSummary)})
	}
	a.Columns(lines)
	if more := len(m.TakenBack) - len(lines); more > 0 {
		a.Say("  … and %d more. To list all: aergo merge %s --consistent --preview --json", more, m.Source.Short())
	}
	a.Say("  To keep their changes, replay the calls of the source instead: aergo merge %s --automatic", m.Source.Short())
}

func (a *app) overwrittenRecords(m repo.MergeResult) ([]jsonview.Overwritten, error) {
	list := make([]jsonview.Overwritten, len(m.Overwritten))
	for i, row := range m.Overwritten {
		by, known, err := history.LastSet(a.ctx, a.repo.Ledger(), m.Target.String(), row)
		if err != nil {
			return nil, err
		}
		list[i].Row = jsonview.Row(row)
		if known {
			cause := causeOf(by)
			list[i].OldBy = &cause
		}
	}
	return list, nil
}
