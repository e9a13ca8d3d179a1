package mergerequest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// closesRequest tells whether the merge of a block into a branch would bring the source of an open request.
func closesRequest(ctx context.Context, r *repo.Repository, source objectstore.Hash, into string) (bool, error) {
	b, err := Open(r)
	if errors.Is(err, ErrNoBook) || errors.Is(err, ErrUnknownContract) { // the merge itself reports the latter
		return false, nil
	}
	if err != nil {
		return false, err
	}
	list, err := b.List(ctx)
	if err != nil {
		return false, err
	}

	for _, q := range list {
		if !q.IsOpen() || q.Into != into || q.Source == "" {
			continue
		}
		isBrought, err := ledger.Before(b.l.History(), hashOf(q.Source), source)
		if err != nil || isBrought {
			return isBrought, err
		}
	}
	return false, nil
}

// Subject returns the block that approvers of a request sign, and since when that is so. It is the request's source, until a merge has restated
// the source on a side branch and waits for approvals. Verifiers accept only approvals of the block that is merged.
func (b *Book) Subject(ctx context.Context, q Request) (block string, since time.Time, err error) {
	state, err := b.l.DD().Head()
	if err != nil {
		return "", since, err
	}
	protection, err := state.Protection(q.target)
	if err != nil || protection == nil || protection.Approvals == 0 {
		return q.Source, since, err
	}
	branches, err := b.l.Branches()
	if err != nil {
		return "", since, err
	}

	block = q.Source
	sources := []objectstore.Hash{hashOf(q.Source)} // a new conflict makes a merge restate the earlier side branch
	slices.SortStableFunc(branches, func(x, y ledger.Branch) int { return x.Time.Compare(y.Time) })
	for _, side := range branches {
		isOfRequest, err := b.restates(state, side, q, sources)
		if err != nil {
			return "", since, err
		}
		if !isOfRequest || !side.Time.After(since) {
			continue
		}
		isVoid, err := b.wasClosedAfter(ctx, q, side.Time)
		if err != nil {
			return "", since, err
		}
		if !isVoid {
			block, since = side.Head.String(), side.Time
			sources = append(sources, side.Head)
		}
	}
	return block, since, nil
}

// wasClosedAfter tells whether an earlier request for the same merge was refused or withdrawn after a time. What a merge has restated for
// that one does not count for the new one.
func (b *Book) wasClosedAfter(ctx context.Context, q Request, at time.Time) (bool, error) {
	list, err := b.List(ctx)
	if err != nil {
		return false, err
	}
	closes := func(e Entry) bool { return (e.Kind == Refused || e.Kind == Withdrawn) && !e.Time.Before(at) }
	return slices.ContainsFunc(list, func(other Request) bool {
		isSameMerge := other.Source == q.Source && other.target == q.target
		return isSameMerge && other.Number < q.Number && slices.ContainsFunc(other.Entries, closes)
	}), nil
}

// checkNotSuperseded fails if a merge has restated a request in a block, and the request was withdrawn, updated or otherwise merged since.
func (b *Book) checkNotSuperseded(ctx context.Context, source objectstore.Hash, into string) error {
	source, side, err := b.beforeRestating(source, into)
	if err != nil || side == nil {
		return err
	}
	list, err := b.List(ctx)
	if err != nil {
		return err
	}
	for _, q := range list {
		if q.Into != into || !q.hasAskedFor(source) {
			continue
		}
		if err := b.checkUnchangedSince(q, source, *side); err != nil {
			return err
		}
	}
	return nil
}

// beforeRestating returns the block that a merge has restated in the head of a side branch, and that branch. For any other block it returns
// the block itself, and nil.
func (b *Book) beforeRestating(head objectstore.Hash, into string) (source objectstore.Hash, side *ledger.Branch, err error) {
	branches, err := b.l.Branches()
	if err != nil {
		return head, nil, err
	}
	sides := slices.DeleteFunc(branches, func(x ledger.Branch) bool { return !repo.IsSideBranch(x.Name, into) })
	sideAt := func(head objectstore.Hash) int {
		return slices.IndexFunc(sides, func(x ledger.Branch) bool { return x.Head == head })
	}
	last := sideAt(head)
	if last < 0 {
		return head, nil, nil
	}

	for source = head; sideAt(source) >= 0; { // a new conflict makes a merge restate the earlier side branch
		block, err := b.l.History().Read(source)
		if err != nil || len(block.Parents) != 2 {
			return head, nil, err
		}
		source = block.Parents[1]
	}
	return source, &sides[last], nil
}

// checkUnchangedSince is checkNotSuperseded for one request, whose source a merge has restated on a side branch.
func (b *Book) checkUnchangedSince(q Request, source objectstore.Hash, side ledger.Branch) error {
	head, err := branch.Head(b.l.Store(), q.target)
	if err != nil {
		return err
	}
	if hasArrived, err := ledger.Before(b.l.History(), side.Head, head); err != nil || hasArrived {
		return err
	}

	hasLater := func(kind Kind) bool {
		return slices.ContainsFunc(q.Entries, func(e Entry) bool { return e.Kind == kind && !e.Time.Before(side.Time) })
	}
	switch {
	case hasLater(Withdrawn), hasLater(Merged):
		return q.closedError()
	case hasLater(Updated) && q.Source != source.String():
		next := fmt.Sprintf("To see what it asks for now: aergo request show %d", q.Number)
		return fault.New(fault.MergeRequestOutdated, next, "merge request %d was updated after this merge was made", q.Number)
	}
	return nil
}

// restates tells whether somebody who may merge a request has restated one of its sources on a branch.
func (b *Book) restates(state dd.State, side ledger.Branch, q Request, sources []objectstore.Hash) (bool, error) {
	if !repo.IsSideBranch(side.Name, q.Into) {
		return false, nil
	}
	head, err := b.l.History().Read(side.Head)
	if err != nil || len(head.Parents) != 2 || !slices.Contains(sources, head.Parents[1]) {
		return false, err
	}
	err = dd.Decide(state, dd.Question{Account: side.Creator, Right: dd.RightMerge, Branch: q.target})
	if ledger.IsDenial(err) {
		return false, nil
	}
	return err == nil, err
}
