package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// SQL that fails on the target may still be right. The branch runs UPDATE goods SET price = price + 1, and main has renamed price to cost. Or a
// backfill meets more rows here than its gas or its recorded row counts allow. The signer then signs the SQL again, with the target's names and
// enough gas. Unlike restating its rows, that lets it compute from the rows of the target.

// signAgain restates failed SQL by its statements, if they then do to the author's rows what they did on the source. done is false if
// the step is still undecided.
func (r *Restater) signAgain(step *incoming.Step, receipt sqlcontract.Receipt) (done bool, err error) {
	request, ok, err := r.statementsAgain(step, receipt)
	if !ok {
		return false, err
	}
	here, failure, err := r.tryUnsigned(request)

	// Without a query or a CALL, the recorded results are only numbers of changed rows, which may well be different here.
	text := step.SQL()
	dropsRowCounts := verdict.IsStale(failure.Code) && !text.Queries && !text.Calls && onlyAnswers(request.Preconditions)
	if dropsRowCounts {
		request.Preconditions = nil
		here, failure, err = r.tryUnsigned(request)
	}
	if err != nil || failure.Code != "" {
		return false, err
	}
	return r.bringSignedAgain(step, request, here, dropsRowCounts)
}

// bringSignedAgain compares the changes that a request would make here with those of its step on the source. It adds the request to the
// script if they mean the same, and restates the rows instead if these have conflicts or choices.
func (r *Restater) bringSignedAgain(
	step *incoming.Step, request sqlcontract.Request, here []sqlcontract.RowChange, dropsRowCounts bool,
) (done bool, err error) {
	there, err := step.Changes()
	if err != nil || r.Comparer.Redirects(step, there) {
		return false, err
	}
	r.Comparer.SignAgain(step)
	effect, err := r.Comparer.CompareStatement(r.session, step, here)
	if err != nil {
		return false, err
	}

	followsMoves, err := r.followsMoves(step, effect)
	if err != nil {
		return false, err
	}
	if followsMoves && effect.Stranger == nil {
		return true, r.restateFromSource(step, nil)
	}

	missesOwnRows := effect.Unfit != "" || dropsRowCounts && effect.SkipsRows
	meansOtherRows := effect.Stranger != nil || effect.OtherKeys || effect.OtherParent
	if missesOwnRows || meansOtherRows || r.takesSkippedRow(step, effect, there) {
		return false, nil
	}
	hasCalls := step.SQL().Calls
	if hasCalls && !callsKeepEffect(step, effect) {
		return false, nil
	}

	r.markCopied(effect)
	needsMergedRows := len(effect.Troubled) > 0 || r.concerns(there) && !hasCalls
	if !needsMergedRows {
		return r.runSignedAgain(step, request, effect)
	}
	r.deferOtherRows(step, effect, there)
	if _, reachesOtherRow, err := r.Judge.FindRenamed(r.session, step, effect); err != nil || reachesOtherRow {
		return false, err
	}
	effect.Here = nil // the step itself cannot run
	return true, r.restateRows(step, effect, verdict.RestatedText)
}

// callsKeepEffect tells whether statements with a CALL change the same rows in the same way as on the source. The engine names only the first
// change of meaning, so it has not vouched for the actions. Other contracts must stay untouched, because mayRestate has not checked their values.
func callsKeepEffect(step *incoming.Step, effect *effects.Effect) bool {
	isElsewhere := func(c sqlcontract.RowChange) bool {
		contract, _, _, err := sqlcontract.RowKey(c.Key)
		return err != nil || contract != step.Contract()
	}
	isAlike := !effect.Unlike && !effect.SkipsRows && len(effect.Troubled) == 0
	return isAlike && !slices.ContainsFunc(tablerow.OnlyData(effect.Here), isElsewhere)
}

// onlyAnswers tells whether all preconditions are recorded results of statements.
func onlyAnswers(list []sqlcontract.Precondition) bool {
	return !slices.ContainsFunc(list, func(p sqlcontract.Precondition) bool { return p.Kind != sqlcontract.AnswerIs })
}

// runSignedAgain runs a request and adds it to the script in the place of a step, unless it fails.
func (r *Restater) runSignedAgain(step *incoming.Step, request sqlcontract.Request, effect *effects.Effect) (done bool, err error) {
	made, failure, err := r.runAll([]sqlcontract.Request{request})
	if err != nil || failure.Code != "" {
		return false, err
	}
	r.noteInserted(made)
	r.addRestated(step, verdict.RestatedText, []sqlcontract.Request{request}, made)
	return true, r.Judge.Arrive(r.session, step, effect)
}

// statementsAgain returns the statements of a failed step as a request of the signer. ok is true only if that may cure the failure: other names on
// the target, too little gas, or outdated results.
func (r *Restater) statementsAgain(step *incoming.Step, receipt sqlcontract.Receipt) (request sqlcontract.Request, ok bool, err error) {
	text, sql := step.SQL(), step.Header.Action
	switch {
	case r.Comparer.IsConverted(step):
		return request, false, nil
	case receipt.Code == sqlcontract.CodeMeaningChanged:
		names, moved, err := r.newNames(step)
		if !moved {
			return request, false, err
		}
		sql, ok = sqltype.Renamed(sql, names)
		if !ok {
			return request, false, nil
		}
	case text.Calls, receipt.Code != fault.OutOfGas && !verdict.IsStale(receipt.Code):
		return request, false, nil
	}
	return r.requestWithSQL(step, sql)
}

// requestWithSQL returns a request of the signer with the arguments and conditions of a step. ok is false if its account would matter.
func (r *Restater) requestWithSQL(step *incoming.Step, sql string) (request sqlcontract.Request, ok bool, err error) {
	if request, err = r.request(step, sqlcontract.KindCall, sql, step.Args); err != nil {
		return request, false, err
	}
	text := step.SQL()
	mayReadCaller := text.Calls || text.Mentions("@caller")
	if mayReadCaller && request.Account != step.Header.Account {
		return request, false, nil
	}
	request.Preconditions = step.Header.Preconditions
	if step.Header.HasReservation() {
		request.Reservation, err = step.Header.Reservation()
	}
	return request, err == nil, err
}

// newNames returns the names that the tables and columns in the statements of a step have on the target. moved is false if none of them is
// in another place there, or if one is missing or ambiguous.
func (r *Restater) newNames(step *incoming.Step) (names map[string]string, moved bool, err error) {
	theirs, err := step.ContractAfter(step.Contract())
	if theirs == nil {
		return nil, false, err
	}
	text, names, ambiguous := step.SQL(), map[string]string{}, false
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
		pair, err := r.Pairs.OfTable(r.session, step, theirs.Name, t.StoredAs())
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

// usesRedirected tells whether a step sets a foreign key, or finds its row by one, that refers to other columns on the target. Its SQL would then
// mean another parent.
func (r *Restater) usesRedirected(step *incoming.Step) (uses bool, err error) {
	err = r.Pairs.EachChangeOnSource(r.session, step, func(c tablerow.Change) error {
		pair, err := r.Pairs.Of(r.session, step, c.Key)
		if err != nil {
			return err
		}
		uses = uses || pair.IsRedirected(c.Old, c.New)
		return nil
	})
	return uses, err
}
