package tablerow

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Placement says where the choice model.Both has put a new row of the source, in a contract.
type Placement struct {
	Key   []byte // the state key on the target
	Joins bool   // the target had a row there, and the two have become one; otherwise the row has got a new number
}

// Placements has the placed rows by their state keys on the source.
type Placements map[string]Placement

// KeyOf returns the state key that a row of the source has on the target, or nil if no placement concerns it. A row also moves with a
// placed parent whose key is a part of its own.
func (p Placements) KeyOf(s *sqlcontract.Session, key []byte) ([]byte, error) {
	if len(p) == 0 {
		return nil, nil
	}
	return p.keyOf(s, key, nil)
}

// keyOf is KeyOf. children has the keys that have led to this one, so that a cycle of references ends.
func (p Placements) keyOf(s *sqlcontract.Session, key []byte, children [][]byte) ([]byte, error) {
	if placement, isPlaced := p[string(key)]; isPlaced {
		return placement.Key, nil
	}
	if slices.ContainsFunc(children, func(child []byte) bool { return bytes.Equal(child, key) }) {
		return nil, nil
	}
	contract, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, err
	}
	table, err := TablesOf(s)(contract, name)
	if table == nil {
		return nil, err
	}

	row := Row{Key: key, Contract: contract, Table: table, Merged: make([]any, len(table.Values))}
	references, err := ReferencesOf(s, row)
	if err != nil {
		return nil, err
	}
	var placed []byte
	for _, reference := range references {
		parent, err := p.keyOf(s, reference.Parent, append(children, key))
		if err != nil {
			return nil, err
		}
		if parent == nil {
			continue
		}
		if err := row.ReferTo(reference.Columns, parent); err != nil {
			return nil, err
		}
		placed = row.Key
	}
	return placed, nil
}

// Concern tells whether a change of the source is that of a placed row, or of a row that refers to one before or afterwards. table is the
// version in which the source has written it.
func (p Placements) Concern(s *sqlcontract.Session, table *sqlcontract.Table, change sqlcontract.RowChange) (bool, error) {
	contract, _, _, err := sqlcontract.RowKey(change.Key)
	if err != nil {
		return false, err
	}
	keys := [][]byte{change.Key}
	for _, value := range [][]byte{change.Old, change.New} {
		cells, err := Decode(table, value)
		if IgnoreUnreadable(err) != nil {
			return false, err
		}
		if cells == nil {
			continue
		}
		parents, err := ParentKeysOf(s, Row{Key: change.Key, Contract: contract, Table: table, Merged: cells})
		if err != nil {
			return false, err
		}
		keys = append(keys, parents...)
	}

	for _, key := range keys {
		if placed, err := p.KeyOf(s, key); err != nil || placed != nil {
			return placed != nil, err
		}
	}
	return false, nil
}

// HasOwnNumber tells whether the key of a table is an integer that refers to no other row, so that a new row can get another one.
func HasOwnNumber(t *sqlcontract.Table) bool {
	return HasIntegerKey(t) && !IsReference(t, t.KeyNames()[0])
}
