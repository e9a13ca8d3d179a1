package mergerequest

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Task is an open request that waits for somebody.
type Task struct {
	Request
	Next string // what it waits for, as a short phrase
}

// Inbox returns the open requests that wait for an account, the newest first. It computes no merge.
func (b *Book) Inbox(ctx context.Context, account objectstore.Account) (tasks []Task, err error) {
	list, err := b.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, listed := range list {
		if !listed.IsOpen() || listed.Into == "" {
			continue
		}
		q, err := b.Get(ctx, listed.Number)
		if err != nil {
			return nil, err
		}
		next, err := b.nextFor(q, account)
		if err != nil {
			return nil, err
		}
		if next != "" {
			tasks = append(tasks, Task{q, next})
		}
	}
	return tasks, nil
}

// nextFor returns Task.Next, or "" if a request does not wait for an account.
func (b *Book) nextFor(q Request, account objectstore.Account) (string, error) {
	if len(q.Reviewers(ChangesRequested)) > 0 {
		if q.Author == account {
			return "changes requested", nil
		}
		return "", nil
	}

	if len(q.Reviewers(Approved)) > 0 {
		decides, err := b.allows(q, Merged, account)
		if err != nil || decides {
			return "approved, to merge", err
		}
	}
	if slices.Contains(q.Reviewers(Approved), account) {
		return "", nil
	}
	reviews, err := b.allows(q, Approved, account)
	if err != nil || !reviews {
		return "", err
	}
	return "to review", nil
}

// allows is May with a yes or no as its answer.
func (b *Book) allows(q Request, kind Kind, account objectstore.Account) (bool, error) {
	refusal := b.May(q, kind, account)
	if fault.Of(refusal) != nil && !fault.Local(refusal) {
		return false, nil
	}
	return refusal == nil, refusal
}
