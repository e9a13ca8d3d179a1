package repo

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A branch that requires review changes only by merges, and somebody else than its author must approve or merge each change. These are rules of
// the producer. checkWriteRules applies the first, and checkProtection the second.

// checkNeedsNoReview fails if a new transaction needs the review that the draft's branch requires.
func (d *draft) checkNeedsNoReview(h sqlcontract.Header) error {
	state, err := d.r.ledger.DD().At(d.Directory())
	if err != nil {
		return err
	}
	isNeeded, err := needsReview(state, d.record.ID, h)
	if err != nil || !isNeeded {
		return err
	}
	return directWriteError(d.record.Name)
}

// needsReview tells whether a transaction can reach a branch only by a merge. Roles of contracts can always be given and taken, and wake changes
// no row.
func needsReview(state dd.State, on branch.ID, h sqlcontract.Header) (bool, error) {
	isWake := h.Contract == sqlcontract.LinkContract && h.Action == "wake"
	if h.Kind == sqlcontract.KindCall && (h.Contract == ledger.RoleContract || isWake) {
		return false, nil
	}
	return state.RequiresReview(on)
}

func directWriteError(name branch.Name) error {
	open := "aergo request open"
	if name != branch.Main {
		open += " --into " + string(name)
	}
	return fault.New(fault.ReviewRequired, "Make the change on a branch: aergo switch -c NAME. Then ask for its review: "+open,
		"%s requires review, so it changes only by the merge of a branch", name)
}

// checkKeepsReviewedFiles fails if an erasure would destroy a current file of a branch that requires review.
func checkKeepsReviewedFiles(l *ledger.Ledger, state dd.State, c dd.Erase, branches []branchAtStake) error {
	if len(c.Files) == 0 {
		return nil
	}
	for _, b := range branches {
		isRequired, err := state.RequiresReview(b.ID)
		if err != nil {
			return err
		}
		if !isRequired || b.head.IsZero() {
			continue
		}
		head, err := l.History().Read(b.head)
		if err != nil {
			return err
		}

		isCurrent := false
		err = l.FilesOf(head.State, "", func(name objectstore.Hash) {
			isCurrent = isCurrent || slices.Contains(c.Files, name)
		})
		if err != nil {
			return err
		}
		if isCurrent {
			return fault.New(fault.ReviewRequired, "Remove the file and its copies on a branch, and have that merged. Then run: aergo erase PATH@REV",
				"nothing was erased, because %s requires review, and still has a file with these contents", b.Name)
		}
	}
	return nil
}

// checkReviewed fails if a branch that requires review may not take a merge of a kind. It returns the number of missing approvals.
// need is the number that the protection demands besides that of the merging account.
func (d *draft) checkReviewed(state dd.State, kind branch.MergeKind, source objectstore.Hash, need int) (missing int, err error) {
	isRequired, err := state.RequiresReview(d.record.ID)
	if err != nil || !isRequired {
		return 0, err
	}
	if kind == branch.Picked {
		return 0, directWriteError(d.record.Name)
	}
	reviewers, err := d.reviewers(state, source, need)
	if err != nil {
		return 0, err
	}
	authors, err := d.reviewedAuthors(kind, source)
	if err != nil {
		return 0, err
	}

	for _, author := range authors {
		others := slices.DeleteFunc(slices.Clone(reviewers), func(a objectstore.Account) bool { return a == author })
		if missing = max(need, 1) - len(others); missing > 0 {
			next := fmt.Sprintf("Ask a colleague for: aergo request approve %s. Without a merge request: aergo approve %s --into %s",
				fault.RequestNumber, source.Short(), d.record.Name)
			return missing, fault.New(fault.ApprovalsMissing, next, "%s requires review, and %s cannot review their own changes in block %s",
				d.record.Name, nameOf(state, author), source.Short())
		}
	}
	return 0, nil
}

// reviewedAuthors is authorsOf, computed once. It returns nil unless the branch requires review.
func (d *draft) reviewedAuthors(kind branch.MergeKind, source objectstore.Hash) ([]objectstore.Account, error) {
	state, err := d.r.ledger.DD().At(d.Directory())
	if err != nil {
		return nil, err
	}
	isRequired, err := state.RequiresReview(d.record.ID)
	if err != nil || !isRequired || d.authors != nil {
		return d.authors, err
	}
	d.authors, err = d.authorsOf(kind, source)
	return d.authors, err
}

// reviewers returns the accounts whose review of a source counts. Unless the protection needs approvals, the merging account is one of them.
func (d *draft) reviewers(state dd.State, source objectstore.Hash, need int) ([]objectstore.Account, error) {
	account := func(a dd.SignedApproval) objectstore.Account { return a.Approval.Account }
	if need > 0 {
		return slicesx.Map(d.approvals.list, account), nil
	}
	decider, err := d.decider(state)
	if err != nil {
		return nil, err
	}
	restated, err := restatedSource(d.r.ledger, source, d.Parent().ID)
	if err != nil {
		return nil, err
	}

	reviewers := []objectstore.Account{decider}
	for _, block := range slices.Compact([]objectstore.Hash{source, restated}) {
		approvals, err := request.PersonalApprovals(d.r.ledger, state, d.record.ID, block)
		if err != nil {
			return nil, err
		}
		reviewers = append(reviewers, slicesx.Map(approvals, account)...)
	}
	return reviewers, nil
}

// restatedSource returns the source that the head of a side branch has merged, if that branch has nothing but this source and its restated edits.
// Otherwise it returns head.
func restatedSource(l *ledger.Ledger, head, target objectstore.Hash) (objectstore.Hash, error) {
	join, err := l.History().Read(head)
	if err != nil || len(join.Parents) != 2 {
		return head, err
	}
	source := join.Parents[1]
	blocks, err := l.History().Only(join.Parents[0], target)
	if err != nil {
		return head, err
	}

	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err != nil {
			return head, err
		}
		isOfSource, err := onlyRestates(l, b, source)
		if err != nil || !isOfSource {
			return head, err
		}
	}
	record, err := branch.ReadMergeRecord(l.Store(), join.MergeRecord)
	if err != nil || record.Kind != branch.Automatic {
		return head, err
	}
	return source, nil
}

// onlyRestates tells whether a block only picks transactions of a source, or only restates transactions.
func onlyRestates(l *ledger.Ledger, b branch.Block, source objectstore.Hash) (bool, error) {
	if b.MergeRecord.IsZero() {
		bodies, _, err := l.Bodies(b)
		isNew := func(t ledger.Body) bool {
			_, restates := t.Header.Restates()
			return !restates
		}
		return !slices.ContainsFunc(bodies, isNew), err
	}

	record, err := branch.ReadMergeRecord(l.Store(), b.MergeRecord)
	if err != nil || record.Kind != branch.Picked {
		return false, err
	}
	for _, v := range record.Verdicts {
		isOfSource, err := ledger.Before(l.History(), v.Block, source)
		if err != nil || !isOfSource {
			return false, err
		}
	}
	return true, nil
}
