package cli

import (
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) conflictNext(m repo.MergeResult) {
	list := m.Conflicts
	if slices.ContainsFunc(list, repo.Conflict.Sum) {
		a.Next("to keep the changes of both sides, run the calls again: aergo merge --abort, then %s %s --automatic. To choose values: aergo resolve", mergeCommand(m), m.Source.Short())
		return
	}
	i := slices.IndexFunc(list, repo.Conflict.Open)
	if i < 0 {
		a.Next("abort the merge with aergo merge --abort, correct the rows with a call on one of the branches, and merge again.")
		return
	}
	path := list[i].Contract + "." + list[i].Table
	if list[i].Column != "" {
		path += "." + list[i].Column
	}
	a.Next("aergo resolve · aergo resolve --theirs %s · aergo merge --abort", human.ShellWord(path))
}

// conflictLines prints each conflict: where, base → ours | base → theirs, and
// who did what on each side.
func (a *app) conflictLines(list []repo.Conflict) {
	var lines [][]string
	for _, c := range list {
		where := []string{"  " + c.Contract + "." + c.Table, human.KeyTextWith(ledger.RowDiff{Columns: c.KeyNames, Key: c.Key}, human.ShortCell), c.Column}
		if c.Open() {
			what := a.sideText(c, c.InOurs, c.Ours) + " | " + a.sideText(c, c.InTheirs, c.Theirs)
			lines = append(lines, append(where, what, a.conflictWord(c), a.byText(c)))
			continue
		}
		lines = append(lines, append(where, strings.TrimSpace(rowCells(c.Columns, c.Merged)), a.conflictWord(c), a.byText(c)))
	}
	a.Columns(lines)
}

func (a *app) conflictWord(c repo.Conflict) string {
	word := "CONFLICT"
	switch {
	case !c.Open():
		word = strings.ToUpper(c.Kind)
		if c.Text != "" {
			word += " " + human.Clean(c.Text)
		}
	case c.Kind != "cell":
		word += " (" + c.Kind + ")"
	}
	return word
}

// sideText shows how one side changed a cell: "400 → 450".
func (a *app) sideText(c repo.Conflict, in bool, cells []any) string {
	before, after := "absent", "absent"
	switch {
	case c.BaseUnknown:
		before = "?"
	case c.InBase:
		before = cellsText(c, c.Base)
	}
	if in {
		after = cellsText(c, cells)
	}
	if before == after {
		return "kept"
	}
	if c.Column == "" && in && c.InBase {
		return "changed"
	}
	return before + " → " + after
}

func cellsText(c repo.Conflict, cells []any) string {
	if c.Column != "" && len(cells) == 1 {
		return human.ShortCell(cells[0])
	}
	return "present"
}

func rowCells(names []string, cells []any) string {
	var b strings.Builder
	for i, v := range cells {
		fmt.Fprintf(&b, " %s=%s", names[i], human.ShortCell(v))
	}
	return b.String()
}

func (a *app) byText(c repo.Conflict) string {
	side := func(list []ledger.CallSummary) string {
		if len(list) == 0 {
			return "-"
		}
		last := list[len(list)-1]
		s := fmt.Sprintf("%s by %s", human.Clean(last.Text), a.Who(last.Account))
		if len(list) > 1 {
			s += fmt.Sprintf(" and %d more", len(list)-1)
		}
		return s
	}
	return "ours: " + side(c.OursBy) + " · theirs: " + side(c.TheirsBy)
}

func (a *app) conflictsCommand() *ucli.Command {
	return &ucli.Command{
		Name: "conflicts", Usage: "list the open conflicts of a consistent merge", Category: "history",
		Flags: []ucli.Flag{&ucli.StringFlag{Name: "into", Usage: "for the merge into branch `B`, not the current one"}},
		Action: func(c *ucli.Context) error {
			r, key, err := a.openSigning()
			if err != nil {
				return err
			}
			m, err := r.Conflicts(a.ctx, key, c.String("into"))
			if err != nil {
				return err
			}
			return a.openState(m)
		},
	}
}

func (a *app) openState(m repo.MergeResult) error {
	if len(m.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		return a.emit(jsonview.MergeOf(m))
	}
	a.conflictLines(m.Conflicts)
	if len(m.Conflicts) == 0 {
		a.Say("All conflicts are resolved.")
		a.Next("%s --continue", mergeCommand(m))
		return nil
	}
	a.Say("%s in the merge of %s.", human.Plural(len(m.Conflicts), "conflict"), m.Source.Short())
	a.conflictNext(m)
	return nil
}
