package client

import (
	"context"
	"crypto"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Fetch is the first step of a pull. It waits for the open transactions of a branch before it moves that.
func Fetch(ctx context.Context, r *repo.Repository, from repo.Source, o repo.FetchOptions) (repo.Fetched, error) {
	ctx, endTask := txlock.BeginTask(ctx)
	defer endTask()
	return r.Fetch(ctx, from, o)
}

// A Pull continues a fetch.
type Pull struct {
	Repository *repo.Repository
	// Key returns the user's key. It is called only if something must be signed, because it may ask for a passphrase.
	Key func() (crypto.Signer, error)

	From    repo.Source
	Options repo.FetchOptions
	Fetched *repo.Fetched
}

// Reconcile joins a branch with its other head, if the fetch has found that the two have diverged and the user makes its blocks.
// Otherwise it returns nil. In its conflicts, Ours is the source of the fetch.
func (p Pull) Reconcile(ctx context.Context, name string) (*repo.MergeResult, error) {
	i := slices.IndexFunc(p.Fetched.Branches, func(b repo.FetchedBranch) bool {
		return b.Name == name && fault.Is(b.Refused, fault.Diverged)
	})
	if i < 0 {
		return nil, nil
	}
	key, err := p.Key()
	if err != nil {
		return nil, err
	}

	b := &p.Fetched.Branches[i]
	merged, err := p.Repository.ReconcileWith(ctx, key, p.From, *b, p.Options, repo.MergeOptions{})
	if errors.Is(err, b.Refused) { // it is reported with the other branches
		return nil, nil
	}
	b.Refused, b.Head = nil, b.SourceHead()
	return &merged, err
}

// IsReconciling reports whether the open merge of a branch is one that Reconcile has begun. Its source then has work that is on no branch.
func IsReconciling(l *ledger.Ledger, name string) (bool, error) {
	record, err := l.Record(name)
	if err != nil {
		return false, err
	}
	open, _, isOpen, err := l.Opened(record.ID)
	if err != nil || !isOpen {
		return false, err
	}
	moves, err := l.MovesOf(record.ID)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(moves, func(m ledger.Move) bool { return m.Kind == ledger.MovePull && m.Was == open.Source }), nil
}

// RunContributions runs the changes that colleagues have sent to the unregistered branches of the user's account.
func (p Pull) RunContributions(ctx context.Context, user objectstore.Account) ([]repo.Answer, error) {
	if len(p.Fetched.Contributions) == 0 {
		return nil, nil
	}
	list, err := Contributions(p.Repository.Ledger())
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(list, func(c request.Contribution) bool { return c.Draft.Creator != user })
	hasDiverged := slices.ContainsFunc(list, func(c request.Contribution) bool {
		return slices.ContainsFunc(p.Fetched.Branches, func(b repo.FetchedBranch) bool { return b.Name == c.Branch && b.Refused != nil })
	})
	if len(list) == 0 || hasDiverged {
		return nil, nil
	}

	key, err := p.Key()
	if err != nil {
		return nil, err
	}
	return p.Repository.RunContributions(ctx, key)
}

// Contributions returns the stored changes that wait for the creators of unregistered branches.
func Contributions(l *ledger.Ledger) ([]request.Contribution, error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	return request.Contributions(l, state)
}

// HasStopped reports whether the error of a merge only says that it has conflicts.
func HasStopped(res repo.MergeResult, err error) bool {
	return len(res.Conflicts) > 0 && fault.Is(err, fault.ReplayDiffers)
}

// RunStored runs the requests that the fetch has brought from a remote without a server, and that wait for the user's key. It leaves
// out the answers of those that keep waiting, and these alone remain in Fetched.Requests, beside the contributions.
func (p Pull) RunStored(ctx context.Context) ([]repo.Answer, error) {
	hasDiverged := slices.ContainsFunc(p.Fetched.Branches, func(b repo.FetchedBranch) bool { return fault.Is(b.Refused, fault.Diverged) })
	if p.Fetched.Requests == len(p.Fetched.Contributions) || hasDiverged {
		return nil, nil
	}
	key, err := p.Key()
	if err != nil {
		return nil, err
	}
	answers, err := p.Repository.Node(key).RunStored(ctx)
	answers = slices.DeleteFunc(answers, func(a repo.Answer) bool { return a.Waiting })
	p.Fetched.Requests = max(len(p.Fetched.Contributions), p.Fetched.Requests-len(answers))
	return answers, err
}
