package model

import (
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Pick is a transaction that a cherry-pick or a rebase runs again, with its source block.
type Pick struct {
	Transaction sqlcontract.VerifiedTransaction
	Block       objectstore.Hash

	exclusion string // if it is not empty, the transaction does not run, and gets AG0750 with this text
}

// MayBeEdit tells whether the transaction may be a deploy, ad-hoc SQL, row changes, the call of an import or the change of a stored file.
func (p Pick) MayBeEdit() bool { return verdict.MayBeEdit(p.Transaction.Header()) }

// Excluding returns a pick that does not run, but gets a receipt with AG0750 and a text.
func (p Pick) Excluding(text string) Pick {
	p.exclusion = text
	return p
}

// Exclusion returns the text that Excluding has given to a pick, or "".
func (p Pick) Exclusion() string { return p.exclusion }
