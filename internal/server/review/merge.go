package review

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A Merge merges a request.
type Merge struct {
	Request mergerequest.Request

	by   Participant
	seen Seen
}

// MergeOptions say how a request is merged. It always gets a merge block in its own target. Unless the options name a kind of merge, it
// has the kind and the choices of its preview.
type MergeOptions struct {
	repo.MergeOptions
	// Message replaces the one that names the request.
	Message string
	// Choices settle conflicts, as in repo.Merge.
	Choices []request.Choice
	// Confirm can refuse a merge without conflicts before anything is signed. It may be nil.
	Confirm func(mergerequest.Review) error
}

// A reviewedMerge is a merge for a route to deliver.
type reviewedMerge struct {
	request  mergerequest.Request
	review   mergerequest.Review
	what     repo.Merge
	message  string
	approval repo.ApprovePreview // of the reviewed rows, for their proposals

	hasOwnChoices bool // so its rows are not the reviewed ones
}

// Merge checks that the participant may decide a request.
func (p Participant) Merge(ctx context.Context, number int64, seen Seen) (Merge, error) {
	q, err := p.find(ctx, number, mergerequest.Merged, seen)
	return Merge{Request: q, by: p, seen: seen}, err
}

// Run has the producer make the merge, and records it in the request.
func (m Merge) Run(ctx context.Context, o MergeOptions) (report Report, err error) {
	p, q := m.by, m.Request
	report.Request = q
	report.Review, err = p.review(ctx, q, m.seen)
	if err != nil {
		return report, err
	}

	planned, err := m.plan(report.Review, o)
	if err != nil {
		return report, err
	}
	ctx = mergerequest.Deciding(ctx, q.Number, report.Review.Preview.Source)
	block, err := p.route.resume(ctx, planned)
	if err != nil {
		return report, err
	}
	if !block.IsZero() {
		report.Merge = report.Review.Preview
		report.Merge.Block = block
		report.Merge.Missing = 0
		return m.record(ctx, report)
	}

	if err := m.admit(report.Review, o); err != nil {
		return report, err
	}
	report.Merge, report.Waits, err = p.route.merge(ctx, planned)
	if err != nil || report.Waits {
		return report, planned.withAdvice(err)
	}
	return m.record(ctx, report)
}

// record records the merge that was made. It then fails if the producer has missed an entry against it.
func (m Merge) record(ctx context.Context, report Report) (Report, error) {
	report.IsMerged = true
	book, err := m.by.route.book()
	if err != nil {
		return report, err
	}
	now, err := book.Get(ctx, m.Request.Number)
	if err != nil {
		return report, err
	}
	opposition := book.CheckUnopposed(now)
	if now.IsAbandoned() {
		if _, err := m.by.record(ctx, m.Request.Finish()); err != nil {
			return report, errors.Join(opposition, err)
		}
	}

	report, err = m.by.recordMerge(ctx, report)
	return report, cmp.Or(opposition, err)
}

// plan returns the merge that gives the rows of a review.
func (m Merge) plan(v mergerequest.Review, o MergeOptions) (reviewedMerge, error) {
	planned := reviewedMerge{
		request:  m.Request,
		review:   v,
		what:     repo.Merge{Source: v.Preview.Source.String(), MergeOptions: o.MergeOptions, Choices: o.Choices},
		message:  cmp.Or(o.Message, v.Message),
		approval: m.seen.approvalOf(v.Preview, m.Request.Into),

		hasOwnChoices: len(o.Choices) > 0,
	}
	planned.what.Into = m.Request.Into
	planned.what.NoFF = true
	if o.Automatic || o.Consistent || o.Strict {
		return planned, nil
	}

	stored, isStored, err := m.storedMerge(planned.approval.Request, v.Preview.Source)
	if err != nil || !isStored {
		return planned, err
	}
	asked := stored.Merging()
	planned.what.Consistent = asked.ByCell
	planned.what.Automatic = !asked.ByCell
	planned.what.Strict = asked.Strict
	planned.what.Choices = append(slices.Clip(o.Choices), choicesOf(stored)...)
	return planned, nil
}

// StoredChoices returns the choices that somebody has made for the rows that the participant has seen. Run repeats them.
func (m Merge) StoredChoices() ([]request.Choice, error) {
	stored, _, err := m.storedMerge(m.seen.Request, m.seen.Subject)
	return choicesOf(stored), err
}

// storedMerge returns the waiting request for a merge whose rows a preview shows. There is none if nobody has asked for the merge yet.
func (m Merge) storedMerge(id, source objectstore.Hash) (none request.Status, isStored bool, err error) {
	l := m.by.route.view().Ledger()
	stored, err := request.Stored(l, id)
	if errors.Is(err, objectstore.ErrNotFound) {
		return none, false, nil
	}
	if err != nil {
		return none, false, err
	}
	st, err := request.Look(l, stored)
	if err != nil {
		return none, false, err
	}
	if st.Merging().Source != source || st.Branch != m.Request.Into {
		return none, false, errOutdated
	}
	return st, true, nil
}

func choicesOf(stored request.Status) (choices []request.Choice) {
	for _, c := range stored.Chosen {
		choices = append(choices, request.Choice{
			Contract: c.Contract,
			Table:    c.Table,
			Key:      slicesx.Map(c.Key, sqlvalue.CellText),
			Column:   c.Column,
			Take:     c.Take,
			Value:    c.Value,
		})
	}
	return choices
}

// admit fails unless the rules of the target allow the merge, and the person confirms it.
func (m Merge) admit(v mergerequest.Review, o MergeOptions) error {
	book, err := m.by.route.book()
	if err != nil {
		return err
	}
	err = book.MayMerge(m.Request, v, m.by.account)
	storesChoices := fault.Is(err, fault.ApprovalsMissing) && v.TakesChoices(true) && m.by.keepsMerges // until they are approved
	if err != nil && !storesChoices {
		return err
	}
	if o.Confirm == nil || len(v.Preview.Conflicts) > 0 { // conflicts have their own questions
		return nil
	}
	return o.Confirm(v)
}

// withAdvice adds what the producer does not know of the request to the error of its merge.
func (m reviewedMerge) withAdvice(err error) error {
	number := m.request.Number
	if fault.Is(err, fault.ApprovalsMissing) && m.review.Needed > 0 && mergerequest.Restates(m.review.Preview) {
		next := fmt.Sprintf("You have signed the changes again, so earlier approvals do not cover them. Ask a colleague for: aergo request approve %d", number)
		return fault.New(fault.ApprovalsMissing, next, "%w", err)
	}
	return fault.WithRequestNumber(err, number)
}
