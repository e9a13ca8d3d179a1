package cli

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// answered prints the results of requests. It returns an error if some were refused. dry means that they
// were only tried.
func (a *app) answered(answers []repo.Answer, dry bool) error {
	a.names = nil // a request may have given an account a name
	sum := jsonview.Submission{Verdicts: make([]jsonview.Answer, len(answers))}
	blocks, on := 0, ""
	earlier := 0 // merges that were made before, and are in none of these blocks
	unlisted := 0
	for i, s := range answers {
		v, text := a.describeAnswer(s, dry)
		isPlainEdit := v.Verdict == "included" && len(v.Differs) == 0 && s.Merge == nil && !s.Summary.IsAction && !s.Block.IsZero()
		if isPlainEdit && i >= mergeview.MaxVerdicts {
			unlisted++
		} else {
			a.Say("%s", text)
		}
		sum.Verdicts[i] = v
		a.chosen(s.Chosen)
		if s.Merge != nil && !a.JSON {
			a.merges().ShortVerdicts(*s.Merge)
			if err := a.merges().Overwritten(*s.Merge, "This merge overwrites", s.Branch, "aergo diff "+s.Merge.Target.Short()+" "+s.Block.Short()); err != nil {
				return err
			}
			if _, err := a.joined(*s.Merge, s.Branch); err != nil {
				return err
			}
		}
		switch v.Verdict {
		case "included":
			sum.Included++
			if s.Merge != nil && s.Block.IsZero() {
				earlier++
			}
		case "failed":
			sum.Failed++
		case "not admitted":
			sum.NotAdmitted++
		}
		if b := jsonview.ID(s.Block); b != "" && b != sum.Block {
			sum.Block, on = b, s.Branch
			blocks++
		}
	}
	if unlisted > 0 {
		a.Say("  … and %s more. To list all: aergo log", human.Grouped(unlisted))
	}
	if err := a.document(sum); err != nil {
		return err
	}
	n, refused := len(answers), sum.Failed+sum.NotAdmitted
	switch {
	case dry && refused == 0:
		a.Done("%s, all valid. Dry run: nothing was executed.", human.Plural(n, "request"))
	case dry:
		a.Say("%s, %d not valid. Dry run: nothing was executed.", human.Plural(n, "request"), refused)
	case sum.Block != "":
		where := "Block " + sum.Block[:7]
		if blocks > 1 {
			where = fmt.Sprintf("%d blocks, the last one %s", blocks, sum.Block[:7])
		}
		a.Done("%s%s: %d included, %d failed, %d not admitted.", where, a.onBranch(on), sum.Included-earlier, sum.Failed, sum.NotAdmitted)
	}
	if refused > 0 {
		return fault.New(fault.BatchPartlyRefused, "The lines above give the reason for each, and the remedy.", "%d of %s %s refused", refused, human.Plural(n, "request"), human.Were(refused))
	}
	return nil
}

// answer prints the result of one request and returns its record.
func (a *app) answer(s repo.Answer, dry bool) jsonview.Answer {
	record, text := a.describeAnswer(s, dry)
	a.Say("%s", text)
	return record
}

// describeAnswer returns the record of one request's result, and its lines for people.
func (a *app) describeAnswer(s repo.Answer, dry bool) (j jsonview.Answer, text string) {
	j = jsonview.Answer{
		Verdict: "included", Request: jsonview.ID(s.Summary.Transaction), Call: s.Summary.Text, Account: string(s.Summary.Account),
		Gas: s.Receipt.Gas, Changes: jsonview.Rows(s.Changes), Directory: s.Operation.Number,
	}
	ok, where := s.Receipt.Status == sqlcontract.StatusOK, human.ChangeSummary(s.Changes)
	if s.IsUnit {
		where, j.Changes = "", jsonview.Rows(nil)
	} else if s.Approval != nil {
		ok, where = true, "stored for the merge"
	} else if s.Merge != nil {
		ok, where = true, mergeview.WouldBe(*s.Merge)
	} else if s.Operation.Change != nil {
		ok, where = true, "directory block #"+strconv.FormatUint(s.Operation.Number, 10)
		j.Call = s.Operation.Text(a.Who)
	}
	switch {
	case s.Err != nil:
		j.Verdict, j.Reason = "not admitted", s.Err.Error()
		if f := fault.Shown(s.Err); f != nil {
			j.Code, j.Next = f.ID, f.Next
		}
	case dry && s.Receipt.Status == 0:
		j.Verdict, where = "signed", ""
	case !ok:
		j.Verdict, j.Code, j.Reason = "failed", s.Receipt.Code, jsonview.ReasonOf(s.Receipt)
		if j.Code == fault.ArgumentMismatch && s.Call != nil {
			j.Next = a.argumentsNow(s.Branch, *s.Call)
		}
		if j.Code == fault.DeployDoesNotCompile && s.Call != nil {
			if k, _, err := a.repo.Ledger().Contract(s.Branch, s.Call.Contract); err == nil { // otherwise the code has to suffice
				j.Reason = sqlcontract.ExplainCall(k, s.Receipt, s.Call.Action)
			}
		}
	}
	if s.Waiting {
		j.Verdict, where = "waiting", a.waitingText(s.Summary.Transaction)
	}
	what := "a request whose signature is not valid"
	if j.Account != "" {
		what = human.Clean(j.Call) + " by " + a.Signer(s.Summary.Account, s.Summary.SignedBy)
	} else if j.Code == fault.NewerFormat {
		what = "a request"
	}
	if s.Ahead != nil {
		j.Differs = jsonview.DiffersOf(*s.Ahead, s.Receipt.Said)
	}
	if j.Code == "" {
		text = strings.TrimRight("  "+a.Paint("32", "✓")+" "+what+"  "+where, " ")
		if len(j.Differs) > 0 {
			text += "\n      Warning: the result has changed since the call was signed: " + human.DiffersText(j.Differs)
		}
		return j, text
	}
	reason := human.Clean(j.Reason)
	if s.Err != nil { // unlike the text of a contract, an error can have several lines
		reason = indented(j.Reason)
	}
	text = fmt.Sprintf("  %s %s  %s: %s [%s]", a.Paint("31", "✗"), what, j.Verdict, reason, j.Code)
	if j.Next != "" {
		text += "\n      " + indented(j.Next)
	}
	return j, text
}

// indented cleans a text, and indents its later lines so that they stay below their request.
func indented(text string) string {
	return strings.ReplaceAll(human.CleanLines(text), "\n", "\n      ")
}

// argumentsNow says how an action has changed since a call was signed, and how to call it now. It returns "" if the arguments
// still fit: then the error came from a nested call.
func (a *app) argumentsNow(branch string, call repo.Call) string {
	k, _, err := a.repo.Ledger().Contract(branch, call.Contract)
	if err != nil || k.Action(call.Action) == nil {
		return ""
	}
	action, name := k.Action(call.Action), call.Contract+"."+call.Action
	why := action.CheckArgs(call.Args)
	if why == nil {
		return ""
	}
	return fmt.Sprintf("%s has changed since the call was signed: %s\nCall again: aergo call %s %s", name, why, name, human.ActionForm(action))
}
