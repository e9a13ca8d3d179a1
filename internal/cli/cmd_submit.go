package cli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) submitCommand() *ucli.Command {
	return &ucli.Command{
		Name: "submit", Usage: "run requests that others have signed", ArgsUsage: "[FILE|ID]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.DurationFlag{Name: "patience", Value: 10 * time.Second, Usage: "refuse a call or deploy that takes longer than `TIME`; 0s: no limit but gas"},
			flags.AllowChanged(),
		},
		Action: a.inRepo(a.submit),
	}
}

func (a *app) submit(c *ucli.Context, r *repo.Repository) (err error) {
	var list []request.Request
	if c.NArg() == 0 {
		own, err := request.For(r.Ledger(), a.account())
		if err != nil {
			return err
		}
		others, err := a.sayDraftRequests(r)
		if err != nil {
			return err
		}
		if len(own) == 0 {
			if others == 0 {
				a.Done("No requests are waiting for you.")
			}
			return nil
		}
		for _, st := range own {
			list = append(list, st.Request)
		}
	} else if list, err = a.requests(r, c.Args().First()); err != nil {
		return err
	}
	if list, err = a.confirmMerges(r, list); err != nil || len(list) == 0 {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	answers, err := flags.View(c, r).Run(a.ctx, key, list...)
	if a.waits(err) { // as call does
		all, err := a.looked(r, list)
		if err != nil {
			return err
		}
		return a.leave(r, "", all...)
	}
	if err != nil && len(answers) == 0 {
		return err
	}
	a.unpushed = slices.ContainsFunc(answers, func(s repo.Answer) bool { return !s.Block.IsZero() })
	refused := a.answered(answers, false)
	if err != nil {
		return fmt.Errorf("%d of %s %s not run: %w", len(list)-len(answers), human.Plural(len(list), "request"), human.Were(len(list)-len(answers)), err)
	}
	return refused
}

// confirmMerges shows each merge on a terminal, and returns the requests without the merges that the user declines.
func (a *app) confirmMerges(r *repo.Repository, list []request.Request) (confirmed []request.Request, err error) {
	if !a.inTerminal || a.JSON || a.cmd.Bool("yes") {
		return list, nil
	}
	all, err := a.looked(r, list)
	for i, st := range all {
		if st.Request.Kind == request.Merge && st.Ready {
			a.Say("%s asks to %s.", a.Who(st.Account), human.Clean(st.Text(a.Who)))
			a.showApproved(r, st.Merging().Source.String(), st.Branch)
			if err := a.confirm("Merge it?", ""); fault.Is(err, fault.Declined) {
				a.Say("  It was not merged. To refuse it for good: aergo request reject %s", st.ID.Short())
				continue
			} else if err != nil {
				return nil, err
			}
		}
		confirmed = append(confirmed, list[i])
	}
	return confirmed, err
}

// sayDraftRequests lists and counts the requests on the user's unregistered branches that run only when they are named, see request.For.
func (a *app) sayDraftRequests(r *repo.Repository) (n int, err error) {
	kept, err := request.Kept(r.Ledger())
	if err != nil {
		return 0, err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return 0, err
	}
	account := a.account()
	for _, st := range kept {
		if !st.Ready || st.Request.Kind == request.Change || st.Request.Kind == request.Transaction && st.Account == account {
			continue
		}
		rec, err := r.Ledger().Record(st.Branch)
		if err != nil || rec.Creator != account { // after an error the branch was deleted meanwhile
			continue
		}
		if _, registered, err := state.Branch(rec.ID); err != nil {
			return 0, err
		} else if !registered {
			a.Say("A request of %s is waiting on your unregistered branch, and is not run unless you name it: %s", a.Who(st.Account), human.Clean(st.Text(a.Who)))
			a.Say("  To run it: aergo submit %s", st.ID.Short())
			n++
		}
	}
	return n, nil
}

// answered prints the results of requests. It returns an error if some were refused. dry means that they
// were only tried.
func (a *app) answered(answers []repo.Answer, dry bool) error {
	a.names = nil // a request may have given an account a name
	sum := jsonview.Submission{Verdicts: make([]jsonview.Answer, len(answers))}
	blocks, on := 0, ""
	for i, s := range answers {
		v := a.answer(s, dry)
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
		a.Done("%s%s: %d included, %d failed, %d not admitted.", where, a.onBranch(on), sum.Included, sum.Failed, sum.NotAdmitted)
	}
	if refused > 0 {
		return fault.New(fault.BatchPartlyRefused, "The lines above give the reason for each, and the remedy.", "%d of %s %s refused", refused, human.Plural(n, "request"), human.Were(refused))
	}
	return nil
}

// answer prints the result of one request and returns its record.
func (a *app) answer(s repo.Answer, dry bool) jsonview.Answer {
	j := jsonview.Answer{
		Verdict: "included", Request: jsonview.ID(s.Summary.Transaction), Call: s.Summary.Text, Account: string(s.Summary.Account),
		Gas: s.Receipt.Gas, Changes: jsonview.Rows(s.Changes), Directory: s.Operation.Number,
	}
	ok, where := s.Receipt.Status == sqlcontract.StatusOK, human.ChangeSummary(s.Changes)
	if s.Approval != nil {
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
		j.Verdict, where = "waiting", "waiting on the server for the producer"
	}
	what := "a request whose signature is not valid"
	if j.Account != "" {
		what = human.Clean(j.Call) + " by " + a.Who(s.Summary.Account)
	} else if j.Code == fault.NewerFormat {
		what = "a request"
	}
	if s.Ahead != nil {
		j.Differs = jsonview.DiffersOf(*s.Ahead, s.Receipt.Said)
	}
	if j.Code == "" {
		a.Say("%s", strings.TrimRight("  "+a.Paint("32", "✓")+" "+what+"  "+where, " "))
		if len(j.Differs) > 0 {
			a.Say("      Warning: the result has changed since the call was signed: %s", human.DiffersText(j.Differs))
		}
		return j
	}
	a.Say("  %s %s  %s: %s [%s]", a.Paint("31", "✗"), what, j.Verdict, human.Clean(j.Reason), j.Code)
	if j.Next != "" {
		a.Say("      %s", strings.ReplaceAll(human.CleanLines(j.Next), "\n", "\n      "))
	}
	return j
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
