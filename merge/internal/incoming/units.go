package incoming

import (
	"bytes"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Unit has the steps of one SQL transaction or one import, which merge together or not at all. Any other step is a unit by itself.
type Unit struct {
	Steps      []*Step
	Classes    [Deployment + 1]bool // of the steps
	isRecorded bool                 // a migration tool notes in it that it has run
}

// A unitName identifies a recorded unit. Anybody can copy its id, so the author is part of it.
type unitName struct {
	author objectstore.Account
	id     claims.Unit
}

// Imports tells whether the unit is an import.
func (u *Unit) Imports() bool { return u.Classes[Imported] }

// Migrates tells whether the unit is a SQL transaction that changes both the schema and rows, or the transaction of a migration tool.
func (u *Unit) Migrates() bool {
	return u.isRecorded || u.Classes[Deployment] && (u.Classes[AdHoc] || u.Classes[SignedRows])
}

// Picks returns the transactions of the unit.
func (u *Unit) Picks() []model.Pick {
	return slicesx.Map(u.Steps, func(e *Step) model.Pick { return e.Pick })
}

// stepsOf returns the steps of the source, with their classes and units. positions may be nil.
func (w *Work) stepsOf(picks []model.Pick, positions []int) ([]*Step, error) {
	steps := make([]*Step, len(picks))
	for i, p := range picks {
		t := p.Transaction
		steps[i] = &Step{work: w, texts: w.texts, Pick: p, ID: t.ID(), Header: t.Header(), Args: t.Arguments(), Index: i, Position: UnknownPosition}
		steps[i].Claims = claims.Of(t.Header().Extensions)
		if positions != nil {
			steps[i].Position = positions[i]
		}
		if err := w.classify(steps[i]); err != nil {
			return nil, err
		}
	}

	lastOfUnit := map[unitName]*Step{}
	for i, e := range steps {
		author, _ := e.Origin()
		name := unitName{author, e.Claims.Unit}
		last := lastOfUnit[name] // other work may come between the parts of an import
		if last == nil && i > 0 {
			last = steps[i-1]
		}
		continues, err := w.ContinuesUnit(last, e)
		if err != nil {
			return nil, err
		}
		e.Unit = &Unit{}
		if continues {
			e.Unit = last.Unit
		}
		if e.Claims.Unit.IsKnown() && e.canShareUnit() {
			lastOfUnit[name] = e
		}

		e.Unit.Steps = append(e.Unit.Steps, e)
		e.Unit.Classes[e.AsWritten().Class] = true
		e.Unit.isRecorded = e.Unit.isRecorded || e.Class == AdHoc && e.SQL().RecordsMigration()
	}
	return steps, nil
}

// canShareUnit tells whether a step is an edit of a contract. A call runs again by itself, and a plain database merges by its versions.
func (e *Step) canShareUnit() bool { return e.Class != Action && e.Class != Tracked }

// ContinuesUnit tells whether a step belongs to the unit of an earlier one, which may be nil. Unless both have recorded their units, this
// follows from the way in which transactions and imports are signed. Joining two units causes at worst a needless stop.
func (w *Work) ContinuesUnit(last, e *Step) (bool, error) {
	if last == nil || !last.canShareUnit() || !e.canShareUnit() {
		return false, nil
	}
	lastAccount, lastCreated := last.Origin()
	account, created := e.Origin()
	followsMigration := e.AsWritten().Class == Imported && last.Class == Deployment && last.Unit != nil && len(last.Unit.Steps) > 1
	switch {
	case account != lastAccount && !isOneAdmin(last, e):
		return false, nil
	case last.Claims.Unit.IsKnown() && e.Claims.Unit.IsKnown():
		return last.Claims.Unit == e.Claims.Unit, nil
	case followsMigration:
		return false, nil
	case e.AsWritten().Class == Imported || last.AsWritten().Class == Imported:
		return continuesImport(last.AsWritten(), e.AsWritten()), nil
	case created != lastCreated:
		return false, nil
	}
	return w.continuesTransaction(last, e)
}

// isOneAdmin tells whether one key has signed two steps, and at least one of them for the team.
func isOneAdmin(a, b *Step) bool {
	first, isFirstForTeam := sign.SoleSigner(a.Transaction.Raw().Seal)
	second, isSecondForTeam := sign.SoleSigner(b.Transaction.Raw().Seal)
	return (isFirstForTeam || isSecondForTeam) && bytes.Equal(first, second)
}

// continuesImport knows that an import has a deploy, then the loads of each table, and then its removals.
func continuesImport(last, e *Step) bool {
	switch {
	case e.Class != Imported || e.Contract() != last.Contract():
		return false
	case last.Class != Imported:
		return last.Class == Deployment
	case !bytes.Equal(e.Header.Branch, last.Header.Branch): // one of them was picked or merged
		return false
	case e.Removes() || last.Removes():
		return e.Removes()
	case e.Header.Action != last.Header.Action:
		return true
	}
	return last.loadedBytes()+e.loadedBytes() > importactions.UsualCall
}

// Two transactions of one account can have the same millisecond. These limits tell them from the parts of one transaction, which is
// divided only where it is large.
const (
	longText   = 1000 // statements or values in one part
	largeBlock = 10   // leaves of the change list, beyond one for each transaction
)

// continuesTransaction tells whether two steps with the same signer and time can be parts of one SQL transaction.
func (w *Work) continuesTransaction(last, e *Step) (bool, error) {
	_, lastRestates := last.Header.Restates()
	_, restates := e.Header.Restates()
	if lastRestates || restates {
		return true, nil
	}
	if last.Class == AdHoc && e.Class == AdHoc && last.Contract() == e.Contract() {
		return strings.Count(last.Header.Action, ";") >= longText || len(last.Args) >= longText, nil
	}
	if last.Block == e.Block {
		return true, nil
	}

	for _, id := range []objectstore.Hash{last.Block, e.Block} {
		b, err := w.past.History.Read(id)
		if err != nil {
			return false, err
		}
		if b.Changes.Count > b.Transactions.Count+largeBlock {
			return true, nil
		}
	}
	return false, nil
}

// AreOneImport tells whether two adjacent calls can belong to one import. source is that of their contract.
func AreOneImport(source string, last, next Call) bool {
	lastUnit := claims.Of(last.Header.Extensions).Unit
	nextUnit := claims.Of(next.Header.Extensions).Unit
	if lastUnit.IsKnown() && nextUnit.IsKnown() && lastUnit != nextUnit {
		return false
	}

	actions := importactions.In(source)
	stepOf := func(c Call) *Step {
		e := &Step{Header: c.Header, Args: c.Args}
		_, isGenerated := actions.Generated(c.Header.Action)
		hasMostGas := c.Header.GasLimit == sqlcontract.MaxGas // an import also calls actions that the owner has rewritten
		if verdict.MayBeImport(c.Header) && (isGenerated || hasMostGas) {
			e.Class = Imported
		}
		return e
	}
	return last.Header.Account == next.Header.Account && continuesImport(stepOf(last), stepOf(next))
}

// Noun returns the word for the unit in the text of a finding.
func (u *Unit) Noun() string {
	if u.Imports() {
		return "import"
	}
	return "transaction"
}

// A Call is a transaction with its arguments.
type Call struct {
	Header sqlcontract.Header
	Args   map[string]any
}
