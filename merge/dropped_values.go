package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A stored row keeps the value of a dropped column until its next change. So a row before a change and an equal one after it can differ
// in their bytes.

// withoutDroppedValues returns changes whose old rows are stored as a version of the contract would write them.
func withoutDroppedValues(c *sqlcontract.Contract, changes []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	for _, t := range c.Tables {
		if len(t.DroppedSlots()) == 0 {
			continue
		}
		prefix, err := tablePrefix(c.Name, t)
		if err != nil {
			return nil, err
		}

		changes = slices.Clone(changes)
		for i, change := range changes {
			if !bytes.HasPrefix(change.Key, prefix) {
				continue
			}
			if changes[i].Old, err = rewritten(t, change.Old); err != nil {
				return nil, err
			}
		}
	}
	return changes, nil
}

// rewritten returns a stored row as a table would write it. A row that the table cannot read stays as it is.
func rewritten(t *sqlcontract.Table, value []byte) ([]byte, error) {
	cells, err := decodeCells(t, value)
	if cells == nil {
		return value, ignoreUnreadable(err)
	}
	return t.AppendRow(nil, cells)
}

// rewrittenAt is rewritten for the table that a row has in a block.
func (p *Past) rewrittenAt(block objectstore.Hash, key, value []byte) ([]byte, error) {
	b, err := p.History.Read(block)
	if err != nil {
		return nil, err
	}
	contract, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, err
	}
	t, err := p.tableIn(b.State, contract, name)
	if t == nil || len(t.DroppedSlots()) == 0 {
		return value, err
	}
	return rewritten(t, value)
}

// hasValuesOf tells whether a written row equals an older one, in the columns that its table has in a block.
func (p *Past) hasValuesOf(block objectstore.Hash, key, written, older []byte) (bool, error) {
	if bytes.Equal(written, older) {
		return true, nil
	}
	older, err := p.rewrittenAt(block, key, older)
	return bytes.Equal(written, older), err
}
