package history

import (
	"bytes"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RewrittenAt is rewritten for the table that a row has in a block.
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

// HasValuesOf tells whether a written row equals an older one, in the columns that its table has in a block.
func (p *Past) HasValuesOf(block objectstore.Hash, key, written, older []byte) (bool, error) {
	if bytes.Equal(written, older) {
		return true, nil
	}
	older, err := p.RewrittenAt(block, key, older)
	return bytes.Equal(written, older), err
}
