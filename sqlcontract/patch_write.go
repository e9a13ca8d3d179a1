package sqlcontract

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// write writes the rows to SQLite. Their order does not matter for UNIQUE. It skips and notes a row that violates a CHECK, UNIQUE or
// NOT NULL, or for which a CHECK fails to evaluate (malformed JSON).
func (p *patch) write(db *database, rows []RowChange) error {
	into := db.capture
	db.capture = nil
	defer func() { db.capture = into }()

	slices.SortFunc(rows, inKeyOrder)
	for _, l := range db.tables {
		for _, r := range rowsOf(l, rows) {
			if l.AppendOnly && r.Old != nil {
				p.violated(codeAppendOnly, l.Name, l, r.Key)
			}
		}
	}

	return db.withoutForeignKeys(func() error {
		if db.writer != nil {
			return p.writePlain(db, rows)
		}
		return db.withoutTriggers(func() error {
			written, err := updateInPlace(db, rows)
			if written || err != nil {
				return err
			}
			return p.replace(db, rows)
		})
	})
}

func (p *patch) writePlain(db *database, rows []RowChange) error {
	err := db.applyPlain(func(l *statetable.Layout, fn func(key, old, new []byte) error) error {
		for _, r := range rowsOf(l, rows) {
			if err := p.note(fn(r.Key, r.Old, r.New), l, r.Key); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return p.fill(db, rows)
}

// updateInPlace writes only the cells that differ, which leaves most indexes alone. If SQLite refuses a row, it undoes all of them and
// reports false, because only replace finds the violations that a receipt or a merge has to name.
func updateInPlace(db *database, rows []RowChange) (written bool, err error) {
	if err := db.conn.Exec("SAVEPOINT in_place"); err != nil {
		return false, err
	}
	refusal := db.writeRows(func(l *statetable.Layout, fn func(key, old, new []byte) error) error {
		for _, r := range rowsOf(l, rows) {
			if err := fn(r.Key, r.Old, r.New); err != nil {
				return err
			}
		}
		return nil
	})

	switch {
	case refusal == nil:
		return true, db.conn.Exec("RELEASE in_place")
	case fault.IsLocalFailure(refusal):
		return false, refusal
	}
	return false, db.conn.Exec("ROLLBACK TO in_place; RELEASE in_place")
}

// replace deletes all old rows, and then inserts the new ones table by table, in key order. That order decides which of two rows violates a
// UNIQUE constraint, and which violation is the first, so it is part of the engine.
func (p *patch) replace(db *database, rows []RowChange) error {
	remove := func(l *statetable.Layout, st *sqlite.Stmt, r RowChange) error {
		if r.Old == nil {
			return nil
		}
		return l.DeleteRow(st, r.Key)
	}
	insert := func(l *statetable.Layout, st *sqlite.Stmt, r RowChange) error {
		if r.New == nil {
			return nil
		}
		return l.InsertRow(st, r.Key, r.New)
	}

	if err := p.runForEach(db, rows, (*statetable.Layout).DeleteSQL, remove); err != nil {
		return err
	}
	return p.runForEach(db, rows, (*statetable.Layout).InsertSQL, insert)
}

// runForEach calls run for each row with a statement for its table, and notes the violations.
func (p *patch) runForEach(db *database, rows []RowChange, sqlOf func(*statetable.Layout) string, run func(*statetable.Layout, *sqlite.Stmt, RowChange) error) error {
	for _, l := range db.tables {
		sql := sqlOf(l)
		for _, r := range rowsOf(l, rows) {
			st, err := db.own(sql)
			if err == nil {
				err = run(l, st, r)
			}
			if err := p.note(err, l, r.Key); err != nil {
				return fmt.Errorf("table %s: %w", l.Name, err)
			}
			if err := db.countRows(1); err != nil {
				return err
			}
		}
	}
	return nil
}

// note makes a violation of the error with which SQLite has refused a row. It returns any other error.
func (p *patch) note(err error, l *statetable.Layout, key []byte) error {
	if err == nil {
		return nil
	} else if fault.Is(err, fault.UnstorableValue) {
		err = fail(fault.UnstorableValue, fault.Of(err).What)
	}
	if f, ok := errors.AsType[*failure](txfail.Of(err)); ok && f.Code != fault.OutOfGas {
		p.violated(f.Code, f.Text, l, key)
		return nil
	}
	return err
}
