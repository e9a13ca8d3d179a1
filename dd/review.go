package dd

import "github.com/aergo-git/aergo-git/objectstore/object"

// The record of a protection has no room for another setting. So an admin requires review by a grant that gives nobody anything. Verifiers see
// only that grant, and the producer applies the rule.

// ReviewMark is the account of ReviewGrant. No key signs for it: it has the SHA-256 of "review is required" in place of a descriptor's hash.
const ReviewMark object.Account = "ag1qx96r73jsvjtx64yxgvh2eqmlfm22gfslycc6498y2x0vpvnegllyrpgpxm"

// ReviewGrant returns the grant which says that a protected branch takes only reviewed merges. It needs the right Admin on the branch.
func ReviewGrant(branch string) Grant {
	return Grant{Role: Caller, Pattern: branch, Account: ReviewMark}
}

// HasReviewGrant reports whether the ReviewGrant of a branch is active.
func (s State) HasReviewGrant(branch string) (bool, error) {
	return s.HasGrant(ReviewGrant(branch))
}

// RequiresReview reports whether a branch is protected, and has its ReviewGrant or needs approvals. A direct write would bypass those.
func (s State) RequiresReview(id object.Hash) (bool, error) {
	b, _, err := s.Branch(id)
	if err != nil || b.Protection == nil {
		return false, err
	}
	if b.Protection.Approvals > 0 {
		return true, nil
	}
	return s.HasReviewGrant(b.Name)
}
