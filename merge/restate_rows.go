package merge

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file turns the merged rows of an edit into transactions for the merging account.

// restateRows puts the merged change of a step in its place. text is for its receipt, unless choices have changed the rows.
func (r *restater) restateRows(e *step, x *effect, text string) error {
	f, isLost, err := r.findLostDifference(e, x)
	if err != nil {
		return err
	}
	if !isLost {
		f, isLost = r.findTakenNumber(e, x)
	}
	if isLost {
		r.add(e, f)
		return r.miss(r.s, e, r.exclude(e))
	}

	if err := r.contestNewChildren(e, x); err != nil {
		return err
	}
	if err := r.addRepairs(e, x); err != nil {
		return err
	}
	settled := r.resolve(e, x.rows)
	if err := r.returnParents(e, x); err != nil {
		return err
	}
	changes, err := mergedChanges(x)
	if err != nil {
		return err
	}
	if changes, err = r.spareRelatives(e, x, changes); err != nil {
		return err
	}
	if x.here != nil && !settled.open && sameChanges(changes, onlyData(x.here)) { // the choices want what the replay gives
		return r.runAsChosen(e, x)
	}
	contested := slices.DeleteFunc(slices.Clone(x.rows), func(row Row) bool { return len(row.Conflicts) == 0 })
	if changes, err = r.withoutTriggerWrites(e, changes, slices.Concat(contested, x.troubled)); err != nil {
		return err
	}
	isUnasked := !settled.open && !settled.chosen
	if len(changes) == 0 && isUnasked && e.class == adHoc && r.textOf(e).Calls {
		return r.keepEvents(e, x)
	}

	switch {
	case settled.chosen:
		text = restatedWithChoicesText
	case len(x.lostColumns) > 0 && text == restatedText:
		text = restatedWithDropsText
	}
	requests, made, failure, err := r.runMerged(e, x.rows, changes)
	if err == nil && (r.corrected[e] != nil || settled.open) { // a later step may end an open conflict
		requests, err = r.withTrace(e, requests)
	}
	switch {
	case err != nil:
		return err
	case failure.Code == "":
		return r.addRestatedRows(e, x, text, requests, made)
	case r.accepts[e.unit] && x.here != nil:
		return r.runUnguarded(e)
	}

	if breaksConstraint(failure) && len(requests) == 1 { // of several requests, the first ones have taken effect
		if done, err := r.restateCorrected(e, x, text); done || err != nil {
			return err
		}
	}
	if !settled.open { // otherwise the cause may be a value that stays only until somebody has chosen
		add := r.add
		if len(e.unit.steps) == 1 {
			add = r.addUnacceptable
		}
		why := "cannot be merged with the rows of " + r.terms.Target
		if settled.chosen {
			why += " and the values that were chosen"
		}
		add(e, Finding{Kind: Omitted, Text: why, Receipt: failure, Rows: x.troubled})
	}
	r.exclude(e)
	e.runsIfAccepted = x.here != nil
	return r.miss(r.s, e, failure)
}

// keepEvents decides about a step with a CALL or an EMIT whose merged change is empty. Restating would drop its events.
func (r *restater) keepEvents(e *step, x *effect) error {
	if r.accepts[e.unit] {
		return r.runUnguarded(e)
	}
	r.add(e, Finding{Kind: Omitted, Text: "has a CALL or an EMIT, so it cannot arrive without its changes of rows", Receipt: x.failure, Rows: x.troubled})
	e.runsIfAccepted = x.here != nil
	return r.miss(r.s, e, r.exclude(e))
}

// addRestatedRows adds a step to the script whose merged change the requests have made.
func (r *restater) addRestatedRows(e *step, x *effect, text string, requests []sqlcontract.Request, made []sqlcontract.RowChange) error {
	for _, row := range x.rows {
		isChosen := row.Base == nil && row.Merged != nil && sameRow(row.Merged, row.Theirs) && r.choices[string(row.Key)] != nil
		if row.Ours == nil && row.Merged != nil || row.isRekeyed || isChosen {
			r.guard.restatedRows[string(row.Key)] = true
		}
	}
	r.noteInserted(x.unchanged)
	collides := slices.ContainsFunc(x.rows, func(row Row) bool { return len(row.Conflicts) > 0 })
	if len(requests) == 0 && !collides && text == restatedText && r.adoptions[e.id] == nil {
		text = needlessText
	}
	r.addRestated(e, text, requests, made)
	if err := r.returnChildren(e, x); err != nil {
		return err
	}
	x.here = made
	return r.arrive(r.s, e, x)
}

// runAsChosen runs a step as it was signed, after somebody has chosen all of its values.
func (r *restater) runAsChosen(e *step, x *effect) error {
	r.guard.Allow = true
	o, err := r.run(e, nil)
	if r.guard.Allow = false; err != nil {
		return err
	}
	r.addStep(ScriptStep{Pick: e.Pick, Included: !o.excluded()}, o)
	return r.arrive(r.s, e, x)
}

