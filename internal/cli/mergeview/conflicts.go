package mergeview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Command is the command with which the user merges: aergo merge, or aergo request merge.
func Command(m repo.MergeResult) string {
	if m.ByRequest {
		return "aergo request merge"
	}
	return "aergo merge"
}

// ContinueCommand is the command that goes on with open conflicts. Only a push fetches the rows against which its conflicts are found.
func ContinueCommand(m repo.MergeResult) string {
	if m.OfPush {
		return "aergo push"
	}
	return Command(m) + " --continue"
}

// SidesOfPush says whose values the sides of a push's conflicts are, because most people would call their own changes ours.
func (p View) SidesOfPush(conflicts []repo.Conflict) {
	if slices.ContainsFunc(conflicts, func(c repo.Conflict) bool { return len(c.Unit) == 0 }) {
		p.Say("  Your waiting changes are merged into the branch. So --theirs keeps your values, and --ours gives them up.")
	}
	if slices.ContainsFunc(conflicts, renumbersRow) {
		p.Say("  Where two rows have only their number in common, --both keeps both, and renumbers yours.")
	}
}

func renumbersRow(c repo.Conflict) bool { return c.CanKeepBoth() && !c.JoinsRows() }

// joinAdvice is the next step for two new rows with one UNIQUE value.
const joinAdvice = "make one row of the two, with the children of both: aergo resolve --both"

func (p View) ConflictNext(m repo.MergeResult) {
	if m.OfPush {
		p.SidesOfPush(m.Conflicts)
	}
	list := slices.DeleteFunc(slices.Clone(m.Conflicts), isAboutUnit)
	if len(list) == 0 {
		p.unitsNext(m)
		return
	}
	if i := slices.IndexFunc(list, repo.Conflict.Sum); i >= 0 && m.ByCellBecause != "" { // a replay is known to give wrong rows
		p.Next("set the sum that keeps the changes of both sides: aergo resolve --set %s · aergo merge --abort", human.ShellWord(jsonview.ConflictPath(list[i])+"=VALUE"))
		return
	} else if i >= 0 {
		p.Next("to keep the changes of both sides, run the calls again: aergo merge --abort, then %s %s --automatic. To choose values: aergo resolve", Command(m), m.Source.Short())
		return
	}
	i := slices.IndexFunc(list, repo.Conflict.Resolvable)
	if i < 0 {
		p.Next("correct the rows with a call on this branch, and run %s · aergo merge --abort", ContinueCommand(m))
		return
	}
	if slices.ContainsFunc(list, repo.Conflict.JoinsRows) {
		p.Next("%s · aergo resolve --ours · aergo resolve --theirs · aergo resolve --set PATH=VALUE · aergo merge --abort", joinAdvice)
		return
	}
	if slices.ContainsFunc(list, renumbersRow) {
		p.Next("keep both rows, and renumber one: aergo resolve --both · aergo resolve --ours · aergo resolve --theirs · aergo merge --abort")
		return
	}
	if !list[i].Open() {
		p.Next("aergo resolve --ours · aergo resolve --theirs · aergo resolve --set PATH=VALUE · aergo merge --abort")
		return
	}
	path := list[i].Contract + "." + list[i].Table
	if list[i].Column != "" {
		path += "." + list[i].Column
	}
	p.Next("aergo resolve · aergo resolve --theirs %s · aergo merge --abort", human.ShellWord(path))
}

// ConflictLines prints each conflict: where, base → ours | base → theirs, and
// who did what on each side.
func (p View) ConflictLines(list []repo.Conflict) { p.conflictLines(list, maxConflicts) }

// UndecidedRows prints the conflicts of a merge for somebody who approves it.
func (p View) UndecidedRows(m repo.MergeResult) {
	p.ConflictLines(m.Conflicts)
	if len(m.Conflicts) > 0 {
		p.Say("Whoever merges can take either side in these conflicts, and your approval covers that.")
		p.Say("If the merge must sign the edits again, a branch that needs approvals needs them once more.")
	}
}

// AllConflictLines is ConflictLines without a limit.
func (p View) AllConflictLines(list []repo.Conflict) { p.conflictLines(list, len(list)) }

