package restate

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Statements that the target excludes may still be right: a column has another name there, or a backfill meets more rows than its gas and its
// recorded row counts allow. Signing them again keeps their meaning, so that they also compute from the target's rows.

// mayRestate tells whether the values of an excluded step still mean the same on the target or can be converted, and
// whether its author may write there.
func (r *Restater) mayRestate(e *incoming.Step, receipt sqlcontract.Receipt) (bool, error) {
	if receipt.Code != sqlcontract.CodeMeaningChanged { // the engine has checked both
		return receipt.Code != fault.NotDeployed, nil
	}
	theirs, err := e.ContractAfter(e.Contract())
	if err != nil {
		return false, err
	}
	ours, err := tablerow.ContractIn(r.s, e.Contract())
	if err != nil || ours == nil || theirs == nil {
		return false, err
	}
	direct, err := r.Pairs.DirectTables(r.s, e)
	if err != nil {
		return false, err
	}
	lacksOnlyColumn := e.Class == incoming.SignedRows && namesDroppedColumn(receipt.Said.Text, theirs, ours)
	if needsOtherSchema(receipt.Said.Text) && !lacksOnlyColumn || !sameUnits(theirs, ours) {
		return false, nil
	}
	isKept := keepsValues(theirs, ours, direct, receipt.Said.Text)
	if !isKept && hasMigrationOf(theirs, ours, receipt.Said.Text) {
		if isKept, err = r.avoidsMigrations(e, theirs, ours); err != nil {
			return false, err
		}
	}
	hidesMigration := lacksOnlyColumn && len(incoming.NewMigrations(theirs, ours)) > 0 // the receipt names only the first cause
	if !isKept || hidesMigration {
		r.Decided.Converts[e], err = r.canConvert(e, theirs, ours)
		if err != nil || !r.Decided.Converts[e] {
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
				table, _ := tablerow.FindStored(ours, tablerow.StoredColumn{Contract: theirs.Name, Table: t.StoredAs(), Column: c.StoredAs()})
				return table == nil
			}
		}
	}
	return false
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
	isNamed := func(m statement.Migration) bool {
		return strings.Contains(cause, "MIGRATION FROM "+strconv.Itoa(m.From)+" ")
	}
	return !namesMigration(cause) || slices.ContainsFunc(incoming.NewMigrations(theirs, ours), isNamed)
}

func namesMigration(cause string) bool { return strings.Contains(cause, "MIGRATION FROM") }

