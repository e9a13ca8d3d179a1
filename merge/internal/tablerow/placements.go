package tablerow

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Placement says where the choice model.Both has put a new row of the source, in a contract.
type Placement struct {
	Key   []byte // the state key on the target
	Joins bool   // the target had a row there, and the two have become one; otherwise the row has got a new number

	// Follows tells that somebody has accepted the columns that look like references to its table, but have no foreign key.
	Follows bool
}

// Placements has the placed rows.
type Placements struct {
	ByKey map[string]Placement // by their state keys on the source

	followed map[string]bool                                // the tables of those that have Follows, by contract and stored name
	suspects map[*sqlcontract.Contract][]plainrules.Suspect // cache
}

// NewPlacements returns an empty set.
func NewPlacements() Placements {
	return Placements{ByKey: map[string]Placement{}, followed: map[string]bool{}, suspects: map[*sqlcontract.Contract][]plainrules.Suspect{}}
}

// Add notes where the source's row under a state key is on the target.
func (p Placements) Add(key []byte, at Placement) error {
	p.ByKey[string(key)] = at
	if !at.Follows {
		return nil
	}
	contract, table, _, err := sqlcontract.RowKey(key)
	p.followed[contract+"."+table] = true
	return err
}

// ReferencesOf is the function of that name, but also has the references that somebody has accepted for a placed row.
func (p Placements) ReferencesOf(s *sqlcontract.Session, child Row) ([]parentReference, error) {
	keys := sqlcontract.ForeignKeys(child.Table)
	if len(keys)+len(p.followed) == 0 {
		return nil, nil
	}
	c, _, _, err := s.Contract(child.Contract)
	if err != nil {
		return nil, err
	}
	return referencesBy(slices.Concat(keys, p.acceptedKeys(c, child.Table)), c, child)
}

// acceptedKeys returns the accepted references of a table in the form of foreign keys.
func (p Placements) acceptedKeys(c *sqlcontract.Contract, child *sqlcontract.Table) (keys []sqlcontract.ForeignKey) {
	if len(p.followed) == 0 {
		return nil
	}
	if _, isKnown := p.suspects[c]; !isKnown {
		p.suspects[c] = plainrules.SuspectsIn(c)
	}
	for _, suspect := range p.suspects[c] {
		parent := c.Table(suspect.Parent.Table)
		if suspect.Column.Table == child.Name && p.followed[c.Name+"."+parent.StoredAs()] {
			keys = append(keys, sqlcontract.ForeignKey{Parent: parent.Name, From: []string{suspect.Column.Name}, To: []string{suspect.Parent.Name}})
		}
	}
	return keys
}

// KeyOf returns the state key that a row of the source has on the target, or nil if no placement concerns it. A row also moves with a
// placed parent whose key is a part of its own.
func (p Placements) KeyOf(s *sqlcontract.Session, key []byte) ([]byte, error) {
	if len(p.ByKey) == 0 {
		return nil, nil
	}
	return p.keyOf(s, key, nil)
}

// keyOf is KeyOf. children has the keys that have led to this one, so that a cycle of references ends.
func (p Placements) keyOf(s *sqlcontract.Session, key []byte, children [][]byte) ([]byte, error) {
	if placement, isPlaced := p.ByKey[string(key)]; isPlaced {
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
	references, err := p.ReferencesOf(s, row)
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
		references, err := p.ReferencesOf(s, Row{Key: change.Key, Contract: contract, Table: table, Merged: cells})
		if err != nil {
			return false, err
		}
		for _, reference := range references {
			keys = append(keys, reference.Parent)
		}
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
