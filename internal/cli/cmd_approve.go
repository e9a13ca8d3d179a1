package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func approveCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "approve", Usage: "approve a merge into a protected branch", ArgsUsage: "SRC", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "approve for branch `B`, not the current one"},
			&ucli.BoolFlag{Name: "careful", Usage: "for a merge request: approve its careful merge, in which an overwritten value is a conflict"},
		},
		Action:      a.inRepo(runApprove),
		Requestable: true, Completes: cmdline.Branch, Rights: connects,
		Description: `Prints the rows that merging SRC would change on the target branch, and signs your approval of that
effect. A new block on SRC requires a new approval. New blocks on the target require one only if
they change the merge's effect. You cannot approve your own merge.

aergo merge counts only the approvals stored in this replica. To approve a merge of the branch SRC
that runs on another machine, write your approval to a file: aergo request -o FILE approve SRC`,
	}
}

func runApprove(a *app, c *ucli.Context, r *repo.Repository) error {
	source := c.Args().First()
	what := repo.Approve{Source: source, Into: c.String("into")}
	e, number, is := a.numbered(source)
	if is && c.IsSet("into") {
		return errOwnTarget
	}
	if !is && a.request == nil {
		var err error
		if number, err = e.Find(source, what.Into); err != nil {
			return err
		}
	}
	if is || a.request == nil && number != 0 {
		return e.Approve(number, c.Bool("careful"))
	}
	if c.Bool("careful") {
		return fault.New(fault.InvalidChoice, "aergo request approve NUMBER --careful", "--careful applies only to a merge request")
	}
	if a.request != nil {
		if _, err := r.Ledger().Resolve(source); err == nil && a.request.Output != "-" { // ask reports a wrong name
			a.showApproved(r, source, what.Into)
		}
		return a.branchError(r, source, a.ask(r, what))
	}
	st, err := a.makeRequest(r, what)
	if err != nil {
		return a.branchError(r, source, err)
	}
	list, err := a.withOwnersApprovals(r, st)
	if err != nil {
		return err
	}
	block := st.Approval().Approval.Source
	a.showApproved(r, block.String(), what.Into) // first, because the approval may release a merge that waits
	wasMerged, err := a.hasMergedOnHost(r, block, st.Branch)
	if err != nil {
		return err
	}
	if a.hosted() {
		if _, err := a.deliver(nil, list...); err != nil {
			return err
		}
	}
	answers, err := r.Run(a.ctx, nil, slicesx.Map(list, func(st request.Status) request.Request { return st.Request })...)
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
	if !a.hosted() {
		a.Say("  Only this replica has the approval. For a merge on another machine, use aergo request approve, then aergo push.")
	}
	isMerged, err := a.hasMergedOnHost(r, p.Source, p.Branch)
	if err != nil {
		return err
	}
	if isMerged && !wasMerged {
		a.Say(releasedMerge, p.Branch)
	} else {
		a.Next("aergo merge %s --into %s", source, p.Branch)
	}
	return a.document(jsonview.ApprovalOf(p))
}

const releasedMerge = "Its merge was waiting for this approval, so %s has its changes now."

// hasMergedOnHost reports whether a branch of a host has a block, as of the last fetch.
func (a *app) hasMergedOnHost(r *repo.Repository, block objectstore.Hash, into string) (bool, error) {
	if !a.hosted() {
		return false, nil
	}
	target, err := r.Ledger().Branch(into)
	if err != nil {
		return false, err
	}
	return ledger.Before(r.Ledger().History(), block, target.Head)
}
