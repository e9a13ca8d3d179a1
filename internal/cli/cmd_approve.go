package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) approveCommand() *ucli.Command {
	return &ucli.Command{
		Name: "approve", Usage: "approve a merge into a protected branch", ArgsUsage: "SRC", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "into", Usage: "approve for branch `B`, not the current one"},
		},
		Action: a.inRepo(a.approve),
	}
}

func (a *app) approve(c *ucli.Context, r *repo.Repository) error {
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
		return e.Approve(number)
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
	if a.hosted() {
		if _, err := a.deliver(nil, st); err != nil {
			return err
		}
	}
	answers, err := r.Run(a.ctx, nil, st.Request)
	if err == nil {
		err = answers[0].Err
	}
	if err != nil {
		return err
	}
	p := *answers[0].Approval
	a.showApproved(r, p.Source.String(), what.Into)
	a.Done("Block %s approved for %s by %s.", p.Source.Short(), p.Branch, a.Who(p.Account))
	if !a.hosted() {
		a.Say("  Only this replica has the approval. For a merge on another machine, use aergo request approve, then aergo push.")
	}
	a.Next("aergo merge %s --into %s", source, p.Branch)
	return a.document(jsonview.ApprovalOf(p))
}

// showApproved prints the rows that an approval is of.
func (a *app) showApproved(r *repo.Repository, source, into string) {
	m, err := r.Merge(a.ctx, nil, source, repo.MergeOptions{Into: into, DryRun: true, AsRequested: true})
	if err != nil {
		a.Note("The merge is not possible yet: %s", human.CleanLines(err.Error()))
		return
	}
	a.merges().Changes(m, "aergo merge "+m.Source.Short()+" --preview --json")
	a.merges().ConflictLines(m.Conflicts)
}
