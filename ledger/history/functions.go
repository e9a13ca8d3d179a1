package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// cellOf returns the value of one column of the current row.
type cellOf = func(column int) (any, error)

// declared caches the results of columns by their text, because every query needs all of them.
var declared sync.Map

// columns declares columns or arguments. The text has names and types in turn. Do not modify the list.
func columns(namesAndTypes string) []sqlcontract.Param {
	if list, ok := declared.Load(namesAndTypes); ok {
		return list.([]sqlcontract.Param)
	}
	var list []sqlcontract.Param
	for _, c := range strings.Split(namesAndTypes, ", ") {
		name, kind, _ := strings.Cut(c, " ")
		list = append(list, sqlcontract.Param{Name: name, Type: kind, HasDefault: true})
	}
	declared.Store(namesAndTypes, list)
	return list
}

// Of returns the history that a query at a block can read: the states of other revisions, and the functions on history.
func Of(r *ledger.Ledger, head objectstore.Hash) sqlcontract.Past {
	return sqlcontract.Past{Functions: functions(r, head), State: r.StateOf}
}

func functions(r *ledger.Ledger, head objectstore.Hash) []sqlcontract.TableFunction {
	return append(directoryTables(r), []sqlcontract.TableFunction{
		{
			Name: "log", Params: columns("revision TEXT"), Lookups: []string{"block", "number"},
			Columns: columns("number INTEGER, block TEXT, time INTEGER, branch TEXT, producer TEXT, parents TEXT, transactions INTEGER, message TEXT"),
			Rows: func(ctx context.Context, args map[string]any, yield func(cellOf) bool) error {
				return logRows(ctx, r, head, args, yield)
			},
		},
		{
			Name: "txs", Params: columns("revision TEXT"), Lookups: []string{"tx", "block", "number"},
			Columns: columns("tx TEXT, block TEXT, number INTEGER, position INTEGER, time INTEGER, kind TEXT, contract TEXT, action TEXT, args TEXT, account TEXT, " +
				"status TEXT, code TEXT, text TEXT, gas INTEGER, changed INTEGER, message TEXT"),
			Rows: func(ctx context.Context, args map[string]any, yield func(cellOf) bool) error {
				return transactionRows(ctx, r, head, args, yield)
			},
		},
		{
			Name: "events", Params: columns("revision TEXT"), Lookups: []string{"tx", "block", "number"},
			Columns: columns("tx TEXT, block TEXT, number INTEGER, position INTEGER, seq INTEGER, time INTEGER, contract TEXT, event TEXT, fields TEXT"),
			Rows: func(ctx context.Context, args map[string]any, yield func(cellOf) bool) error {
				return eventRows(ctx, r, head, args, yield)
			},
		},
		{
			Name: "history", Params: rowParams, Hidden: authorColumns, Lookups: []string{"block", "number"},
			Columns: columns("number INTEGER, block TEXT, time INTEGER, tx TEXT, account TEXT, op TEXT, key TEXT, old TEXT, new TEXT"),
			Rows: func(ctx context.Context, args map[string]any, yield func(cellOf) bool) error {
				return historyRows(ctx, r, head, args, yield)
			},
		},
		{
			Name: "blame", Params: rowParams, Hidden: authorColumns,
			Columns: columns("key TEXT, number INTEGER, block TEXT, time INTEGER, tx TEXT, account TEXT"),
			Rows: func(ctx context.Context, args map[string]any, yield func(cellOf) bool) error {
				return blameRows(ctx, r, head, args, yield)
			},
		},
		{
			Name: "diff", Params: columns("relation TEXT, from_revision TEXT, to_revision TEXT"),
			Columns: columns("op TEXT, key TEXT, old TEXT, new TEXT"),
			Rows: func(ctx context.Context, args map[string]any, yield func(cellOf) bool) error {
				return diffRows(ctx, r, head, args, yield)
			},
		},
	}...)
}

// maxKeyArgs is the maximum number of key values for history() and blame(). To select by further
// key columns, use key ->> 'column'.
const maxKeyArgs = 16

// rowParams are the parameters of functions on rows: the name of the table, and values of the first
// key columns.
var rowParams = func() []sqlcontract.Param {
	list := []sqlcontract.Param{{Name: "relation", Type: "TEXT"}}
	for i := range maxKeyArgs {
		list = append(list, sqlcontract.Param{Name: fmt.Sprintf("key%d", i+1), HasDefault: true})
	}
	return list
}()

