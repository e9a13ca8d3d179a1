package merge

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// class says what a transaction is to the plan. All classes but action are edits.
type class uint8

const (
	action     class = iota // a call of a hand-written action, a revert, or a transaction whose arguments were erased
	adHoc                   // SQL statements
	imported                // a call that an import has made
	signedRows              // row changes of a contract
	tracked                 // a commit of a plain database
	deployment
)

// A step is a transaction of the source.
type step struct {
	Pick
	id       objectstore.Hash
	header   sqlcontract.Header
	claims   claims.Set
	args     map[string]any // nil if they are erased
	index    int            // among the steps
	position int            // in Block, or unknownPosition
	class    class
	unit     *unit
	table    string          // that an imported step writes
	text     *statement.Text // of an adHoc step; see judge.textOf
	original *step           // the call of an import that it restates, or nil
	isPlain  bool            // a deployment that has run without a MIGRATION block
	doubles  int             // see judgeDoubles
	restores bool            // it is no transaction of the source, but gives rows the values of earlier choices
	isKnown  bool            // the target has a verdict on it already

	failure sqlcontract.Receipt // why its change does not arrive, see judge.miss
	newKeys map[string][]byte   // the state keys that it gives to rows, by their old ones; see judge.rekeyedRows
	choices stepChoices

	hasOtherEffect   bool // its replay changes other rows or values than on the source
	runsIfAccepted   bool // it cannot be restated, but its replay succeeds
	isSignedAgain    bool // its statements run as those of the signer, which the guard does not check
	missesConversion bool // see judge.missesConversion
	isConverted      bool // a migration of the target converts its rows, so its SQL must not run there
}

func (e *step) contract() string { return e.header.Contract }

// canBeCancelled tells whether a step changes only rows, and is an edit or a commit.
func (e *step) canBeCancelled() bool {
	return e.editsRows() || e.class == tracked && e.header.Kind == sqlcontract.KindCall
}

// editsRows tells whether a step is an edit that can be restated as changes of rows.
func (e *step) editsRows() bool {
	return e.class == adHoc || e.class == imported || e.class == signedRows
}

// isGenerated tells whether an import or a merge has made a step in its author's place. No merge may lose such a step unasked, because nobody
// has written SQL whose result could be meant.
func (e *step) isGenerated() bool {
	_, restates := e.header.Restates()
	return e.class == imported || e.class == signedRows && (restates || e.header.GasLimit == sqlcontract.MaxGas-importactions.RowsMark)
}

// mayBringBack tells whether a merge has made a step, and its changes insert a row. That row may be one that somebody had deleted.
func (e *step) mayBringBack(changes []sqlcontract.RowChange) bool {
	_, restates := e.header.Restates()
	return e.class == signedRows && restates && slices.ContainsFunc(changes, func(c sqlcontract.RowChange) bool { return len(c.Old) == 0 })
}

// asWritten returns the call of an import in place of the step that restates it.
func (e *step) asWritten() *step { return cmp.Or(e.original, e) }

// restatedClaims returns the claims of a step that also hold for a transaction with its merged change.
func (e *step) restatedClaims() claims.Set {
	kept := e.claims
	kept.Rows = nil // they are positions among other changes
	if !kept.Undoes() {
		kept.Reverts = e.header.TakenBack()
	}
	return kept
}

// removes tells whether an imported step deletes a row.
func (e *step) removes() bool { return strings.HasPrefix(e.header.Action, "remove_") }

// loadedBytes returns the size of the rows of a call of load_T.
func (e *step) loadedBytes() int {
	rows, _ := e.args["rows"].(string)
	return len(rows)
}

// origin identifies the SQL transaction of a step, whose parts share their signer and their time.
func (e *step) origin() (objectstore.Account, int64) {
	h := e.header
	if original, ok := h.Restates(); ok {
		return original.Account, original.Created
	}
	return h.Account, h.Created
}

// A unit has the steps of one SQL transaction or one import, which merge together or not at all. Any other step is a unit by itself.
type unit struct {
	steps      []*step
	classes    [deployment + 1]bool // of the steps
	isRecorded bool                 // a migration tool notes in it that it has run

	// What the replay has done with the unit:
	changed      *step // the first step that has changed something
	missed       *step // the first step whose change has not arrived
	missedBy     sqlcontract.Receipt
	changesCode  bool  // a deploy has changed its contract
	replacesRows *step // the first step that has done more than fill empty cells
	repeated     []Row // rows that had the result of a step already, and were changed again
	repeatedBy   *step
	// isAcceptedRepeat tells that its deploy has found the schema in place on the source too.
	isAcceptedRepeat bool
	// numberedTables has the tables without a key to which an import has added rows.
	numberedTables []string
	// hasOtherRows has the tables without a key to which an import has added rows that the target lacks. Its functions tell whether the target
	// has new rows there that the import lacks. They compute that once, after the loads.
	hasOtherRows map[string]func() bool
}

// A unitName identifies a recorded unit. Anybody can copy its id, so the author is part of it.
type unitName struct {
	author objectstore.Account
	id     claims.Unit
}

