package merge

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The target may have converted a column since an edit was made, as from euros to cents. This file converts the rows of that edit in the
// same way. So the two sides can be compared, and the edit can be restated as if it had run before the migration.

// addMigration gives a pair the migration that has computed other values for its table on the target, if single rows can follow it.
func (j *judge) addMigration(p *tablePair, e *step) error {
	if p.here == nil || p.here == p.there || p.here.StoredAs() != p.there.StoredAs() {
		return nil
	}
	versions, source, err := j.guard.versionsIn(e.Block, e.position, p.contract)
	if err != nil || len(versions) == 0 {
		return err
	}
	last, err := j.Engine.ContractAt(source, p.contract)
	if err != nil || last.Code != versions[0].Code { // a later deploy of the step's block may have migrated its rows
		return err
	}
	target, err := j.History.Read(j.Target)
	if err != nil {
		return err
	}
	m, err := rowmigration.Between(j.Engine, source, target.State, p.contract, p.there.StoredAs())
	if err != nil || m == nil || m.KeepsValues() {
		return err
	}

	p.migration = m
	p.lost = slices.DeleteFunc(p.lost, func(i int) bool { return m.Reads(p.there.Columns[p.there.Values[i]]) })
	return nil
}

// isConverted tells whether the target's migration computes the i-th value column.
func (p *tablePair) isConverted(i int) bool {
	return p.migration != nil && p.migration.Computes(p.column(i))
}

// converted returns a row of the source after the target's migration, or nil if there is no migration.
func (p *tablePair) converted(key []byte, cells []any) (rowmigration.Row, error) {
	if p.migration == nil {
		return nil, nil
	}
	_, primary, err := tableOfRow(key)
	if err != nil {
		return nil, err
	}
	row, err := p.migration.Apply(p.there, primary, cells)
	if errors.Is(err, rowmigration.ErrRefused) {
		return nil, errUnreadable
	}
	return row, err
}

// ignoreConversion removes from the change of a row what only the migration would have done. A step that can be replayed runs after it.
func (r *rowStates) ignoreConversion() {
	for i := range r.b {
		switch {
		case !r.pair.isConverted(i):
		case r.a != nil:
			r.b[i] = r.a[i]
		case r.d != nil:
			r.b[i] = r.d[i]
		}
	}
}

// canConvert tells whether all rows of an excluded step can follow the target's migrations. theirs and ours are its contract on both sides.
func (r *restater) canConvert(e *step, theirs, ours *sqlcontract.Contract) (bool, error) {
	if e.class == adHoc {
		text := r.textOf(e)
		mayBeMigration := e.unit.migrates() || text.Sweeps() && text.ComputesAny()
		if text.Calls || mayBeMigration {
			return false, nil
		}
	}
	changes, err := r.changesOnSource(e)
	if err != nil {
		return false, err
	}

	migrations, converts := newMigration(theirs, ours), false
	for _, change := range changes {
		pair, err := r.pairOf(r.s, e, change.Key)
		switch {
		case err != nil:
			return false, err
		case pair == nil:
		case pair.migration != nil:
			converts = true
		case pair.here == nil, migrations.Mentions(pair.there.Name), migrations.Mentions(pair.here.Name):
			return false, nil
		}
	}
	return converts, nil
}
