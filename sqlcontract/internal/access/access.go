package access

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Access says what one restricted account sees while main has one state. A nil Access sees everything, and has all methods. It is
// safe for concurrent use.
//
// Methods that take a table take it in any version of its contract.
type Access struct {
	policy  *policy
	account objectstore.Account
	main    *prolly.Map // has the rows that the subqueries of rules read
	pool    *Pool
}

// Account returns the reader. It is empty for the anonymous reader.
func (a *Access) Account() objectstore.Account {
	if a == nil {
		return ""
	}
	return a.account
}

// caller returns the value of @caller. It is NULL for the anonymous reader, who thus does not own the rows with an empty account.
func (a *Access) caller() any {
	if a.Account() == "" {
		return nil
	}
	return string(a.account)
}

// Fingerprint changes when other rules apply to the reader. It covers neither the account nor the rows that subqueries read.
func (a *Access) Fingerprint() string {
	if a == nil {
		return ""
	}
	return a.policy.fingerprint
}

// Refuse returns the error (AG0574) for something that a restricted account cannot do, such as "clone". It is nil for a nil Access.
func (a *Access) Refuse(what string) error {
	if a == nil {
		return nil
	}
	return fault.New(fault.Restricted, "Query the tables and call actions through the server, or ask the contract's owner for a role that reads everything.",
		"read rules hide a part of this ledger from you, so you cannot %s", what)
}

// Restricts reports whether anything of a contract can be hidden. All rows of a contract that main lacks are hidden.
func (a *Access) Restricts(contract string) bool { return a != nil && !a.policy.open[contract] }

// Hides reports whether any row or cell of a table can be hidden.
func (a *Access) Hides(contract string, t *ir.Table) bool {
	if !a.Restricts(contract) {
		return false
	}
	f := a.filter(contract, t)
	return f.always == nil || slices.Contains(f.always, false)
}

// HidesRows reports whether rows of a table can be hidden.
func (a *Access) HidesRows(contract string, t *ir.Table) bool {
	return a.Restricts(contract) && a.filter(contract, t).always == nil
}

// HidesColumn reports whether column i of a table can be hidden in a visible row, or no row is visible.
func (a *Access) HidesColumn(contract string, t *ir.Table, i int) bool {
	return a.Restricts(contract) && a.filter(contract, t).hides(i)
}

// Row judges an entry of a state map. t is the table in the version that the state has, and value is nil if the row was erased. The
// result says for each column of t whether its cell is visible, or is nil if the row is hidden. Generated columns have no stored cell, and
// are false. Never show the value itself: it may have the cells of dropped columns.
func (a *Access) Row(contract string, t *ir.Table, key, value []byte) ([]bool, error) {
	visible := allColumns(t)
	if a.Restricts(contract) {
		f := a.filter(contract, t)
		if f.hidesAll() {
			return nil, nil
		}
		if !bytes.HasPrefix(key, f.Prefix) {
			return nil, fmt.Errorf("applying the read rules of %s.%s to a row of another table", contract, t.Name)
		}
		r, err := decodeRow(make([]any, len(t.Columns)), f.Layout, key, value)
		if err != nil {
			return nil, err
		}
		shared, err := f.visible(Query{Context: context.Background(), Access: a}, r)
		if shared == nil || err != nil {
			return nil, err
		}
		copy(visible, shared)
	}
	for i, c := range t.Columns {
		visible[i] = visible[i] && !c.Generated
	}
	return visible, nil
}
