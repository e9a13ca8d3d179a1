package mergeview

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// DiffLines prints a line for each row: table, key and changes.
func (p View) DiffLines(rows []ledger.RowDiff) { p.RowLines("", rows) }

// RowLines is DiffLines with a margin before each line.
func (p View) RowLines(margin string, rows []ledger.RowDiff) {
	rows, note := human.WithoutInternal(rows)
	for _, line := range p.alignedRows(rows) {
		p.Say("%s%s", margin, line)
	}
	if note != "" {
		p.Say("%s  %s", margin, note)
	}
}

func (p View) alignedRows(rows []ledger.RowDiff) []string {
	return human.Aligned(slicesx.Map(rows, func(row ledger.RowDiff) []string {
		mark, values := p.RowValues(row)
		return []string{mark + " " + human.TableName(row.Contract, row.Table), human.KeyTextWith(row, human.ShortCell), values}
	}))
}

// Overwritten prints the first changes of branch into that a merge, cherry-pick or rebase overwrites, and their authors. does is
// the phrase for the operation; all is the command that lists all changes.
func (p View) Overwritten(m repo.MergeResult, does, into, all string) error {
	if len(m.Overwritten) == 0 {
		return nil
	}
	p.Say("%s %s made since the merge base:", does, human.Plural(len(m.Overwritten), "change"))
	var lines [][]string
	for _, row := range m.Overwritten[:min(len(m.Overwritten), maxOverwritten)] {
		by, known, err := history.LastSet(p.Ctx, p.Ledger, m.Target.String(), row)
		if err != nil {
			return err
		}
		mark, values := p.RowValues(row)
		line := []string{"  " + mark + " " + human.TableName(row.Contract, row.Table), human.KeyTextWith(row, human.ShortCell), values}
		if known {
			what := "old value set"
			if row.Old == nil {
				what = "row deleted"
			}
			cause, err := jsonview.CauseWithAuthors(p.Ctx, by)
			if err != nil {
				return err
			}
			author := cause.AuthorOf(row.Columns[len(row.Columns)-1]).Call.Account
			line = append(line, what+" on "+into+" "+p.Date(by.Time)+" by "+p.Who(objectstore.Account(author)))
		}
		lines = append(lines, line)
	}
	p.Fitted(continuation, lines)
	p.omitted(len(m.Overwritten)-len(lines), all)
	return nil
}

// TakenBack prints the calls of branch into that a merge by cell takes back.
func (p View) TakenBack(m repo.MergeResult, into string) {
	if len(m.TakenBack) == 0 {
		return
	}
	p.Say("This consistent merge undoes %s of %s that the source %s has excluded:", human.Plural(len(m.TakenBack), "call"), into, m.Source.Short())
	var lines [][]string
	for _, v := range m.TakenBack[:min(len(m.TakenBack), MaxVerdicts)] {
		lines = append(lines, []string{"  " + human.Clean(v.Text), "block " + v.From.Short(), "by " + p.Who(v.Account), Reason(v.CallSummary)})
	}
	p.Columns(lines)
	if more := len(m.TakenBack) - len(lines); more > 0 {
		p.Say("  … and %d more. To list all: aergo merge %s --consistent --preview --json", more, m.Source.Short())
	}
	command := "aergo merge " + m.Source.Short() + " --automatic"
	if into != p.Ledger.Current() {
		command += " --into " + human.ShellWord(into)
	}
	p.Say("  To keep their changes, replay the calls of the source instead: %s", command)
	p.Say("  If that stops because the source's own calls would fail, add --allow-changed.")
}

func (p View) OverwrittenRecords(m repo.MergeResult) ([]jsonview.Overwritten, error) {
	list := make([]jsonview.Overwritten, len(m.Overwritten))
	for i, row := range m.Overwritten {
		by, known, err := history.LastSet(p.Ctx, p.Ledger, m.Target.String(), row)
		if err != nil {
			return nil, err
		}
		list[i].Row = jsonview.Row(row)
		if known {
			cause := jsonview.CauseOf(by)
			list[i].OldBy = &cause
		}
	}
	return list, nil
}
