package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Some imports cannot call the generated actions. They run the statements of these in one SQL transaction, which is signed as the rows that it
// changes:
//
//   - An editor may write the rows of a table, but may not deploy the actions. A table that SQL has created or widened lacks them.
//   - A column gets its computed default only from an INSERT that leaves it out, and load_T lists all columns.
//   - Rows of two tables that refer to each other must be written together, and a call writes one table.

// whyStatements says what keeps a prepared import from using calls, whoever runs it. It returns "" if nothing does.
func (files Files) whyStatements() string {
	tables := files.tables()
	if t := slicesx.Find(tables, (*Table).needsDefaults); t != nil {
		column := slicesx.Find(t.Columns, func(c Column) bool { return c.isComputedDefault })
		return fmt.Sprintf("%s lacks the column %s, whose default only an INSERT computes", t.From, column.Name)
	}
	if t := slicesx.Find(tables, (*Table).writesCircle); t != nil && files.editedAction() == "" {
		return fmt.Sprintf("%s and a table that it refers to depend on each other", t.Name)
	}
	return ""
}

// editedAction returns the first Table.editedAction of the tables that the plan changes, or "".
func (files Files) editedAction() string {
	for _, t := range files.tables() {
		if action := t.editedAction(); action != "" && t.isWritten() {
			return action
		}
	}
	return ""
}

// NeedsChange reports whether the prepared import deploys the Change of one of its files, if its account may do that.
func (files Files) NeedsChange(f *File) bool {
	return f.Change != nil && (f.Change.isBeyondActions() || files.whyStatements() == "")
}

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

// loadByStatements is Load for the result of whyStatements.
func (files Files) loadByStatements(ctx context.Context, r *repo.Repository, o LoadOptions, why string) (Loaded, error) {
	const next = "Add that column to the file, or import that file by itself."
	if action := files.editedAction(); action != "" {
		return Loaded{}, fault.New(fault.ImportMismatch, next, "%s, but the import must call the edited action %s", why, action)
	}

	loaded, err := files.loadInTransaction(ctx, r, o)
	if fault.Is(err, fault.CallerNotAllowed) {
		return Loaded{}, fmt.Errorf("%s, so the import has to write with SQL: %w", why, err)
	}
	return loaded, err
}

// loadAsEditor is Load after the deploy of the actions was refused. It returns that refusal if the key may not write rows either.
func (files Files) loadAsEditor(ctx context.Context, r *repo.Repository, o LoadOptions, refusal error) (Loaded, error) {
	loaded, err := files.loadInTransaction(ctx, r, o)
	if fault.Is(err, fault.CallerNotAllowed) {
		return Loaded{}, refusal
	}
	return loaded, err
}

