package importer

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An editor may write the rows of a table, but may not deploy the actions that an import calls. A table that SQL has created or widened
// lacks them. The import then runs their statements in one SQL transaction, which is signed as the rows that it changes.

func (f *File) lacksOnlyActions() bool {
	return f.Change != nil && f.Change.onlyAddsActions() && f.Draft.Dialect > 1
}

func (f *File) changesTables() bool {
	return f.Change != nil && f.Change.IsRequired() && !f.Change.onlyAddsActions()
}

// checkNeedlessProposal refuses f.Change as main would, if the rows can do without it and it would be an editor's proposal for a table of the
// team. The merge of their branch would otherwise wait for the owner's approval.
func (f *File) checkNeedlessProposal(l *ledger.Ledger, o LoadOptions) error {
	account, err := l.AccountFor(o.Key)
	if err != nil {
		return err
	}
	isSkipped, err := f.SkipsChange(l, account, o.Branch)
	if err != nil || !isSkipped {
		return err
	}
	return fault.New(fault.ContractOwnerChanged, "", "only the owner of %s may deploy it", f.Draft.Contract)
}

// SkipsChange reports whether an account's import writes its rows without f.Change, because that account is an editor of the team.
func (f *File) SkipsChange(l *ledger.Ledger, account objectstore.Account, branch string) (bool, error) {
	isNeedless := f.Change != nil && !f.Change.IsRequired() || f.lacksOnlyActions()
	if !isNeedless || !importactions.IsShared(sourceOf(f.options.Deployed)) {
		return false, nil
	}
	return mayOnlyWriteRows(l, account, branch, f.Draft.Contract)
}

// mayOnlyWriteRows reports whether an account may write the rows of a contract on a branch, but needs the owner for a deploy.
func mayOnlyWriteRows(l *ledger.Ledger, account objectstore.Account, branch, contract string) (bool, error) {
	state, err := l.StateOf(branch)
	if err != nil {
		return false, err
	}
	owner, err := l.ProposedTo(state, sqlcontract.Request{Kind: sqlcontract.KindDeploy, Contract: contract, Account: account})
	if err != nil || owner == "" {
		return false, err
	}
	signsForOwner, err := l.ActsAsOwner(state, contract, account)
	if err != nil || signsForOwner {
		return false, err
	}
	approverOfRows, err := l.ProposedTo(state, sqlcontract.Request{Kind: sqlcontract.KindCall, Contract: contract, Action: ";", Account: account})
	return approverOfRows == "", err
}

// loadAsRows is Load without a deploy. refusal is the error of the deploy, which it returns if the key may not write rows either.
func (f *File) loadAsRows(ctx context.Context, r *repo.Repository, o LoadOptions, refusal error) (Loaded, error) {
	w := &rowWriter{sender: sender{LoadOptions: o, file: f, repo: r}}
	w.deliver = w.execute
	if f.Change.hasFlags {
		w.loaded.Forgotten = refusal
	}

	err := w.load(ctx)
	if fault.Is(err, fault.CallerNotAllowed) {
		return Loaded{}, refusal
	}
	if err != nil {
		return Loaded{}, err
	}
	return w.loaded, nil
}

// A rowWriter is a sender that executes statements in place of calls.
type rowWriter struct {
	sender
	tx *repo.Transaction
}

func (w *rowWriter) load(ctx context.Context) error {
	if err := w.begin(ctx); err != nil {
		return err
	}
	defer w.tx.Rollback()
	if err := w.planUnderLock(ctx); err != nil {
		return err
	}
	if f := w.file; f.changesTables() {
		return fault.New(fault.ImportMismatch, "Import the file again.", "the tables of %s have changed during the import", f.Draft.Contract)
	}

	if err := w.writeTables(ctx); err != nil {
		return err
	}
	return w.commit(ctx)
}

