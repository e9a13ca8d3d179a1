package repo

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// producerNoun names who makes the blocks, in an error.
func (c courier) producerNoun() string {
	if c.to == toValidators {
		return "a validator set"
	}
	return "another producer"
}

// takesPicks reports whether the producer makes a cherry-pick on request.
func (c courier) takesPicks() bool { return c.to == toValidators }

// merge hands over the request for a merge, and returns what the producer has done.
func (c courier) merge(ctx context.Context, by signer, st request.Status) (MergeResult, error) {
	r := c.r
	if c.to == toValidators {
		if err := r.checkApprovals(by, st); err != nil {
			return MergeResult{}, err
		}
		return r.submitMerge(ctx, st)
	}

	st, err := r.Keep(st.Request) // the preview needs its kind and choices
	if err != nil {
		return MergeResult{}, err
	}
	preview, list, err := c.withApproval(ctx, st)
	if err != nil {
		return MergeResult{}, errors.Join(err, r.Drop(st.ID))
	}

	_, err = c.forward(ctx, nil, list...)
	if fault.Is(err, fault.ReplayDiffers) || fault.Is(err, fault.MergeRequestOutdated) {
		return MergeResult{}, refusedPlan{err}
	}
	if err != nil {
		return MergeResult{}, err
	}
	return landedMerge(r.ledger, preview, st)
}

// withApproval previews a stored merge. It returns its request, after the key's approval if the merge has proposals.
func (c courier) withApproval(ctx context.Context, st request.Status) (MergeResult, []request.Request, error) {
	source := st.Merging().Source.String()
	preview, err := c.r.Merge(ctx, nil, source, MergeOptions{Into: st.Branch, DryRun: true, AsRequested: true})
	if err != nil || len(preview.Proposals) == 0 {
		return preview, []request.Request{st.Request}, err
	}

	review := branch.Review{Target: preview.Target, Request: preview.Request, Effect: preview.Effect}
	approval, err := c.r.Ask(ctx, c.key, ApprovePreview{Approve{Source: source, Into: st.Branch}, review}, "")
	if err != nil {
		return preview, nil, err
	}
	approvals, err := c.r.WithOwnersApprovals(ctx, c.key, approval)
	if err != nil {
		return preview, nil, err
	}
	return preview, slicesx.Map(append(approvals, st), func(st request.Status) request.Request { return st.Request }), nil
}

// errMergeWaits is the cause of the error for a merge that the origin has stored.
var errMergeWaits = errors.New("the merge is not made yet")

// landedMerge replaces the preview of a requested merge by what the producer has done.
func landedMerge(l *ledger.Ledger, preview MergeResult, st request.Status) (m MergeResult, err error) {
	head, err := branch.Head(l.Store(), st.Merging().Branch)
	if err != nil {
		return m, err
	}
	for id := head; id != preview.Target; {
		if id == preview.Source {
			m.Kind, m.Block, m.Source, m.Target = "fast-forward", id, id, preview.Target
			return m, nil
		}
		block, err := l.Block(id.String())
		if err != nil {
			return m, err
		}
		if block.Merge != nil && block.Merge.Source == preview.Source {
			return withPreview(MergeResult{Merged: *block.Merge}, preview), nil
		}
		if len(block.Parents) == 0 {
			break
		}
		id = block.Parents[0]
	}
	return m, waitingMergeError(l, preview, st)
}

// waitingMergeError says what a merge that the origin has stored waits for.
func waitingMergeError(l *ledger.Ledger, preview MergeResult, st request.Status) error {
	source, cancel := preview.Source.Short(), " To cancel it: aergo request reject "+st.ID.Short()
	for _, p := range preview.Proposals {
		if p.AcceptedBy == "" {
			next := l.ApproverOf(p.Contract, p.Owner) + " can review and approve it: aergo approve " + source + " --into " + st.Branch + "."
			return fault.New(fault.ApprovalsMissing, next+cancel,
				"%w: it waits on the server for approvals, because %s is a proposal of %s", errMergeWaits, p.Text, l.Called(p.Account))
		}
	}
	next := "To see what it needs: aergo merge " + source + " --into " + st.Branch + " --preview." + cancel +
		"\nIf it has a merge request, a colleague approves it with: aergo request approve " + fault.RequestNumber +
		"\nAn approval does not cover the edits that were signed again after it, as for a conflict."
	return fault.New(fault.ApprovalsMissing, next,
		"%w: it waits on the server for approvals, or for the producer of %s", errMergeWaits, st.Branch)
}

// withPreview adds to a merge what its block does not record, if it was made on the head of its preview.
func withPreview(m, preview MergeResult) MergeResult {
	if m.Target != preview.Target {
		return m
	}
	m.Overwritten, m.Rows, m.Changes, m.Counts = preview.Overwritten, preview.Rows, preview.Changes, preview.Counts

	previewed := map[objectstore.Hash]ledger.Verdict{}
	for _, v := range preview.Verdicts {
		previewed[v.Transaction] = v
	}
	for i := range m.Verdicts {
		v := &m.Verdicts[i]
		if p, ok := previewed[v.Transaction]; ok && p.Included == v.Included {
			v.Different, v.NoEffect, v.DeletesTwice = p.Different, p.NoEffect, p.DeletesTwice
		}
	}
	return m
}
