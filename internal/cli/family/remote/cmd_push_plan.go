package remote

import (
	"cmp"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// pushDry prints what push would send. Without a server to ask, it can still show the waiting requests.
func pushDry(a *command.Context, r *repo.Repository, key crypto.Signer, source string, names []string) error {
	kept, err := request.Kept(r.Ledger())
	if err != nil {
		return err
	}
	plan, unreached := planPush(a, r, key, source, names)
	if unreached != nil {
		plan = repo.PushPlan{Requests: slices.DeleteFunc(slices.Clone(kept), func(st request.Status) bool { return !st.Ready })}
		if len(plan.Requests) == 0 || !fault.Is(unreached, fault.Unreachable) && !fault.Is(unreached, fault.NoRemote) {
			return unreached
		}
		a.SayNote("  Only the requests are listed. Blocks, files and changes of the directory were not compared: %s", human.CleanLines(unreached.Error()))
	}
	answers, err := expectedAnswers(a, r, plan.Requests)
	if err != nil {
		return err
	}
	if plan.New {
		a.SayNote("  The server does not have this ledger, or hides it from you. If it is a host that accepts your ledgers, the registered and the named branches would be sent.")
	}
	for _, e := range plan.Directory {
		a.Say("  Directory block #%d would be sent: %s", e.Number, human.Clean(e.Text(a.Who)))
	}
	for _, b := range plan.Branches {
		if b.Deleted {
			a.Say("  Branch %s would be deleted on the server, at block %s.", b.Name, b.Head.Short())
		} else if b.Err == nil {
			a.Say("  Branch %s would be sent%s up to block %s: %s", b.Name, storedAs(b), b.Head.Short(), human.Plural(b.Blocks, "block"))
		}
	}
	if plan.Files > 0 {
		a.Say("  %s would be sent.", human.Plural(plan.Files, "file"))
	}
	plans, err := r.PlanWork(a.Ctx, key)
	if err != nil {
		return err
	}
	records, err := sending.PlanRecords(a, plans)
	if err != nil {
		return err
	}
	failed := cmp.Or(sending.SayPlans(a, plans, true), notPushed(plan.Branches, "would not be"), signing.SayStuck(a, kept))
	err = pushAnswers(a, answers, true, jsonview.Push{
		Branches: jsonview.PushedBranches(plan.Branches), Directory: len(plan.Directory) > 0, Changes: slicesx.Map(plan.Directory, jsonview.OperationOf),
		Files: plan.Files, Unsent: plan.Unsent, Unreached: jsonview.Problem(unreached), Plans: records,
	})
	switch {
	case len(answers) > 0 || failed != nil:
	case len(plan.Directory)+len(plan.Branches)+plan.Files > 0:
		a.Done("Dry run: nothing was sent.")
	default:
		nothingToPush(a, r, plan.Unsent)
	}
	sayUnsent(a, source, plan.Unsent)
	return errors.Join(failed, err)
}

func planPush(a *command.Context, r *repo.Repository, key crypto.Signer, source string, names []string) (repo.PushPlan, error) {
	conn, err := connect(a, source, key)
	if err != nil {
		return repo.PushPlan{}, err
	}
	to, err := pushTarget(a, conn, key)
	if err != nil {
		return repo.PushPlan{}, err
	}
	defer to.Close()
	if git, isGit := to.(*gitremote.Target); isGit {
		return planGitPush(a, git, key, conn, names)
	}
	plan, err := r.PlanPushTo(a.Ctx, key, to, conn.remote(), names)
	return plan, places.Unlisted(a, r, key, conn.given, err)
}

// expectedAnswers returns the results that requests have on the newest blocks of this copy.
func expectedAnswers(a *command.Context, r *repo.Repository, list []request.Status) (answers []repo.Answer, err error) {
	waiting := map[string]map[string]repo.Answer{} // by branch and transaction
	for _, st := range list {
		answer := repo.Answer{Summary: ledger.CallSummary{Transaction: st.ID, Account: st.Account, Text: st.Text(a.Who)}, Operation: st.Change, Chosen: st.Chosen}
		if st.Request.HasTransactions() && st.Ready {
			if waiting[st.Branch] == nil {
				all, err := r.Waiting(a.Ctx, st.Branch)
				if err != nil {
					return nil, err
				}
				waiting[st.Branch] = map[string]repo.Answer{}
				for _, w := range all {
					waiting[st.Branch][w.Summary.Transaction.String()] = w
				}
			}
			w := waiting[st.Branch][st.ID.String()]
			answer.Result, answer.Err, answer.Call = w.Result, w.Err, w.Call
		}
		answers = append(answers, answer)
	}
	return answers, nil
}
