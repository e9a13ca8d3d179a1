package rowproof

import (
	"cmp"
	"errors"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Outline is what a linked ledger needs to know about a contract. It is the last leaf in the list of the contract's tables.
type Outline struct {
	_               struct{}    `cbor:",toarray"`
	Code            object.Hash // of the source
	Tables          []Table     // those that a link can pin, in the order of the source
	OwnerMayNot     []string    // the rights that the owner has given up
	HasResolveRoles bool
	IsCoin          bool
}

// Contract proves the outline and the active version of a row's contract.
type Contract struct {
	_          struct{} `cbor:",toarray"`
	Outline    Outline
	InContract Path
	Current    prolly.Proof // of its row in aergo_contract.current
}

// CurrentKey returns the key of the row that has a contract's version and owner.
func CurrentKey(contract string) ([]byte, error) {
	return wire.AppendKey(nil, "aergo_contract", "current", contract)
}

// Verify checks that c belongs to the contract of a row that was verified under the same header.
func (c *Contract) Verify(h header.Header, row *Proof) error {
	if len(row.Definition) != 1 {
		return errors.New("a system contract has no outline")
	}
	d := row.Definition[0]
	key, err := CurrentKey(d.Table.Contract)
	if err != nil {
		return err
	}
	if _, present, err := c.Current.Verify(h.State, key); err != nil || !present {
		return cmp.Or(err, errors.New("its contract has no active version"))
	}
	for _, t := range c.Outline.Tables {
		if err := t.check(); err != nil {
			return err
		}
	}
	return c.InContract.verify(c.Outline, d.Contract)
}
