package merge

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Statements that the target excludes may still be right: a column has another name there, or a backfill meets more rows than its gas and its
// recorded row counts allow. Signing them again keeps their meaning, so that they also compute from the target's rows.

// mayRestate tells whether the values of an excluded step still mean the same on the target or can be converted, and
// whether its author may write there.
func (r *restater) mayRestate(e *step, receipt sqlcontract.Receipt) (bool, error) {
	if receipt.Code != sqlcontract.CodeMeaningChanged { // the engine has checked both
		return receipt.Code != fault.NotDeployed, nil
	}
	theirs, err := r.contractOnSource(e, e.contract())
	if err != nil {
		return false, err
	}
	ours, err := contractIn(r.s, e.contract())
	if err != nil || ours == nil || theirs == nil {
		return false, err
	}
	direct, err := r.directTables(r.s, e)
	if err != nil {
		return false, err
	}
	lacksOnlyColumn := e.class == signedRows && namesDroppedColumn(receipt.Said.Text, theirs, ours)
	if needsOtherSchema(receipt.Said.Text) && !lacksOnlyColumn || !sameUnits(theirs, ours) {
		return false, nil
	}
	isKept := keepsValues(theirs, ours, direct, receipt.Said.Text)
	if !isKept && hasMigrationOf(theirs, ours, receipt.Said.Text) {
		if isKept, err = r.avoidsMigrations(e, theirs, ours); err != nil {
			return false, err
		}
	}
	hidesMigration := lacksOnlyColumn && len(newMigrations(theirs, ours)) > 0 // the receipt names only the first cause
	if !isKept || hidesMigration {
		e.isConverted, err = r.canConvert(e, theirs, ours)
		if err != nil || !e.isConverted {
			return false, err
		}
	}
	return r.authorMayWrite(e)
}

// needsOtherSchema tells whether a step relies on a version that the target lacks, or on a table that the target has replaced. cause is the
// text of the verdict AG0750, which is part of the engine.
func needsOtherSchema(cause string) bool {
	return strings.Contains(cause, "it was made after") || strings.Contains(cause, "does not have") || strings.Contains(cause, "created again")
}

// namesDroppedColumn tells whether a cause is about a column that the target has only dropped. For row changes, the engine calls that
// created again too.
func namesDroppedColumn(cause string, theirs, ours *sqlcontract.Contract) bool {
	for _, t := range theirs.Tables {
		for _, c := range t.Columns {
			if strings.Contains(cause, fmt.Sprintf("made before table %s.%s (column %s) was dropped", theirs.Name, t.Name, c.Name)) {
				table, _ := findStored(ours, storedColumn{theirs.Name, t.StoredAs(), c.StoredAs()})
				return table == nil
			}
		}
	}
	return false
}

// keepsValues tells whether the target's versions of a contract have left the values of some tables as they are.
func keepsValues(theirs, ours *sqlcontract.Contract, tables []string, cause string) bool {
	for _, m := range newMigrations(theirs, ours) {
		if !m.KeepsValues() && (len(m.Targets) > 0 || slices.ContainsFunc(tables, m.Mentions)) {
			return false
		}
	}
	return hasMigrationOf(theirs, ours, cause)
}

// hasMigrationOf is false if a cause names a migration that the target's source text no longer has.
func hasMigrationOf(theirs, ours *sqlcontract.Contract, cause string) bool {
	isNamed := func(m statement.Migration) bool {
		return strings.Contains(cause, "MIGRATION FROM "+strconv.Itoa(m.From)+" ")
	}
	return !namesMigration(cause) || slices.ContainsFunc(newMigrations(theirs, ours), isNamed)
}

func namesMigration(cause string) bool { return strings.Contains(cause, "MIGRATION FROM") }

// avoidsMigrations tells whether the target's new migrations use none of the tables that a step names or changes, and keep the keys
// to which these refer.
func (r *restater) avoidsMigrations(e *step, theirs, ours *sqlcontract.Contract) (bool, error) {
	names := func(string) bool { return false }
	if e.class == adHoc {
		if r.textOf(e).Calls {
			return false, nil
		}
		names = r.textOf(e).MentionsTable
	}
	for _, o := range slices.Concat(theirs.Schema, ours.Schema) {
		if o.Type == "trigger" || o.Type == "view" && names(o.Name) { // it may use any table
			return false, nil
		}
	}

	isChanged := map[string]bool{}
	err := r.eachChangeOnSource(r.s, e, func(c sourceChange) error {
		isChanged[c.table.StoredAs()] = true
		return nil
	})
	if err != nil {
		return false, err
	}

	migrations := newMigration(theirs, ours)
	isMigrated := func(t *sqlcontract.Table) bool { // a migration may know a renamed table by a third name
		here := ours.TableStoredAs(t.StoredAs())
		return here == nil || here.Name != t.Name || migrations.MentionsTable(t.Name)
	}
	for _, t := range theirs.Tables {
		if !isChanged[t.StoredAs()] && !names(t.Name) {
			continue
		}
		pair, err := r.pairOfTable(r.s, e, theirs.Name, t.StoredAs())
		if err != nil || isMigrated(t) || pair.isRewritten || pair.migration != nil {
			return false, err
		}
		for _, k := range sqlcontract.ForeignKeys(t) {
			parent := theirs.Table(k.Parent)
			if !isMigrated(parent) {
				continue
			}
			if keeps, err := r.keepsReferred(e, parent, k.To); err != nil || !keeps {
				return false, err
			}
		}
	}
	return true, nil
}

