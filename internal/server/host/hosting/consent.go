package hosting

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
)

// Some changes of a removal need several admins. Each of them runs the same command. The host keeps the signed operations in between, and an
// admin consents only to one that they would have made themselves.

// Unfinished are the operations for the removal of a person that lack the consent of other admins, or wait for one that does.
type Unfinished struct {
	Named
	Operations []dd.SignedOperation `json:"operations"`
}

// signWithAdmins signs a multi-admin operation. It reports false if the operation still waits for another admin.
func (r *ledgerRemoval) signWithAdmins(change dd.Change) (isComplete bool, err error) {
	needed, err := r.d.Needed()
	if err != nil {
		return false, err
	}
	if needed == 1 {
		return true, r.d.sign(r.message(), change)
	}

	op, err := r.signOrConsent(change)
	if err != nil {
		return false, err
	}
	if 1+len(op.Consents) < needed {
		r.unfinished = append(r.unfinished, op)
		return false, nil
	}
	r.completed = append(r.completed, op)
	return true, r.d.add(op)
}

// signOrConsent returns the operation that another admin has begun for a change, or else a new one, with the client's signature.
func (r *ledgerRemoval) signOrConsent(change dd.Change) (dd.SignedOperation, error) {
	own, err := r.d.ownSigner()
	if err != nil {
		return dd.SignedOperation{}, err
	}
	for _, op := range r.begun {
		decoded, asked, err := dd.DecodeOperation(op.Data)
		if err != nil {
			return op, fault.New(fault.ProtocolViolation, "Tell the person who runs the host.", "the host keeps a removal that cannot be read: %w", err)
		}
		_, refusal := r.d.With(op, r.d.c.Now.UnixMilli())
		isComplete := refusal == nil
		isUsable := isComplete || fault.Is(refusal, fault.SignaturesMissing)
		if !isUsable || !isSameChange(asked, change) {
			continue
		}

		hasSigned := decoded.Account == own.account || slices.ContainsFunc(op.Consents, func(c dd.Consent) bool { return c.Account == own.account })
		if hasSigned || isComplete {
			return op, nil
		}
		return r.d.withConsent(op, own)
	}
	return r.d.newOperation(own, r.message(), change)
}

// isSameChange reports whether the change that another admin asks for has the effect of the wanted one. New keys may differ in a filler.
func isSameChange(asked, wanted dd.Change) bool {
	switch wanted := wanted.(type) {
	case dd.Revoke:
		return asked == dd.Change(wanted)
	case dd.SetThreshold:
		return asked == dd.Change(wanted)
	case dd.SetKeys:
		other, isKeys := asked.(dd.SetKeys)
		return isKeys && other.Account == wanted.Account && areSameTeam(other.Descriptor, wanted.Descriptor)
	}
	return false
}

func areSameTeam(one, other []byte) bool {
	a, err := sign.ParseDescriptor(one)
	if err != nil {
		return false
	}
	b, err := sign.ParseDescriptor(other)
	return err == nil && a.IsTeam() && b.IsTeam() && slices.EqualFunc(a.Holders(), b.Holders(), bytes.Equal)
}
