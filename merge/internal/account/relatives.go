package account

import (
	"bytes"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// references returns the foreign keys that have a cell, or for wholeRow all of them.
func (r *row) references(cell int) (keys []sqlcontract.ForeignKey) {
	isCell := func(name string) bool { return cell == wholeRow || strings.EqualFold(name, r.column(cell)) }
	for _, k := range sqlcontract.ForeignKeys(r.table.Table) {
		if slices.ContainsFunc(k.From, isCell) {
			keys = append(keys, k)
		}
	}
	return keys
}

func (r *row) isReference(cell int) bool { return len(r.references(cell)) > 0 }

// hasChangedParent tells whether a cell may refer, on either side, to a row that is not the same in all states.
func (r *row) hasChangedParent(cell int) (bool, error) {
	for _, k := range r.references(cell) {
		parent := r.table.Program.Contract.Table(k.Parent)
		from := slices.Index(r.table.Names(r.table.Values), k.From[0])
		isKeyOfParent := parent != nil && len(k.To) == 1 && slices.Equal(k.To, parent.KeyNames())
		if from < 0 || !isKeyOfParent || r.isInFile() { // a file can store a reference with another type than the key
			return true, nil
		}

		for _, cells := range r.cells[:Result] {
			if cells == nil || cells[from] == nil {
				continue
			}
			key, err := r.stateKey(parent, cells[from])
			if err != nil {
				return false, err
			}
			if isChanged, err := r.isChanged(key); err != nil || isChanged {
				return isChanged, err
			}
		}
	}
	return false, nil
}

// isChanged tells whether a row is missing in the base, or different in another state.
func (c *checker) isChanged(key []byte) (bool, error) {
	base, err := c.Row(Base, key)
	if err != nil || len(base) == 0 {
		return true, err
	}
	for _, at := range []State{Target, Source, Result} {
		value, err := c.Row(at, key)
		if err != nil || !bytes.Equal(value, base) {
			return true, err
		}
	}
	return false, nil
}

// hasChosenRelative tells whether somebody has decided about another row, in a table that foreign keys connect with this row's.
func (r *row) hasChosenRelative() (bool, error) {
	keys, err := r.keptNear()
	return slices.ContainsFunc(keys, func(key []byte) bool { return !bytes.Equal(key, r.key) }), err
}

// keptNear returns those of decidedKeys that are in the relatedTables.
func (r *row) keptNear() ([][]byte, error) {
	if keys, isKnown := r.kept[r.table]; isKnown {
		return keys, nil
	}
	decided, err := r.decidedKeys()
	if err != nil {
		return nil, err
	}

	var keys [][]byte
	for t := range relatedTables(r.table.Program.Contract, r.table.Table) {
		prefix, err := r.stateKey(t)
		if err != nil {
			return nil, err
		}
		for _, key := range decided {
			if bytes.HasPrefix(key, prefix) {
				keys = append(keys, key)
			}
		}
	}
	r.kept[r.table] = keys
	return keys, nil
}

// decidedKeys returns the keys of the rows that somebody may have chosen to keep or to delete.
func (c *checker) decidedKeys() (keys [][]byte, err error) {
	for _, choice := range c.Choices {
		if choice.Column == "" {
			keys = append(keys, choice.Key)
		}
	}
	settled, err := c.Settled()
	if err != nil {
		return nil, err
	}
	for key := range settled {
		keys = append(keys, []byte(key))
	}
	for _, t := range c.Source {
		if t.Fate != Decided {
			continue
		}
		list, err := t.List()
		if err != nil {
			return nil, err
		}
		for _, change := range list {
			keys = append(keys, change.Key)
		}
	}
	return keys, nil
}

// relatedTables returns the tables that a chain of foreign keys connects with a table.
func relatedTables(c *sqlcontract.Contract, table *sqlcontract.Table) map[*sqlcontract.Table]bool {
	related := map[*sqlcontract.Table]bool{}
	isReached := func(t *sqlcontract.Table) bool { return t == table || related[t] }
	for known := -1; known < len(related); {
		known = len(related)
		for _, child := range c.Tables {
			for _, k := range sqlcontract.ForeignKeys(child) {
				if parent := c.Table(k.Parent); parent != nil && (isReached(child) || isReached(parent)) {
					related[child], related[parent] = true, true
				}
			}
		}
	}
	return related
}
