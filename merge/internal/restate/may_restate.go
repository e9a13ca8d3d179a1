package restate

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Restating must not bring an edit that the target was right to exclude. The branch sets a price to 6 euros, and main has migrated its prices to
// cents: writing 6 would be wrong. So a failed edit is restated only if its values mean the same here, or if the target's migrations can convert
// them, and only if its author may write here.
//
// In this file, theirs and ours are the versions of the step's contract on the source and here. A cause is the text with which the engine has
// excluded the step for a change of meaning, AG0750.

// mayRestate tells whether a failed step may be restated. If its values need converting, it tells the comparer.
func (r *Restater) mayRestate(step *incoming.Step, receipt sqlcontract.Receipt) (bool, error) {
	if receipt.Code != sqlcontract.CodeMeaningChanged { // the engine has checked both the meaning and the author's rights
		return receipt.Code != fault.NotDeployed, nil
	}
	theirs, err := step.ContractAfter(step.Contract())
	if err != nil {
		return false, err
	}
	ours, err := tablerow.ContractIn(r.session, step.Contract())
	if err != nil || ours == nil || theirs == nil {
		return false, err
	}
	directTables, err := r.Pairs.DirectTables(r.session, step)
	if err != nil {
		return false, err
	}

	cause := receipt.Said.Text
	lacksOnlyColumn := step.Class == incoming.SignedRows && namesDroppedColumn(cause, theirs, ours)
	lacksSchema := needsOtherSchema(cause) && !lacksOnlyColumn
	if lacksSchema || !sameUnits(theirs, ours) {
		return false, nil
	}

	meansTheSame := keepsValues(theirs, ours, directTables, cause)
	if !meansTheSame && hasMigrationOf(theirs, ours, cause) {
		if meansTheSame, err = r.avoidsMigrations(step, theirs, ours); err != nil {
			return false, err
		}
	}
	hidesMigration := lacksOnlyColumn && len(incoming.NewMigrations(theirs, ours)) > 0 // the receipt names only the first cause
	if !meansTheSame || hidesMigration {
		converts, err := r.canConvert(step, theirs, ours)
		if err != nil || !converts {
			return false, err
		}
		r.Comparer.Convert(step)
	}
	return r.authorMayWrite(step)
}

// needsOtherSchema tells whether a cause says that a step relies on a version that the target lacks, or on a table that the target has replaced.
// These texts are part of the engine.
func needsOtherSchema(cause string) bool {
	return strings.Contains(cause, "it was made after") || strings.Contains(cause, "does not have") || strings.Contains(cause, "created again")
}

// namesDroppedColumn tells whether a cause is about a column that the target has only dropped. For row changes, the engine calls that
// created again too.
func namesDroppedColumn(cause string, theirs, ours *sqlcontract.Contract) bool {
	for _, t := range theirs.Tables {
		for _, c := range t.Columns {
			if strings.Contains(cause, fmt.Sprintf("made before table %s.%s (column %s) was dropped", theirs.Name, t.Name, c.Name)) {
				table, _ := tablerow.FindStored(ours, tablerow.StoredColumn{Contract: theirs.Name, Table: t.StoredAs(), Column: c.StoredAs()})
				return table == nil
			}
		}
	}
	return false
}

// sameUnits tells whether no column of dialect 1 counts in another unit, such as cents instead of euros.
func sameUnits(theirs, ours *sqlcontract.Contract) bool {
	there, here := aergosql.UnitsOf(theirs.Source), aergosql.UnitsOf(ours.Source)
	for _, t := range theirs.Tables {
		for _, c := range t.Columns {
			table, at := tablerow.FindStored(ours, tablerow.StoredColumn{Contract: theirs.Name, Table: t.StoredAs(), Column: c.StoredAs()})
			if table != nil && there.Scale(t.Name, c.Name) != here.Scale(table.Name, table.Columns[at].Name) {
				return false
			}
		}
	}
	return true
}

// keepsValues tells whether the target's versions of a contract have left the values of some tables as they are.
func keepsValues(theirs, ours *sqlcontract.Contract, tables []string, cause string) bool {
	for _, m := range incoming.NewMigrations(theirs, ours) {
		if !m.KeepsValues() && (len(m.Targets) > 0 || slices.ContainsFunc(tables, m.Mentions)) {
			return false
		}
	}
	return hasMigrationOf(theirs, ours, cause)
}

// hasMigrationOf is false if a cause names a migration that the target's source text no longer has.
func hasMigrationOf(theirs, ours *sqlcontract.Contract, cause string) bool {
	isNamed := func(m *sqltype.Migration) bool {
		return strings.Contains(cause, "MIGRATION FROM "+strconv.Itoa(m.From)+" ")
	}
	return !namesMigration(cause) || slices.ContainsFunc(incoming.NewMigrations(theirs, ours), isNamed)
}

func namesMigration(cause string) bool { return strings.Contains(cause, "MIGRATION FROM") }

