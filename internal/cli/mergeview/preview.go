package mergeview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// WouldBe returns the result of a merge in a few words.
func WouldBe(m repo.MergeResult) string {
	switch m.Kind {
	case "fast-forward", "up to date":
		return m.Kind
	case "automatic", "picked":
		if len(m.Conflicts) > 0 {
			return "it stops with " + human.Plural(len(m.Conflicts), "conflict")
		}
		return Tally(m)
	}
	conflicts := "no conflict"
	if len(m.Conflicts) > 0 {
		conflicts = human.Plural(len(m.Conflicts), "conflict")
	}
	if isOfTables(m) {
		return human.CountSummary(m.Counts) + ", " + conflicts
	}
	return fmt.Sprintf("three-way, %s, %s", human.CountSummary(m.Counts), conflicts)
}

// callCounts prints a line with the calls of the source and their signers.
func (p View) callCounts(list []repo.CallCount) {
	if !slices.ContainsFunc(list, func(c repo.CallCount) bool { return c.IsAction }) {
		p.authors(list)
		return
	}

	const most = 6
	total := 0
	var parts []string
	for i, c := range list {
		total += c.Count
		if i >= most {
			continue
		}
		part := c.What + " by " + p.Who(c.Account)
		if c.Count > 1 {
			part = fmt.Sprintf("%s ×%d by %s", c.What, c.Count, p.Who(c.Account))
		}
		parts = append(parts, part)
	}
	if len(list) > most {
		parts = append(parts, "…")
	}
	if total > 0 {
		p.Say("  (%s: %s)", human.Plural(total, "call"), strings.Join(parts, ", "))
	}
}

// authors prints a line with the signers of the source's edits.
func (p View) authors(list []repo.CallCount) {
	names := slicesx.Map(list, func(c repo.CallCount) string { return p.Who(c.Account) })
	slices.Sort(names)
	if len(names) > 0 {
		p.Say("  (changes by %s)", strings.Join(slices.Compact(names), ", "))
	}
}

// guards prints the REQUIREs that a merge by cell does not check.
func (p View) guards(list []repo.Guard) {
	if len(list) == 0 {
		return
	}
	p.Say("  A consistent merge does not check these conditions again:")
	var lines [][]string
	for i, g := range list {
		if i == MaxVerdicts {
			lines = append(lines, []string{fmt.Sprintf("    … and %d more", len(list)-i)})
			break
		}
		lines = append(lines, []string{"    " + g.Contract + "." + g.Action, fmt.Sprintf("line %d", g.Line), "REQUIRE " + runewidth.Truncate(human.Clean(g.Condition), render.MaxCell, "…"), human.Plural(g.Calls, "call")})
	}
	p.Columns(lines)
}

// Preview prints what a merge of source into a branch would do.
func (p View) Preview(m repo.MergeResult, source string, o repo.MergeOptions) error {
	all := "aergo merge " + human.ShellWord(source) + " --preview --json"
	p.Notes(m, source, true)
	if m.Kind == "up to date" {
		return p.upToDate(m, source, o.Into)
	}
	p.TakenBack(m, o.Into)
	if len(m.Conflicts) == 0 || m.Kind == "consistent" { // otherwise the verdicts depend on the choices
		p.ShortVerdicts(m)
	}
	p.Changes(m, m.Overwritten, all)
	if m.Kind == "fast-forward" {
		p.Say("Dry run: %s would move to block %s of %s (fast-forward).", o.Into, m.Source.Short(), source)
		p.callCounts(m.Calls)
		return nil
	}
	p.Between(m).ConflictLines(m.Conflicts)
	p.SideEffects(m)
	if err := p.Overwritten(m, "This merge would overwrite", o.Into, all); err != nil {
		return err
	}
	if !o.Strict && len(m.Overwritten) > 0 && m.Kind != "consistent" {
		p.Say("  To exclude what has another effect here, add --strict.")
	}
	if client.ExcludesForSigner(m) && !o.Adopt {
		p.Say("  If you trust the work whose signer may not write here, you can sign it yourself: add --adopt.")
	}
	p.Say("Dry run, this would happen: %s.", WouldBe(m))
	if !m.Part.IsZero() {
		p.Say("This merge needs several blocks. The first one merges %s up to block %s, and the others follow automatically.", source, m.Part.Short())
	}
	p.callCounts(m.Calls)
	if m.Kind == "consistent" {
		p.guards(m.Guards)
	}
	return nil
}

// upToDate says why a merge has nothing to bring.
func (p View) upToDate(m repo.MergeResult, source, into string) error {
	hasBlocks, err := p.Ledger.History().IsAncestor(m.Source, m.Target)
	if err != nil {
		return err
	}
	if hasBlocks {
		p.Say("%s already has all blocks of %s.", into, source)
	} else {
		p.Say("There is nothing to merge: the changes of %s have failed or were excluded there, or %s has them.", source, into)
	}
	return nil
}

// Changes prints the schemas and the first rows that a merge changes on its target. all is the command that lists all.
// It leaves out the overwritten values that the caller lists.
func (p View) Changes(m repo.MergeResult, overwritten []ledger.RowDiff, all string) {
	p.SchemaLines(m.Schema)
	p.DiffLines(withoutOverwritten(m.Changes[:min(len(m.Changes), maxChanges)], overwritten))
	p.omitted(m.Counts.Rows()-maxChanges, all)
	if len(m.Conflicts) > 0 && m.Kind != "consistent" && !m.Source.IsZero() {
		p.Say("The merged rows depend on the choices.")
		p.Say("To see all that the source has changed: aergo diff %s...%s", m.Target.Short(), m.Source.Short())
	}
}
