package ledger

import (
	"cmp"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ErasedIDs returns the ids that the directories of this ledger and of its origins have erased.
func (r *Ledger) ErasedIDs() (ids []objectstore.Hash, err error) {
	for _, p := range r.Parts() {
		state, err := p.Directory.Head()
		if err != nil {
			return nil, err
		}
		list, err := state.ErasedIDs()
		if err != nil {
			return nil, err
		}
		ids = append(ids, list...)
	}
	return ids, nil
}

// HeldRow is the value of a row that is erased or will be erased, while the head of a branch still
// has it.
type HeldRow struct {
	_     struct{} `cbor:",toarray"`
	Key   []byte   // key in the state
	Value objectstore.Hash

	table string // the name of its table, if Held has found it
}

// Text returns the name of the row: CONTRACT.TABLE KEY…
func (h HeldRow) Text() string {
	contract, table, key, err := sqlcontract.RowKey(h.Key)
	if err != nil {
		return "a row"
	}
	text := contract + "." + cmp.Or(h.table, table)
	for _, v := range key {
		text += " " + cellText(v)
	}
	return text
}

// headStates returns the different states that the heads of the branches have.
func (r *Ledger) headStates() (states []*prolly.Map, err error) {
	if err := r.CheckUnrestricted("look for erased rows"); err != nil {
		return nil, err
	}
	records, err := branch.Branches(r.db)
	if err != nil {
		return nil, err
	}
	known := map[objectstore.Hash]bool{}
	for _, rec := range records {
		root, err := r.HeadState(rec.ID)
		if err != nil {
			return nil, err
		}
		if !known[root] {
			known[root] = true
			states = append(states, prolly.Load(r.nodes, root))
		}
	}
	return states, nil
}

// WithHeldValues returns a leaf of a change list with those erased values filled in that the head of a branch still has. States share
// their nodes, so a state that is computed without such a value would take it from that branch.
func (r *Ledger) WithHeldValues(l objectstore.Leaf) (objectstore.Leaf, error) {
	states, failed := r.headStates()
	l, err := sqlcontract.ReplaceValues(l, func(key, value []byte) []byte {
		hash, erased := wire.ErasedHash(value)
		for i := 0; erased && i < len(states) && failed == nil; i++ {
			held, ok, err := states[i].Get(key)
			if ok && err == nil && sqlcontract.HashOfValue(held) == hash {
				return held
			}
			if !errors.Is(err, wire.ErrErased) && !fault.Is(err, branch.ShallowCode) {
				failed = err
			}
		}
		return value
	})
	return l, errors.Join(failed, err)
}

// Held returns the rows that have one of these values at the head of a branch.
func (r *Ledger) Held(rows []HeldRow) (held []HeldRow, err error) {
	if len(rows) == 0 {
		return nil, nil
	}
	states, err := r.headStates()
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		for _, state := range states {
			hash, ok, err := state.Hash(row.Key)
			if fault.Is(err, branch.ShallowCode) { // the row is not here
				continue
			}
			if err != nil {
				return nil, err
			}
			if ok && hash == row.Value {
				if contract, stored, _, err := sqlcontract.RowKey(row.Key); err == nil {
					c, err := r.engine.ContractIn(state.Get, contract)
					if err != nil {
						return nil, err
					}
					if t := c.TableStoredAs(stored); t != nil {
						row.table = t.Name
					}
				}
				held = append(held, row)
				break
			}
		}
	}
	return held, nil
}

// RowName is HeldRow.Text with the name that the row's table has in a block, if that can be read.
func (r *Ledger) RowName(block objectstore.Hash, row HeldRow) string {
	contract, table, _, err1 := sqlcontract.RowKey(row.Key)
	if b, err2 := r.history.Read(block); err1 == nil && err2 == nil && r.checkSees(block) == nil {
		row.table, _ = r.TableName(b, contract, table) // otherwise Text uses the name under which the table is stored
	}
	return row.Text()
}