func logRows(ctx context.Context, r *ledger.Ledger, head objectstore.Hash, args map[string]any, yield func(cellOf) bool) error {
	p, err := pastOf(r, head, args["revision"])
	if err != nil {
		return err
	}
	names, err := r.Names()
	if err != nil {
		return err
	}
	return p.blocks(ctx, args, func(b branch.Block) (bool, error) {
		return yield(func(column int) (any, error) {
			switch column {
			case 0:
				return int64(b.Number), nil
			case 1:
				return b.ID.String(), nil
			case 2:
				return b.Time, nil
			case 3:
				if name := names.Branches[b.Branch]; name != "" {
					return name, nil
				}
				return b.Branch.Short(), nil
			case 4:
				return string(b.Producer), nil
			case 5:
				return hashesJSON(b.Parents), nil
			case 7:
				text, err := r.Message(b)
				return orNull(text), err
			}
			if p.filter == nil {
				return int64(b.Transactions.Count), nil
			}
			positions, err := p.filter.Positions(b)
			return int64(len(positions)), err
		}), nil
	})
}

func transactionRows(ctx context.Context, r *ledger.Ledger, head objectstore.Hash, args map[string]any, yield func(cellOf) bool) error {
	p, err := pastOf(r, head, args["revision"])
	if err != nil {
		return err
	}
	var failed error
	err = p.transactions(ctx, args, func(b *bodies, position int) bool {
		var shown bool
		if shown, failed = b.shows(position); !shown {
			return failed == nil
		}
		return yield(func(column int) (any, error) {
			switch {
			case column == 0:
				id, err := b.transactionID(position)
				return id.String(), err
			case column < 5:
				return [...]any{b.ID.String(), int64(b.Number), int64(position), b.Time}[column-1], nil
			case column < 10:
				return b.transactionCell(position, column-5)
			case column == 15:
				return b.transactionCell(position, 5)
			}
			return b.answerCell(position, column-10)
		})
	})
	return errors.Join(failed, err)
}

// transactionCell returns the column kind, contract, action, args, account or message.
func (b *bodies) transactionCell(position, column int) (any, error) {
	if column == 3 {
		args, err := b.arguments(position)
		if err != nil || args == nil {
			return nil, err
		}
		return argumentsJSON(args), nil
	}
	h, err := b.signed(position)
	if err != nil {
		return nil, err
	}
	switch column {
	case 0:
		return ledger.KindName(h.Kind), nil
	case 1:
		return h.Contract, nil
	case 2:
		return orNull(h.Action), nil
	case 5:
		return orNull(h.Message()), nil
	}
	return string(h.Account), nil
}

// answerCell returns the column status, code, text, gas or changed.
func (b *bodies) answerCell(position, column int) (any, error) {
	a, err := b.answer(position)
	if err != nil {
		return nil, err
	}
	switch column {
	case 0:
		return a.Status.String(), nil
	case 1:
		return orNull(a.Code), nil
	case 2:
		return orNull(a.Text), nil
	case 3:
		return int64(a.Gas), nil
	}
	return int64(a.Changed), nil
}

