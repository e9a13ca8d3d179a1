package restate

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The target may have converted a column since an edit was made, as from euros to cents. This file converts the rows of that edit in the
// same way. So the two sides can be compared, and the edit can be restated as if it had run before the migration.

// canConvert tells whether all rows of an excluded step can follow the target's migrations. theirs and ours are its contract on both sides.
func (r *Restater) canConvert(e *incoming.Step, theirs, ours *sqlcontract.Contract) (bool, error) {
	if e.Class == incoming.AdHoc {
		text := e.SQL()
		mayBeMigration := e.Unit.Migrates() || text.Sweeps() && text.ComputesAny()
		if text.Calls || mayBeMigration {
			return false, nil
		}
	}
	changes, err := e.Changes()
	if err != nil {
		return false, err
	}

	migrations, converts := incoming.NewMigration(theirs, ours), false
	for _, change := range changes {
		pair, err := r.Pairs.Of(r.s, e, change.Key)
		switch {
		case err != nil:
			return false, err
		case pair == nil:
		case pair.Migration != nil, pair.IsCopied:
			converts = true
		case pair.Here == nil, migrations.MentionsTable(pair.There.Name), migrations.MentionsTable(pair.Here.Name):
			return false, nil
		}
	}
	return converts, nil
}

// mayReachUnseenRows tells whether a converted step computes values for the rows that meet a condition, and the target has new rows, or
// rows with other values in the columns of that condition.
func (r *Restater) mayReachUnseenRows(e *incoming.Step) (bool, error) {
	if !r.Decided.Converts[e] || e.Class != incoming.AdHoc || !e.SQL().ComputesAny() {
		return false, nil
	}
	theirs, err := e.ContractAfter(e.Contract())
	if theirs == nil {
		return false, err
	}

	text := e.SQL()
	isFree := func(name string) bool { return !text.SelectsBy(name) }
	for _, name := range text.Targets {
		t := theirs.Table(name)
		if t == nil || !slices.ContainsFunc(t.KeyNames(), isFree) {
			continue
		}
		selecting := slices.DeleteFunc(slices.Clone(t.Columns), func(c sqlcontract.Column) bool { return isFree(c.Name) })
		mayReach, err := r.Target.HasUnseenValues(e.Block, e.Contract(), t.StoredAs(), selecting)
		if err != nil || mayReach {
			return mayReach, err
		}
	}
	return false, nil
}
