package cli

import (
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
	a.say("%s %s made since the merge base:", does, plural(len(m.Overwritten), "change"))
	var lines [][]string
	for _, row := range m.Overwritten[:min(len(m.Overwritten), maxOverwritten)] {
		by, known, err := history.LastSet(a.ctx, a.repo.Ledger(), m.Target.String(), row)
		if err != nil {
			return err
		}
		mark, values := a.rowValues(row)
		line := []string{"  " + mark + " " + row.Contract + "." + row.Table, keyBy(row, shortCell), values}
		if known {
			what := "old value set"
			if row.Old == nil {
				what = "row deleted"
			}
			line = append(line, what+" on "+into+" "+a.date(by.Time)+" by "+a.who(by.Call.Account))
		}
		lines = append(lines, line)
	}
	a.columns(lines)
	if more := len(m.Overwritten) - len(lines); more > 0 {
		a.say("  … and %d more. To list all: %s", more, all)
	}
	return nil
}

// takenBack prints the calls of branch into that a merge by cell takes back.
func (a *app) takenBack(m repo.MergeResult, into string) {
	if len(m.TakenBack) == 0 {
		return
	}
	a.say("By cell, this merge takes back %s of %s that %s excludes:", plural(len(m.TakenBack), "call"), into, m.Source.Short())
	var lines [][]string
	for _, v := range m.TakenBack[:min(len(m.TakenBack), maxVerdicts)] {
		lines = append(lines, []string{"  " + clean(v.Text), "block " + v.From.Short(), "by " + a.who(v.Account), reason(v.CallSummary)})
	}
	a.columns(lines)
	if more := len(m.TakenBack) - len(lines); more > 0 {
		a.say("  … and %d more. To list all: aergo merge %s --consistent --preview --json", more, m.Source.Short())
	}
	a.say("  To keep what they did, run the calls of the source again: aergo merge %s --automatic", m.Source.Short())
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
