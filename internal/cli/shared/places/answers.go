package places

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// WaitingText says for whom a stored request waits that a server has accepted.
func WaitingText(a *command.Context, id objectstore.Hash) string {
	const forProducer = "waiting on the server for the producer"
	l := a.Repo.Ledger()
	q, err := request.Stored(l, id)
	if err != nil { // the general text is true of every request
		return forProducer
	}
	state, err := l.DD().Head()
	if err != nil {
		return forProducer
	}
	draft, isContribution, err := request.DraftOf(l, state, q)
	if err != nil || !isContribution {
		return forProducer
	}
	return WaitingForCreator(a, draft.Creator)
}

// WaitingForCreator says that a change waits for the creator of its branch.
func WaitingForCreator(a *command.Context, creator objectstore.Account) string {
	if creator == a.Account() {
		return "waiting for you to run: aergo pull"
	}
	return fmt.Sprintf("waiting on the server until %s, who created the branch, runs: aergo pull, then aergo push", a.Who(creator))
}

// KeptIn returns the requests that wait in this copy, for a hint.
func KeptIn(r *repo.Repository) []request.Status {
	kept, _ := request.Kept(r.Ledger()) // after an error the hint is left out
	return slices.DeleteFunc(kept, func(st request.Status) bool { return fault.Is(st.Problem, fault.Rejected) })
}

// Answer prints the result of one request and returns its record.
func Answer(a *command.Context, s repo.Answer, dry bool) jsonview.Answer {
	record, text := DescribeAnswer(a, s, dry)
	a.Say("%s", text)
	return record
}

// DescribeAnswer returns the record of one request's result, and its lines for people.
func DescribeAnswer(a *command.Context, s repo.Answer, dry bool) (j jsonview.Answer, text string) {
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
			j.Next = argumentsNow(a, s.Branch, *s.Call)
		}
		if j.Code == fault.DeployDoesNotCompile && s.Call != nil {
			if k, _, err := a.Repo.Ledger().Contract(s.Branch, s.Call.Contract); err == nil { // otherwise the code has to suffice
				j.Reason = sqlcontract.ExplainCall(k, s.Receipt, s.Call.Action)
			}
		}
	}
	if s.Waiting {
		j.Verdict, where = "waiting", WaitingText(a, s.Summary.Transaction)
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
		reason = Indented(j.Reason)
	}
	text = fmt.Sprintf("  %s %s  %s: %s [%s]", a.Paint("31", "✗"), what, j.Verdict, reason, j.Code)
	if j.Next != "" {
		text += "\n      " + Indented(j.Next)
	}
	return j, text
}

// Indented cleans a text, and indents its later lines so that they stay below their request.
func Indented(text string) string {
	return strings.ReplaceAll(human.CleanLines(text), "\n", "\n      ")
}

// argumentsNow says how an action has changed since a call was signed, and how to call it now. It returns "" if the arguments
// still fit: then the error came from a nested call.
func argumentsNow(a *command.Context, branch string, call repo.Call) string {
	k, _, err := a.Repo.Ledger().Contract(branch, call.Contract)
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
