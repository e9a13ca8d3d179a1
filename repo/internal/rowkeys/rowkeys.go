// Package rowkeys tells which locks a write needs, so that it cannot collide with a transaction that is still open.
//
// A written row is locked by its key in the state. That is not enough where constraints tie rows together, so values are locked too:
//
//   - A row that gains or loses a value of a unique key, or of its primary key, locks that value.
//   - A row that begins to refer to another one shares the lock of the value to which it refers.
//
// Locks only avoid conflicts, because the block checks all constraints again. So two different values may have one lock.
package rowkeys

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Cache keeps the keys of contracts. The zero value is ready, and is safe for concurrent use.
type Cache struct {
	tables opaque.Memo[version, map[string]*table]
}

type version struct {
	name string
	code objectstore.Hash
}

// Keys has the keys of the tables of a contract on a branch.
type Keys struct {
	lock   txlock.Key
	tables map[string]*table // by their names in the state
}

// Of returns the keys of a contract, whose own lock is given.
func (c *Cache) Of(lock txlock.Key, contract *sqlcontract.Contract) Keys {
	v := version{contract.Name, contract.Code}
	tables, isKnown := opaque.MemoOf(&c.tables).Get(v)
	if !isKnown {
		tables = tablesOf(contract)
		opaque.MemoOf(&c.tables).Put(v, tables)
	}
	return Keys{lock, tables}
}

// valuePrefix begins the name of a value's lock. No key of a row begins with it.
const valuePrefix = "\xff"

func (k Keys) claim(name string, shared bool) txlock.Claim {
	return txlock.Claim{Item: txlock.Item{Key: k.lock, Name: name}, Shared: shared}
}

// ClaimsOfChanges returns the locks for written rows, which may have kept their values. It passes over the rows of other contracts.
func (k Keys) ClaimsOfChanges(rows []sqlcontract.RowChange) (claims []txlock.Claim, err error) {
	for _, c := range rows {
		if c.Derived() {
			continue
		}
		if claims, err = k.appendClaims(claims, c); err != nil {
			return nil, err
		}
	}
	return claims, nil
}

func (k Keys) appendClaims(claims []txlock.Claim, c sqlcontract.RowChange) ([]txlock.Claim, error) {
	contract, name, primary, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return nil, err
	}
	t := k.tables[name]
	if contract != k.lock.Contract || t == nil {
		return claims, nil
	}
	claims = append(claims, k.claim(string(c.Key), false))
	if isUpdate := c.Old != nil && c.New != nil; isUpdate && len(t.keys) == 1 {
		return claims, nil
	}

	before, err := t.cells(primary, c.Old)
	if err != nil {
		return nil, err
	}
	after, err := t.cells(primary, c.New)
	if err != nil {
		return nil, err
	}
	for _, key := range t.keys {
		if !key.differs(before, after) {
			continue
		}
		if value, isSet := key.valueIn(before); isSet && !key.refers {
			claims = append(claims, k.claim(value, false))
		}
		if value, isSet := key.valueIn(after); isSet {
			claims = append(claims, k.claim(value, key.refers))
		}
	}
	return claims, nil
}

// cells returns a row by the positions of its columns, or nil if it has no value. Generated columns are NULL, and so are erased ones.
func (t *table) cells(primary []any, value []byte) ([]any, error) {
	if value == nil {
		return nil, nil
	}
	row := make([]any, len(t.Columns))
	for i, column := range t.Key {
		row[column] = primary[i]
	}
	if _, isErased := wire.ErasedHash(value); isErased {
		return row, nil
	}

	values, err := t.DecodeRow(value)
	if err != nil {
		return nil, err
	}
	for i, column := range t.Values {
		row[column] = values[i]
	}
	return row, nil
}

// differs reports whether a change of a row can change its value of the key.
func (k key) differs(before, after []any) bool {
	if before == nil || after == nil {
		return true
	}
	changes := func(column int) bool { return !isSameCell(before[column], after[column]) }
	return slices.ContainsFunc(k.inputs, changes)
}

func isSameCell(a, b any) bool {
	return (a == nil) == (b == nil) && sqlvalue.CellText(a) == sqlvalue.CellText(b)
}

// valueIn returns the name of the lock for a row's value of the key. A value with a NULL collides with no other one.
func (k key) valueIn(row []any) (name string, isSet bool) {
	if row == nil {
		return "", false
	}
	name = valuePrefix + k.name
	for _, column := range k.columns {
		if row[column] == nil {
			return "", false
		}
		name += "\x00" + canonical(row[column])
	}
	return name, true
}

// canonical returns one text for cells that a collation or a type takes as equal.
func canonical(cell any) string {
	text := sqlvalue.CellText(cell)
	if _, isDecimal := cell.(decimal.Decimal); isDecimal && strings.Contains(text, ".") {
		return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	return strings.ToLower(strings.TrimRight(text, " "))
}

// ClaimsOfRow returns the locks with which FOR UPDATE or a similar clause locks the row with a primary key.
func (k Keys) ClaimsOfRow(of *sqlcontract.Table, primary []any, strength sqltype.LockStrength) ([]txlock.Claim, error) {
	t := k.tables[of.StoredAs()]
	stateKey, err := wire.AppendKey(nil, append([]any{k.lock.Contract, t.StoredAs()}, primary...)...)
	if err != nil {
		return nil, fmt.Errorf("locking a row of %s: %w", t.Name, err)
	}
	row := make([]any, len(t.Columns))
	for i, column := range t.Key {
		row[column] = primary[i]
	}
	value, _ := t.keys[0].valueIn(row)

	switch strength {
	case sqltype.ForKeyShare:
		return []txlock.Claim{k.claim(value, true)}, nil
	case sqltype.ForShare:
		return []txlock.Claim{k.claim(string(stateKey), true)}, nil
	case sqltype.ForNoKeyUpdate:
		return []txlock.Claim{k.claim(string(stateKey), false)}, nil
	}
	return []txlock.Claim{k.claim(string(stateKey), false), k.claim(value, false)}, nil
}

// RowsOf returns the state keys of the rows among some claims.
func RowsOf(claims []txlock.Claim) (keys []string) {
	for _, c := range claims {
		if !strings.HasPrefix(c.Name, valuePrefix) {
			keys = append(keys, c.Name)
		}
	}
	return keys
}

// CollidesWithChanges reports whether the changes between two states would have had to wait for one of the values among some claims.
// Both states must have the version of the contract that the keys describe.
func (k Keys) CollidesWithChanges(claims []txlock.Claim, from, to *prolly.Map) (collides bool, err error) {
	isShared := map[string]bool{}
	for _, c := range claims {
		if shared, isKnown := isShared[c.Name]; strings.HasPrefix(c.Name, valuePrefix) {
			isShared[c.Name] = c.Shared && (shared || !isKnown)
		}
	}
	if len(isShared) == 0 {
		return false, nil
	}

	prefix, err := wire.AppendKey(nil, k.lock.Contract)
	if err != nil {
		return false, err
	}
	var theirs []txlock.Claim
	err = prolly.Diff(from, to, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) (err error) {
		theirs, err = k.appendClaims(theirs[:0], sqlcontract.RowChange{Key: bytes.Clone(key), Old: old, New: new})
		for _, c := range theirs {
			shared, isClaimed := isShared[c.Name]
			collides = collides || isClaimed && !(shared && c.Shared)
		}
		return err
	})
	return collides, err
}