func onlyData(changes []sqlcontract.RowChange) []sqlcontract.RowChange {
	return slices.DeleteFunc(slices.Clone(changes), func(c sqlcontract.RowChange) bool { return !isData(c.Key) })
}

// mergedChanges returns the merged change of an effect, in key order.
func mergedChanges(x *effect) ([]sqlcontract.RowChange, error) {
	changes := onlyData(x.unchanged)
	for _, row := range x.rows {
		if sameRow(row.Merged, row.Ours) && !row.isRekeyed {
			continue
		}
		change := sqlcontract.RowChange{Key: row.Key, Old: row.stored}
		if row.Merged != nil {
			var err error
			if change.New, err = row.Table.AppendRow(nil, row.Merged); err != nil {
				return nil, err
			}
		}
		changes = append(changes, change)
	}
	slices.SortFunc(changes, func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	return changes, nil
}

// runChanges makes changes in the session. It returns the requests that do that and the rows that they have changed, or the receipt of the
// one that has failed.
func (r *restater) runChanges(e *step, changes []sqlcontract.RowChange) (requests []sqlcontract.Request, made []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	if len(changes) == 0 {
		return nil, nil, failure, nil
	}
	if e.class == adHoc && r.textOf(e).Calls {
		failure.Code, failure.Said.Text = fault.RowChangesForbidden, "it has a CALL or an EMIT"
		return nil, nil, failure, nil
	}
	if requests, err = r.rowRequests(e, changes); err != nil {
		return nil, nil, failure, err
	}
	made, failure, err = r.runAll(requests)
	if err != nil || failure.Code != fault.RowChangesForbidden {
		return requests, made, failure, err
	}

	// A table with a trigger or a FILE column takes only statements.
	if requests, err = r.statementRequests(e, changes, nil); err != nil {
		return nil, nil, failure, err
	}
	made, failure, err = r.runAll(requests)
	return requests, made, failure, err
}

// runAll runs requests until one fails. It returns their changes, or the receipt of the failure.
func (r *restater) runAll(requests []sqlcontract.Request) (made []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	for _, q := range requests {
		receipt, err := r.runUnsigned(q, nil)
		if err != nil || receipt.Status != sqlcontract.StatusOK {
			return nil, receipt, err
		}
		_, changes := r.s.Last()
		made = append(made, changes...)
	}
	if len(requests) > 1 {
		made = Net([]Outcome{{Changes: made}})
	}
	return made, failure, nil
}

// runUnsigned is Session.RunUnsigned, but also gives a receipt for a transaction that the session refuses.
func (r *restater) runUnsigned(q sqlcontract.Request, accept func([]sqlcontract.RowChange) string) (sqlcontract.Receipt, error) {
	receipt, err := r.s.RunUnsigned(q, accept)
	if f := fault.Of(err); f != nil && !fault.IsLocalFailure(err) && !errors.Is(err, sqlcontract.ErrDeclined) {
		receipt = sqlcontract.Receipt{Status: sqlcontract.StatusExcluded, Code: f.ID}
		receipt.Said.Text = f.What
		return receipt, nil
	}
	return receipt, err
}

// request returns a transaction of the signer that restates a step.
func (r *restater) request(e *step, kind sqlcontract.TransactionKind, action string, args map[string]any) (sqlcontract.Request, error) {
	account, created := e.header.Account, e.header.Created
	_, owner, _, err := r.s.Contract(e.contract())
	if fault.Is(err, fault.NotDeployed) && r.adoptions[e.id] != nil { // the step deploys it, or fails
		err = nil
	}
	if err != nil {
		return sqlcontract.Request{}, err
	}
	q := sqlcontract.Request{
		Kind: kind, Ledger: r.in.Ledger, Branch: r.in.Branch, Contract: e.contract(), Action: action, Args: args,
		Account: r.in.Signer, GasLimit: sqlcontract.MaxGas, Message: e.header.Message(),
		Created: time.UnixMilli(created), // now() keeps its value
		Expiry:  time.UnixMilli(r.s.Time()).Add(sqlcontract.DefaultLife),
	}
	if !e.id.IsZero() {
		q.Restates = &sqlcontract.Original{Transaction: e.id, Account: account, Created: created}
	}
	if q.Account == "" {
		q.Account = cmp.Or(owner, account)
	}
	if kind == sqlcontract.KindDeploy {
		q.Owners = e.header.Owners
	} else if owner != q.Account {
		q.Owners = append(q.Owners, owner)
	}
	if r.in.Complete != nil {
		err = r.in.Complete(&q)
	}
	return q, err
}

// rowRequests returns changes as signed row changes.
func (r *restater) rowRequests(e *step, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	c, _, _, err := r.s.Contract(e.contract())
	if err != nil {
		return nil, err
	}
	var requests []sqlcontract.Request
	parts := rowset.Parts{Whole: true, Emit: func(rows []rowset.Change) error {
		data, err := sqlcontract.EncodeRowChanges(c, rows)
		if err != nil {
			return err
		}
		q, err := r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: data})
		requests = append(requests, q)
		return err
	}}
	for _, change := range changes {
		if err := parts.Add(rowset.Change{Key: change.Key, Old: change.Old, New: change.New}); err != nil {
			return nil, err
		}
	}
	err = parts.Flush()
	return requests, err
}

