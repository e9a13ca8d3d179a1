package cli

import (
	"fmt"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// preview is merge --preview: it shows what the merge would do, and writes nothing.
func (a *app) preview(r *repo.Repository, source string, o repo.MergeOptions) error {
	o.DryRun = true
	p, err := r.Merge(a.ctx, nil, source, o)
	if err != nil {
		return a.branchError(r, source, err)
	}
	if len(p.Conflicts) > 0 {
		a.status = 1
	}
	if a.JSON {
		j := jsonview.PreviewOf(p)
		if j.Overwritten, err = a.overwrittenRecords(p); err != nil {
			return err
		}
		return a.emit(j)
	}
	a.mergeNotes(p, source, true)
	switch p.Kind {
	case "up to date":
		a.Say("%s already has all blocks of %s.", o.Into, source)
		return nil
	case "fast-forward":
		a.Say("Dry run: %s would move to block %s of %s (fast-forward).", o.Into, p.Source.Short(), source)
		a.callCounts(p.Calls)
		return nil
	case "consistent":
		a.takenBack(p, o.Into)
		a.shortVerdicts(p)
		a.diffLines(p.Changes)
		a.conflictLines(p.Conflicts)
	default:
		a.shortVerdicts(p)
	}
	if err := a.overwritten(p, "This merge would overwrite", o.Into, "aergo merge "+human.ShellWord(source)+" --preview --json"); err != nil {
		return err
	}
	if !o.Strict && len(p.Overwritten) > 0 && p.Kind != "consistent" {
		a.Say("  To exclude calls that have another effect here, add --strict.")
	}
	a.Say("Dry run, this would happen: %s.", wouldBe(p))
	if !p.Part.IsZero() {
		a.Say("This merge needs several blocks. The first one merges the transactions of %s up to block %s, and the others follow automatically.", source, p.Part.Short())
	}
	a.callCounts(p.Calls)
	if p.Kind == "consistent" {
		a.guards(p.Guards)
	}
	return nil
}

// wouldBe returns the result of a merge in a few words.
func wouldBe(m repo.MergeResult) string {
	switch m.Kind {
	case "fast-forward", "up to date":
		return m.Kind
	case "automatic":
		return fmt.Sprintf("%d included, %d excluded", m.Included, m.Excluded)
	}
	conflicts := "no conflict"
	if len(m.Conflicts) > 0 {
		conflicts = human.Plural(len(m.Conflicts), "conflict")
	}
	return fmt.Sprintf("%s by cell, %s, %s", human.Plural(m.Rows, "row"), human.ChangeSummary(m.Changes), conflicts)
}

// callCounts returns a line with the calls of the source and their signers.
func (a *app) callCounts(list []repo.CallCount) {
	const most = 6
	total := 0
	var parts []string
	for i, c := range list {
		total += c.Count
		if i >= most {
			continue
		}
		part := c.What + " by " + a.Who(c.Account)
		if c.Count > 1 {
			part = fmt.Sprintf("%s ×%d by %s", c.What, c.Count, a.Who(c.Account))
		}
		parts = append(parts, part)
	}
	if len(list) > most {
		parts = append(parts, "…")
	}
	if total > 0 {
		a.Say("  (%s: %s)", human.Plural(total, "call"), strings.Join(parts, ", "))
	}
}

// guards prints the REQUIREs that a merge by cell does not check.
func (a *app) guards(list []repo.Guard) {
	if len(list) == 0 {
		return
	}
	a.Say("  A consistent merge does not check these conditions again:")
	var lines [][]string
	for i, g := range list {
		if i == maxVerdicts {
			lines = append(lines, []string{fmt.Sprintf("    … and %d more", len(list)-i)})
			break
		}
		lines = append(lines, []string{"    " + g.Contract + "." + g.Action, fmt.Sprintf("line %d", g.Line), "REQUIRE " + runewidth.Truncate(human.Clean(g.Condition), render.MaxCell, "…"), human.Plural(g.Calls, "call")})
	}
	a.Columns(lines)
}
