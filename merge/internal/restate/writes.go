package restate

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/apply"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file writes the merged change of a step to the session, and returns the requests that have done so. The simplest request is a transaction of
// row changes, which has each row before and afterwards. But some changes need SQL statements, which package apply makes:
//
//   - The branch inserts a sale, and a trigger counts it. Triggers and cascades must run on the rows of the target.
//   - A later merge must see that a row has moved, or that stock = stock - 1 is a difference that does not collide with the next sale.
//   - A table with a trigger or a FILE column takes no row changes.

// runChanges writes the merged changes of an effect: by statements if it needs them or the engine refuses row changes, and else by plainRequests.
func (r *Restater) runChanges(step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange) (attempt, error) {
	hasCalls := step.Class == incoming.AdHoc && step.SQL().Calls
	mayHaveTemporaryRow := step.Class == incoming.AdHoc && !hasCalls && step.SQL().Inserts && step.SQL().Deletes // its triggers run in any case
	if len(changes) == 0 && !mayHaveTemporaryRow {
		return attempt{}, nil
	}
	if step.Class == incoming.StoredFile || step.Restores && step.Contract() == verdict.FilesContract {
		return r.runFileCalls(step, changes)
	}
	if hasCalls {
		return attempt{failure: cannotWrite("it has a CALL or an EMIT")}, nil
	}
	needsStatements, err := r.needsStatements(step, effect)
	if err != nil {
		return attempt{}, err
	}
	if needsStatements {
		return r.runStatements(step, effect, changes)
	}
	if len(changes) == 0 {
		return attempt{}, nil
	}

	requests, err := r.plainRequests(step, effect, changes)
	if err != nil {
		return attempt{}, err
	}
	result, err := r.runAttempt(requests)
	if err != nil || result.failure.Code != fault.RowChangesForbidden {
		return result, err
	}
	return r.runStatements(step, effect, changes)
}

// restore writes further rows of one contract, such as those of earlier choices, and adds the requests to the last step of the script. by names the
// transaction for which somebody has chosen. The result is false if the requests fail.
func (r *Restater) restore(contract string, effect *effects.Effect, by lineage.SettledBy) (bool, error) {
	changes, err := mergedChanges(effect)
	if err != nil {
		return false, err
	}
	last := len(r.Script.Steps) - 1
	step := r.Source.RestoringStep(r.Script.Steps[last].Pick, by.Transaction, contract, r.session.Time())
	result, err := r.runChanges(step, effect, changes)
	if err != nil || result.failure.Code != "" {
		return false, err
	}
	r.Script.Steps[last].Requests = append(r.Script.Steps[last].Requests, result.requests...)
	r.Script.Outcomes[last].Changes = slices.Concat(r.Script.Outcomes[last].Changes, result.made)
	return true, nil
}

// An attempt has the requests that make a merged change, and the rows that they have changed. That may be some even after a failure.
type attempt struct {
	requests []sqlcontract.Request
	made     []sqlcontract.RowChange
	failure  sqlcontract.Receipt
}

// cannotWrite returns the failure of a merged change that no request can make.
func cannotWrite(why string) sqlcontract.Receipt {
	return sqlcontract.Receipt{Code: fault.RowChangesForbidden, Said: sqlcontract.Output{Text: why}}
}

func (r *Restater) runAttempt(requests []sqlcontract.Request) (attempt, error) {
	made, failure, err := r.runAll(requests)
	return attempt{requests, made, failure}, err
}

// needsStatements tells whether a step moves a row, or has indirect writes other than the deletions of a cascade. The merged change
// has those already.
func (r *Restater) needsStatements(step *incoming.Step, effect *effects.Effect) (bool, error) {
	logs, err := r.logsOf(step, effect)
	if err != nil {
		return false, err
	}
	for _, log := range logs {
		for _, w := range log.Writes {
			isCascadedDeletion := w.NewKey == nil && tablerow.DeletesByCascade(log.Tables[w.Row])
			if w.Moves() || w.Depth > 0 && !isCascadedDeletion {
				return true, nil
			}
		}
	}
	return false, nil
}

