package hosting

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// signer is an account for which the client's key can sign, with its present descriptor.
type signer struct {
	account objectstore.Account
	keys    sign.Descriptor
}

// ownSigner returns the client's own account.
func (d *Directory) ownSigner() (signer, error) {
	account, descriptor, err := d.Signer(nil, d.c.Key)
	if err != nil {
		return signer{}, err
	}
	own, err := sign.ParseDescriptor(descriptor)
	return signer{account, own}, err
}

// signerFor returns the signer for the client's own account, or for one that the team holds. It reports false if the client's key is not enough.
func (d *Directory) signerFor(account objectstore.Account) (_ signer, canSign bool, err error) {
	isHeld, err := d.IsHeldByTeam(account)
	if err != nil {
		return signer{}, false, err
	}
	if !isHeld {
		own, err := d.ownSigner()
		return own, own.account == account, err
	}

	held, err := d.keysOf(account)
	if err != nil {
		return signer{}, false, err
	}
	return signer{account, held}, slices.ContainsFunc(held.Holders(), d.c.has), nil
}

// keysOf returns the present descriptor of an account, or the zero value if the directory does not know it.
func (d *Directory) keysOf(account objectstore.Account) (sign.Descriptor, error) {
	descriptor, err := d.Described(account)
	if err != nil || descriptor == nil {
		return sign.Descriptor{}, err
	}
	return sign.ParseDescriptor(descriptor)
}

// newOperation signs a change without checking it, because it may still lack the consent of other admins.
func (d *Directory) newOperation(by signer, message string, change dd.Change) (dd.SignedOperation, error) {
	proposal, err := dd.NewProposal(d.State, change, by.account, d.c.Now.UnixMilli(), d.c.random("operation", d.Root(), change))
	if err != nil {
		return dd.SignedOperation{}, err
	}
	if proposal, err = proposal.WithMessage(message); err != nil {
		return dd.SignedOperation{}, err
	}
	seal, err := d.seal(by, sign.PurposeDirectory, proposal.ID())
	return dd.SignedOperation{Data: proposal.Operation, Seal: seal}, err
}

// withConsent returns an operation with the consent of one more admin.
func (d *Directory) withConsent(op dd.SignedOperation, by signer) (dd.SignedOperation, error) {
	seal, err := d.seal(by, sign.PurposeConsent, op.ID())
	if err != nil {
		return op, err
	}
	op.Consents = append(slices.Clone(op.Consents), dd.Consent{Account: by.account, Seal: seal})
	slices.SortFunc(op.Consents, func(a, b dd.Consent) int { return cmp.Compare(a.Account, b.Account) })
	return op, nil
}

func (d *Directory) seal(by signer, purpose sign.Purpose, id objectstore.Hash) ([]byte, error) {
	signature, err := sign.Sign(d.c.Key, purpose, d.Ledger(), id)
	if err != nil {
		return nil, err
	}
	signatures, err := by.keys.Complete(purpose, d.Ledger(), id, signature)
	if err != nil {
		return nil, err
	}
	return sign.SealBytes(by.keys, signatures...)
}

// add checks a signed operation, and keeps it for the next send.
func (d *Directory) add(op dd.SignedOperation) error {
	next, err := d.With(op, d.c.Now.UnixMilli())
	if err != nil {
		return err
	}
	d.State, d.signed = next, append(d.signed, op)
	return nil
}
