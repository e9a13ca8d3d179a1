package mergeview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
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
		p.Say("  Your waiting changes are merged into the branch.")
		p.Say("  So --theirs keeps your values, and --ours gives them up.")
	}
	if slices.ContainsFunc(conflicts, renumbersRow) {
		p.Say("  Where two rows share only their number, --both keeps both, and renumbers yours.")
	}
}

func renumbersRow(c repo.Conflict) bool { return c.CanKeepBoth() && !c.JoinsRows() }

// The next steps of an open merge. joinAdvice is for two new rows with one UNIQUE value.
const (
	joinAdvice = "make one row of the two, with the children of both: aergo resolve --both"
	takeOurs   = "aergo resolve --ours"
	takeTheirs = "aergo resolve --theirs"
	setValue   = "aergo resolve --set PATH=VALUE"
	abort      = "aergo merge --abort"
)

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
		p.NextOf("set the sum that keeps the changes of both sides: aergo resolve --set "+human.ShellWord(Path(list[i])+"=VALUE"), abort)
		return
	} else if i >= 0 {
		replay := fmt.Sprintf("to keep the changes of both sides, replay them: %s, then %s %s --automatic", abort, Command(m), m.Source.Short())
		p.NextOf(replay, "to choose values: aergo resolve")
		return
	}
	i := slices.IndexFunc(list, repo.Conflict.Resolvable)
	if i < 0 {
		p.NextOf("correct the rows on this branch, and run "+ContinueCommand(m), abort)
		return
	}
	if slices.ContainsFunc(list, repo.Conflict.JoinsRows) {
		p.NextOf(joinAdvice, takeOurs, takeTheirs, setValue, abort)
		return
	}
	if slices.ContainsFunc(list, renumbersRow) {
		p.NextOf("keep both rows, and renumber one: aergo resolve --both", takeOurs, takeTheirs, abort)
		return
	}
	if !list[i].Open() {
		p.NextOf(takeOurs, takeTheirs, setValue, abort)
		return
	}
	path := list[i].Contract + "." + list[i].Table
	if list[i].Column != "" {
		path += "." + list[i].Column
	}
	if list[i].Contract == list[i].Table { // without a key, the short form could also name the contract
		path = Path(list[i])
	}
	p.NextOf("aergo resolve", takeTheirs+" "+human.ShellWord(path), abort)
}

// Path returns the path of a conflict for people, as request.Choice.Short does.
func Path(c repo.Conflict) string {
	if c.Contract != c.Table {
		return jsonview.ConflictPath(c)
	}
	return strings.TrimPrefix(jsonview.ConflictPath(c), c.Contract+".")
}

// ConflictLines prints the first conflicts. Each has its place and its old value, and below that the value and the author of each side.
func (p View) ConflictLines(list []repo.Conflict) { p.conflictLines(list, maxConflicts) }

// UndecidedRows prints the conflicts of a merge for somebody who approves it.
func (p View) UndecidedRows(m repo.MergeResult) {
	p.Between(m).ConflictLines(m.Conflicts)
	if len(m.Conflicts) > 0 {
		p.Say("Whoever merges can take either side in these conflicts, and your approval covers that.")
		p.Say("If the merge must sign the edits again, a branch that needs approvals needs them once more.")
	}
}

// AllConflictLines is ConflictLines without a limit.
func (p View) AllConflictLines(list []repo.Conflict) { p.conflictLines(list, len(list)) }

func (p View) conflictLines(list []repo.Conflict, most int) {
	var units []repo.Conflict
	for _, c := range list[:min(len(list), most)] {
		if isAboutUnit(c) {
			units = append(units, c)
			continue
		}
		p.stack("", append(placeOf(c), conflictWord(c)), c, p.sidesOf(c))
	}
	for _, c := range units {
		p.unitConflict(c)
	}
	p.omitted(len(list)-most, "add --json; for an open merge, aergo conflicts")
	for line := range strings.Lines(repo.RebaseForBoth(list)) {
		p.Say("%s", strings.TrimSpace(line))
	}
}

func conflictWord(c repo.Conflict) string {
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
		side, fate := "ours", "These changes stay, although its value was not chosen"
		if e.Theirs {
			side = "theirs"
		}
		switch {
		case e.Withdrawn:
			fate = "It is discarded, so the merge removes these changes too"
		case len(m.Conflicts) > 0:
			fate = "These changes have no conflict"
		}
		p.Fitted("  ", [][]string{{fmt.Sprintf("  %s (%s) has changed more.", render.Cut(human.Clean(e.Call.Text), maxCallText), side), fate + ":"}})
		for _, c := range e.Cells[:min(len(e.Cells), maxSideEffects)] {
			what := human.ShortCell(c.Old) + " → " + human.ShortCell(c.New)
			if c.Deleted {
				what = "deleted"
			} else if c.Path.Column == "" {
				what = "inserted"
			}
			p.Say("    %s  %s", human.Clean(c.Path.Short()), what)
		}
		p.omitted(len(e.Cells)-maxSideEffects, "")
	}
	p.omitted(len(m.SideEffects)-MaxVerdicts, "add --json")
}
