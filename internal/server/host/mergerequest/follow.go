package mergerequest

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// An open request asks for the head of its branch, whoever has moved it and however. Its entries name a block too, for hooks and for
// programs that read only the entries, but nothing depends on their being up to date.

// follow sets the source of a request that no entry has closed, and notes whether the target has it.
func (b *Book) follow(q *Request) error {
	head, err := b.newerHead(*q)
	if err != nil {
		return err
	}
	if !head.IsZero() {
		isLate, err := b.continuesAfterMerge(*q, head)
		if err != nil {
			return err
		}
		if isLate {
			q.State = string(Merged)
			return nil
		}
		q.Source, q.State = head.String(), string(Updated)
	}

	isMerged, _, err := b.isMerged(*q)
	if err != nil || !isMerged {
		return err
	}
	q.State = string(Merged)
	if head.IsZero() {
		return nil
	}
	wasMerged, err := b.wasMergedAt(*q, head)
	if !wasMerged { // the branch has only caught up with its target since
		q.Source = q.named
	}
	return err
}

// newerHead returns the shared head of a request's branch, or zero unless that has replaced the block which its entries name.
func (b *Book) newerHead(q Request) (none objectstore.Hash, err error) {
	head, err := b.l.SharedHead(q.branch)
	if err != nil || head.IsZero() || q.named == "" {
		return none, err
	}
	isHere, err := b.l.History().Whole(hashOf(q.named))
	if err != nil || !isHere { // this replica is behind, or was restored from a backup
		return none, err
	}
	isBehind, err := ledger.Before(b.l.History(), head, hashOf(q.named))
	if err != nil || isBehind {
		return none, err
	}
	return head, nil
}

// continuesAfterMerge reports whether the named block of a request was merged before any later edit of its branch was made. Such edits
// need another request. An edit that the merge has left out keeps the request open.
func (b *Book) continuesAfterMerge(q Request, head objectstore.Hash) (bool, error) {
	history := b.l.History()
	isMerged, _, err := b.isMerged(q)
	if err != nil || !isMerged {
		return false, err
	}
	landing, err := landingOf(b.l, q.target, hashOf(q.named))
	if err != nil {
		return false, err
	}

	later, err := history.Only(head, landing.ID)
	if err != nil || len(later) == 0 {
		return false, err
	}
	oldest, err := history.Read(later[0])
	return oldest.Time > landing.Time, err
}

// wasMergedAt reports whether the merge that brought the named block of a request also brought a later block of its branch.
func (b *Book) wasMergedAt(q Request, later objectstore.Hash) (bool, error) {
	history := b.l.History()
	block, err := history.Read(later)
	if err != nil || block.Branch != q.branch {
		return false, err
	}
	target, err := branch.Head(b.l.Store(), q.target)
	if err != nil {
		return false, err
	}
	hasNamed, err := history.IsAncestor(hashOf(q.named), target)
	if err != nil || !hasNamed { // the branch has replaced it
		return !hasNamed, err
	}
	landing, err := firstWith(history, target, hashOf(q.named))
	if err != nil {
		return false, err
	}
	return history.IsAncestor(later, landing)
}

// checkNoLaterEdits fails if the merge of a block would bring only the earlier part of an open request.
func (b *Book) checkNoLaterEdits(ctx context.Context, source objectstore.Hash, into string) error {
	source, _, err := b.beforeRestating(source, into)
	if err != nil {
		return err
	}
	all, err := b.requestsInto(ctx, into)
	if err != nil {
		return err
	}
	for _, q := range all {
		isPart, err := b.isEarlierPart(q, source)
		if err != nil {
			return err
		}
		if isPart {
			next := fmt.Sprintf("To review all of it: aergo request show %d\nTo take only some of its changes: aergo cherry-pick", q.Number)
			return fault.New(fault.MergeRequestOutdated, next,
				"merge request %d was updated, and the merge of block %s would leave out the later edits of %s", q.Number, source.Short(), q.From)
		}
	}
	return nil
}

// isEarlierPart reports whether a block was made on the branch of an open request, precedes its source, and is not merged yet.
func (b *Book) isEarlierPart(q Request, id objectstore.Hash) (bool, error) {
	if !q.IsOpen() || q.Source == id.String() {
		return false, nil
	}
	precedes, err := ledger.Before(b.l.History(), id, hashOf(q.Source))
	if err != nil || !precedes {
		return false, err
	}
	block, err := b.l.History().Read(id)
	if err != nil || block.Branch != q.branch {
		return false, err
	}
	q.Source = id.String()
	isMerged, _, err := b.isMerged(q)
	return !isMerged, err
}

// HasUnsharedEdits reports whether the branch of a request has blocks in this replica that the request lacks.
func (b *Book) HasUnsharedEdits(q Request) (bool, error) {
	head, err := branch.Head(b.l.Store(), q.branch)
	if err != nil || head.IsZero() {
		return false, err
	}
	isPart, err := ledger.Before(b.l.History(), head, hashOf(q.Source))
	return !isPart, err
}
