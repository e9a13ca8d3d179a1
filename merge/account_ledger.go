package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/merge/internal/account"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Package account reads nothing by itself. This file implements its two interfaces on the real history: accountLedger gives it the rows and
// tables of the merge base, the target, the source and the result, and accountRecord gives it what one transaction has done. The file also
// decides which tables cannot be checked, because a migration has changed them.

// An accountLedger is the account.Ledger of a session. It uses only the readers of the history, and no decision of the plan.
type accountLedger struct {
	sides    incoming.Sides
	session  *sqlcontract.Session
	isByCell bool

	states  []*prolly.Map // by account.State, without the result; nil until they are read
	tables  map[[2]string]*account.Table
	settled map[string]bool // nil until it is read
}

func newAccountLedger(sides incoming.Sides, s *sqlcontract.Session) *accountLedger {
	return &accountLedger{sides: sides, session: s, tables: map[[2]string]*account.Table{}}
}

func (l *accountLedger) readStates() error {
	if l.states != nil {
		return nil
	}
	sides := l.sides
	base, target, err := sides.Target.States(sides.Target.Source)
	if err != nil {
		return err
	}
	source, err := sides.Past.History.Read(sides.Target.Source)
	if err != nil {
		return err
	}
	l.states = []*prolly.Map{account.Base: base, account.Target: target, account.Source: prolly.Load(prolly.Shared(sides.Past.Engine), source.State)}
	return nil
}

func (l *accountLedger) Row(at account.State, key []byte) ([]byte, error) {
	if at == account.Result {
		return l.session.Row(key)
	}
	if err := l.readStates(); err != nil {
		return nil, err
	}
	value, _, err := l.states[at].Get(key)
	return value, err
}

func (l *accountLedger) Table(contract, name string) (*account.Table, error) {
	if table, isKnown := l.tables[[2]string{contract, name}]; isKnown || sqlcontract.IsSystem(contract) {
		return table, nil
	}
	table, err := l.readTable(contract, name)
	if err != nil {
		return nil, err
	}
	l.tables[[2]string{contract, name}] = table
	return table, nil
}

func (l *accountLedger) readTable(contract, name string) (*account.Table, error) {
	c, err := tablerow.ContractIn(l.session, contract)
	if c == nil {
		return nil, err
	}
	t := c.TableStoredAs(name)
	if t == nil || t.Internal || strings.HasPrefix(name, "sqlite_") {
		return nil, nil
	}
	if file := c.Plain(); file != nil && plainmerge.IsDerived(file, t.Name) {
		return nil, nil
	}
	if isMigrated, err := l.isMigrated(contract, t); err != nil || isMigrated {
		return nil, err
	}

	table := &account.Table{Table: t, Program: l.sides.Facts.Programs.Of(c, "")}
	if l.isByCell {
		table.Ruled, err = l.ruledCells(contract, name)
	}
	return table, err
}

// ruledCells returns account.Table.Ruled by the rules of the target.
func (l *accountLedger) ruledCells(contract, name string) (map[int]bool, error) {
	t, err := l.sides.Target.TableAtHead(contract, name)
	if err != nil {
		return nil, err
	}
	ruled := map[int]bool{}
	for cell := WholeRow; cell < len(t.Values); cell++ {
		column := tablerow.ColumnOf(tablerow.Row{Table: t}, Conflict{Column: cell})
		_, hasRule, err := sqlcontract.MergeRuleIn(l.states[account.Target].Get, contract, t.Name, column)
		if err != nil {
			return nil, err
		}
		ruled[cell] = hasRule || ruled[WholeRow]
	}
	return ruled, nil
}

// isMigrated tells whether one side has dropped or changed a column of a table of the result, or has converted its values with a MIGRATION
// block. So it is if both sides have added other columns, because these then have other places in the result.
func (l *accountLedger) isMigrated(contract string, t *sqlcontract.Table) (bool, error) {
	if err := l.readStates(); err != nil {
		return false, err
	}
	for _, state := range l.states {
		other, err := l.sides.Past.TableIn(state.Root(), contract, t.StoredAs())
		if err != nil || !account.Extends(t, other) {
			return true, err
		}
		if isAlike, err := storeAlike(t, other); err != nil || !isAlike {
			return true, err
		}
		rewrites, err := rowmigration.Rewrites(l.sides.Past.Engine, l.states[account.Base].Root(), state.Root(), contract, t.StoredAs())
		if err != nil || rewrites {
			return true, err
		}
	}
	return false, nil
}

// storeAlike tells whether a table gives the columns of one that it extends the same places in a row. A dropped column keeps its place.
func storeAlike(later, earlier *sqlcontract.Table) (bool, error) {
	cells := slices.Repeat([]any{"no default"}, len(earlier.Values))
	first, err := later.AppendRow(nil, cells)
	if err != nil {
		return false, err
	}
	second, err := earlier.AppendRow(nil, cells)
	return slices.Equal(first, second), err
}

