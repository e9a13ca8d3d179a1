package history

import (
	"bytes"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Dropping a column does not rewrite the stored rows, so an old row keeps the dropped value until it is written again. A row that is
// deleted, and brought back by a revert after the drop, therefore has other bytes but the same cells. This file compares such rows.

// HasValuesOf tells whether a written row equals an older one, in the columns that its table has in a block.
func (p *Past) HasValuesOf(block objectstore.Hash, key, written, older []byte) (bool, error) {
	if bytes.Equal(written, older) {
		return true, nil
	}
	older, err := p.RewrittenAt(block, key, older)
	return bytes.Equal(written, older), err
}

// RewrittenAt returns a stored row as it would be written in a block, that is, without the values of the columns that are dropped there.
func (p *Past) RewrittenAt(block objectstore.Hash, key, value []byte) ([]byte, error) {
	b, err := p.History.Read(block)
	if err != nil {
		return nil, err
	}
	contract, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, err
	}
	t, err := p.TableIn(b.State, contract, name)
	if t == nil || len(t.DroppedSlots()) == 0 {
		return value, err
	}
	return tablerow.Rewritten(t, value)
}