// plainRequests returns requests that make exactly some changes. They are row changes, unless additions must stay additions.
func (r *Restater) plainRequests(step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	if requests, err := r.addingRequests(step, effect, changes); err != nil || requests != nil {
		return requests, err
	}
	if requests, err := r.replacingRequests(step, effect.Rows, changes); err != nil || requests != nil {
		return requests, err
	}
	return r.rowRequests(step, changes)
}

// addingRequests returns one request whose statements add to the cells to which the step has added. It returns nil if there is no such cell, or if
// these statements would not make exactly the changes.
func (r *Restater) addingRequests(step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	mayAdd := step.Class == incoming.AdHoc && step.SQL().ComputesAny()
	if !mayAdd || len(changes) > apply.ValuesInCall {
		return nil, nil
	}
	statements, err := r.statementsFor(step, effect, changes)
	if !slices.ContainsFunc(statements, apply.Statement.Adds) {
		return nil, tablerow.IgnoreUnreadable(err)
	}
	requests, err := r.statementRequests(step, statements)
	if err != nil {
		return nil, err
	}
	if ok, err := r.wouldMakeExactly(requests, changes); err != nil || !ok {
		return nil, err
	}
	return requests, nil
}

// wouldMakeExactly tells whether the requests are a single one, which would make these changes and no others.
func (r *Restater) wouldMakeExactly(requests []sqlcontract.Request, changes []sqlcontract.RowChange) (bool, error) {
	if len(requests) != 1 {
		return false, nil
	}
	made, failure, err := r.tryUnsigned(requests[0])
	if err != nil {
		return false, err
	}
	return failure.Code == "" && tablerow.SameChanges(tablerow.OnlyData(made), changes), nil
}

// runStatements makes the direct writes among some changes, and then restores the chosen values that their triggers have overwritten.
func (r *Restater) runStatements(step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange) (total attempt, err error) {
	statements, err := r.statementsFor(step, effect, changes)
	if err != nil {
		return attempt{}, err
	}

	const rounds = 2 // the writes, and their corrections
	for range rounds {
		requests, err := r.statementRequests(step, statements)
		if err != nil {
			return attempt{}, err
		}
		if isFirst := len(total.requests) == 0 && len(requests) > 0; isFirst && !step.Restores {
			if requests[0].Reservation, err = keysOfTriggers(step, statements); err != nil {
				return attempt{}, err
			}
		}
		next, err := r.runAttempt(requests)
		total.requests, total.failure = append(total.requests, requests...), next.failure
		total.made = tablerow.Net(total.made, next.made)
		if err != nil || next.failure.Code != "" {
			return total, err
		}
		if total.failure, err = r.failureOfMissingRow(changes); err != nil || total.failure.Code != "" {
			return total, err
		}

		if statements, err = r.correctionsFor(step, effect, changes); err != nil || len(statements) == 0 {
			return total, err
		}
	}
	total.failure = cannotWrite("a trigger of table " + statements[0].Table.Name + " overwrites a chosen value")
	return total, nil
}

// failureOfMissingRow returns a failure if the session lacks a row that some changes should have left there. A cascade or a trigger has
// then deleted it, as when the target has moved the row to a parent that the changes delete.
func (r *Restater) failureOfMissingRow(changes []sqlcontract.RowChange) (failure sqlcontract.Receipt, err error) {
	for _, change := range changes {
		if len(change.New) == 0 {
			continue
		}
		exists, err := r.session.HasRow(change.Key)
		if err != nil {
			return failure, err
		}
		if exists {
			continue
		}
		table, key, err := tablerow.SplitKey(change.Key)
		return cannotWrite("a cascade or a trigger would delete the row of " + table + " with the key " + tablerow.KeyText(key)), err
	}
	return failure, nil
}

