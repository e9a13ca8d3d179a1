package mergerequest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// EnforceRefusals makes an open repository refuse a merge that would bring the blocks of a refused request, until another one asks for them.
// That includes the earlier blocks of the request, because their approvals are still valid signatures. It also refuses the merge of a branch
// for which changes of colleagues wait, and one that would leave out the later edits of a request. It drops withdrawn approvals.
// And a merge that closes a request adopts its work, instead of excluding it because of its signer.
func EnforceRefusals(r *repo.Repository) {
	r.Node(nil).OnReview(func(ctx context.Context, source objectstore.Hash, into string) (bool, error) {
		return closesRequest(ctx, r, source, into)
	})
	r.Node(nil).OnMerge(func(ctx context.Context, source objectstore.Hash, into string) error {
		if err := checkNothingWaits(r.Ledger(), source, into); err != nil {
			return err
		}
		b, err := Open(r)
		if errors.Is(err, ErrNoBook) {
			return nil
		} else if err != nil {
			return err
		}
		return b.checkMerge(ctx, source, into)
	})
}

// checkMerge fails if the requests into a branch stand against the merge of a block.
func (b *Book) checkMerge(ctx context.Context, source objectstore.Hash, into string) error {
	if err := b.checkNotAbandoned(ctx, source); err != nil {
		return err
	}
	if err := b.checkNotSuperseded(ctx, source, into); err != nil {
		return err
	}
	if err := b.checkNoLaterEdits(ctx, source, into); err != nil {
		return err
	}
	all, err := b.requestsInto(ctx, into)
	if err != nil {
		return err
	}
	own := slices.DeleteFunc(slices.Clone(all), func(q Request) bool { return !q.hasAskedFor(source) })
	if len(own) > 0 && own[0].State == string(Refused) && !slices.ContainsFunc(own, Request.IsOpen) {
		return own[0].closedError()
	}
	if err := b.checkNotBuiltOnRefused(all, source); err != nil {
		return err
	}
	return b.applyReviews(ctx, all, source, into)
}

// requestsInto returns the requests into a branch that were not withdrawn, the newest first.
func (b *Book) requestsInto(ctx context.Context, into string) ([]Request, error) {
	list, err := b.List(ctx)
	return slices.DeleteFunc(list, func(q Request) bool { return q.Into != into || q.State == string(Withdrawn) }), err
}

// hasAskedFor reports whether a block is the source of the request, or was that before an update.
func (q Request) hasAskedFor(block objectstore.Hash) bool {
	return q.Source == block.String() || slices.ContainsFunc(q.Entries, func(e Entry) bool { return e.Source == block.String() })
}

// checkNotBuiltOnRefused fails if a block continues one that was refused, and that nobody has asked for since.
// all has the requests into one branch.
func (b *Book) checkNotBuiltOnRefused(all []Request, source objectstore.Hash) error {
	for _, refused := range all {
		if refused.State != string(Refused) {
			continue
		}
		for _, e := range refused.Entries {
			block := hashOf(e.Source)
			if block.IsZero() || block == source {
				continue
			}
			isBarred, err := b.isBarred(all, refused, block, source)
			if err != nil {
				return err
			}
			if isBarred {
				return builtOnRefusedError(refused, source)
			}
		}
	}
	return nil
}

// isBarred reports whether the merge of source would bring a block of a refused request, which no other request asks for.
func (b *Book) isBarred(all []Request, refused Request, block, source objectstore.Hash) (bool, error) {
	history := b.l.History()
	if isBrought, err := ledger.Before(history, block, source); err != nil || !isBrought {
		return false, err
	}
	head, err := branch.Head(b.l.Store(), refused.target)
	if err != nil {
		return false, err
	}
	if hasArrived, err := ledger.Before(history, block, head); err != nil || hasArrived {
		return false, err
	}

	refusal := slicesx.Find(refused.Entries, func(e Entry) bool { return e.Kind == Refused })
	for _, q := range all {
		if !q.IsOpen() {
			continue
		}
		if q.hasAskedFor(block) {
			return false, nil
		}
		if q.Entries[0].height < refusal.height { // its reviewers may not know of the refusal
			continue
		}
		if asksAgain, err := ledger.Before(history, block, hashOf(q.Source)); err != nil || asksAgain {
			return false, err
		}
	}
	return true, nil
}

func builtOnRefusedError(refused Request, source objectstore.Hash) error {
	next := fmt.Sprintf("To merge only the later work: aergo switch -c NAME %s, then: aergo cherry-pick %s..%s, and open a request for that.\n"+
		"To ask for all of it again, withdraw the open request if there is one, and open a new one.",
		refused.Into, hashOf(refused.Source).Short(), source.Short())
	return fault.New(fault.MergeRequestClosed, next, "the merge would bring the changes of merge request %d, which is refused", refused.Number)
}
