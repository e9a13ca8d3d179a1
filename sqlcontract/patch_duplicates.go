package sqlcontract

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Only SQLite knows which two rows collide in a unique index, because the index may have a collation, an expression or a WHERE.

// findDuplicates sets Violation.Other in the violations of a contract's UNIQUE constraints. rows are its changes, which write has tried.
func (p *patch) findDuplicates(db *database, rows []RowChange) error {
	into := db.capture
	db.capture = nil
	defer func() { db.capture = into }()

	for i := range p.found {
		v := &p.found[i]
		if v.Code != fault.UniqueViolation || v.Contract != db.contract.Name {
			continue
		}
		value, err := p.refusedValue(rows, v.Key)
		if err != nil {
			return err
		}

		v.Other, err = db.duplicateOf(v.Table, v.Key, value)
		isBeyondLimits := err != nil && sqlite.ErrorCode(err).Judges() // as for a very wide table; the violation stands without Other
		if err != nil && !isBeyondLimits {
			return err
		}
	}
	return nil
}

// refusedValue returns the value of a row that write has refused. It is unchanged if the table was created again.
func (p *patch) refusedValue(rows []RowChange, key []byte) ([]byte, error) {
	if i, isChanged := slices.BinarySearchFunc(rows, key, compareKey); isChanged {
		return rows[i].New, nil
	}
	value, _, err := p.s.get(key)
	return value, err
}

// duplicateOf returns the state key of the row because of which a table refuses another one.
func (db *database) duplicateOf(table string, key, value []byte) (other []byte, err error) {
	if db.writer != nil {
		return db.writer.DuplicateOf(db.contract.Plain().Table(table), key, value)
	}

	l := db.layouts[table]
	err = db.conn.WithoutActions(func() error {
		st, err := db.own(l.DuplicateSQL())
		if err != nil {
			return err
		}
		other, err = l.DuplicateOf(st, key, value)
		return err
	})
	return other, err
}