// keysOfTriggers returns the reservation of a step for the statements that replace it, so that their triggers generate the same keys in the
// plan, in the signed block and on the source. The statements name the keys of their own tables, so those are no longer reserved.
func keysOfTriggers(step *incoming.Step, statements []apply.Statement) (sqlcontract.Reservation, error) {
	if !step.Header.HasReservation() {
		return sqlcontract.Reservation{}, nil
	}
	reservation, err := step.Header.Reservation()
	if err != nil {
		return sqlcontract.Reservation{}, err
	}
	reservation.Spans = slices.DeleteFunc(reservation.Spans, func(span sqlcontract.KeySpan) bool {
		return slices.ContainsFunc(statements, func(s apply.Statement) bool { return s.Table.StoredAs() == span.Table })
	})
	return reservation, nil
}

func (r *Restater) statementRequests(step *incoming.Step, statements []apply.Statement) ([]sqlcontract.Request, error) {
	calls, err := apply.Calls(statements)
	if err != nil {
		return nil, err
	}
	requests := make([]sqlcontract.Request, len(calls))
	for i, call := range calls {
		if requests[i], err = r.request(step, sqlcontract.KindCall, call.SQL(), call.Args); err != nil {
			return nil, err
		}
		if step.Restores && !r.Terms.Contained.IsZero() {
			requests[i].Reservation.Seed = r.seedOfRestoring(i)
		}
	}
	return requests, nil
}

// seedOfRestoring returns the seed for the i-th of the next requests. RestoreSource deletes the rows that their triggers insert, because
// the source lacks them. So these rows must get the same keys in the plan and in the signed block.
func (r *Restater) seedOfRestoring(i int) objectstore.Hash {
	return sha256.Sum256(fmt.Appendf(nil, "%s %s %d", r.Terms.Source, r.Past.Target, r.session.Len()+i))
}

// statementsFor returns the statements for some changes. It leaves out what their triggers and cascades will write.
func (r *Restater) statementsFor(step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange) ([]apply.Statement, error) {
	contract, _, _, err := r.session.Contract(step.Contract())
	if err != nil {
		return nil, err
	}
	merged := map[string]tablerow.Row{}
	for _, row := range effect.Rows {
		merged[string(row.Key)] = row
	}

	edits := make([]apply.Edit, len(changes))
	for i, change := range changes {
		row := merged[string(change.Key)]
		row.Key = change.Key
		var old []any
		if row.Table, old, row.Merged, err = tablerow.DecodeChange(r.session, change); err != nil {
			return nil, err
		}
		if edits[i], err = r.editOf(step, row); err != nil {
			return nil, err
		}
		edits[i].Old = old
	}

	logs, err := r.logsOf(step, effect)
	if err != nil {
		return nil, err
	}
	statements, err := apply.Statements(contract, edits, logs...)
	return statements, tablerow.AsUnreadable(err)
}

// editOf returns the edit that gives a row its merged cells.
func (r *Restater) editOf(step *incoming.Step, row tablerow.Row) (edit apply.Edit, err error) {
	edit = apply.Edit{Key: row.Key, Table: row.Table, Old: row.Ours, New: row.Merged, Roles: make([]apply.Role, len(row.Table.Values))}
	if row.Merged == nil {
		return edit, nil
	}
	var pair *tablepair.Pair
	if step.Class == incoming.AdHoc {
		if pair, err = r.Pairs.Of(r.session, step, row.Key); err != nil {
			return edit, err
		}
	}

	isChosenWhole := slices.ContainsFunc(row.Conflicts, func(c model.Conflict) bool { return c.Column == model.WholeRow })
	for i := range edit.Roles {
		if pair != nil && pair.Here == row.Table && !isChosenWhole && pair.Manner(step, i) == sqltype.Adds {
			edit.Roles[i] |= apply.Added
		}
		if r.mustKeepValue(step, row, i) {
			edit.Roles[i] |= apply.Held
		}
	}
	return edit, nil
}

// mustKeepValue tells whether a cell must end with its merged value, whatever triggers do: it has a forced value or a conflict, its row comes back,
// or it restores an earlier choice.
func (r *Restater) mustKeepValue(step *incoming.Step, row tablerow.Row, i int) bool {
	cell := model.Conflict{Kind: model.KindCell, Column: i}
	choice, _ := r.choiceFor(row.Key, tablerow.ColumnOf(row, cell))
	switch {
	case choice.Take == model.ForceValue, slices.Contains(row.Conflicts, cell):
		return true
	case row.ComesBack():
		return !r.countsChildren[countingCell{string(row.Key), i}]
	}
	return step.Restores && (row.Ours == nil || !sqlcontract.SameCell(row.Ours[i], row.Merged[i]))
}

