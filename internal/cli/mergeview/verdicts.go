package mergeview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Notes prints what the user may not expect: the policy that chose the kind of merge,
// approvals, and who can read the source after it.
func (p View) Notes(m repo.MergeResult, source string, dry bool) {
	if how := map[string]string{"automatic": "Automatic", "consistent": "Consistent merge"}[m.Kind]; m.Policy != "" && how != "" {
		p.Say("%s, by the policy of branch %s.", how, m.Policy)
	}
	if m.ByCellBecause != "" && !isOfTables(m) {
		p.Wrapped("", "Consistent merge: "+m.ByCellBecause+".")
	}
	p.NewRowids(m)
	if len(m.Void) > 0 && len(m.Adopted) > 0 {
		p.Say("%s is void, because it does not cover the changes as the merge would sign them again.", p.ApprovalOf(m.Void))
	} else if len(m.Void) > 0 {
		p.Say("%s is void, because the merge would now change other rows than were reviewed, or the source has new blocks.", p.ApprovalOf(m.Void))
	}
	if m.Missing > 0 {
		p.Say("Needs %s more: %s", human.Plural(m.Missing, "approval"), cmp.Or(p.Approval, "aergo approve "+source))
	} else if len(m.Approved) > 0 {
		p.Say("Approved by %s.", p.Approvers(m.Approved))
	}
	p.Adopted(m, dry)
	p.proposals(m.Proposals)
	p.Uncovered(m, dry)
	if len(m.Shown) == 0 {
		return
	}
	names := slicesx.Map(m.Shown, p.Who)
	if who := strings.Join(names, ", "); dry {
		p.Say("This merge would show %s to %s, who cannot read it now. To allow that add --disclose.", source, who)
	} else {
		p.Say("This merge shows %s to %s, who could not read it before.", source, who)
	}
}

// Adopted says whose work a merge signs again.
func (p View) Adopted(m repo.MergeResult, dry bool) {
	for _, work := range m.Adopted {
		if dry {
			p.Say("The merge would adopt %s. Whoever merges signs that work again.", work.Text(p.Who))
		} else {
			p.Say("You have adopted %s. You have signed what arrives of that work.", work.Text(p.Who))
		}
	}
}

// Uncovered lists the changes of read rules after which somebody may read more.
func (p View) Uncovered(m repo.MergeResult, dry bool) {
	if len(m.Uncovered) == 0 {
		return
	}
	if dry {
		p.Say("This would uncover hidden data, also in the past. To allow that add --disclose.")
	} else {
		p.Say("These changes uncover hidden data, also in the past, if their deploys are included:")
	}
	for _, change := range m.Uncovered {
		p.Say("  %s", human.Clean(change))
	}
}

// proposals says who has accepted the proposals of a merge, or who still must.
func (p View) proposals(list []repo.Proposal) {
	counts := map[string]int{}
	for _, x := range list {
		if x.AcceptedBy == "" {
			counts[fmt.Sprintf("by %s, to be approved by %s or somebody else who may make that change", p.Who(x.Account), p.Who(x.Owner))]++
		} else {
			counts[fmt.Sprintf("by %s, approved by %s", p.Who(x.Account), p.Who(x.AcceptedBy))]++
		}
	}
	for _, text := range slices.Sorted(maps.Keys(counts)) {
		p.Say("%s %s.", human.Plural(counts[text], "proposal"), text)
	}
}

// DoneVerdicts prints the result of a merge or cherry-pick. block names what it has made.
func (p View) DoneVerdicts(block, into string, m repo.MergeResult) {
	p.Result(block+" on "+into, Tally(m))
	if countVerdicts(withoutEarlierMerges(m), isExcluded) > 0 {
		p.Say("What was excluded has changed nothing here.")
	}
	p.deletedTwice(m.Verdicts, into)
}

// Result prints a success with its numbers, which get lines of their own if they are many.
func (p View) Result(success, numbers string) {
	if render.Fits("✓ " + success + ": " + numbers + ".") {
		p.Done("%s: %s.", success, numbers)
		return
	}
	p.Done("%s:", success)
	p.Wrapped("  ", numbers+".")
}

