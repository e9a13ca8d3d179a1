package merging

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// maxListedRows is how many entries of each list of an outcome are printed.
const maxListedRows = 20

// outcome prints what the merge of a request did with its changes.
func (e Reviewer) outcome(r mergerequest.Report) {
	o := r.Landing
	all := fmt.Sprintf("aergo request show %d --json", r.Number)
	if !o.Block.IsZero() {
		e.Say("Merged into %s by block %s.", human.Clean(r.Into), o.Block.Short())
	}
	if o.Complete() {
		e.Say("All its transactions arrived.")
	}
	if len(o.Excluded) > 0 {
		e.Say("%s %s did not arrive:", e.Paint("31", "✗"), human.Plural(len(o.Excluded), "transaction"))
		e.calls(o.Excluded, mergeview.Refusal, all)
		e.sayRetry(r)
	}
	if len(o.NoEffect) > 0 {
		e.Say("%s %s changed nothing on %s:", e.Paint("31", "✗"), human.Plural(len(o.NoEffect), "transaction"), human.Clean(r.Into))
		e.calls(o.NoEffect, func(ledger.CallSummary) string { return "included, without an effect" }, all)
	}
	if len(o.Different) > 0 {
		e.Say("%s changed other rows or values on %s:", human.Plural(len(o.Different), "transaction"), human.Clean(r.Into))
		e.calls(o.Different, func(ledger.CallSummary) string { return "included, with another effect than on its branch" }, all)
	}
	e.restated(o.Restated, all)
	if len(o.Chosen) > 0 {
		e.Say("The merge settled %s by a choice, where ours is %s:", human.Plural(len(o.Chosen), "conflict"), human.Clean(r.Into))
		for _, c := range o.Chosen[:min(len(o.Chosen), maxListedRows)] {
			e.Say("  %s", human.ChosenText(c))
		}
		e.more(len(o.Chosen), all)
	}
	if len(o.Overwritten) > 0 {
		e.Say("The merge overwrote %s made on %s:", human.Plural(len(o.Overwritten), "change"), human.Clean(r.Into))
		e.DiffLines(o.Overwritten[:min(len(o.Overwritten), maxListedRows)])
		e.more(len(o.Overwritten), all)
	}
	if o.Unknown != "" {
		e.Say("This replica cannot tell all that the merge left out or overwrote: %s.", human.CleanLines(o.Unknown))
	}
	if !o.Target.IsZero() {
		e.Next("to see what it changed: aergo diff %s %s", o.Target.Short(), o.Block.Short())
	}
}

// restated prints the transactions whose changes the merging account has signed, first those that may have lost values.
func (e Reviewer) restated(list []ledger.CallSummary, all string) {
	var whole, inPart []ledger.CallSummary
	for _, c := range list {
		if c.InPart {
			inPart = append(inPart, c)
		} else {
			whole = append(whole, c)
		}
	}

	if len(inPart) > 0 {
		e.Say("The merge signed %s again, not necessarily with all values:", human.Plural(len(inPart), "transaction"))
		e.calls(inPart, mergeview.Refusal, all)
	}
	if len(whole) > 0 {
		e.Say("The merge signed the changes of %s again, as far as they were needed:", human.Plural(len(whole), "transaction"))
		e.calls(whole, mergeview.Refusal, all)
	}
	if len(list) > 0 {
		e.Say("Values that restated transactions have replaced are not listed here, but the diff of the merge has them.")
	}
}

// sayRetry says how to bring in the transactions that the merge of a request has excluded.
func (e Reviewer) sayRetry(r mergerequest.Report) {
	o := r.Landing
	if o.OnSource > 0 {
		e.Say("  Its own branch had excluded %d of them before, as in a pull. Make such a change again if it is still needed.", o.OnSource)
	}
	if before := o.Target; !before.IsZero() && len(o.Excluded) > o.OnSource {
		e.Say("  To try again on a new branch: aergo switch -c NAME %s, then: aergo cherry-pick %s..%s", human.ShellWord(r.Into), before.Short(), r.Source[:7])
		e.Say("  If a change still does not fit, make it again there.")
	}
}

// calls prints the first transactions of a list with their signers and verdicts. all is the command that lists all.
func (e Reviewer) calls(list []ledger.CallSummary, verdict func(ledger.CallSummary) string, all string) {
	for _, c := range list[:min(len(list), maxListedRows)] {
		e.Say("  %s  %s by %s", c.Transaction.Short(), human.Clean(c.Text), e.Who(c.Account))
		e.SayMessage("         ", c.Message)
		e.Say("           %s", verdict(c))
	}
	e.more(len(list), all)
}

// more says how many entries of a list with n entries were not printed.
func (e Reviewer) more(n int, all string) {
	if n > maxListedRows {
		e.Say("  … and %d more. To list all: %s", n-maxListedRows, all)
	}
}
