package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

// A call has hundreds of rows, and its receipt does not say which one has broken a constraint. This file finds that row. It writes the
// rows of the call one by one, in a transaction that is never committed.

// A refusedCall is the error of a call with rows.
type refusedCall struct {
	call
	why     error
	culprit int64 // the place of the row that has caused it; 0 if that is unknown
}

func (e *refusedCall) Unwrap() error { return e.why }

func (e *refusedCall) Error() string {
	t := e.table
	text := fmt.Sprintf("%ss %d to %d of %s were refused", t.line, e.first, e.last, short(t.From))
	if e.culprit > 0 {
		text += fmt.Sprintf(", because of %s %d", t.line, e.culprit)
	}
	return text + "; correct the file or the contract and import again: " + e.why.Error()
}

// withAdvice returns the error for the user.
func (e *refusedCall) withAdvice() error {
	if fault.Is(e.why, fault.UniqueViolation) && e.table.Plan.changesStoredRows() {
		const next = "If the file moves a unique value to another row, first change that value in the row that has it now, with aergo sql."
		return fault.New(fault.UniqueViolation, next, "%w", e)
	}
	return e
}

func (e *refusedCall) has(t *Table, place int64) bool {
	return t == e.table && e.first <= place && place <= e.last
}

// withRefusedRow adds to the error of a load the row that has caused it. The error stays as it is if the trial is refused, as for a user who
// may not write the table with SQL.
func withRefusedRow(ctx context.Context, r *repo.Repository, o LoadOptions, loaded Loaded, failure error) error {
	refused, isRefused := errors.AsType[*refusedCall](failure)
	if !isRefused || refused.rows == 1 || !breaksConstraint(refused.why) {
		return failure
	}

	o.Progress, o.Charge = nil, nil
	t := &rowTrial{refused: refused, hasEarlierRows: loaded.Calls > 0}
	t.sender = sender{LoadOptions: o, files: Files{refused.table.file}, repo: r, deliver: t.collect, isAlone: refused.has}
	err := t.run(ctx)
	if fault.IsLocalFailure(err) {
		return fmt.Errorf("%w; looking for the row: %v", failure, err)
	}
	if err != nil || len(t.rows) == 0 {
		return failure
	}
	refused.culprit = t.rows[0].first
	return refused.withAdvice()
}

func breaksConstraint(err error) bool {
	return fault.Is(err, fault.CheckViolation) || fault.Is(err, fault.UniqueViolation) || fault.Is(err, fault.ForeignKeyViolation)
}

// A rowTrial repeats a load up to its refused call.
type rowTrial struct {
	rowWriter
	refused        *refusedCall
	hasEarlierRows bool      // the ledger has stored the calls before the refused one
	rows           []rowCall // of the refused call; run leaves those that fail as the call did
}

// A rowCall is a call with one row.
type rowCall struct {
	call
	verb string
	args map[string]any
}

func (t *rowTrial) run(ctx context.Context) error {
	if err := t.begin(ctx); err != nil {
		return err
	}
	defer t.tx.Rollback()

	tables := t.files.tables()
	for _, table := range tables[:slices.Index(tables, t.refused.table)+1] {
		err := t.table(ctx, table)
		if err != nil && !errors.Is(err, fault.ErrEnough) {
			return err
		}
	}

	if err := t.writeRows(ctx); err != nil {
		return err
	}
	if !fault.Is(t.refused.why, fault.ForeignKeyViolation) {
		return nil
	}
	for left := -1; left != len(t.rows); { // a row may refer to a later one
		left = len(t.rows)
		slices.Reverse(t.rows)
		if err := t.writeRows(ctx); err != nil {
			return err
		}
	}
	slices.SortFunc(t.rows, func(a, b rowCall) int { return int(a.first - b.first) })
	return nil
}

// collect keeps the rows of the refused call, and writes the earlier ones that the ledger lacks.
func (t *rowTrial) collect(ctx context.Context, c call, verb string, args map[string]any) error {
	switch {
	case t.refused.has(c.table, c.first):
		t.rows = append(t.rows, rowCall{c, verb, args})
	case len(t.rows) > 0:
		return fault.ErrEnough
	case !t.hasEarlierRows:
		return t.execute(ctx, c, verb, args)
	}
	return nil
}

// writeRows writes the collected rows, and keeps those that fail as the call did.
func (t *rowTrial) writeRows(ctx context.Context) error {
	var failing []rowCall
	for _, row := range t.rows {
		err := t.execute(ctx, row.call, row.verb, row.args)
		if err != nil && !breaksConstraint(err) {
			return err
		}
		if fault.Is(err, fault.Of(t.refused.why).ID) {
			failing = append(failing, row)
		}
	}
	t.rows = failing
	return nil
}
