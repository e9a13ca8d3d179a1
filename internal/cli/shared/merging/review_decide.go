package merging

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// fetchToDecide is fetchedParticipant, and also returns the request as it was before the fetch. The user has seen those rows.
func (e Reviewer) fetchToDecide(number int64) (p review.Participant, seen review.Seen, err error) {
	book, err := mergerequest.Open(e.Repo)
	if err != nil {
		return p, seen, err
	}
	q, err := book.Get(e.Ctx, number)
	if err != nil && !fault.Is(err, fault.NoSuchRequest) {
		return p, seen, err
	}
	p, err = e.fetchedParticipant()
	return p, review.Seen{Source: q.Source}, err
}

// showChanges prints what a request changes, without the overwritten values that the caller lists.
func (e Reviewer) showChanges(q mergerequest.Request, v mergerequest.Review, overwritten []ledger.RowDiff) {
	e.Adopted(v.Preview, true)
	e.Changes(v.Preview, overwritten, showCommandOf(q))
	e.UndecidedRows(v.Preview)
}

// showCommandOf returns the command that lists all changes of a request.
func showCommandOf(q mergerequest.Request) string {
	return fmt.Sprintf("aergo request show %d --json", q.Number)
}

// Approve approves the rows that a merge request changes.
func (e Reviewer) Approve(number int64) error {
	p, seen, err := e.fetchToDecide(number)
	if err != nil {
		return err
	}
	approval, err := p.Approve(e.Ctx, number, seen)
	if err != nil {
		return err
	}
	q := approval.Request

	show := func(v mergerequest.Review) error {
		e.ShortVerdicts(v.Preview)
		e.showChanges(q, v, nil)
		if objectors := q.Reviewers(mergerequest.ChangesRequested); len(objectors) > 0 {
			e.Warn("Changes are requested by %s.", e.Approvers(objectors))
		}
		return nil
	}
	report, err := approval.Run(e.Ctx, review.ApprovalOptions{Confirm: show})
	if err != nil && !report.IsMerged {
		return err
	}
	unprinted := e.report(report, "has your approval")
	if report.Review.IsAuthor(e.app.Account()) {
		e.Say("  You have signed some of its changes, and your approval does not count for those.")
	}
	if report.HasReleased {
		e.app.NoteMerge(report.Review.Preview)
	}
	if report.IsMerged {
		SayMergedAfterApproval(e.app, q.Into, report.HasReleased)
	}
	e.sayRecorded(report.Recorded)
	return cmp.Or(err, unprinted)
}

// Find returns the number of the open request for the merge of a revision into a branch, or 0.
func (e Reviewer) Find(source, into string) (int64, error) {
	book, err1 := mergerequest.Open(e.Repo)
	block, err2 := e.Ledger.Resolve(source)
	if err1 != nil || err2 != nil {
		return 0, nil //nolint:nilerr // then there is no such request
	}
	return book.Find(e.Ctx, block.String(), cmp.Or(into, e.Ledger.Current()))
}

// Accept merges a merge request, and prints the result. The options give the kind of merge.
func (e Reviewer) Accept(number int64, o repo.MergeOptions) error {
	p, seen, err := e.fetchToDecide(number)
	if err != nil {
		return err
	}
	merge, err := p.Merge(e.Ctx, number, seen)
	if err != nil {
		return err
	}
	q := merge.Request
	if err := e.noteUnshared(q); err != nil {
		return err
	}
	if err := sending.PrepareToMergeInto(e.app, e.Repo, q.Into); err != nil {
		return err
	}

	report, err := merge.Run(e.Ctx, review.MergeOptions{
		MergeOptions: o,
		Message:      e.app.Message,
		Confirm: func(v mergerequest.Review) error {
			e.showChanges(q, v, v.Preview.Overwritten) // the result lists those
			return nil
		},
	})
	if !report.IsMerged {
		return err
	}
	unprinted := Merged(e.app, report.Merge, report.Merge.Source.Short(), q.Into)
	if report.Request.IsFinished() {
		e.Done("Merge request %d is %s.", number, mergerequest.Merged)
	}
	e.sayRecorded(slices.DeleteFunc(report.Recorded, func(s mergerequest.Step) bool { return s.Kind == mergerequest.Merged }))
	return cmp.Or(unprinted, err)
}

// SayMergedAfterApproval says that a branch has what the user has just approved. hasReleased tells that the merge rests on that.
func SayMergedAfterApproval(a *command.Context, into string, hasReleased bool) {
	if hasReleased {
		a.Say("Its merge was waiting for this approval, so %s has its changes now.", into)
		return
	}
	a.Say("Somebody has merged it meanwhile, so %s has its changes now.", into)
}