// avoidsMigrations tells whether the target's new migrations use none of the tables that a step names or changes, and keep the keys
// to which these refer.
func (r *Restater) avoidsMigrations(e *incoming.Step, theirs, ours *sqlcontract.Contract) (bool, error) {
	names := func(string) bool { return false }
	if e.Class == incoming.AdHoc {
		if e.SQL().Calls {
			return false, nil
		}
		names = e.SQL().MentionsTable
	}
	for _, o := range slices.Concat(theirs.Schema, ours.Schema) {
		if o.Type == "trigger" || o.Type == "view" && names(o.Name) { // it may use any table
			return false, nil
		}
	}

	isChanged := map[string]bool{}
	err := r.Pairs.EachChangeOnSource(r.s, e, func(c tablerow.Change) error {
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
		pair, err := r.Pairs.OfTable(r.s, e, theirs.Name, t.StoredAs())
		if err != nil || isMigrated(t) || pair.IsRewritten || pair.Migration != nil {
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
func (r *Restater) keepsReferred(e *incoming.Step, parent *sqlcontract.Table, columns []string) (bool, error) {
	pair, err := r.Pairs.OfTable(r.s, e, e.Contract(), parent.StoredAs())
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

// authorMayWrite tells whether the target lets the author of a step write its contract. The verdict AG0750 comes before that check.
// For an adopted step, only the rights of the signer count.
func (r *Restater) authorMayWrite(e *incoming.Step) (bool, error) {
	if r.adoptions[e.ID] != nil {
		return true, nil
	}
	_, owner, _, err := r.s.Contract(e.Contract())
	if err != nil || owner == e.Header.Account {
		return err == nil, err
	}
	probe, err := r.request(e, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: []byte{}})
	if err != nil {
		return false, err
	}
	probe.Account, probe.ProposedTo, probe.Owners = e.Header.Account, e.Header.ProposedTo(), e.Header.Owners
	if e.Header.Kind == sqlcontract.KindDeploy { // it names only the owners of other contracts
		probe.Owners = []objectstore.Account{owner}
	}
	receipt, err := r.runUnsigned(probe, func([]sqlcontract.RowChange) string { return sqlcontract.Decline })
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return true, nil
	}
	return !verdict.IsRefusal(receipt.Code), err
}

// signAgain restates an excluded AdHoc step by its statements, if they then do on the author's rows what they did on the source.
func (r *Restater) signAgain(e *incoming.Step, receipt sqlcontract.Receipt) (done bool, err error) {
	q, ok, err := r.statementsAgain(e, receipt)
	if !ok {
		return false, err
	}
	here, failure, err := r.tryUnsigned(q)
	text := e.SQL()
	onlyCounts := verdict.IsStale(failure.Code) && !text.Queries && !text.Calls && onlyAnswers(q.Preconditions)
	if onlyCounts {
		q.Preconditions = nil
		here, failure, err = r.tryUnsigned(q)
	}
	if err != nil || failure.Code != "" {
		return false, err
	}

	there, err := e.Changes()
	if err != nil || r.Comparer.Redirects(e, there) {
		return false, err
	}
	r.Decided.SignsAgain[e] = true
	x, err := r.Comparer.CompareStatement(r.s, e, here)
	if err != nil {
		return false, err
	}
	followsMoves, err := r.followsMoves(e, x)
	if err != nil {
		return false, err
	}
	if followsMoves && x.Stranger == nil && r.Terms.Careful {
		return true, r.restateFromSource(e, nil)
	}
	if x.Unfit != "" || x.Stranger != nil || x.OtherKeys || onlyCounts && x.SkipsRows {
		return false, nil
	}
	if x.OtherParent || r.takesSkippedRow(e, x, there) {
		return false, nil
	}
	if text.Calls && !callsKeepEffect(e, x) {
		return false, nil
	}
	r.markCopied(x)
	if len(x.Troubled) > 0 || r.concerns(there) && !text.Calls {
		r.deferOtherRows(e, x, there)
		if _, reachesOtherRow, err := r.Judge.FindRenamed(r.s, e, here); err != nil || reachesOtherRow {
			return false, err
		}
		x.Here = nil // the step itself cannot run
		return true, r.restateRows(e, x, verdict.RestatedText)
	}
	return r.runSignedAgain(e, q, x)
}

// runSignedAgain puts a request with an effect in the place of a step, unless it fails.
func (r *Restater) runSignedAgain(e *incoming.Step, q sqlcontract.Request, x *effects.Effect) (done bool, err error) {
	made, failure, err := r.runAll([]sqlcontract.Request{q})
	if err != nil || failure.Code != "" {
		return false, err
	}
	r.noteInserted(made)
	r.addRestated(e, verdict.RestatedText, []sqlcontract.Request{q}, made)
	return true, r.Judge.Arrive(r.s, e, x)
}

// callsKeepEffect tells whether statements with a CALL change the same rows in the same way as on the source. The engine names only the first
// change of meaning, so it has not vouched for the actions. Other contracts must stay untouched, because mayRestate has not checked their values.
func callsKeepEffect(e *incoming.Step, x *effects.Effect) bool {
	isElsewhere := func(c sqlcontract.RowChange) bool {
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		return err != nil || contract != e.Contract()
	}
	isAlike := !x.Unlike && !x.SkipsRows && len(x.Troubled) == 0
	return isAlike && !slices.ContainsFunc(tablerow.OnlyData(x.Here), isElsewhere)
}

func onlyAnswers(list []sqlcontract.Precondition) bool {
	return !slices.ContainsFunc(list, func(p sqlcontract.Precondition) bool { return p.Kind != sqlcontract.AnswerIs })
}

// tryUnsigned runs a request and undoes it. It returns its changes, or the receipt of its failure.
func (r *Restater) tryUnsigned(q sqlcontract.Request) (changes []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	failure, err = r.runUnsigned(q, func(written []sqlcontract.RowChange) string {
		changes = tablerow.OnlyChanged(written)
		return sqlcontract.Decline
	})
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return changes, sqlcontract.Receipt{}, nil
	}
	return nil, failure, err
}

// statementsAgain returns the statements of a step as a request of the signer. ok is false if that cannot help.
func (r *Restater) statementsAgain(e *incoming.Step, receipt sqlcontract.Receipt) (q sqlcontract.Request, ok bool, err error) {
	text, sql := e.SQL(), e.Header.Action
	switch {
	case r.Decided.Converts[e]:
		return q, false, nil
	case receipt.Code == sqlcontract.CodeMeaningChanged:
		names, moved, err := r.newNames(e)
		if !moved {
			return q, false, err
		}
		sql = statement.Renamed(sql, names)
	case text.Calls, receipt.Code != fault.OutOfGas && !verdict.IsStale(receipt.Code):
		return q, false, nil
	}
	return r.requestWithSQL(e, sql)
}

// requestWithSQL returns a request of the signer with the arguments and conditions of a step. ok is false if its account would matter.
func (r *Restater) requestWithSQL(e *incoming.Step, sql string) (q sqlcontract.Request, ok bool, err error) {
	if q, err = r.request(e, sqlcontract.KindCall, sql, e.Args); err != nil {
		return q, false, err
	}
	text := e.SQL()
	mayReadCaller := text.Calls || text.Mentions("@caller")
	if mayReadCaller && q.Account != e.Header.Account {
		return q, false, nil
	}
	q.Preconditions = e.Header.Preconditions
	if e.Header.HasReservation() {
		q.Reservation, err = e.Header.Reservation()
	}
	return q, err == nil, err
}

// newNames returns the names that the tables and columns in the statements of a step have on the target. moved is false if none of them is
// in another place there, or if one is missing or ambiguous.
func (r *Restater) newNames(e *incoming.Step) (names map[string]string, moved bool, err error) {
	theirs, err := e.ContractAfter(e.Contract())
	if theirs == nil {
		return nil, false, err
	}
	text, names, ambiguous := e.SQL(), map[string]string{}, false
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
		pair, err := r.Pairs.OfTable(r.s, e, theirs.Name, t.StoredAs())
		if err != nil || pair.Here == nil {
			return nil, false, err
		}
		moved = moved || pair.Here.StoredAs() != t.StoredAs()
		rename(t.Name, pair.Here.Name)
		for i, at := range t.Key {
			rename(t.Columns[at].Name, pair.Here.Columns[pair.Here.Key[i]].Name)
		}
		for i := range pair.Source {
			rename(pair.NameOnSource(i), pair.Column(i).Name)
		}
		for _, i := range pair.Lost {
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

// usesRedirected tells whether IsRedirected holds for any change of a step.
func (r *Restater) usesRedirected(e *incoming.Step) (uses bool, err error) {
	err = r.Pairs.EachChangeOnSource(r.s, e, func(c tablerow.Change) error {
		pair, err := r.Pairs.Of(r.s, e, c.Key)
		if err != nil {
			return err
		}
		uses = uses || pair.IsRedirected(c.Old, c.New)
		return nil
	})
	return uses, err
}