func (p View) conflictLines(list []repo.Conflict, most int) {
	var lines [][]string
	var units []repo.Conflict
	values := map[int]string{} // below a line
	for _, c := range list[:min(len(list), most)] {
		if isAboutUnit(c) {
			units = append(units, c)
			continue
		}
		row := ledger.RowDiff{Columns: c.KeyNames, Key: c.Key, FirstCell: c.FirstCell}
		where := []string{"  " + c.Contract + "." + c.Table, human.KeyTextWith(row, human.ShortCell), c.Column}
		if c.Open() {
			what := p.sideText(c, c.InOurs, c.Ours) + " | " + p.sideText(c, c.InTheirs, c.Theirs)
			lines = append(lines, append(where, what, p.conflictWord(c), p.byText(c)))
			if c.Column == "" && len(c.Columns) > 0 && (c.InOurs || c.InTheirs) {
				values[len(lines)-1] = valuesText(c)
			}
			continue
		}
		lines = append(lines, append(where, strings.TrimSpace(RowCells(c.Columns, c.Merged)), p.conflictWord(c), p.byText(c)))
	}
	p.ColumnsWithNotes(lines, values)
	for _, c := range units {
		p.unitConflict(c)
	}
	p.omitted(len(list)-most, "add --json; for an open merge, aergo conflicts")
}

func (p View) conflictWord(c repo.Conflict) string {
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
func (p View) sideText(c repo.Conflict, in bool, cells []any) string {
	before, after := "absent", "absent"
	switch {
	case c.BaseUnknown:
		before = "?"
	case c.InBase:
		before = CellsText(c, c.Base)
	}
	if in {
		after = CellsText(c, cells)
	}
	if c.Column == "" && in && c.InBase && !slices.EqualFunc(c.Base, cells, sqlcontract.SameCell) {
		return "changed"
	}
	if c.Kind == "row" && c.Column == "" && !in && !c.InBase && !c.BaseUnknown { // choosing this side removes the other one's new row
		return "absent"
	}
	if before == after {
		return "kept"
	}
	return before + " → " + after
}

func CellsText(c repo.Conflict, cells []any) string {
	if c.Column != "" && len(cells) == 1 {
		return human.ShortCell(cells[0])
	}
	return "present"
}

func RowCells(names []string, cells []any) string {
	var b strings.Builder
	for i, v := range cells {
		fmt.Fprintf(&b, " %s=%s", names[i], human.ShortCell(v))
	}
	return b.String()
}

func (p View) byText(c repo.Conflict) string {
	side := func(list []ledger.CallSummary) string {
		if len(list) == 0 {
			return "-"
		}
		last := list[len(list)-1]
		s := fmt.Sprintf("%s by %s", human.Clean(last.Text), p.Signer(last.Account, last.SignedBy))
		if len(list) > 1 {
			s += fmt.Sprintf(" and %d more", len(list)-1)
		}
		return s
	}
	return "ours: " + side(c.OursBy) + " · theirs: " + side(c.TheirsBy)
}

// SumText gives both sides of a sum with their differences: "ours 85 (-15), theirs 70 (-30)".
func SumText(c repo.Conflict) string {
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

// SideEffects prints the other cells of the calls that wrote a conflicting cell.
func (p View) SideEffects(m repo.MergeResult) {
	for _, e := range m.SideEffects[:min(len(m.SideEffects), MaxVerdicts)] {
		e.Cells = slices.DeleteFunc(slices.Clone(e.Cells), func(c repo.ChangedCell) bool { return c.Path.Table == plaindb.LayoutTable })
		if len(e.Cells) == 0 {
			continue
		}
		side, fate := "ours", "These changes stay, although the call's value was not chosen"
		if e.Theirs {
			side = "theirs"
		}
		switch {
		case e.Withdrawn:
			fate = "The call is discarded, so the merge removes these changes too"
		case len(m.Conflicts) > 0:
			fate = "These changes have no conflict"
		}
		p.Say("  %s (%s) has changed more. %s:", human.Clean(e.Call.Text), side, fate)
		for _, c := range e.Cells[:min(len(e.Cells), maxSideEffects)] {
			what := human.ShortCell(c.Old) + " → " + human.ShortCell(c.New)
			if c.Deleted {
				what = "deleted"
			} else if c.Path.Column == "" {
				what = "inserted"
			}
			p.Say("    %s  %s", human.Clean(c.Path.String()), what)
		}
		p.omitted(len(e.Cells)-maxSideEffects, "")
	}
	p.omitted(len(m.SideEffects)-MaxVerdicts, "add --json")
}