// deletedTwice says how many of the excluded transactions were not needed.
func (p View) deletedTwice(verdicts []ledger.Verdict, into string) {
	rows := slicesx.Sum(verdicts, func(v ledger.Verdict) int { return ledger.Rank(v.DeletesTwice) })
	if rows > 0 {
		p.Say("%d of them would have deleted a row that %s has deleted or replaced already.", rows, into)
		p.Say("If the file had corrected such a row, its new version may have arrived as a new row.")
	}
}

// NewRowids names the tables in which a merge renumbers rows.
func (p View) NewRowids(m repo.MergeResult) {
	for _, table := range m.NewRowids {
		contract, name, _ := strings.Cut(table, ".")
		p.Say("Both branches have used the same numbers in %s.", human.Clean(human.TableName(contract, name)))
		p.Say("  The rows of the source are renumbered, with all that refers to them.")
	}
	if len(m.NewRowids) > 0 && !m.Block.IsZero() && !m.Target.IsZero() {
		p.Say("  To see the new numbers: aergo diff %s %s", m.Target.Short(), m.Block.Short())
	}
}

// ShortVerdicts prints the first verdicts of a merge, and counts the rest.
func (p View) ShortVerdicts(m repo.MergeResult) {
	defer p.renumbered(m.Verdicts)
	listed := listedVerdicts(m)
	p.verdictLines(listed[:min(len(listed), MaxVerdicts)])
	if len(listed) <= MaxVerdicts {
		return
	}

	restates := slices.ContainsFunc(m.Verdicts, func(v ledger.Verdict) bool { return v.Restated })
	rest := listed[MaxVerdicts:]
	counts := map[string]int{}
	for _, v := range rest {
		what := jsonview.VerdictWord(v)
		switch {
		case v.IsNeedless:
			what = "not needed"
		case v.NoEffect:
			what = "included, without an effect"
		case what == "different":
			what = "included, with another effect"
		}
		if v.Code != "" {
			what += " [" + v.Code + "]"
		}
		counts[what]++
	}
	parts := slicesx.Map(slices.Sorted(maps.Keys(counts)), func(what string) string { return fmt.Sprintf("%d %s", counts[what], what) })
	p.Say("  … and %d more: %s", len(rest), strings.Join(parts, ", "))
	switch {
	case m.Block.IsZero():
		p.Say("  After the merge, aergo show BLOCK lists all of them.")
	case restates || m.Blocks > 1:
		p.Next("to find the blocks that list them: aergo log -v %s", m.Block.Short())
	default:
		p.Next("to list all: aergo show %s", m.Block.Short())
	}
}

// renumbered warns if a call added other numbered rows than on its branch, and later calls were included. Their
// arguments still have the keys that the rows had there, and merge.Guard does not know a reference that the schema does not show.
func (p View) renumbered(list []ledger.Verdict) {
	numbered := func(row ledger.RowDiff) bool {
		return row.Old == nil && slices.ContainsFunc(row.Key, func(v any) bool { _, ok := v.(int64); return ok })
	}
	i := slices.IndexFunc(list, func(v ledger.Verdict) bool { return v.Different && slices.ContainsFunc(v.Changes, numbered) })
	if i >= 0 && slices.ContainsFunc(list[i+1:], func(v ledger.Verdict) bool { return v.Included }) {
		p.Say("Check the changes after %s: it adds other rows here than on its source branch.", human.Clean(list[i].Text))
		p.Say("  If these rows get different keys here, later ones may refer to the wrong rows.")
	}
}

// Tally counts what a merge has brought and what it has excluded: the calls of hand-written actions, or else the rows.
func Tally(m repo.MergeResult) string {
	m = withoutEarlierMerges(m)
	excluded := countVerdicts(m, isExcluded)
	needless := countVerdicts(m, func(v ledger.Verdict) bool { return v.IsNeedless && v.Included })
	resolved := countVerdicts(m, func(v ledger.Verdict) bool { return v.InPart && !isExcluded(v) })
	included := len(m.Verdicts) - excluded - needless - resolved

	text := human.CountSummary(m.Counts)
	if hasActions(m) || len(m.Counts) == 0 && included > 0 {
		text = fmt.Sprintf("%d included", included)
	}
	if excluded > 0 || hasActions(m) {
		text += fmt.Sprintf(", %d excluded", excluded)
	}
	if needless > 0 {
		text += fmt.Sprintf(", %d not needed", needless)
	}
	if resolved > 0 {
		text += fmt.Sprintf(", %d resolved", resolved)
	}
	return text
}

