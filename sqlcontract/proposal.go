package sqlcontract

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// proposalExtension is the key in Header.Extensions of the account that ProposedTo returns.
const proposalExtension = txformat.ProposalExtension

// ProposedTo returns "" unless the transaction is a proposal. A proposal runs with the rights that this account has as the owner of a
// contract. A Session runs it anywhere; package audit decides which blocks may have it.
func (h Header) ProposedTo() objectstore.Account {
	if data := h.Extensions[proposalExtension]; data != nil {
		if owner := new(objectstore.Account); wire.Unmarshal(data, owner) == nil { // otherwise checkExtensions refuses the header
			return *owner
		}
	}
	return ""
}

// authority returns the account whose rights as an owner the transaction has.
func (h *Header) authority() objectstore.Account { return cmp.Or(h.ProposedTo(), h.Account) }