// valuesInRequest is the number of values from which statementRequests begins another transaction.
const valuesInRequest = 500

// statementRequests returns changes as statements by key. It leaves out the tables that only triggers have written. added may be nil.
func (r *restater) statementRequests(e *step, changes []sqlcontract.RowChange, added additions) ([]sqlcontract.Request, error) {
	isIndirect, err := r.writtenByTriggers(r.s, e)
	if err != nil {
		return nil, err
	}
	var batches []*statementBatch
	isUpdated := map[string]bool{} // by the new state keys of moved rows
	for _, change := range deletionsFirst(changes) {
		if isUpdated[string(change.Key)] {
			continue
		}
		endsAt := change.Key
		to := changeOf(changes, e.newKeys[string(change.Key)])
		if to != nil && len(change.New) == 0 && len(to.Old) == 0 { // a DELETE would cascade
			endsAt, change.New = to.Key, to.New
			isUpdated[string(to.Key)] = true
		}

		table, old, new, err := decodeChange(r.s, change)
		if err != nil {
			return nil, err
		}
		if isIndirect(table) {
			continue
		}
		_, key, err := tableOfRow(change.Key)
		if err != nil {
			return nil, err
		}
		_, newKey, err := tableOfRow(endsAt)
		if err != nil {
			return nil, err
		}
		if len(batches) == 0 || len(batches[len(batches)-1].args) >= valuesInRequest {
			batches = append(batches, &statementBatch{args: map[string]any{}})
		}
		batches[len(batches)-1].add(table, key, newKey, old, new, added[string(change.Key)])
	}

	requests := make([]sqlcontract.Request, len(batches))
	for i, b := range batches {
		if requests[i], err = r.request(e, sqlcontract.KindCall, strings.Join(b.statements, "\n"), b.args); err != nil {
			return nil, err
		}
	}
	return requests, nil
}

// deletionsFirst orders changes so that a unique value is free before another row takes it.
func deletionsFirst(changes []sqlcontract.RowChange) []sqlcontract.RowChange {
	var deletions, others []sqlcontract.RowChange
	for _, c := range changes {
		if len(c.New) == 0 {
			deletions = append(deletions, c)
		} else {
			others = append(others, c)
		}
	}
	return append(deletions, others...)
}

// A statementBatch has the statements of one call, with their values as parameters.
type statementBatch struct {
	statements []string
	args       map[string]any
}

// add adds the statement that changes one row. It adds differences to their cells, instead of assigning the new values.
func (b *statementBatch) add(t *sqlcontract.Table, key, newKey, old, new []any, differences map[int]any) {
	table, names := aergosql.Name(t.Name), t.Names(t.Values)
	var sql string
	switch {
	case old == nil:
		var values []string
		for _, cell := range slices.Concat(key, new) {
			values = append(values, b.parameter(cell))
		}
		sql = "INSERT INTO " + table + " (" + aergosql.Names(slices.Concat(t.KeyNames(), names)...) + ") VALUES (" + strings.Join(values, ", ") + ")"
	case new == nil:
		sql = "DELETE FROM " + table + b.whereKey(t, key)
	default:
		var assignments []string
		for i, name := range t.KeyNames() {
			if !equalCell(key[i], newKey[i]) {
				assignments = append(assignments, aergosql.Name(name)+" = "+b.parameter(newKey[i]))
			}
		}
		for i, name := range names {
			column := aergosql.Name(name)
			if d, isAdded := differences[i]; isAdded {
				assignments = append(assignments, column+" = "+column+" + "+b.parameter(d))
			} else if !equalCell(old[i], new[i]) {
				assignments = append(assignments, column+" = "+b.parameter(new[i]))
			}
		}
		sql = "UPDATE " + table + " SET " + strings.Join(assignments, ", ") + b.whereKey(t, key)
	}
	b.statements = append(b.statements, sql+";")
}

func (b *statementBatch) whereKey(t *sqlcontract.Table, key []any) string {
	var conditions []string
	for i, name := range t.KeyNames() {
		conditions = append(conditions, aergosql.Name(name)+" = "+b.parameter(key[i]))
	}
	return " WHERE " + strings.Join(conditions, " AND ")
}

func (b *statementBatch) parameter(cell any) string {
	if cell == nil {
		return "NULL"
	}
	name := "p" + strconv.Itoa(len(b.args)+1)
	b.args[name] = cell
	return ":" + name
}
