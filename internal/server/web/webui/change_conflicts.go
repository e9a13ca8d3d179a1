package webui

import (
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Conflicts are the open conflicts of a change.
type Conflicts struct {
	List    []conflict
	Advice  string // what they mean, and who resolves them
	Chooses bool   // the visitor can resolve them, with the form that has the id "decision"
}

// A conflict is a repo.Conflict as a page shows it.
type conflict struct {
	Path         string // for a choice; empty if no choice settles it
	Place        place
	Ours, Theirs side
	Before       side
	Problem      string // the rule that the merged rows break, or what is wrong with a transaction
	Technical    string // Problem in the words of the command, which may quote SQL

	Both [][2]string // see edit.BothOptions

	MayBeSet, MayBeNull bool
	Unit                string          // what 1 stands for in a column that counts hundredths or the like
	Chosen              jsonview.Choice // by a request that waits; Take is "null" for NULL

	// Only for a conflict about a whole transaction or import:
	By         *author
	MayAccept  bool       // it can be merged with its loss
	IfAccepted string     // what that would do, if it is more than to accept a loss
	Rows       []conflict // some of the rows concerned
}

// A side is what one branch has in a cell or row.
type side struct {
	Cells []sideCell // nil: no row
	By    *author    // nil if it is not known
}

type sideCell struct{ Header, Text string }

// An author is the person who has written a value.
type author struct {
	Name, Message string
	Time          time.Time
	Transaction   string
}

// unitProblems says what is wrong with a transaction or import that cannot be merged as it is.
var unitProblems = map[merge.FindingKind]string{
	merge.Overwritten: "It would replace values that its author has not seen.",
	merge.Doubled:     "It adds rows with the same values as other new rows.",
	merge.Stale:       "It has read rows that have changed since.",
	merge.Dependent:   "It needs another change that is left out.",
	merge.Dropped:     "It drops values that its author has not seen.",
	merge.Twice:       "It would be applied a second time.",
	merge.Misplaced:   "One of its keys now belongs to another row.",
	merge.Invalid:     "Its rows would break a rule of the table.",
}

// conflictSides names the blocks of the two sides. A zero block is a side without authors.
type conflictSides struct{ ours, theirs objectstore.Hash }

func (v *visit) conflictsOf(c Change, list []repo.Conflict, sides conflictSides) ([]conflict, error) {
	var shown []conflict
	paths := map[string]bool{}
	suspects := mergechoice.NewSuspects(v.Ledger, sides.ours, sides.theirs)
	for _, open := range list {
		describe := v.rowConflict
		if len(open.Unit) > 0 {
			describe = v.unitConflict
		}
		next, err := describe(c, open, sides)
		if err != nil {
			return nil, err
		}

		if path := jsonview.ConflictPath(open); open.Resolvable() && !paths[path] { // a row can break several rules
			next.Path, paths[path] = path, true
		}
		if next.Both, err = edit.BothOptions(open, suspects); err != nil {
			return nil, err
		}
		shown = append(shown, next)
	}
	return shown, nil
}

func (v *visit) unitConflict(c Change, open repo.Conflict, sides conflictSides) (shown conflict, err error) {
	kind := merge.FindingKind(open.Kind)
	shown = conflict{Problem: unitProblems[kind], Technical: open.Text, MayAccept: open.MayAccept(), IfAccepted: open.IfAccepted}
	if shown.Problem == "" {
		shown.Problem = "Not all of it can be merged."
	}

	if shown.By, err = v.authorOf(open.Unit[0]); err != nil {
		return shown, err
	}
	shown.Rows, err = v.conflictsOf(c, open.Rows, sides)
	return shown, err
}

func (v *visit) rowConflict(c Change, open repo.Conflict, sides conflictSides) (shown conflict, err error) {
	shown.Problem = open.Text
	if open.Table != "" {
		if shown.Place, err = v.placeOf(c, open.Contract, open.Table, keyTexts(open.Key), open.Column); err != nil {
			return shown, err
		}
	}

	if shown.Ours.Cells, err = v.sideCells(c, open, open.InOurs, open.Ours); err != nil {
		return shown, err
	}
	if shown.Theirs.Cells, err = v.sideCells(c, open, open.InTheirs, open.Theirs); err != nil {
		return shown, err
	}
	if shown.Before.Cells, err = v.sideCells(c, open, open.InBase && !open.BaseUnknown, open.Base); err != nil {
		return shown, err
	}

	if shown.Ours.By, err = v.valueAuthor(sides.ours, open, open.OursBy); err != nil {
		return shown, err
	}
	if shown.Theirs.By, err = v.valueAuthor(sides.theirs, open, open.TheirsBy); err != nil {
		return shown, err
	}

	if open.Column != "" && open.Open() {
		err = v.offerOtherValue(&shown, open, sides.ours)
	}
	return shown, err
}

func (v *visit) sideCells(c Change, open repo.Conflict, exists bool, values []any) ([]sideCell, error) {
	if !exists {
		return nil, nil
	}
	cells := []sideCell{}
	for i, column := range open.Columns {
		header, err := v.headerIn(c, open.Contract, open.Table, column)
		if err != nil {
			return nil, err
		}
		text, err := v.valueText(open.Contract+"."+open.Table, column, cellAt(values, i))
		if err != nil {
			return nil, err
		}
		cells = append(cells, sideCell{header, text})
	}
	return cells, v.chargeBytes(values)
}

// offerOtherValue lets the visitor enter a third value for a cell, if the target has its column.
func (v *visit) offerOtherValue(shown *conflict, open repo.Conflict, target objectstore.Hash) error {
	contract, err := v.contractAt(target.String(), open.Contract)
	if contract == nil || err != nil {
		return err
	}
	column := columnOf(contract.Table(open.Table), open.Column)
	if column == nil {
		return nil
	}
	shown.MayBeSet, shown.MayBeNull = true, !column.NotNull

	unit, err := v.valueText(open.Contract+"."+open.Table, open.Column, int64(1))
	if unit != "1" {
		shown.Unit = unit
	}
	return err
}

// valueAuthor returns who has written the value that a block has in a conflict. writers are the calls that have written its row since the
// branches diverged.
func (v *visit) valueAuthor(block objectstore.Hash, open repo.Conflict, writers []ledger.CallSummary) (*author, error) {
	if block.IsZero() || len(writers) == 0 {
		return nil, nil
	}
	latest := writers[len(writers)-1]
	if len(writers) == 1 {
		isOwnWork, err := v.isOwnWork(latest)
		if err != nil {
			return nil, err
		}
		if isOwnWork {
			return v.authorOf(latest)
		}
	}

	last, found, err := v.lastSet(block, open)
	if err != nil && (fault.Of(err) == nil || fault.IsLocalFailure(err)) {
		return nil, err
	}
	if err != nil || !found || last.Change.Old == nil && open.InBase { // this side knows the table or the column by another name
		return v.authorOf(latest)
	}

	credited, err := last.Authors(v)
	if err != nil {
		return nil, err
	}
	for _, a := range credited {
		if open.Column == "" || slices.Contains(a.Columns, open.Column) {
			return v.authorOf(a.Call)
		}
	}
	return v.authorOf(last.Call)
}

// lastSet returns the last change of a conflicting cell or row, as of a block.
func (v *visit) lastSet(block objectstore.Hash, c repo.Conflict) (history.RowEntry, bool, error) {
	row := ledger.RowDiff{Contract: c.Contract, Table: c.Table, Key: c.Key, Columns: slices.Concat(c.KeyNames, c.Columns)}
	return history.LastSet(v, v.Ledger, block.String(), row)
}

// isOwnWork reports whether the signer of a call has written its values, and has not only merged those of others.
func (v *visit) isOwnWork(call ledger.CallSummary) (bool, error) {
	header, err := v.headerOfCall(call.Transaction)
	_, restates := header.Restates()
	return header.Kind != sqlcontract.KindPatch && !restates, err
}

func (v *visit) authorOf(call ledger.CallSummary) (*author, error) {
	header, err := v.headerOfCall(call.Transaction)
	if err != nil {
		return nil, err
	}
	person := call.SignedBy // who signs for the team is the author
	if person == "" {
		person = call.Account
	}
	return &author{Name: v.Who(string(person)), Message: call.Message, Time: time.UnixMilli(header.Created), Transaction: call.Transaction.String()}, nil
}

// headerOfCall reads each transaction once, because an import can be a side of thousands of conflicts.
func (v *visit) headerOfCall(id objectstore.Hash) (sqlcontract.Header, error) {
	if header, isKnown := v.calls[id]; isKnown {
		return header, nil
	}
	found, err := v.Find(id)
	if err != nil {
		return sqlcontract.Header{}, err
	}
	if v.calls == nil {
		v.calls = map[objectstore.Hash]sqlcontract.Header{}
	}
	v.calls[id] = found.Header
	return found.Header, nil
}
