package review

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A Step adds one entry to a request, and changes nothing else.
type Step struct {
	Number int64 // 0 for a new request

	by       Participant
	call     repo.Call
	branches []string // which the readers of the entry need
}

// Run signs and delivers the entry. It fails if the request was merged or closed first.
func (s Step) Run(ctx context.Context) (report Report, err error) {
	report.Entry, err = s.by.route.call(ctx, s.call, s.branches)
	if err != nil {
		return report, err
	}
	report.Waits = report.Entry.Waiting

	number := s.Number
	if number == 0 && report.Waits {
		return report, nil
	}
	if number == 0 {
		number, _ = report.Entry.Receipt.Rows[0][0].(int64) // the contract cannot change
	}
	book, err := s.by.route.book()
	if err != nil {
		return report, err
	}
	report.Request, err = book.Get(ctx, number)
	if err != nil || report.Waits {
		return report, err
	}
	return report, book.CheckTookEffect(report.Request, report.Entry.Result)
}

// An Opening asks for the merge of a branch.
type Opening struct {
	From        string
	Into        string // empty: main
	Title       string // empty: the name of the branch, or the present title
	Description string
	Head        objectstore.Hash // of From, as the participant has seen it; may be zero
}

// Open opens a request, or updates the open one that the participant has for the same branches.
func (p Participant) Open(ctx context.Context, o Opening) (Step, error) {
	book, err := p.route.book()
	if err != nil {
		return Step{}, err
	}
	call, number, err := book.Ask(ctx, p.account, o.From, cmp.Or(o.Into, string(branch.Main)), o.Title, o.Description)
	if err != nil {
		return Step{}, err
	}
	if err := book.May(mergerequest.Request{}, mergerequest.Opened, p.account); err != nil {
		return Step{}, err
	}
	if !o.Head.IsZero() && call.Args["source"] != o.Head.String() {
		return Step{}, errOutdated
	}
	return Step{Number: number, by: p, call: call, branches: []string{o.From}}, nil
}

// Comment comments on a request. row is empty, or a path such as shop.item[tea].
func (p Participant) Comment(ctx context.Context, number int64, text, row string) (Step, error) {
	q, err := p.find(ctx, number, mergerequest.Commented, Seen{})
	if err != nil {
		return Step{}, err
	}
	book, err := p.route.book()
	if err != nil {
		return Step{}, err
	}
	call, err := book.Comment(q, text, row)
	return p.step(number, call), err
}

// RequestChanges asks the author of a request for changes. It replaces the participant's approval.
func (p Participant) RequestChanges(ctx context.Context, number int64, seen Seen, text string) (Step, error) {
	q, err := p.find(ctx, number, mergerequest.ChangesRequested, seen)
	if err != nil {
		return Step{}, err
	}
	call, err := q.RequestChanges(text)
	return p.step(number, call), err
}

// WithdrawReview withdraws the participant's approval, or their request for changes.
func (p Participant) WithdrawReview(ctx context.Context, number int64) (Step, error) {
	q, err := p.find(ctx, number, mergerequest.ReviewWithdrawn, Seen{})
	if err != nil {
		return Step{}, err
	}
	call, err := q.WithdrawReview(p.account)
	return p.step(number, call), err
}

// Close ends a request without a merge. how is Refused or Withdrawn.
func (p Participant) Close(ctx context.Context, number int64, how mergerequest.Kind, reason string) (Step, error) {
	q, err := p.find(ctx, number, how, Seen{})
	if err != nil {
		return Step{}, err
	}
	return p.step(number, q.Close(how, reason)), nil
}

func (p Participant) step(number int64, call repo.Call) Step {
	return Step{Number: number, by: p, call: call}
}
