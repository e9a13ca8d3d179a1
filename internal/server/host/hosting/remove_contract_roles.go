package hosting

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type signedRevocation struct {
	ContractGrant
	request request.Request
}

// signContractRoles signs the end of each contract role for whose owner the client can sign, and names the others.
func (r *ledgerRemoval) signContractRoles() error {
	for _, g := range r.access.grants {
		if slices.Contains(r.access.accounts, g.Owner) { // the account is handed over with the contract
			continue
		}
		owner, canSign, err := r.d.signerFor(g.Owner)
		if err != nil {
			return err
		}
		if !canSign {
			if err := r.noteForeignRole(g); err != nil {
				return err
			}
			continue
		}

		q, err := r.d.signRevocation(owner, g, r.message())
		if errors.Is(err, ErrUnsigned) {
			return err
		}
		if err != nil {
			r.noteFailedRole(g, err)
			continue
		}
		r.revocations = append(r.revocations, signedRevocation{g, q})
	}

	for _, role := range r.access.ContractRoles {
		if isShared := slices.ContainsFunc(r.access.grants, func(g ContractGrant) bool { return g.isOf(role) }); !isShared {
			r.remains("%s has the role %s of the contract %s on %s, and a merge may bring it to main.",
				r.who, role.Role, role.Contract, strings.Join(role.Branches, ", "))
		}
	}
	return nil
}

func (r *ledgerRemoval) noteForeignRole(g ContractGrant) error {
	if ledger.IsTeamMark(g.Role) {
		return nil
	}
	owner, isNamed, err := r.d.NameOf(g.Owner)
	if !isNamed {
		owner = string(g.Owner)
	}
	r.remains("%s keeps the role %s of the contract %s, which has no effect without access. "+
		"Its owner %s can run: aergo revoke %[2]s --contract %[3]s --from %[1]s --branch %[5]s",
		r.who, g.Role, g.Contract, owner, g.Branch)
	return err
}

func (r *ledgerRemoval) noteFailedRole(g ContractGrant, why error) {
	r.remains("%s keeps the role %s of the contract %s on %s: %v", r.who, g.Role, g.Contract, g.Branch, why)
}

// signRevocation signs the call that ends a role of a contract.
func (d *Directory) signRevocation(owner signer, g ContractGrant, message string) (request.Request, error) {
	call := sqlcontract.Request{
		Kind: sqlcontract.KindCall, Ledger: d.Ledger(), Branch: g.BranchID, Price: g.Price, Created: d.c.Now, Message: message,
		Contract: ledger.RoleContract, Action: "revoke", Args: map[string]any{"contract": g.Contract, "role": g.Role, "account": string(g.Account)},
		Account: owner.account, Keys: owner.keys.Bytes(),
	}
	signed, err := sqlcontract.NewVerifier(d.Ledger()).Had(d.Had).Sign(call, d.c.Key, rand.NewChaCha8(d.c.random("revocation", g)))
	if err != nil {
		return request.Request{}, err
	}
	return request.OfCall(signed)
}

// sendContractRoles sends the signed revocations. One that fails does not stop the removal.
func (r *ledgerRemoval) sendContractRoles(ctx context.Context) {
	for _, revocation := range r.revocations {
		if err := r.d.c.Withdraw(ctx, r.d.Place, revocation.request); err != nil {
			r.noteFailedRole(revocation.ContractGrant, err)
			continue
		}
		r.result.ContractRoles = withContractRole(r.result.ContractRoles, revocation.ContractGrant)
	}
}
