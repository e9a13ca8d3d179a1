package mergeview

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
)

func isAboutUnit(c repo.Conflict) bool { return len(c.Unit) > 0 }

const migrateAgain = "If you leave it out, you can run it again after the merge, on the merged rows."

// unitConflict prints a conflict about a whole SQL transaction or import, with some of its rows and the ways out.
func (p View) unitConflict(c repo.Conflict) {
	first := c.Unit[0]
	id := first.Transaction.Short()
	p.Say("change %s by %s  CONFLICT (%s)", id, p.Who(first.Account), c.Kind)
	for line := range strings.Lines(c.Text) {
		p.Wrapped("  ", human.Clean(strings.TrimSpace(line)))
	}
	for _, row := range c.Rows {
		p.stack("  ", placeOf(row), row, slices.DeleteFunc(p.sidesOf(row), side.isEmpty))
	}

	if c.JoinsRows() {
		p.Say("  To %s", joinAdvice)
	}
	if len(c.Unit) > 1 {
		if c.OfImport {
			p.Say("  Its parts: %s", partsText(c.Unit))
		}
		p.Say("  To leave out its %d parts: aergo resolve --leave-out %s", len(c.Unit), id)
	} else {
		p.Say("  To leave it out: aergo resolve --leave-out %s", id)
	}
	if c.IfAccepted != "" {
		p.Say("  To merge it and %s: aergo resolve --accept %s", human.Clean(c.IfAccepted), id)
	}
	switch merge.FindingKind(c.Kind) {
	case merge.Omitted, merge.Misplaced:
		p.Wrapped("  ", "If you leave it out and still need its change, make that again afterwards.")
	case merge.Split:
		if c.OfImport {
			p.Say("  To merge the parts that succeed: aergo resolve --accept %s", id)
		}
	case merge.Dropped:
		p.Say("  To merge it and lose these values: aergo resolve --accept %s", id)
		p.Wrapped("  ", migrateAgain)
	case merge.Stale:
		p.Say("  If its changes are still right: aergo resolve --accept %s", id)
		p.Wrapped("  ", migrateAgain)
	case merge.Doubled:
		p.Say("  If they are other rows all the same: aergo resolve --accept %s", id)
		p.Wrapped("  ", "If both sides have added the same rows, leave it out, and import its file again with --skip after the merge.")
		p.Wrapped("  ", "If both have corrected or deleted one row, accept it, and delete the unwanted version after the merge.")
	case merge.Invalid:
		if len(c.Rows) == 0 || c.JoinsRows() {
			p.Wrapped("  ", "To merge it, correct this on one of the branches, and merge again.")
			return
		}
		p.Say("  To merge it with a valid value: aergo resolve --set PATH=VALUE")
	}
}

// partsText names the different actions of an import, and its deploys.
func partsText(unit []ledger.CallSummary) string {
	var names []string
	for _, part := range unit {
		name, _, _ := strings.Cut(part.Text, "(")
		if name = strings.TrimSpace(name); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return human.Clean(strings.Join(names, ", "))
}

// unitsNext prints the next steps for conflicts that are all about units.
func (p View) unitsNext(m repo.MergeResult) {
	first := m.Conflicts[slices.IndexFunc(m.Conflicts, isAboutUnit)].Unit[0]
	leaveOut := "aergo resolve --leave-out " + first.Transaction.Short()
	if slices.ContainsFunc(m.Conflicts, repo.Conflict.JoinsRows) {
		p.NextOf(joinAdvice, leaveOut, abort)
		return
	}
	p.NextOf(leaveOut, "correct the rows, and run "+ContinueCommand(m), abort)
}
