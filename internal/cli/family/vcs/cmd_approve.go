package vcs

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func ApproveCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "approve", Usage: "approve a merge into a protected branch", ArgsUsage: "[SRC]", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "approve for branch `B`, not the current one"},
		},
		Action:      a.InRepo(runApprove),
		Requestable: true, Completes: cmdline.Branch, Rights: places.Connects,
		Description: `Prints the rows that merging SRC would change on the target branch, and signs your approval of that
effect. A new block on SRC requires a new approval. New blocks on the target require one only if
they change the merge's effect. You cannot approve your own merge. Without SRC, you approve the open
merge request of the current branch.

aergo merge counts only the approvals stored in this replica. To approve a merge of the branch SRC
that runs on another machine, write your approval to a file: aergo request -o FILE approve SRC`,
	}
}

func runApprove(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	source := c.Args().First()
	what := repo.Approve{Source: source, Into: c.String("into")}
	e, number, is, err := namedRequest(a)
	if err != nil {
		return err
	}
	if is && c.IsSet("into") {
		return errOwnTarget
	}
	if !is && a.Request == nil {
		if number, err = e.Find(source, what.Into); err != nil {
			return err
		}
	}
	if is || a.Request == nil && number != 0 {
		return e.Approve(number)
	}
	if a.Request != nil {
		if _, err := r.Ledger().Resolve(source); err == nil && a.Request.Output != "-" { // ask reports a wrong name
			showApproved(a, r, source, what.Into)
		}
		return a.BranchError(r, source, signing.Ask(a, r, what))
	}
	st, err := signing.MakeRequest(a, r, what)
	if err != nil {
		return a.BranchError(r, source, err)
	}
	list, err := signing.WithOwnersApprovals(a, r, st)
	if err != nil {
		return err
	}
	block := st.Approval().Approval.Source
	showApproved(a, r, block.String(), what.Into) // first, because the approval may release a merge that waits
	wasMerged, err := hasMergedOnHost(a, r, block, st.Branch)
	if err != nil {
		return err
	}
	if places.Hosted(a) {
		if _, err := hosts.Deliver(a, nil, list...); err != nil {
			return err
		}
	}
	answers, err := r.Run(a.Ctx, nil, slicesx.Map(list, func(st request.Status) request.Request { return st.Request })...)
	if err != nil {
		return err
	}
	for _, answer := range answers {
		if answer.Err != nil {
			return answer.Err
		}
	}
	p := *answers[len(answers)-1].Approval
	a.Done("Block %s approved for %s by %s.", p.Source.Short(), p.Branch, a.Who(p.Account))
	if !places.Hosted(a) {
		a.Say("  Only this replica has the approval. For a merge on another machine, use aergo request approve, then aergo push.")
	}
	isMerged, err := hasMergedOnHost(a, r, p.Source, p.Branch)
	if err != nil {
		return err
	}
	if isMerged && !wasMerged {
		hasReleased, err := mergerequest.MergeRestsOn(r.Ledger(), p.Source, p.Branch, a.Account())
		if err != nil {
			return err
		}
		merging.SayMergedAfterApproval(a, p.Branch, hasReleased)
	} else {
		a.Next("aergo merge %s --into %s", source, p.Branch)
	}
	return a.Document(jsonview.ApprovalOf(p))
}

// hasMergedOnHost reports whether a branch of a host has a block, as of the last fetch.
func hasMergedOnHost(a *command.Context, r *repo.Repository, block objectstore.Hash, into string) (bool, error) {
	if !places.Hosted(a) {
		return false, nil
	}
	target, err := r.Ledger().Branch(into)
	if err != nil {
		return false, err
	}
	return ledger.Before(r.Ledger().History(), block, target.Head)
}