func (files Files) loadInTransaction(ctx context.Context, r *repo.Repository, o LoadOptions) (Loaded, error) {
	w := &rowWriter{sender: sender{LoadOptions: o, files: files, repo: r}}
	w.deliver, w.deploy = w.execute, w.deployInTransaction
	if err := w.load(ctx); err != nil {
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

	for _, f := range w.files {
		if err := w.deployBeforeRows(ctx, w.view, f); err != nil {
			return err
		}
	}
	if err := w.writeTables(ctx); err != nil {
		return err
	}
	return w.commit(ctx)
}

func (w *rowWriter) deployInTransaction(ctx context.Context, d deployment) error {
	draft := sqlcontract.Draft{Contract: d.contract, Source: d.source}
	if d.replaces != nil {
		draft.Replaces = *d.replaces
	}
	if err := w.tx.Deploy(ctx, w.view, draft); err != nil {
		return err
	}
	w.tx.AsRows() // a deploy begins a new part of the transaction
	w.loaded.Deployed++
	return nil
}

func (w *rowWriter) writeTables(ctx context.Context) error {
	tables := w.files.tables()
	for _, t := range tables {
		actions := t.deployed.actions
		defer func() { t.deployed.actions = actions }()
		t.deployed.actions = nil // the statements have the usual names for their parameters
		if err := w.table(ctx, t); err != nil {
			return err
		}
	}
	for _, t := range tables {
		if err := w.closeCircle(ctx, t); err != nil {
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

// closeCircle gives the written rows of a table their values in the late columns. In the rows that will be deleted it clears these, because
// their parents are deleted first.
func (w *rowWriter) closeCircle(ctx context.Context, t *Table) error {
	late := t.lateColumns()
	if len(late) == 0 {
		return nil
	}
	equalTo := func(value string) func(string) string {
		return func(name string) string { return aergosql.Name(name) + " = " + value }
	}
	sameKey := strings.Join(slicesx.Map(t.Key, equalTo("?")), " AND ")
	sql := "UPDATE " + t.file.path(t) + " SET " + strings.Join(slicesx.Map(late, equalTo("NULL")), ", ") + " WHERE " + sameKey
	for _, key := range t.Plan.Removed {
		if err := w.run(ctx, call{table: t}, sql, key...); err != nil {
			return err
		}
	}

	again := &sender{deliver: func(ctx context.Context, c call, verb string, args map[string]any) error {
		if verb != "load" {
			return fault.New(fault.ImportRefused, "", "%s is too long for a table whose foreign keys form a circle", t.place(c.first))
		}
		args["update"] = int64(1)
		sql, named := c.statement("load", args)
		return w.run(ctx, c, sql, named...)
	}}
	return again.table(ctx, t)
}

// removeAndCount is remove, and counts the rows that cascades delete.
func (w *rowWriter) removeAndCount(ctx context.Context, t *Table) error {
	before, err := w.countCascading(ctx, t)
	if err != nil {
		return err
	}
	if err := w.remove(ctx, t); err != nil {
		return err
	}
	after, err := w.countCascading(ctx, t)
	if err != nil {
		return err
	}
	w.count(func(l *Loaded) {
		l.Deleted += before - after
		l.Cascaded += before - after
	})
	return nil
}

// countCascading returns how many rows the transaction sees in the tables that may lose rows with a parent.
func (w *rowWriter) countCascading(ctx context.Context, parent *Table) (total int64, err error) {
	for _, t := range parent.deployed.cascadesTo {
		rows, err := w.tx.Peek(ctx, w.view, "SELECT count(*) FROM "+aergosql.Name(parent.contract())+"."+aergosql.Name(t.Name))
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
	hasOwnKeys := func(t *Table) bool { return !t.isSheet() || !t.Counted() }
	w.tx.ReplacesList = w.Other == Replace && !slices.ContainsFunc(w.files.tables(), hasOwnKeys)
	w.writesStatements = true
	return nil
}

// planUnderLock keeps other writers out of the contracts, and makes sure that the plan is for their present rows and tables.
func (w *rowWriter) planUnderLock(ctx context.Context) error {
	contracts := slicesx.Map(w.files, func(f *File) string { return f.Draft.Contract })
	if _, err := w.tx.Lock(ctx, w.view, contracts...); err != nil {
		return err
	}
	return w.files.Prepare(ctx, w.view, w.LoadOptions)
}

// statement returns the statement of a table's action, and its arguments. It leaves out the columns whose defaults the table computes.
func (c call) statement(verb string, args map[string]any) (sql string, named []any) {
	t := c.table
	table := t.generated()
	namesKey := verb == "remove" || t.generatesKey() && c.updated > 0
	for i, parameter := range t.parameters("add", names(t.Columns)) {
		if t.Columns[i].isComputedDefault && !namesKey {
			table.Columns[i].IsOmitted = true
			if verb == "add" {
				delete(args, parameter)
			}
		}
	}
	sql = table.Statement(t.contract(), verb)

	if verb == "load" {
		args["update"] = cmp.Or(args["update"], any(int64(0)))
	}
	if verb == "load" && !strings.Contains(sql, ":update") {
		delete(args, "update")
	}
	for name, value := range args {
		named = append(named, sqlcontract.Named{Name: name, Value: value})
	}
	return sql, named
}

// run runs a statement for the rows of a call.
func (w *rowWriter) run(ctx context.Context, c call, sql string, args ...any) error {
	rows, err := w.tx.Query(ctx, w.view, sql, args...)
	if err != nil {
		return c.refusalError(err)
	}
	return rows.Close()
}

// execute runs the statement of a table's action, and counts its rows.
func (w *rowWriter) execute(ctx context.Context, c call, verb string, args map[string]any) error {
	sql, named := c.statement(verb, args)
	if err := w.run(ctx, c, sql, named...); err != nil {
		return err
	}

	w.sent += c.rows
	w.count(func(l *Loaded) {
		l.Rows, l.Updated = l.Rows+c.rows-c.updated, l.Updated+c.updated
		if verb == "remove" {
			l.Deleted++
		}
	})
	return nil
}

func (w *rowWriter) commit(ctx context.Context) error {
	priced, err := chargesForLimit(w.repo, w.Branch)
	if err != nil {
		return err
	}
	if !priced {
		w.tx.RowsGasLimit = sqlcontract.MaxGas - importactions.RowsMark
	}
	res, err := w.tx.Commit(ctx, w.view, w.Key)
	if err != nil || res.Transaction.IsZero() {
		return err
	}

	isReal, err := w.repo.Ledger().Store().Has(res.Block)
	if err != nil {
		return err
	}
	w.loaded.Calls, w.loaded.Blocks, w.loaded.Waits = 1, 1, !isReal
	if !isReal {
		return nil
	}
	return w.countEarlierBlocks(res.Block)
}
