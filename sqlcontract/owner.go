package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// codeAppendOnly is the code of a transaction that would change or delete a row of an APPEND ONLY
// table (text: the table).
const codeAppendOnly = fault.AppendOnlyViolation

// A contract is identified by its name and its owner's account, because another branch may have a
// contract of another owner under the same name. So a transaction signs both: Header.Owners has the
// owners of the contracts that it names, Precondition.Owner that of a precondition's contract.
// Along one first-parent history the owner of a name never changes, so checking the USEs at the deploy
// also covers every later CALL. The team's contracts are an exception, see Team.checkOwner.

// owner returns the owner that the signer expects for the i-th contract that the transaction names.
func (h *Header) owner(i int) objectstore.Account {
	if i < len(h.Owners) {
		return h.Owners[i]
	}
	return h.Account
}

// Owner gives the owner of the called or deployed contract that the signer meant; empty for a
// system contract.
func (h *Header) Owner() objectstore.Account {
	switch {
	case IsSystem(h.Contract):
		return ""
	case h.Kind == KindCall:
		return h.owner(0)
	}
	return h.authority()
}

// of fails (AG0728) if the contract has another owner than the signer meant. It accepts system
// contracts, and a missing contract.
func (d *deployed) of(owner objectstore.Account) error {
	if d == nil || d.version == 0 || d.owner == owner {
		return nil
	}
	return fail(fault.ContractOwnerChanged, d.contract.Name)
}

// checkOwner is Team.checkOwner in the block.
func (s *Session) checkOwner(d *deployed, meant objectstore.Account) error {
	return s.block.Team.checkOwner(s.get, d, meant)
}

// checkActsAsOwner fails (AG0728) if a contract exists, and a transaction lacks the rights of its owner.
func (s *Session) checkActsAsOwner(d *deployed, h *Header) error {
	if d == nil {
		return nil
	}
	rights, err := s.block.Team.rightsOfSigner(s.get, d, h)
	if err != nil || rights.IsOwner {
		return err
	}
	return fail(fault.ContractOwnerChanged, d.contract.Name)
}