func countVerdicts(m repo.MergeResult, is func(ledger.Verdict) bool) int {
	return slicesx.Sum(m.Verdicts, func(v ledger.Verdict) int { return ledger.Rank(is(v)) })
}

// isExcluded reports whether a transaction is left out. That is not so if the merge has signed its change again, as far as it was chosen.
func isExcluded(v ledger.Verdict) bool { return !v.Included && !v.Restated && !v.CallSummary.Restated }

// Verdicts is ShortVerdicts without a limit.
func (p View) Verdicts(m repo.MergeResult) { p.verdictLines(listedVerdicts(m)) }

// listedVerdicts returns the verdicts that say something which the changed rows do not.
func listedVerdicts(m repo.MergeResult) []ledger.Verdict {
	m = withoutEarlierMerges(m)
	if !isToldByRows(m) {
		return m.Verdicts
	}
	differingRows := slicesx.Sum(m.Verdicts, func(v ledger.Verdict) int { return ledger.Rank(v.Different) * max(int(v.Changed), 1) })
	onlyOverwrite := differingRows <= len(m.Overwritten) // that has a list of its own
	return slices.DeleteFunc(slices.Clone(m.Verdicts), func(v ledger.Verdict) bool {
		hasArrived := !isExcluded(v) && !v.NoEffect && !v.IsNeedless
		return hasArrived && (!v.Different || onlyOverwrite)
	})
}

func (p View) verdictLines(list []ledger.Verdict) {
	p.Fitted(continuation, slicesx.Map(list, func(v ledger.Verdict) []string {
		return []string{render.Cut("  "+human.Clean(v.Text), render.Width), verdictText(v)}
	}))
}

func verdictText(v ledger.Verdict) string {
	switch {
	case v.Adopted && v.NoEffect:
		return "included and signed again, but it changes nothing here"
	case v.Adopted && v.Different:
		return "included and signed again, with another effect than on its branch"
	case v.Adopted:
		return "included, signed again"
	case v.IsNeedless:
		return "not needed: its change is here already, or was reverted"
	case isExcluded(v):
		return Refusal(v.CallSummary)
	case v.InPart:
		return "resolved: only what was chosen arrives"
	case v.Restated || !v.Included:
		return "included, adapted to the rows of this branch"
	case v.NoEffect:
		return "included, but it changes nothing here"
	case v.Different:
		return "included, with another effect than on its branch"
	}
	return "included"
}

// Receipts prints the verdicts of an existing merge block, with the gas, the changed rows and the
// source block of each transaction.
func (p View) Receipts(m ledger.Merged) {
	for _, v := range m.Verdicts {
		p.Say("  %s  %s", v.Transaction.Short(), human.Clean(v.Text))
		p.SayMessage("         ", v.Message)
		if v.Included {
			p.Say("           %s", verdictText(v))
		} else {
			p.Say("           %s", Refusal(v.CallSummary))
		}
		p.Say("           by %s, from block %s, %s, gas %d", p.Who(v.Account), v.From.Short(), human.Plural(int(v.Changed), "row"), v.Gas)
	}
}

func Reason(c ledger.CallSummary) string {
	switch {
	case c.Reason != "" && c.Code != "":
		return human.Clean(c.Reason) + " [" + c.Code + "]"
	case c.Reason != "":
		return human.Clean(c.Reason)
	}
	return c.Code
}

// Approvers lists the names of accounts in alphabetical order.
func (p View) Approvers(accounts []objectstore.Account) string {
	names := slicesx.Map(accounts, p.Who)
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// ApprovalOf returns the beginning of a sentence about the approval of some accounts.
func (p View) ApprovalOf(accounts []objectstore.Account) string {
	names := p.Approvers(accounts)
	if names == "you" {
		return "Your approval"
	}
	return "The approval of " + names
}
