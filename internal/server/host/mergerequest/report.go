package mergerequest

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// Report is all that a reviewer sees of a merge request. A merged request has its outcome, and another closed one only its entries.
type Report struct {
	Request
	Merge     *jsonview.Merge  `json:"merge,omitempty"`
	Problem   *jsonview.Error  `json:"problem,omitempty"`          // why it cannot be merged now
	Waiting   *jsonview.Error  `json:"waiting,omitempty"`          // see Review.Waiting
	Lapsed    []string         `json:"lapsed_approvals,omitempty"` // see Review.Lapsed
	Stale     []string         `json:"stale_approvals,omitempty"`  // see Review.Void
	Objectors []string         `json:"changes_requested_by,omitempty"`
	Contracts []ContractChange `json:"contracts,omitempty"`
	Tests     []TestResult     `json:"tests,omitempty"`
	Outcome   *OutcomeRecord   `json:"outcome,omitempty"`

	Review  Review  `json:"-"`
	Landing Outcome `json:"-"` // what Outcome records
}

// ContractChange is how a branch has changed the source of a contract.
type ContractChange struct {
	Contract string `json:"contract"`
	Diff     string `json:"diff"`
}

// Report returns a merge request with its verdicts, changed contracts and test results. If run is nil, it runs no tests.
func (b *Book) Report(ctx context.Context, number int64, run Tester) (r Report, err error) {
	if r.Request, err = b.Get(ctx, number); err != nil {
		return r, err
	}
	if r.State == string(Merged) {
		if r.Landing, err = b.outcome(ctx, r.Request); err != nil {
			return r, err
		}
		r.Outcome = r.Landing.record()
	}
	if !r.IsOpen() {
		return r, nil
	}
	if r.Review, err = b.Review(ctx, r.Request); err != nil || r.Review.Problem != nil {
		r.Problem = jsonview.Problem(r.Review.Problem)
		return r, err
	}
	r.Waiting = jsonview.Problem(r.Review.Waiting)
	r.Lapsed = jsonview.Accounts(r.Review.Lapsed)
	r.Stale, r.Objectors = jsonview.Accounts(r.Review.Void), jsonview.Accounts(r.Reviewers(ChangesRequested))
	r.Merge = new(jsonview.PreviewOf(r.Review.Preview))
	if r.Contracts, err = b.contractChanges(r.Request); err == nil && run != nil {
		r.Tests, err = b.tests(ctx, r.Request, run)
	}
	return r, err
}

// contractChanges compares the contracts of a request's source with those of the merge base.
func (b *Book) contractChanges(q Request) (list []ContractChange, err error) {
	base, err := b.l.MergeBase(q.Into, q.Source)
	if err != nil {
		return nil, err
	}
	before, err1 := b.sources(base.String())
	after, err2 := b.sources(q.Source)
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if before[name] != after[name] {
			list = append(list, ContractChange{name, human.Diff(name+" before", before[name], name+" after", after[name])})
		}
	}
	return list, cmp.Or(err1, err2)
}

// sources returns the source of each contract at a revision.
func (b *Book) sources(revision string) (map[string]string, error) {
	state, err := b.l.StateOf(revision)
	if err != nil {
		return nil, err
	}
	contracts, err := b.l.Engine().Contracts(state)
	sources := map[string]string{}
	for name := range contracts {
		c, err := b.l.Engine().ContractAt(state, name)
		if err != nil {
			return nil, err
		}
		sources[name] = c.Source
	}
	return sources, err
}