// correctionsFor returns the statements that give the held cells their values, and delete the children that no cascade has reached.
func (r *Restater) correctionsFor(
	step *incoming.Step, effect *effects.Effect, changes []sqlcontract.RowChange,
) (statements []apply.Statement, err error) {
	deleted, err := r.deletedBy(changes)
	if err != nil {
		return nil, err
	}
	if deleted, err = r.withSessionValues(deleted); err != nil {
		return nil, err
	}
	for _, row := range deleted {
		if row.Ours != nil && tablerow.DeletesByCascade(row.Table) && !facts.OnlyFollows(effect.Replay, row.Key) {
			statements = append(statements, apply.Statement{Table: row.Table, From: row.Key})
		}
	}

	for _, row := range effect.Rows {
		present, err := r.withSessionValues([]tablerow.Row{row})
		if err != nil {
			return nil, err
		}
		if len(present) == 0 || present[0].Ours == nil {
			continue
		}
		edit, err := r.editOf(step, row)
		if err != nil {
			return nil, err
		}
		if s, isNeeded := edit.Correction(present[0].Ours); isNeeded {
			statements = append(statements, s)
		}
	}
	return statements, nil
}

// logsOf returns the single writes of a step, in its replay and on the source, where they tell more than its changed rows do: which were made by
// triggers, and which have moved a row. The replay comes first, unless it has skipped rows.
func (r *Restater) logsOf(step *incoming.Step, effect *effects.Effect) (logs []apply.Log, err error) {
	if effect.Replay != nil {
		log, err := r.logOfReplay(effect.Replay)
		if err != nil {
			return nil, err
		}
		logs = append(logs, log)
	}

	change, err := step.Facts()
	if change == nil {
		return logs, err
	}
	log, err := r.logOfSource(step, effect, change)
	if effect.SkipsRows {
		return slices.Insert(logs, 0, log), err
	}
	return append(logs, log), err
}

// logOfReplay returns the writes of a replay with the tables of the session.
func (r *Restater) logOfReplay(change *facts.Change) (apply.Log, error) {
	log := apply.Log{Change: change, Tables: map[*facts.Row]*sqlcontract.Table{}}
	for _, row := range change.Rows {
		contract, table, _, err := sqlcontract.RowKey(row.Key())
		if err != nil {
			return log, err
		}
		if log.Tables[row], err = tablerow.TablesOf(r.session)(contract, table); err != nil {
			return log, err
		}
	}
	return log, nil
}

// logOfSource returns the writes of a step on the source, with their tables there and their keys here.
func (r *Restater) logOfSource(step *incoming.Step, effect *effects.Effect, change *facts.Change) (apply.Log, error) {
	log := apply.Log{Change: change, Tables: map[*facts.Row]*sqlcontract.Table{}, Keys: map[string][]byte{}}
	for _, row := range change.Rows {
		pair, err := r.Pairs.Of(r.session, step, row.Key())
		if err != nil {
			return log, err
		}
		if pair != nil && pair.Here != nil {
			log.Tables[row] = pair.There
		}
	}
	for _, row := range effect.Rows {
		key := row.KeyThere
		if row.IsRekeyed {
			key = r.Comparer.NewKeyOf(step, key)
		}
		if key != nil {
			log.Keys[string(key)] = row.Key
		}
	}

	// A row that only triggers have written has no merged change, and must not take that of a row which has its key here.
	isMerged := slicesx.Set(slicesx.Map(effect.Rows, func(row tablerow.Row) string { return string(row.Key) }))
	for _, row := range change.Rows {
		if log.Keys[string(row.Key())] == nil && isMerged[string(row.Key())] {
			delete(log.Tables, row)
		}
	}
	return log, nil
}