func (u *unit) imports() bool { return u.classes[imported] }

// migrates tells whether the unit is a SQL transaction that changes both the schema and rows, or the transaction of a migration tool.
func (u *unit) migrates() bool {
	return u.isRecorded || u.classes[deployment] && (u.classes[adHoc] || u.classes[signedRows])
}

func (u *unit) picks() []Pick { return slicesx.Map(u.steps, func(e *step) Pick { return e.Pick }) }

// MayBeEdit tells from a header alone whether a transaction may be an edit.
func MayBeEdit(h sqlcontract.Header) bool {
	if h.Kind != sqlcontract.KindCall {
		return h.Kind == sqlcontract.KindDeploy
	}
	if h.Undoes() != nil { // like a patch, it fails if its sums have changed: a merge by cell could subtract twice
		return false
	}
	return h.HasRowChanges() || sqlcontract.IsTyped(h.Action) || mayBeImport(h)
}

// mayBeImport tells whether a call has the name and the gas limit that an import gives it. People call add_T and remove_T too, with
// the usual gas limit. On a branch with a price, an import does the same.
func mayBeImport(h sqlcontract.Header) bool {
	verb, _, _ := strings.Cut(h.Action, "_")
	return verb == "load" || (verb == "remove" || verb == "add") && hasImportGas(h)
}

func hasImportGas(h sqlcontract.Header) bool { return h.GasLimit == sqlcontract.MaxGas || h.Price > 0 }

// stepsOf returns the steps of the source, with their classes and units. positions may be nil.
func (j *judge) stepsOf(picks []Pick, positions []int) ([]*step, error) {
	steps := make([]*step, len(picks))
	for i, p := range picks {
		t := p.Transaction
		steps[i] = &step{Pick: p, id: t.ID(), header: t.Header(), args: t.Arguments(), index: i, position: unknownPosition}
		steps[i].claims = claims.Of(t.Header().Extensions)
		if positions != nil {
			steps[i].position = positions[i]
		}
		if err := j.classify(steps[i]); err != nil {
			return nil, err
		}
	}

	lastOfUnit := map[unitName]*step{}
	for i, e := range steps {
		author, _ := e.origin()
		name := unitName{author, e.claims.Unit}
		last := lastOfUnit[name] // other work may come between the parts of an import
		if last == nil && i > 0 {
			last = steps[i-1]
		}
		continues, err := j.continuesUnit(last, e)
		if err != nil {
			return nil, err
		}
		e.unit = &unit{}
		if continues {
			e.unit = last.unit
		}
		if e.claims.Unit.IsKnown() && e.canShareUnit() {
			lastOfUnit[name] = e
		}

		e.unit.steps = append(e.unit.steps, e)
		e.unit.classes[e.asWritten().class] = true
		e.unit.isRecorded = e.unit.isRecorded || e.class == adHoc && j.textOf(e).RecordsMigration()
	}
	return steps, nil
}

// classifyRevert treats a revert in a plain database like any other commit of it.
func (j *judge) classifyRevert(e *step) error {
	c, err := j.contractOnSource(e, e.contract())
	if c != nil && c.Plain() != nil {
		e.class = tracked
	}
	return err
}

func (j *judge) classify(e *step) error {
	h := e.header
	if e.args != nil && j.isRevert(h) && !sqlcontract.IsSystem(h.Contract) {
		return j.classifyRevert(e)
	}
	if e.args == nil || !MayBeEdit(h) {
		return nil
	}
	if sqlcontract.IsTyped(h.Action) && !h.HasRowChanges() {
		e.class = adHoc
		return nil
	}

	c, err := j.contractOnSource(e, h.Contract)
	switch {
	case c == nil:
		return err
	case c.Plain() != nil:
		e.class = tracked
	case h.Kind == sqlcontract.KindDeploy:
		e.class = deployment
	case h.HasRowChanges():
		e.class = signedRows
		e.original, err = j.restatedImport(h)
		return err
	default:
		if e.table = j.generated.of(c, h.Action); e.table != "" {
			e.class = imported
		}
	}
	return nil
}

// restatedImport returns the call of an import that a transaction restates. It is nil if there is none, or if this replica lacks it.
func (j *judge) restatedImport(h sqlcontract.Header) (*step, error) {
	original, restates := h.Restates()
	if !restates {
		return nil, nil
	}
	places, err := j.Places(original.Transaction)
	if err != nil || len(places) == 0 {
		return nil, err
	}
	found, err := j.find(places[0], original.Transaction)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	block, err := j.History.Read(places[0])
	if err != nil {
		return nil, err
	}
	entry, err := j.entryAt(block, found.position)
	if err != nil {
		return nil, err
	}

	call := &step{id: original.Transaction, class: imported}
	if call.header, call.args, err = entry.Transaction.Read(); err != nil {
		return nil, err
	}
	if call.header.HasRowChanges() {
		return j.restatedImport(call.header)
	}
	if !mayBeImport(call.header) {
		return nil, nil
	}
	return call, nil
}

// importedTables is a cache of the tables that generated actions write.
type importedTables map[generatedAction]string