func orNull(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// lookupOfEvents removes the look-up of a transaction that no block of the line lists. A merge by cell may have brought its events.
func (p past) lookupOfEvents(args map[string]any) (map[string]any, error) {
	text, _ := args["tx"].(string)
	id, err := objectstore.ParseHash(text)
	if err != nil {
		return args, nil //nolint:nilerr // there is no look-up, or it finds nothing
	}
	block, _, err := p.r.PastOf(p.head.ID).Execution(id)
	if err != nil || block.IsZero() {
		return args, err
	}
	if on, err := p.r.History().OnLine(block, p.head.ID); on || err != nil {
		return args, err
	}
	args = maps.Clone(args)
	delete(args, "tx")
	return args, nil
}

// events returns the events of the transaction at a position, unless it is hidden.
func (b *bodies) events(position int) (events []ledger.EmittedEvent, err error) {
	if shown, err := b.shows(position); !shown {
		return nil, err
	}
	a, err := b.answer(position)
	if err != nil {
		return nil, err
	}
	for _, e := range a.Events {
		events = append(events, ledger.EmittedEvent{Event: e, Transaction: a.Transaction})
	}
	return events, nil
}

func eventRows(ctx context.Context, r *ledger.Ledger, head objectstore.Hash, args map[string]any, yield func(cellOf) bool) error {
	p, err := pastOf(r, head, args["revision"])
	if err != nil {
		return err
	}
	if args, err = p.lookupOfEvents(args); err != nil {
		return err
	}
	var failed error
	err = p.transactions(ctx, args, func(b *bodies, position int) bool {
		var events []ledger.EmittedEvent
		if events, failed = b.events(position); failed != nil {
			return false
		}
		if position == int(b.Transactions.Count)-1 { // the patch of a merge by cell stands for the calls that it brings
			brought, err := r.BroughtEvents(b.Block)
			if events, failed = append(events, brought...), err; err != nil {
				return false
			}
		}
		for seq, e := range slices.Backward(events) {
			if !yield(func(column int) (any, error) {
				switch column {
				case 0:
					return e.Transaction.String(), nil
				case 1:
					return b.ID.String(), nil
				case 6:
					return e.Contract, nil
				case 7:
					return e.Name, nil
				case 8:
					return cellsJSON(e.Fields, e.Values), nil
				}
				return [...]int64{int64(b.Number), int64(position), int64(seq), b.Time}[column-2], nil
			}) {
				return false
			}
		}
		return true
	})
	return errors.Join(failed, err)
}

func historyRows(ctx context.Context, r *ledger.Ledger, head objectstore.Hash, args map[string]any, yield func(cellOf) bool) error {
	p, rows, err := rowsOf(r, head, args)
	if err != nil {
		return err
	}
	return p.changes(ctx, args, rows, func(b *bodies, position int, c ledger.Change) bool {
		author := authorCells{rows: rows, block: b, position: position, change: c}
		return yield(func(column int) (any, error) {
			if column < 5 {
				return b.writerCell(position, column)
			}
			if column >= 9 {
				return author.cell(ctx, column-9)
			}
			if c.After == nil {
				var err error
				if c.Before, c.After, err = rows.tablesAt(b.Block, position); err != nil {
					return nil, err
				}
			}
			return rows.cell(column-5, c)
		})
	})
}

func blameRows(ctx context.Context, r *ledger.Ledger, head objectstore.Hash, args map[string]any, yield func(cellOf) bool) error {
	p, rows, err := rowsOf(r, head, args)
	if err != nil {
		return err
	}
	open := map[string]struct{}{} // rows whose last change has not been found yet
	err = prolly.Load(r.Nodes(), p.head.State).Scan(rows.prefix, wire.KeyPrefixEnd(rows.prefix), func(key, value []byte) error {
		value, err := p.filter.Value(rows.contract, rows.table, key, value)
		if value != nil {
			open[string(key)] = struct{}{}
		}
		return cmp.Or(err, ctx.Err())
	})
	if err != nil || len(open) == 0 {
		return err
	}
	var failed error
	err = p.changes(ctx, args, rows, func(b *bodies, position int, c ledger.Change) bool {
		key := c.NewKey
		if c.After != nil { // the key of an older layout may have another order
			if key, failed = ledger.Rekey(key, c.After, rows.table); failed != nil {
				return false
			}
		}
		if _, ok := open[string(key)]; !ok {
			return true
		}
		var reshaped bool
		if reshaped, failed = rows.onlyReshapes(c); reshaped || failed != nil {
			return failed == nil
		}
		delete(open, string(key))
		author := authorCells{rows: rows, block: b, position: position, change: c}
		return yield(func(column int) (any, error) {
			if column == 0 {
				return rows.keyJSON(rows.table, key)
			}
			if column >= 6 {
				return author.cell(ctx, column-6)
			}
			return b.writerCell(position, column-1)
		}) && len(open) > 0
	})
	return errors.Join(failed, err)
}

// writerCell returns the column number, block, time, tx or account of the last change of a row. The last two are NULL if the
// transaction is hidden.
func (b *bodies) writerCell(position, column int) (any, error) {
	switch column {
	case 0:
		return int64(b.Number), nil
	case 1:
		return b.ID.String(), nil
	case 2:
		return b.Time, nil
	}
	if shown, err := b.shows(position); !shown {
		return nil, err
	}
	if column == 3 {
		id, err := b.transactionID(position)
		return id.String(), err
	}
	h, err := b.signed(position)
	if err != nil {
		return nil, err
	}
	return string(h.Account), nil
}

// errEnough ends an iteration early without an error.
var errEnough = errors.New("enough")

func diffRows(ctx context.Context, r *ledger.Ledger, head objectstore.Hash, args map[string]any, yield func(cellOf) bool) error {
	from, ok := args["from_revision"].(string)
	if !ok {
		return fault.New(fault.InvalidQuery, "diff('shop.item', 'main~5', 'main')", "diff() needs a table and a revision")
	}
	old, err := r.StateOf(from)
	if err != nil {
		return err
	}
	if to, ok := args["to_revision"]; ok {
		text, _ := to.(string)
		if head, err = r.Resolve(text); err != nil {
			return err
		}
	}
	b, err := r.History().Read(head)
	if err != nil {
		return err
	}
	// One side may not have the table or its contract, or the key may fit only one side.
	var before *tableRows
	var e error
	rows, err := newTableRows(r, b.State, args)
	if err == nil {
		before, e = newTableRowsLike(r, old, args, rows.table)
	} else if before, e = newTableRows(r, old, args); e == nil && fault.Of(err) != nil {
		rows, err = newTableRowsLike(r, b.State, args, before.table)
	}
	switch {
	case err != nil && (e != nil || fault.Of(err) == nil):
		return err
	case e != nil && fault.Of(e) == nil:
		return e
	case err != nil:
		rows = before
	case e != nil:
		before = rows
	}
	err = r.DiffTable(old, b.State, before.table, rows.table, rows.whole, func(c ledger.Change) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if !yield(func(column int) (any, error) { return rows.cell(column, c) }) {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}