// avoidsMigrations tells whether the target's new migrations use none of the tables that a step names or changes, and keep the keys
// to which these refer.
func (r *Restater) avoidsMigrations(step *incoming.Step, theirs, ours *sqlcontract.Contract) (bool, error) {
	names := func(string) bool { return false }
	if step.Class == incoming.AdHoc {
		if step.SQL().Calls {
			return false, nil
		}
		names = step.SQL().MentionsTable
	}
	for _, o := range slices.Concat(theirs.Schema, ours.Schema) {
		if o.Type == "trigger" || o.Type == "view" && names(o.Name) { // it may use any table
			return false, nil
		}
	}

	isChanged := map[string]bool{}
	err := r.Pairs.EachChangeOnSource(r.session, step, func(c tablerow.Change) error {
		isChanged[c.Table.StoredAs()] = true
		return nil
	})
	if err != nil {
		return false, err
	}

	migrations := incoming.NewMigration(theirs, ours)
	isMigrated := func(t *sqlcontract.Table) bool { // a migration may know a renamed table by a third name
		here := ours.TableStoredAs(t.StoredAs())
		return here == nil || here.Name != t.Name || migrations.MentionsTable(t.Name)
	}
	for _, t := range theirs.Tables {
		if !isChanged[t.StoredAs()] && !names(t.Name) {
			continue
		}
		pair, err := r.Pairs.OfTable(r.session, step, theirs.Name, t.StoredAs())
		if err != nil || isMigrated(t) || pair.IsRewritten || pair.Migration != nil {
			return false, err
		}
		for _, k := range sqlcontract.ForeignKeys(t) {
			parent := theirs.Table(k.Parent)
			if !isMigrated(parent) {
				continue
			}
			if keeps, err := r.keepsReferred(step, parent, k.To); err != nil || !keeps {
				return false, err
			}
		}
	}
	return true, nil
}

// keepsReferred tells whether the target has migrated a table row by row, and has kept its key and some columns.
func (r *Restater) keepsReferred(step *incoming.Step, parent *sqlcontract.Table, columns []string) (bool, error) {
	pair, err := r.Pairs.OfTable(r.session, step, step.Contract(), parent.StoredAs())
	if err != nil {
		return false, err
	}
	if pair.Migration == nil {
		return pair.IsCopied, nil
	}
	return !slices.ContainsFunc(parent.Columns, func(c sqlcontract.Column) bool {
		isReferred := slices.ContainsFunc(columns, func(name string) bool { return strings.EqualFold(name, c.Name) })
		return isReferred && pair.Migration.Computes(c)
	}), nil
}

// canConvert tells whether all rows of a failed step can follow the target's migrations, and at least one has to. The step is then restated as if
// it had run before them. A step that may be a migration itself is never converted.
func (r *Restater) canConvert(step *incoming.Step, theirs, ours *sqlcontract.Contract) (bool, error) {
	if step.Class == incoming.AdHoc {
		text := step.SQL()
		mayBeMigration := step.Unit.Migrates() || text.Sweeps() && text.ComputesAny()
		if text.Calls || mayBeMigration {
			return false, nil
		}
	}
	changes, err := step.Changes()
	if err != nil {
		return false, err
	}

	migrations, converts := incoming.NewMigration(theirs, ours), false
	for _, change := range changes {
		pair, err := r.Pairs.Of(r.session, step, change.Key)
		switch {
		case err != nil:
			return false, err
		case pair == nil: // no table to convert
		case pair.Migration != nil, pair.IsCopied:
			converts = true
		case pair.Here == nil, migrations.MentionsTable(pair.There.Name), migrations.MentionsTable(pair.Here.Name):
			return false, nil
		}
	}
	return converts, nil
}

// authorMayWrite tells whether the target lets the author of a step write its contract. The verdict AG0750 comes before that check.
// For an adopted step, only the rights of the signer count.
func (r *Restater) authorMayWrite(step *incoming.Step) (bool, error) {
	if r.adoptions[step.ID] != nil {
		return true, nil
	}
	_, owner, _, err := r.session.Contract(step.Contract())
	if err != nil {
		return false, err
	}
	rights, err := r.session.Rights(step.Contract(), step.Header.Account)
	if err != nil || rights.IsOwner {
		return rights.IsOwner, err
	}
	probe, err := r.emptyRequest(step)
	if err != nil {
		return false, err
	}
	probe.Account, probe.ProposedTo, probe.Owners = step.Header.Account, step.Header.ProposedTo(), step.Header.Owners
	if step.Header.Kind == sqlcontract.KindDeploy { // it names only the owners of other contracts
		probe.Owners = []objectstore.Account{owner}
	}
	receipt, err := r.runUnsigned(probe, func([]sqlcontract.RowChange) string { return sqlcontract.Decline })
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return true, nil
	}
	return !verdict.IsRefusal(receipt.Code), err
}
