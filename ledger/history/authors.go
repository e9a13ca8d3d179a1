package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Two kinds of transaction are signed by the account that merges, but carry values that others wrote: the patch of a merge by
// cell, and a transaction that restates another one. This file follows such a value to the transaction that wrote it first.
// origins.go finds the changes among which it looks.

// Author is a transaction that wrote some cells of a change.
type Author struct {
	Columns []string // of these cells; the key columns for a deleted row, and for a row without other columns
	Block   objectstore.Hash
	Time    time.Time // of Block
	Call    ledger.CallSummary
}

// Authors returns who wrote the values of a change that a merge brought under its own signature, the latest first. The entry's own
// call is among them if the merge chose or computed a value. Authors returns nil if that call wrote all values, if this replica
// lacks the history that could tell otherwise, or if read rules restrict the reader.
//
// It may read the change lists of the merged branch. Do not call it concurrently for the entries of one log.
func (e RowEntry) Authors(ctx context.Context) ([]Author, error) {
	if e.write == nil {
		return nil, nil
	}
	credits, err := e.write.credits(ctx)
	if err != nil {
		return nil, err
	}
	var authors []Author
	for _, c := range credits {
		call, err := c.writer.summary()
		if err != nil {
			return nil, err
		}
		block := c.writer.block
		authors = append(authors, Author{Columns: c.columns, Block: block.ID, Time: time.UnixMilli(block.Time).UTC(), Call: call})
	}
	return authors, nil
}

// A writer is a transaction in a block. Its fields after rows are read when they are first needed.
type writer struct {
	block    *bodies
	position int
	rows     *tableRows // the selected rows, with the layouts of the block's first-parent history

	call     *ledger.CallSummary
	origins  *origins // nil if the transaction carries no values of others
	searched bool     // origins is set
}

// writer returns the transaction at a position. All changes of a transaction share it.
func (b *bodies) writer(position int, rows *tableRows) *writer {
	if b.lastWriter == nil || b.lastWriter.position != position {
		b.lastWriter = &writer{block: b, position: position, rows: rows}
	}
	return b.lastWriter
}

func (w *writer) summary() (ledger.CallSummary, error) {
	if w.call == nil {
		call, err := w.block.summary(w.position, w.rows.states)
		if err != nil {
			return call, err
		}
		w.call = &call
	}
	return *w.call, nil
}

// A write is one change of a row, with both its layouts.
type write struct {
	by     *writer
	change ledger.Change
	cells  []cell // cache of written
}

// writeOf completes a change that past.changes has found.
func (t *tableRows) writeOf(b *bodies, position int, c ledger.Change) (w *write, err error) {
	if c.After == nil {
		if c.Before, c.After, err = t.tablesAt(b.Block, position); err != nil {
			return nil, err
		}
	}
	return &write{by: b.writer(position, t), change: c}, nil
}

func (w *write) written() (cells []cell, err error) {
	if w.cells == nil {
		w.cells, err = w.by.rows.writtenCells(w.change)
	}
	return w.cells, err
}

// layout returns the version of the table that the written cells belong to.
func (w *write) layout() *sqlcontract.Table {
	if len(w.change.New) == 0 {
		return w.change.Before
	}
	return w.change.After
}

// A credit names the cells of a change that one transaction wrote.
type credit struct {
	writer  *writer
	columns []string
}

// credits divides the cells of a write among their authors, the latest first. It returns nil if they all belong to its signer.
func (w *write) credits(ctx context.Context) ([]credit, error) {
	from, err := w.by.findOrigins(ctx)
	if err != nil || from == nil {
		return nil, err
	}
	cells, err := w.written()
	if err != nil {
		return nil, err
	}

	var list []credit
	for _, c := range cells {
		author, err := w.authorOf(ctx, c)
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(list, func(known credit) bool { return known.writer.is(author) })
		if at < 0 {
			at = len(list)
			list = append(list, credit{writer: author})
		}
		list[at].columns = append(list[at].columns, c.column.Name)
	}
	if len(list) == 1 && list[0].writer.is(w.by) {
		return nil, nil
	}
	slices.SortFunc(list, func(a, b credit) int { return w.by.compareAge(a.writer, b.writer) })
	return list, nil
}

func (w *writer) is(other *writer) bool {
	return w.block.ID == other.block.ID && w.position == other.position
}

// compareAge orders the authors of a change that w has signed: w itself, and then the others from the latest to the earliest.
func (w *writer) compareAge(a, b *writer) int {
	return cmp.Or(
		cmp.Compare(ledger.Rank(b.is(w)), ledger.Rank(a.is(w))),
		cmp.Compare(b.block.Generation, a.block.Generation),
		cmp.Compare(b.position, a.position),
	)
}

// lastAuthor returns the transaction that wrote the latest value of a write.
func (w *write) lastAuthor(ctx context.Context) (*writer, error) {
	credits, err := w.credits(ctx)
	if err != nil || len(credits) == 0 {
		return w.by, err
	}
	return credits[0].writer, nil
}

// authorOf follows one cell of a write through all merges that have carried it. Each step leads to an older block.
func (w *write) authorOf(ctx context.Context, c cell) (*writer, error) {
	for {
		from, err := w.by.findOrigins(ctx)
		if err != nil {
			return nil, err
		}
		if from == nil {
			return w.by, nil
		}
		earlier, there, err := from.find(w, c)
		if err != nil {
			return nil, err
		}
		if earlier == nil {
			return w.by, nil
		}
		w, c = earlier, there
	}
}

// authorColumns are the columns that history() and blame() have only for a query that names them.
var authorColumns = columns("author_tx TEXT, author_account TEXT, author_message TEXT")

// authorCells computes the authorColumns of one change when a query reads them.
type authorCells struct {
	rows     *tableRows
	block    *bodies
	position int
	change   ledger.Change
	author   *writer
}

// cell returns one of the authorColumns. All are NULL if the transaction is hidden.
func (a *authorCells) cell(ctx context.Context, column int) (any, error) {
	if shown, err := a.block.shows(a.position); !shown {
		return nil, err
	}
	if a.author == nil {
		w, err := a.rows.writeOf(a.block, a.position, a.change)
		if err != nil {
			return nil, err
		}
		if a.author, err = w.lastAuthor(ctx); err != nil {
			return nil, err
		}
	}
	if column == 0 {
		id, err := a.author.block.transactionID(a.author.position)
		return id.String(), err
	}
	header, err := a.author.block.signed(a.author.position)
	if err != nil {
		return nil, err
	}
	if column == 1 {
		return string(header.Account), nil
	}
	return orNull(header.Message()), nil
}
