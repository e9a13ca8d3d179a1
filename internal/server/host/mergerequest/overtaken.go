package mergerequest

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A merge and an entry are blocks of different branches. A producer of both makes no entry while it merges, so either its check sees the
// entry, or the entry's block is later than the merge. Whoever has signed the later one is told so.

// opposesMerge reports whether an entry of a kind is meant to prevent a merge.
func (k Kind) opposesMerge() bool {
	return k == Refused || k == Withdrawn || k == ChangesRequested || k == ReviewWithdrawn
}

// landedSource returns the block with which the target has a request, whatever its entries say, or zero.
func (b *Book) landedSource(q Request) (none objectstore.Hash, err error) {
	if err := b.follow(&q); err != nil || q.State != string(Merged) {
		return none, err
	}
	if isMerged, _, err := b.isMerged(q); err != nil || !isMerged {
		return none, err
	}
	return hashOf(q.Source), nil
}

// wasMergedBefore reports whether a request was merged before the block of an entry was made.
func (b *Book) wasMergedBefore(q Request, height uint64) (bool, error) {
	source, err := b.landedSource(q)
	if err != nil || source.IsZero() {
		return false, err
	}
	if height > b.head.Number { // a call that still waits has no block
		return true, nil
	}
	landing, err := landingOf(b.l, q.target, source)
	if err != nil {
		return false, err
	}
	block, err := b.blockAt(height)
	return block.Time > landing.Time, err
}

// landingOf returns the block that has brought a source into a target.
func landingOf(l *ledger.Ledger, target branch.ID, source objectstore.Hash) (branch.Block, error) {
	head, err := branch.Head(l.Store(), target)
	if err != nil {
		return branch.Block{}, err
	}
	id, err := firstWith(l.History(), head, source)
	if err != nil {
		return branch.Block{}, err
	}
	return l.History().Read(id)
}

// CheckTookEffect fails if the request was merged or closed between the checks of a call and its block. q must come from Get.
func (b *Book) CheckTookEffect(q Request, call repo.Result) error {
	if q.IsOpen() || len(call.Receipt.Events) == 0 {
		return nil
	}
	entry := slicesx.Find(q.Entries, func(e Entry) bool { return call.Receipt.Events[0].Values[1] == e.Position })
	if isListed := entry.Kind != ""; isListed {
		if !entry.Kind.opposesMerge() {
			return nil
		}
		source, err := b.landedSource(q) // the times of the blocks may come from different clocks
		if err != nil || source.IsZero() {
			return err
		}
		q.State = string(Merged)
	}
	return fault.New(fault.MergeRequestClosed, q.showAdvice(), "merge request %d is %s already, so your step came too late", q.Number, q.State)
}

// CheckUnopposed fails if a merge was made although an earlier entry has closed its request, or has asked for changes that the target needs.
func (b *Book) CheckUnopposed(q Request) error {
	opposition := b.checkNoObjection(q)
	if q.IsAbandoned() {
		opposition = q.closedError()
	}
	if fault.Of(opposition) == nil || fault.Local(opposition) {
		return opposition
	}
	return fault.New(fault.StateConflict, q.showAdvice(), "the merge is made, although this has happened meanwhile: %s", fault.Of(opposition).What)
}

// IsAbandoned reports whether the request is refused or withdrawn.
func (q Request) IsAbandoned() bool { return q.closed && q.State != string(Merged) }

func (q Request) showAdvice() string {
	return fmt.Sprintf("To see what has happened: aergo request show %d", q.Number)
}

// A decision is the merge of a block for one request.
type decision struct {
	number int64
	source objectstore.Hash
}

type decisionKey struct{}

// Deciding returns the context for the merge of a block that decides a request. This process refuses it once that is refused or withdrawn.
// The signed merge names no request, so another producer cannot tell it from an ordinary merge of withdrawn work.
func Deciding(ctx context.Context, number int64, source objectstore.Hash) context.Context {
	return context.WithValue(ctx, decisionKey{}, decision{number, source})
}

// checkNotAbandoned applies [Deciding].
func (b *Book) checkNotAbandoned(ctx context.Context, source objectstore.Hash) error {
	d, isDecision := ctx.Value(decisionKey{}).(decision)
	if !isDecision || d.source != source {
		return nil
	}
	q, err := b.Get(ctx, d.number)
	if err != nil || !q.IsAbandoned() {
		return err
	}
	return q.closedError()
}