func (l *accountLedger) Settled() (map[string]bool, error) {
	if l.settled != nil {
		return l.settled, nil
	}
	rows, err := l.sides.Target.SettledOnSource()
	if err != nil {
		return nil, err
	}
	l.settled = make(map[string]bool, len(rows))
	for key := range rows {
		l.settled[key] = true
	}
	return l.settled, nil
}

func (l *accountLedger) TargetWrites(key []byte) (list []*account.Transaction, err error) {
	writes, err := l.sides.Target.WritesBeside(l.sides.Target.Source, key)
	if err != nil {
		return nil, err
	}
	// A transaction that has given the key to another row has two writes under it, but is listed once.
	writes = slices.CompactFunc(writes, func(a, b lineage.Write) bool { return a.Id == b.Id })
	for _, w := range slices.Backward(writes) {
		t := l.storedTransaction(facts.Location{Block: w.Block, Position: w.Position}, w.Raw, w.Header)
		if w.IsKnown {
			t.Fate = account.Shared
		}
		list = append(list, t)
	}
	return list, nil
}

// candidates returns the source of a merge by cell, which has no steps and no outcomes.
func (l *accountLedger) candidates() (list []*account.Transaction, err error) {
	sides := l.sides
	offered, err := history.NewEntries(sides.Past.History, sides.Terms.Source, sides.Past.Target)
	if err != nil {
		return nil, err
	}
	for _, c := range offered {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return nil, err
		}
		list = append(list, l.storedTransaction(facts.Location{Block: c.Block, Position: c.Position}, c.Transaction, h))
	}
	return list, nil
}

// storedTransaction is transactionOf for a transaction that is no step of the plan.
func (l *accountLedger) storedTransaction(at facts.Location, raw sqlcontract.Transaction, h sqlcontract.Header) *account.Transaction {
	return l.transactionOf(l.sides.Source.StoredStep(at, raw.ID(), h), raw)
}

func (l *accountLedger) transactionOf(step *incoming.Step, raw sqlcontract.Transaction) *account.Transaction {
	sides := l.sides
	t := &account.Transaction{Record: &accountRecord{sides: sides, step: step, raw: raw}, ID: step.ID, Original: step.ID}
	if original, restates := step.Header.Restates(); restates {
		t.Original = original.Transaction
	}
	if step.Class == incoming.AdHoc {
		t.Reads = step.SQL().DerivesFrom
	}

	switch {
	case step.Header.Kind == sqlcontract.KindPatch, len(step.Header.TakenBack()) > 0:
		t.Kind = account.Patch
	case step.Header.Kind == sqlcontract.KindDeploy, step.Unit.Migrates(), step.Sweeps():
		t.Kind = account.Backfill
	case step.Class == incoming.Action, step.Class == incoming.AdHoc && step.SQL().Calls:
		t.Kind = account.Call
	case step.Class == incoming.AdHoc:
		t.Kind = account.Statements
	}
	return t
}

// An accountRecord is the account.Record of a stored transaction.
type accountRecord struct {
	sides incoming.Sides
	step  *incoming.Step
	raw   sqlcontract.Transaction

	program *facts.Program // nil until it is read
	hasCopy *bool          // nil until it is known
}

func (r *accountRecord) List() ([]sqlcontract.RowChange, error) {
	return r.step.Changes()
}

func (r *accountRecord) Change() (*facts.Change, error) {
	if err := r.step.Locate(); err != nil {
		return nil, err
	}
	return r.sides.Facts.Of(facts.Location{Block: r.step.Block, Position: r.step.Position}, r.raw)
}

func (r *accountRecord) Program() (_ *facts.Program, err error) {
	if r.program != nil {
		return r.program, nil
	}
	if err := r.step.Locate(); err != nil {
		return nil, err
	}
	r.program, err = r.sides.Facts.ProgramAt(facts.Location{Block: r.step.Block, Position: r.step.Position}, r.step.Header)
	return r.program, err
}

func (r *accountRecord) HasCopy() (bool, error) {
	if r.hasCopy == nil {
		hasCopy, err := r.findCopy()
		if err != nil {
			return false, err
		}
		r.hasCopy = &hasCopy
	}
	return *r.hasCopy, nil
}

// findCopy tells whether the transaction restates another one, or a block of the target has a verdict on it.
func (r *accountRecord) findCopy() (bool, error) {
	sides, step := r.sides, r.step
	if _, restates := step.Header.Restates(); restates {
		return true, nil
	}
	places, err := sides.Past.Places(step.ID)
	if err != nil {
		return false, err
	}
	for _, place := range places {
		if place == step.Block {
			continue
		}
		if isOnTarget, err := sides.Past.History.IsAncestor(place, sides.Past.Target); err != nil || isOnTarget {
			return isOnTarget, err
		}
	}
	if sides.Source.Steps[step.ID] != step {
		return false, nil
	}
	return sides.Past.RepeatsUnrecorded(step.Pick)
}
