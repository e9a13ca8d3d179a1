package incoming

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A large SQL transaction or an import is signed as several transactions: for example a deploy that adds a table, and three calls that load
// its rows. The target must get all of them or none. This file groups the steps into such units. unit_boundaries.go has the rule that
// decides whether two steps belong together.

// A Unit has the steps of one SQL transaction or one import, which merge together or not at all. Any other step is a unit by itself.
type Unit struct {
	Steps            []*Step
	Classes          [Deployment + 1]bool // of the steps
	IsJoined         bool                 // a merge or a push has made it of commits that were written separately
	recordsMigration bool                 // it writes to the table in which a migration tool lists its migrations
}

// Imports tells whether the unit is an import.
func (u *Unit) Imports() bool { return u.Classes[Imported] }

// Migrates tells whether the unit is a SQL transaction that changes both the schema and rows, or the transaction of a migration tool.
func (u *Unit) Migrates() bool {
	return u.recordsMigration || u.Classes[Deployment] && (u.Classes[AdHoc] || u.Classes[SignedRows])
}

// Picks returns the transactions of the unit.
func (u *Unit) Picks() []model.Pick {
	return slicesx.Map(u.Steps, func(step *Step) model.Pick { return step.Pick })
}

// Noun returns the word for the unit in the text of a finding.
func (u *Unit) Noun() string {
	if u.Imports() {
		return "import"
	}
	return "transaction"
}

// A unitName identifies a recorded unit. Anybody can copy its id, so the author is part of it.
type unitName struct {
	author objectstore.Account
	id     claims.Unit
}

// assignUnits sets the Unit of each step. A step can continue the unit of the last step that claims the same unit id, because other work
// may come between the parts of an import. If there is no such step, it can continue only that of the step directly before it.
func (w *Work) assignUnits(steps []*Step) error {
	lastOfUnit := map[unitName]*Step{}
	for i, step := range steps {
		author, _ := step.Origin()
		name := unitName{author, step.Claims.Unit}
		last := lastOfUnit[name]
		if last == nil && i > 0 {
			last = steps[i-1]
		}
		continues, err := w.ContinuesUnit(last, step)
		if err != nil {
			return err
		}

		step.Unit = &Unit{}
		if continues {
			step.Unit = last.Unit
		}
		if step.Claims.Unit.IsKnown() && step.canShareUnit() {
			lastOfUnit[name] = step
		}

		step.Unit.Steps = append(step.Unit.Steps, step)
		step.Unit.Classes[step.AsWritten().Class] = true
		step.Unit.recordsMigration = step.Unit.recordsMigration || step.Class == AdHoc && step.SQL().RecordsMigration()
	}
	return nil
}