// of returns the table that an action writes if an import has generated it, or "".
func (tables importedTables) of(c *sqlcontract.Contract, action string) string {
	name := generatedAction{c.Code, action}
	table, known := tables[name]
	if !known {
		table, _ = importactions.In(c.Source).Generated(action)
		tables[name] = table
	}
	return table
}

type generatedAction struct {
	code objectstore.Hash
	name string
}

// canShareUnit tells whether a step is an edit of a contract. A call runs again by itself, and a plain database merges by its versions.
func (e *step) canShareUnit() bool { return e.class != action && e.class != tracked }

// continuesUnit tells whether a step belongs to the unit of an earlier one, which may be nil. Unless both have recorded their units, this
// follows from the way in which transactions and imports are signed. Joining two units causes at worst a needless stop.
func (j *judge) continuesUnit(last, e *step) (bool, error) {
	if last == nil || !last.canShareUnit() || !e.canShareUnit() {
		return false, nil
	}
	lastAccount, lastCreated := last.origin()
	account, created := e.origin()
	followsMigration := e.asWritten().class == imported && last.class == deployment && last.unit != nil && len(last.unit.steps) > 1
	switch {
	case account != lastAccount && !isOneAdmin(last, e):
		return false, nil
	case last.claims.Unit.IsKnown() && e.claims.Unit.IsKnown():
		return last.claims.Unit == e.claims.Unit, nil
	case followsMigration:
		return false, nil
	case e.asWritten().class == imported || last.asWritten().class == imported:
		return continuesImport(last.asWritten(), e.asWritten()), nil
	case created != lastCreated:
		return false, nil
	}
	return j.continuesTransaction(last, e)
}

// isOneAdmin tells whether one key has signed two steps, and at least one of them for the team.
func isOneAdmin(a, b *step) bool {
	first, isFirstForTeam := sign.SoleSigner(a.Transaction.Raw().Seal)
	second, isSecondForTeam := sign.SoleSigner(b.Transaction.Raw().Seal)
	return (isFirstForTeam || isSecondForTeam) && bytes.Equal(first, second)
}

// continuesImport knows that an import has a deploy, then the loads of each table, and then its removals.
func continuesImport(last, e *step) bool {
	switch {
	case e.class != imported || e.contract() != last.contract():
		return false
	case last.class != imported:
		return last.class == deployment
	case !bytes.Equal(e.header.Branch, last.header.Branch): // one of them was picked or merged
		return false
	case e.removes() || last.removes():
		return e.removes()
	case e.header.Action != last.header.Action:
		return true
	}
	return last.loadedBytes()+e.loadedBytes() > importactions.UsualCall
}

// A Call is a transaction with its arguments.
type Call struct {
	Header sqlcontract.Header
	Args   map[string]any
}

// MayBeImport tells from a header alone whether an import may have made a call.
func MayBeImport(h sqlcontract.Header) bool {
	return h.Kind == sqlcontract.KindCall && !h.HasRowChanges() && mayBeImport(h)
}

// ContinuesImport tells whether two adjacent calls can belong to one import, by the rule that makes the units of a merge. source is that of
// their contract. Two imports that follow one another can look like one, unless they have recorded their units.
func ContinuesImport(source string, last, next Call) bool {
	lastUnit := claims.Of(last.Header.Extensions).Unit
	nextUnit := claims.Of(next.Header.Extensions).Unit
	if lastUnit.IsKnown() && nextUnit.IsKnown() && lastUnit != nextUnit {
		return false
	}

	actions := importactions.In(source)
	stepOf := func(c Call) *step {
		e := &step{header: c.Header, args: c.Args}
		_, isGenerated := actions.Generated(c.Header.Action)
		hasMostGas := c.Header.GasLimit == sqlcontract.MaxGas // an import also calls actions that the owner has rewritten
		if MayBeImport(c.Header) && (isGenerated || hasMostGas) {
			e.class = imported
		}
		return e
	}
	return last.Header.Account == next.Header.Account && continuesImport(stepOf(last), stepOf(next))
}

// Two transactions of one account can have the same millisecond. These limits tell them from the parts of one transaction, which is
// divided only where it is large.
const (
	longText   = 1000 // statements or values in one part
	largeBlock = 10   // leaves of the change list, beyond one for each transaction
)

// continuesTransaction tells whether two steps with the same signer and time can be parts of one SQL transaction.
func (j *judge) continuesTransaction(last, e *step) (bool, error) {
	_, lastRestates := last.header.Restates()
	_, restates := e.header.Restates()
	if lastRestates || restates {
		return true, nil
	}
	if last.class == adHoc && e.class == adHoc && last.contract() == e.contract() {
		return strings.Count(last.header.Action, ";") >= longText || len(last.args) >= longText, nil
	}
	if last.Block == e.Block {
		return true, nil
	}

	for _, id := range []objectstore.Hash{last.Block, e.Block} {
		b, err := j.History.Read(id)
		if err != nil {
			return false, err
		}
		if b.Changes.Count > b.Transactions.Count+largeBlock {
			return true, nil
		}
	}
	return false, nil
}
