package review

import (
	"context"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A Clone is a replica whose user has the key. The caller fetches before a step.
type Clone struct {
	Repository *repo.Repository
	Key        crypto.Signer
	Origin     repo.Origin
	IsHosted   bool // a host makes the blocks, and the origin is a server
	// Approvals is [mergerequest.Book.Approvals].
	Approvals func(into string, source objectstore.Hash) ([]objectstore.Account, error)
}

// InClone returns the user of a clone.
func InClone(c Clone) (Participant, error) {
	account, err := c.Repository.Ledger().AccountFor(c.Key)
	return Participant{account: account, route: c, keepsMerges: c.IsHosted}, err
}

func (c Clone) view() *repo.Repository { return c.Repository }

func (c Clone) book() (*mergerequest.Book, error) {
	book, err := mergerequest.Open(c.Repository)
	if err != nil {
		return nil, err
	}
	book.Approvals = c.Approvals
	return book, nil
}

func (c Clone) call(ctx context.Context, call repo.Call, branches []string) (repo.Answer, error) {
	return c.send(ctx, call, branches)
}

func (c Clone) approve(ctx context.Context, what repo.ApprovePreview) error {
	_, err := c.send(ctx, what, nil)
	return err
}

func (c Clone) send(ctx context.Context, what repo.RequestBody, branches []string) (repo.Answer, error) {
	signed, err := signWithOwners(ctx, c.Repository.WithMessage(""), c.Key, what)
	if err != nil {
		return repo.Answer{}, err
	}
	answers, err := c.Deliver(ctx, branches, signed...)
	if err != nil {
		return repo.Answer{}, err
	}
	return answers[len(answers)-1], nil
}

// Deliver is [repo.Repository.Deliver]. It also keeps the approvals that a host has accepted, see [SentApprovals].
func (c Clone) Deliver(ctx context.Context, branches []string, list ...request.Status) ([]repo.Answer, error) {
	requests := slicesx.Map(list, func(st request.Status) request.Request { return st.Request })
	answers, err := c.Repository.Via(c.Origin).Deliver(ctx, c.Key, branches, requests...)
	if err != nil || !c.IsHosted {
		return answers, err
	}
	return answers, keepApprovals(c.Repository.Ledger(), requests)
}

// DeliverInterrupted sends the participant's steps that have stayed in their clone because its host did not answer.
func (p Participant) DeliverInterrupted(ctx context.Context) error {
	c, isClone := p.route.(Clone)
	if !isClone || !c.IsHosted {
		return nil
	}
	kept, err := request.Kept(c.Repository.Ledger())
	if err != nil {
		return err
	}
	steps := slices.DeleteFunc(kept, func(st request.Status) bool {
		return !st.Ready || st.Account != p.account || st.Branch != mergerequest.Branch || st.Request.Kind != request.Transaction
	})
	_, err = c.Deliver(ctx, nil, steps...)
	return err
}

// resume sends the user's own waiting merge again, which a restored host may have lost.
func (c Clone) resume(ctx context.Context, m reviewedMerge) (none objectstore.Hash, err error) {
	source := m.review.Preview.Source
	if isRestated := source.String() != m.request.Source; !isRestated {
		return none, nil
	}
	kept, err := request.Kept(c.Repository.Ledger())
	if err != nil {
		return none, err
	}
	own := slicesx.Find(kept, func(st request.Status) bool {
		return st.Request.Kind == request.Merge && st.Ready && st.Merging().Source == source
	})
	if !own.Ready || !c.IsHosted || len(m.review.Approved) >= m.review.Needed {
		return none, nil
	}
	answers, err := c.Deliver(ctx, nil, own)
	if err != nil {
		return none, err
	}
	return answers[0].Block, nil
}

func (c Clone) merge(ctx context.Context, m reviewedMerge) (result repo.MergeResult, waits bool, err error) {
	result, err = c.mergeSource(ctx, m)
	if failure := noteOpenMerge(c.Repository.Ledger(), m.request, m.review.Preview.Source); failure != nil {
		return result, false, errors.Join(err, failure)
	}
	return result, false, err
}

// mergeSource merges the source of a request. A fetch skips a branch that the user has deleted here, so the merge would try to push it, which
// only its creator may do. That branch is then fetched again.
func (c Clone) mergeSource(ctx context.Context, m reviewedMerge) (repo.MergeResult, error) {
	name := m.request.From
	r := c.Repository.WithMessage(m.message).Via(c.Origin)
	result, denial := r.RequestMerge(ctx, c.Key, m.what)
	if fault.Is(denial, fault.NotProducer) && c.IsHosted { // the merge has tried to push the source
		next := "The host lacks blocks of " + name + ", as after a restore from a backup. " +
			"When its author has run aergo rejoin and aergo push, run aergo request merge again."
		return result, fault.Advised(fault.NotProducer, fault.Advise(fault.MakeRequest, "%s", next), "%w", denial)
	}
	if !fault.Is(denial, fault.PermissionDenied) || c.Origin.Use == nil {
		return result, denial
	}
	branches, err := c.Repository.Ledger().Branches()
	if err != nil {
		return result, err
	}
	if slices.ContainsFunc(branches, func(b ledger.Branch) bool { return b.Name == name }) {
		return result, denial
	}

	err = c.Origin.Use(func(from repo.Target, o repo.FetchOptions) error {
		o.Branches = []string{name}
		_, err := c.Repository.Fetch(ctx, from, o)
		return err
	})
	if err != nil {
		return result, errors.Join(denial, err)
	}
	return r.RequestMerge(ctx, c.Key, m.what)
}

// replaceRef gives a local ref a value, or deletes it if that is nil.
func replaceRef(l *ledger.Ledger, name string, value []byte) error {
	return l.Store().Update(func(b objectstore.Batch) error { return objectstore.ReplaceRef(b, l.Store(), name, value) })
}
