// Package commitment keeps a salted commitment in the state for each row that read rules can hide. Package rowproof defines these
// entries, and proves rows with them.
//
// Invariant: after each transaction, a table that has a secret has exactly one commitment for each row, made from the row's present
// columns. The entries are in the transaction's change list, so a state can be rebuilt after its rows were erased.
package commitment

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// State is the state of the running transaction.
type State struct {
	Get func(key []byte) (value []byte, ok bool, err error)
	Put func(key, value []byte) error // a nil value deletes
}

// Scan visits the rows under a prefix as they were before the running transaction.
type Scan func(prefix []byte, fn func(key, value []byte) error) error

// needsSalt reports whether a table can have cells that read rules hide. In a contract with rules, those of dropped columns and of the
// engine's tables are hidden, too. t may be nil.
func needsSalt(c *ir.Contract, t *ir.Table) bool {
	return t != nil && len(c.ReadRules) > 0 && (len(c.ReadRulesOn(t)) > 0 || len(t.DroppedSlots()) > 0 || ir.IsSystem(t.Name))
}

// Deploy adapts secrets and commitments to a new version of a contract. old is nil at the first deploy. The rows that the deploy
// writes are left to a Writer.
func (s State) Deploy(old, c *ir.Contract, blind []byte, scan Scan) error {
	old = cmp.Or(old, &ir.Contract{})
	for _, t := range old.Tables {
		if needsSalt(old, t) && !needsSalt(c, c.TableStoredAs(t.StoredAs())) {
			if err := s.unsalt(statetable.TablePrefix(c.Name, t.StoredAs()), scan); err != nil {
				return err
			}
		}
	}
	for _, t := range c.Tables {
		was := old.TableStoredAs(t.StoredAs())
		if needsSalt(c, t) && !(needsSalt(old, was) && decodeAlike(was, t)) {
			if err := s.salt(statetable.TablePrefix(c.Name, t.StoredAs()), t, blind, scan); err != nil {
				return err
			}
		}
	}
	return nil
}

// decodeAlike reports whether two versions of a table read the same cells from a stored row.
func decodeAlike(a, b *ir.Table) bool {
	defaults := func(t *ir.Table) ([]byte, error) {
		return wire.AppendRow(nil, slicesx.Map(t.Values, func(i int) any { return t.Columns[i].StoredDefault() }))
	}
	x, err1 := defaults(a)
	y, err2 := defaults(b)
	return err1 == nil && err2 == nil && bytes.Equal(x, y) && slices.Equal(a.DroppedSlots(), b.DroppedSlots())
}

func (s State) salt(prefix []byte, t *ir.Table, blind []byte, scan Scan) error {
	secret, ok, err := s.Get(rowproof.SecretKey(prefix))
	if err == nil && !ok {
		if secret, err = rowproof.NewSecret(blind, prefix); err == nil {
			err = s.Put(rowproof.SecretKey(prefix), secret)
		}
	}
	if err != nil {
		return err
	}
	return scan(prefix, func(key, value []byte) error {
		cells, err := t.DecodeRow(value)
		if err != nil { // the row has the old layout, so the migration or the merge's patch replaces it
			return nil
		}
		return s.commit(secret, key, cells)
	})
}

func (s State) unsalt(prefix []byte, scan Scan) error {
	secret, _, err := s.Get(rowproof.SecretKey(prefix))
	if err != nil {
		return err
	}
	err = scan(prefix, func(key, _ []byte) error { return s.Put(rowproof.Secret(secret).CommitmentKey(key), nil) })
	return cmp.Or(err, s.Put(rowproof.SecretKey(prefix), nil))
}

func (s State) commit(secret rowproof.Secret, rowKey []byte, cells []any) error {
	key, value, err := secret.Commit(rowKey, cells)
	if err != nil {
		return err
	}
	return s.Put(key, value)
}

// A Writer updates the commitments of the rows that one transaction has written.
type Writer struct {
	State
	Contracts []*ir.Contract // at least those with read rules that it has written; of two versions, the first is used

	// of the table of the last row
	prefix []byte
	table  *ir.Table
	secret rowproof.Secret // nil if it is not salted
}

// Write takes any entry of the state. value is nil if it was deleted.
func (w *Writer) Write(key, value []byte) error {
	if w.prefix == nil || !bytes.HasPrefix(key, w.prefix) {
		if err := w.enter(key); err != nil {
			return err
		}
	}
	if w.secret == nil {
		return nil
	} else if value == nil {
		return w.Put(w.secret.CommitmentKey(key), nil)
	}
	cells, err := w.table.DecodeRow(value)
	if err != nil {
		return err
	}
	return w.commit(w.secret, key, cells)
}

// enter looks up the table of a key.
func (w *Writer) enter(key []byte) error {
	contract, table, _, err := statetable.RowKey(key)
	w.prefix, w.secret = statetable.TablePrefix(contract, table), nil
	i := slices.IndexFunc(w.Contracts, func(c *ir.Contract) bool { return c.Name == contract })
	if err != nil || i < 0 {
		return err
	}
	c := w.Contracts[i]
	if w.table = c.TableStoredAs(table); needsSalt(c, w.table) {
		w.secret, _, err = w.Get(rowproof.SecretKey(w.prefix)) // a state of format 1 has none
	}
	return err
}
