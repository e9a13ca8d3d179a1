package vcs

import (
	"fmt"
	"slices"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func SubmitCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "submit", Usage: "run requests that others have signed", ArgsUsage: "[FILE|ID]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.DurationFlag{Name: "patience", Value: 10 * time.Second, Usage: "refuse a call or deploy that takes longer than `TIME`; 0s: no limit but gas"},
			flags.AllowChanged(),
		},
		Action:    a.InRepo(runSubmit),
		Completes: cmdline.Files, Copies: cmdline.Follow, UpdatesTeam: true,
		Description: `Runs the signed requests in FILE (- for standard input), or the stored request ID. Calls and merges
must be run by the branch's producer (its block signer). Changes to the directory (the ledger's
record of rights) must be run by the directory's producer. In a clone, requests are queued for
aergo push.

The signed requests run in order, and each gets a result:
- included: it ran and is in the new block
- failed: the contract refused it, and the block records the refusal
- not admitted: it was neither run nor recorded

If a request (a signed command) needs more signatures, aergo submit stores it as pending. The exit
status is 7 unless all requests ran successfully. It asks before each merge, or needs --yes.`,
	}
}

func runSubmit(a *command.Context, c *ucli.Context, r *repo.Repository) (err error) {
	var list []request.Request
	if c.NArg() == 0 {
		own, err := request.For(r.Ledger(), a.Account())
		if err != nil {
			return err
		}
		others, err := sayDraftRequests(a, r)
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
	} else if list, err = requests(a, r, c.Args().First()); err != nil {
		return err
	}
	if list, err = confirmMerges(a, r, list); err != nil || len(list) == 0 {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	answers, err := flags.View(c, r).Run(a.Ctx, key, list...)
	explainOutdated(answers)
	if err == nil {
		err = r.ReturnRefusals(key, list, answers)
	}
	if waits(a, err) { // as call does
		all, err := looked(a, r, list)
		if err != nil {
			return err
		}
		return signing.Leave(a, r, "", all...)
	}
	if err != nil && len(answers) == 0 {
		return err
	}
	a.Unpushed = slices.ContainsFunc(answers, func(s repo.Answer) bool { return !s.Block.IsZero() })
	refused := merging.Answered(a, answers, false)
	if err != nil {
		return fmt.Errorf("%d of %s %s not run: %w", len(list)-len(answers), human.Plural(len(list), "request"), human.Were(len(list)-len(answers)), err)
	}
	return refused
}

// explainOutdated words the refusals of requests whose rows have changed for their producer, who has no open transaction. Their author may
// have had none either, because the commit of a working copy is refused in the same way.
func explainOutdated(answers []repo.Answer) {
	const next = "Its author runs aergo push, or without a server aergo fetch and aergo request -o FILE. That merges a commit with the new rows.\n" +
		"They must run a SQL transaction again."
	for i, answer := range answers {
		if fault.Is(answer.Err, fault.SerializationFailure) {
			answers[i].Err = fault.New(fault.SerializationFailure, next, "nothing was written, because its rows have changed since it was signed")
		}
	}
}

// confirmMerges shows each merge, and returns the requests without the merges that the user declines.
func confirmMerges(a *command.Context, r *repo.Repository, list []request.Request) (confirmed []request.Request, err error) {
	if a.Flags.Bool("yes") {
		return list, nil
	}
	all, err := looked(a, r, list)
	for i, st := range all {
		if st.Request.Kind == request.Merge && st.Ready {
			a.Say("%s asks to %s.", a.Who(st.Account), human.Clean(st.Text(a.Who)))
			showApproved(a, r, st.Merging().Source.String(), st.Branch)
			if err := a.Confirm("Merge it?", "To run the merges too, repeat the command with --yes."); fault.Is(err, fault.Declined) {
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
func sayDraftRequests(a *command.Context, r *repo.Repository) (n int, err error) {
	kept, err := request.Kept(r.Ledger())
	if err != nil {
		return 0, err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return 0, err
	}
	account := a.Account()
	for _, st := range kept {
		if !st.Ready || st.Request.Kind == request.Change || st.Request.HasTransactions() && a.SignsFor(st.Account) {
			continue
		}
		if received, err := request.Received(r.Ledger(), st.ID); err != nil {
			return 0, err
		} else if received {
			continue
		}
		rec, err := r.Ledger().Record(st.Branch)
		if err != nil || rec.Creator != account { // after an error the branch was deleted meanwhile
			continue
		}
		if _, registered, err := state.Branch(rec.ID); err != nil {
			return 0, err
		} else if !registered {
			a.SayNote("A request of %s is waiting on your unregistered branch, and is not run unless you name it: %s", a.Who(st.Account), human.Clean(st.Text(a.Who)))
			a.Say("  To run it: aergo submit %s", st.ID.Short())
			n++
		}
	}
	return n, nil
}
