package ledger

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// StoredKey returns the first values of a primary key in the form in which a state has them: 1.50 for 1.5 in a DECIMAL without a
// scale. If no row has equal values, it returns key. It reads the table only if Table.KeyHasForms.
func (r *Ledger) StoredKey(state objectstore.Hash, contract string, t *sqlcontract.Table, key []any) ([]any, error) {
	if len(key) == 0 || !t.KeyHasForms() {
		return key, nil
	}
	table, err := wire.AppendKey(nil, contract, t.StoredAs())
	if err != nil {
		return nil, err
	}
	filter, err := r.Filter()
	if err != nil {
		return nil, err
	}
	rows := prolly.Load(r.Nodes(), state).Cursor()
	ok, err := rows.Seek(table, wire.KeyPrefixEnd(table))
	for ; ok; ok, err = rows.Next() {
		stored, err := wire.DecodeKey(rows.Key()[len(table):])
		if err != nil {
			return nil, err
		}
		equal := 0
		for equal < len(key) && sqlvalue.Of(t.Columns[t.Key[equal]].Type).Kind.Compare(stored[equal], key[equal]) == 0 {
			equal++
		}
		if equal < len(key) {
			continue
		}
		if !filter.Restricts(contract) {
			return stored[:equal], nil
		}
		value, err := rows.Value()
		if err == nil {
			value, err = filter.Value(contract, t, rows.Key(), value)
		}
		if err != nil && !errors.Is(err, prolly.ErrErased) {
			return nil, err
		}
		if value != nil {
			return stored[:equal], nil
		}
	}
	return key, err
}