// keepsReferred tells whether the target has migrated a table row by row, and has kept its key and some columns.
func (r *restater) keepsReferred(e *step, parent *sqlcontract.Table, columns []string) (bool, error) {
	pair, err := r.pairOfTable(r.s, e, e.contract(), parent.StoredAs())
	if err != nil {
		return false, err
	}
	if pair.migration == nil {
		return pair.isCopied, nil
	}
	return !slices.ContainsFunc(parent.Columns, func(c sqlcontract.Column) bool {
		isReferred := slices.ContainsFunc(columns, func(name string) bool { return strings.EqualFold(name, c.Name) })
		return isReferred && pair.migration.Computes(c)
	}), nil
}

// sameUnits tells whether no column of dialect 1 counts in another unit, such as cents instead of euros.
func sameUnits(theirs, ours *sqlcontract.Contract) bool {
	there, here := aergosql.UnitsOf(theirs.Source), aergosql.UnitsOf(ours.Source)
	for _, t := range theirs.Tables {
		for _, c := range t.Columns {
			table, at := findStored(ours, storedColumn{theirs.Name, t.StoredAs(), c.StoredAs()})
			if table != nil && there.Scale(t.Name, c.Name) != here.Scale(table.Name, table.Columns[at].Name) {
				return false
			}
		}
	}
	return true
}

// authorMayWrite tells whether the target lets the author of a step write its contract. The verdict AG0750 comes before that check.
// For an adopted step, only the rights of the signer count.
func (r *restater) authorMayWrite(e *step) (bool, error) {
	if r.adoptions[e.id] != nil {
		return true, nil
	}
	_, owner, _, err := r.s.Contract(e.contract())
	if err != nil || owner == e.header.Account {
		return err == nil, err
	}
	probe, err := r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: []byte{}})
	if err != nil {
		return false, err
	}
	probe.Account, probe.ProposedTo, probe.Owners = e.header.Account, e.header.ProposedTo(), e.header.Owners
	if e.header.Kind == sqlcontract.KindDeploy { // it names only the owners of other contracts
		probe.Owners = []objectstore.Account{owner}
	}
	receipt, err := r.runUnsigned(probe, func([]sqlcontract.RowChange) string { return sqlcontract.Decline })
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return true, nil
	}
	return !isRefusal(receipt.Code), err
}

// signAgain restates an excluded adHoc step by its statements, if they then do on the author's rows what they did on the source.
func (r *restater) signAgain(e *step, receipt sqlcontract.Receipt) (done bool, err error) {
	q, ok, err := r.statementsAgain(e, receipt)
	if !ok {
		return false, err
	}
	here, failure, err := r.tryUnsigned(q)
	text := r.textOf(e)
	onlyCounts := isStale(failure.Code) && !text.Queries && !text.Calls && onlyAnswers(q.Preconditions)
	if onlyCounts {
		q.Preconditions = nil
		here, failure, err = r.tryUnsigned(q)
	}
	if err != nil || failure.Code != "" {
		return false, err
	}

	there, err := r.changesOnSource(e)
	if err != nil || r.redirects(e, there) {
		return false, err
	}
	e.isSignedAgain = true
	x, err := r.compareStatement(r.s, e, here)
	if err != nil {
		return false, err
	}
	if x.unfit != "" || x.stranger != nil || x.otherKeys || onlyCounts && x.skipsRows {
		return false, nil
	}
	if x.otherParent || r.takesSkippedRow(e, x, there) {
		return false, nil
	}
	if text.Calls && !callsKeepEffect(e, x) {
		return false, nil
	}
	r.noteReads(x)
	if len(x.troubled) > 0 || r.concerns(there) && !text.Calls {
		r.deferOtherRows(e, x, there)
		x.here = nil // the step itself cannot run
		return true, r.restateRows(e, x, restatedText)
	}
	return r.runSignedAgain(e, q, x)
}

