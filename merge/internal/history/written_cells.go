package history

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell must know which cells a transaction has written: to tell whether a choice has discarded its work, and to mark the cells
// of a call that has run on both sides. This file derives these cells from the change list of the transaction's block.

// Wrote adds the cells that an execution has changed to a set. table gives the layout of a row's table, or nil if its cells do not matter.
func (p *Past) Wrote(lists *ChangeLists, into model.Cells, e Execution, table func(key []byte) (*tablerow.Layout, error)) error {
	if e.Block.IsZero() {
		return nil
	}
	changes, err := lists.Of(e.Block, e.Position)
	if err != nil {
		return err
	}
	b, err := p.History.Read(e.Block)
	if err != nil {
		return err
	}
	state := prolly.Load(prolly.Shared(p.Engine), b.State)
	for _, c := range changes {
		l, err := table(c.Key)
		if err != nil {
			return err
		}
		if l == nil {
			continue
		}
		if erased, err := p.erasedChange(c, l); err != nil {
			return err
		} else if erased { // any cell may have changed
			into.Add(c.Key, nil, make([]any, len(l.Values)))
			continue
		}
		old, err1 := l.RowIn(state, c.Old)
		new, err2 := l.RowIn(state, c.New)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		into.Add(c.Key, old, new)
	}
	return nil
}

// erasedChange tells whether the directory erases a value of a change. Engine 1 cannot go on without it, so there the answer is no.
func (p *Past) erasedChange(c sqlcontract.RowChange, l *tablerow.Layout) (bool, error) {
	for _, value := range [][]byte{c.Old, c.New} {
		if _, missing := wire.ErasedHash(value); missing && p.Erased == nil { // the result is only for a report
			return true, nil
		}
		if len(value) == 0 || l.TableIn == nil {
			continue
		}
		if erased, err := p.IsErased(sqlcontract.ValueID(c.Key, value)); erased || err != nil {
			return erased, err
		}
	}
	return false, nil
}

// tables returns a function that gives the layout of a row's table after a block. That is nil for system contracts and fees, which are not
// merged by cell.
func (p *Past) tables(b branch.Block) func(key []byte) (*tablerow.Layout, error) {
	return func(key []byte) (*tablerow.Layout, error) {
		contract, table, _, err := sqlcontract.RowKey(key)
		if err != nil || sqlcontract.IsSystem(contract) || sqlcontract.IsFeeTable(table) {
			return nil, err
		}
		t, err := p.TableIn(b.State, contract, table)
		if t == nil {
			return nil, err
		}
		l := &tablerow.Layout{Contract: contract, Table: t}
		if b.Engine >= 2 {
			l.TableIn = p.TableIn
		}
		return l, nil
	}
}
