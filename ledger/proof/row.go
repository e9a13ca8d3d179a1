package proof

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// shortRow makes the row's part of a short proof, for a block of engine 2.
func shortRow(l *ledger.Ledger, b branch.Block, contract, table string, pk []any) (*rowproof.Proof, error) {
	key, t, err := rowKey(l, b, contract, table, pk)
	if err != nil {
		return nil, err
	}
	p, err := rowproof.New(prolly.Load(l.Nodes(), b.State), key)
	if err != nil {
		return nil, err
	}
	if !sqlcontract.IsSystem(contract) {
		d, err := definitions.Prove(l.Engine(), b.State, contract, t)
		if err != nil {
			return nil, err
		}
		p.Definition = []rowproof.Definition{d}
	}
	_, err = p.Verify(b.Header) // not every absence can be proven
	return p, err
}

// rowKey returns the key that a row has, or would have, in the state of a block.
func rowKey(l *ledger.Ledger, b branch.Block, contract, table string, pk []any) ([]byte, *sqlcontract.Table, error) {
	c, err := l.Engine().ContractIn(prolly.Load(l.Nodes(), b.State).Get, contract)
	if err != nil {
		return nil, nil, err
	}
	t := c.Table(table)
	if t == nil {
		return nil, nil, ledger.NoTable(c, table)
	}
	if len(t.Key) != len(pk) {
		return nil, nil, fault.New(fault.NoSuchEntry, "Give a value for each, in this order: "+strings.Join(t.KeyNames(), ", "), "the key of %s.%s has %d columns, not %d", contract, table, len(t.Key), len(pk))
	}
	pk = slices.Clone(pk)
	for i := range pk {
		if pk[i], err = t.KeyCell(i, pk[i]); err != nil {
			return nil, nil, err
		}
	}
	if pk, err = l.StoredKey(b.State, contract, t, pk); err != nil {
		return nil, nil, err
	}
	key, err := wire.AppendKey(nil, append([]any{contract, t.StoredAs()}, pk...)...)
	if err != nil {
		return nil, nil, fmt.Errorf("the key of a row of %s.%s: %w", contract, table, err)
	}
	return key, t, nil
}