// runSignedAgain puts a request with an effect in the place of a step, unless it fails.
func (r *restater) runSignedAgain(e *step, q sqlcontract.Request, x *effect) (done bool, err error) {
	made, failure, err := r.runAll([]sqlcontract.Request{q})
	if err != nil || failure.Code != "" {
		return false, err
	}
	r.noteInserted(made)
	r.addRestated(e, restatedText, []sqlcontract.Request{q}, made)
	return true, r.arrive(r.s, e, x)
}

// callsKeepEffect tells whether statements with a CALL change the same rows in the same way as on the source. The engine names only the first
// change of meaning, so it has not vouched for the actions. Other contracts must stay untouched, because mayRestate has not checked their values.
func callsKeepEffect(e *step, x *effect) bool {
	isElsewhere := func(c sqlcontract.RowChange) bool {
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		return err != nil || contract != e.contract()
	}
	isAlike := !x.unlike && !x.skipsRows && len(x.troubled) == 0
	return isAlike && !slices.ContainsFunc(onlyData(x.here), isElsewhere)
}

func onlyAnswers(list []sqlcontract.Precondition) bool {
	return !slices.ContainsFunc(list, func(p sqlcontract.Precondition) bool { return p.Kind != sqlcontract.AnswerIs })
}

// tryUnsigned runs a request and undoes it. It returns its changes, or the receipt of its failure.
func (r *restater) tryUnsigned(q sqlcontract.Request) (changes []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	failure, err = r.runUnsigned(q, func(written []sqlcontract.RowChange) string {
		changes = onlyChanged(written)
		return sqlcontract.Decline
	})
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return changes, sqlcontract.Receipt{}, nil
	}
	return nil, failure, err
}

// statementsAgain returns the statements of a step as a request of the signer. ok is false if that cannot help.
func (r *restater) statementsAgain(e *step, receipt sqlcontract.Receipt) (q sqlcontract.Request, ok bool, err error) {
	text, sql := r.textOf(e), e.header.Action
	switch {
	case e.isConverted:
		return q, false, nil
	case receipt.Code == sqlcontract.CodeMeaningChanged:
		names, moved, err := r.newNames(e)
		if !moved {
			return q, false, err
		}
		sql = text.Renamed(names)
	case text.Calls, receipt.Code != fault.OutOfGas && !isStale(receipt.Code):
		return q, false, nil
	}
	return r.requestWithSQL(e, sql)
}

// requestWithSQL returns a request of the signer with the arguments and conditions of a step. ok is false if its account would matter.
func (r *restater) requestWithSQL(e *step, sql string) (q sqlcontract.Request, ok bool, err error) {
	if q, err = r.request(e, sqlcontract.KindCall, sql, e.args); err != nil {
		return q, false, err
	}
	text := r.textOf(e)
	mayReadCaller := text.Calls || text.Mentions("@caller")
	if mayReadCaller && q.Account != e.header.Account {
		return q, false, nil
	}
	q.Preconditions = e.header.Preconditions
	if e.header.HasReservation() {
		q.Reservation, err = e.header.Reservation()
	}
	return q, err == nil, err
}

// newNames returns the names that the tables and columns in the statements of a step have on the target. moved is false if none of them is
// in another place there, or if one is missing or ambiguous.
func (r *restater) newNames(e *step) (names map[string]string, moved bool, err error) {
	theirs, err := r.contractOnSource(e, e.contract())
	if theirs == nil {
		return nil, false, err
	}
	text, names, ambiguous := r.textOf(e), map[string]string{}, false
	rename := func(from, to string) {
		if !text.Mentions(from) {
			return
		}
		earlier, known := names[aergosql.Fold(from)]
		ambiguous = ambiguous || to == "" || known && earlier != to
		names[aergosql.Fold(from)] = to
	}

	for _, t := range theirs.Tables {
		if !text.Mentions(t.Name) {
			continue
		}
		pair, err := r.pairOfTable(r.s, e, theirs.Name, t.StoredAs())
		if err != nil || pair.here == nil {
			return nil, false, err
		}
		moved = moved || pair.here.StoredAs() != t.StoredAs()
		rename(t.Name, pair.here.Name)
		for i, at := range t.Key {
			rename(t.Columns[at].Name, pair.here.Columns[pair.here.Key[i]].Name)
		}
		for i := range pair.source {
			rename(pair.nameOnSource(i), pair.column(i).Name)
		}
		for _, i := range pair.lost {
			rename(t.Columns[t.Values[i]].Name, "")
		}
	}

	for from, to := range names {
		if from == aergosql.Fold(to) {
			delete(names, from)
		}
	}
	return names, !ambiguous && (moved || len(names) > 0), nil
}