func (w *rowWriter) writeTables(ctx context.Context) error {
	tables := w.file.Draft.Tables
	for _, t := range tables {
		actions := t.deployed.actions
		defer func() { t.deployed.actions = actions }()
		t.deployed.actions = nil // the statements have the usual names for their parameters
		if err := w.table(ctx, t); err != nil {
			return err
		}
	}
	for _, t := range slices.Backward(tables) {
		if err := w.removeAndCount(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// removeAndCount is remove, and counts the rows that cascades delete.
func (w *rowWriter) removeAndCount(ctx context.Context, t *Table) error {
	before, err := w.countRows(ctx, t.deployed.cascadesTo)
	if err != nil {
		return err
	}
	if err := w.remove(ctx, t); err != nil {
		return err
	}
	after, err := w.countRows(ctx, t.deployed.cascadesTo)
	if err != nil {
		return err
	}
	w.count(func(l *Loaded) {
		l.Deleted += before - after
		l.Cascaded += before - after
	})
	return nil
}

// countRows returns how many rows the transaction sees in some tables.
func (w *rowWriter) countRows(ctx context.Context, tables []*sqlcontract.Table) (total int64, err error) {
	for _, t := range tables {
		rows, err := w.tx.Peek(ctx, w.view, "SELECT count(*) FROM "+aergosql.Name(w.file.Draft.Contract)+"."+aergosql.Name(t.Name))
		if err != nil {
			return 0, err
		}
		if rows.Next() {
			total += rows.Values()[0].(int64)
		}
		if err := errors.Join(rows.Err(), rows.Close()); err != nil {
			return 0, err
		}
	}
	return total, nil
}

func (w *rowWriter) begin(ctx context.Context) (err error) {
	if w.view, err = w.repo.Present(ctx, w.Branch); err != nil {
		return err
	}
	account, err := w.view.Ledger().AccountFor(w.Key)
	if err != nil {
		return err
	}
	tx, err := w.view.Begin(w.Branch, account)
	if err != nil {
		return err
	}
	w.tx = tx.AsRows()
	return nil
}

// planUnderLock keeps other writers out of the contract, and makes sure that the plan is for its present rows and tables.
func (w *rowWriter) planUnderLock(ctx context.Context) error {
	if _, err := w.tx.Lock(ctx, w.view, w.file.Draft.Contract); err != nil {
		return err
	}
	_, err := w.file.Prepare(ctx, w.view, w.LoadOptions)
	return err
}

// execute runs the statement of a table's action, and counts its rows.
func (w *rowWriter) execute(ctx context.Context, c call, verb string, args map[string]any) error {
	sql := c.table.generated().Statement(w.file.Draft.Contract, verb)
	var named []any
	for name, value := range args {
		named = append(named, sqlcontract.Named{Name: name, Value: value})
	}
	if _, isGiven := args["update"]; verb == "load" && !isGiven && strings.Contains(sql, ":update") {
		named = append(named, sqlcontract.Named{Name: "update", Value: 0})
	}

	rows, err := w.tx.Query(ctx, w.view, sql, named...)
	if err != nil {
		return c.refusalError(err)
	}
	w.sent += c.rows
	w.count(func(l *Loaded) {
		l.Rows, l.Updated = l.Rows+c.rows-c.updated, l.Updated+c.updated
		if verb == "remove" {
			l.Deleted++
		}
	})
	return rows.Close()
}

func (w *rowWriter) commit(ctx context.Context) error {
	priced, err := chargesForLimit(w.repo, w.Branch)
	if err != nil {
		return err
	}
	res, _, err := w.tx.CommitBy(w.view, func(call repo.Call) (repo.Result, error) {
		if call.Action == sqlcontract.RowChanges && !priced {
			call.GasLimit = sqlcontract.MaxGas - importactions.RowsMark
		}
		return w.view.Call(ctx, w.Key, call)
	})
	if err != nil || res.Transaction.IsZero() {
		return err
	}
	isReal, err := w.repo.Ledger().Store().Has(res.Block)
	if err != nil {
		return err
	}
	w.loaded.Calls, w.loaded.Blocks, w.loaded.Waits = 1, 1, !isReal
	return nil
}
