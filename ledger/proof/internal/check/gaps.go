package check

import "github.com/aergo-git/aergo-git/internal/base/fault"

// Gaps are the gaps that a verifier accepts. The public short.Gaps describes them.
type Gaps struct {
	Branch      string
	Unpublished bool
	Unconfirmed bool
}

// AnyBranch is the Gaps.Branch that accepts all unregistered branches.
const AnyBranch = "*"

// noteUnconfirmed adds a notice about the gap Unconfirmed.
func (h *Head) noteUnconfirmed(text string, args ...any) {
	h.Note("", text, args...)
	h.unconfirmed = h.Notices[len(h.Notices)-1].Text
}

// CheckGaps fails if a judged proof has a gap that is not accepted.
func (h *Head) CheckGaps(accepted Gaps) error {
	isBranchAccepted := accepted.Branch == AnyBranch || accepted.Branch != "" && accepted.Branch == h.Local.Name
	switch {
	case !h.Registered && !isBranchAccepted:
		return fault.New(fault.InvalidProof, "Ask for a proof on main. To accept such a branch: aergo proof verify FILE --accept-branch NAME",
			"the proof is of the branch %q, which is not registered: any writer can make such a branch, and give it any name", h.Local.Name)
	case h.Unpublished && !accepted.Unpublished:
		return fault.New(fault.InvalidProof, "Ask the producer for a proof. To accept this one: aergo proof verify FILE --accept-unpublished",
			"the proof does not show that block %s was published, so its producer can still undo it", h.Head.ID.Short())
	case h.unconfirmed != "" && !accepted.Unconfirmed:
		return fault.New(fault.InvalidProof, askAgain+" To accept this one: aergo proof verify FILE --accept-unconfirmed", "%s", h.unconfirmed)
	}
	return nil
}
