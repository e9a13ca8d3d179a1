package merge

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/objectstore"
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
	if err != nil {
		return err
	}
	if m == nil {
		p.isRewritten, err = rowmigration.Rewrites(j.Engine, source, target.State, p.contract, p.there.StoredAs())
		return err
	}
	if m.KeepsValues() {
		p.isCopied = true
		return nil
	}

	p.migration = m
	p.lost = slices.DeleteFunc(p.lost, func(i int) bool { return m.Reads(p.there.Columns[p.there.Values[i]]) })
	return nil
}

// isConverted tells whether the target's migration computes the i-th value column.
func (p *tablePair) isConverted(i int) bool {
	return p.migration != nil && p.migration.Computes(p.column(i))
}

// absorbedColumn returns a column that an edit has changed from old to new, and in which the migration gives both rows the same value. It returns
// "" if there is none.
func (r *rowStates) absorbedColumn(old, new []any) string {
	if r.pair.migration == nil || r.a == nil || r.b == nil {
		return ""
	}
	for i, from := range r.pair.source {
		if from >= 0 && r.pair.isConverted(i) && !equalCell(old[from], new[from]) && equalCell(r.a[i], r.b[i]) {
			return r.pair.column(i).Name
		}
	}
	return ""
}

// convertedRows has the rows that one step has changed in one table, after the target's migration.
type convertedRows struct {
	step *step
	rows map[storedRow]rowmigration.Row // nil if the migration refuses one of them
}

type storedRow struct{ key, value string }

// convertRows sets the converted rows of a pair to those of a step. Converting them together is much faster.
func (j *judge) convertRows(p *tablePair, e *step) error {
	if p.migration == nil || p.converted.step == e {
		return nil
	}
	changes, err := j.changesOnSource(e)
	if err != nil {
		return err
	}
	rows, err := p.rowsIn(changes)
	if err == nil {
		err = p.migration.Apply(slices.Collect(maps.Values(rows)))
	}
	if errors.Is(err, rowmigration.ErrRefused) || errors.Is(err, errUnreadable) {
		rows, err = nil, nil
	}
	p.converted = convertedRows{e, rows}
	return err
}

// rowsIn returns the old and the new rows of the pair's table among some changes.
func (p *tablePair) rowsIn(changes []sqlcontract.RowChange) (map[storedRow]rowmigration.Row, error) {
	prefix, err := tablePrefix(p.contract, p.there)
	if err != nil {
		return nil, err
	}
	rows := map[storedRow]rowmigration.Row{}
	for _, change := range changes {
		if !bytes.HasPrefix(change.Key, prefix) {
			continue
		}
		c, err := decodeSourceChange(p, change)
		if err != nil {
			return nil, err
		}
		if c.old != nil {
			rows[storedRow{string(c.key), string(change.Old)}] = rowmigration.RowOf(p.there, c.primary, c.old)
		}
		if c.new != nil {
			rows[storedRow{string(c.key), string(change.New)}] = rowmigration.RowOf(p.there, c.primary, c.new)
		}
	}
	return rows, nil
}

// of returns a converted row, or nil.
func (c convertedRows) of(key, value []byte) rowmigration.Row {
	return c.rows[storedRow{string(key), string(value)}]
}

// ignoreConversion removes from the change of a row what only the migration would have done. A step that can be replayed runs after it.
// That does not hold once an earlier step has converted the row, because the two would then run on different sides of the migration.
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
		case pair.migration != nil, pair.isCopied:
			converts = true
		case pair.here == nil, migrations.MentionsTable(pair.there.Name), migrations.MentionsTable(pair.here.Name):
			return false, nil
		}
	}
	return converts, nil
}

// mayReachUnseenRows tells whether a converted step computes values for the rows that meet a condition, and the target has new rows, or
// rows with other values in the columns of that condition.
func (j *judge) mayReachUnseenRows(e *step) (bool, error) {
	if !e.isConverted || e.class != adHoc || !j.textOf(e).ComputesAny() {
		return false, nil
	}
	theirs, err := j.contractOnSource(e, e.contract())
	if theirs == nil {
		return false, err
	}

	text := j.textOf(e)
	isFree := func(name string) bool { return !text.SelectsBy(name) }
	for _, name := range text.Targets {
		t := theirs.Table(name)
		if t == nil || !slices.ContainsFunc(t.KeyNames(), isFree) {
			continue
		}
		selecting := slices.DeleteFunc(slices.Clone(t.Columns), func(c sqlcontract.Column) bool { return isFree(c.Name) })
		mayReach, err := j.target.hasUnseenValues(e.Block, e.contract(), t.StoredAs(), selecting)
		if err != nil || mayReach {
			return mayReach, err
		}
	}
	return false, nil
}

// A seenColumn is a column in a state that an author on the source has seen.
type seenColumn struct {
	state objectstore.Hash
	storedColumn
}

// hasUnseenValues tells whether one of some columns has a value that the author of a block has not seen. A new row has one in each.
func (w *ownWork) hasUnseenValues(block objectstore.Hash, contract, table string, columns []sqlcontract.Column) (bool, error) {
	seen, _, err := w.states(block)
	if err != nil {
		return false, err
	}

	for _, column := range columns {
		key := seenColumn{seen.Root(), storedColumn{contract, table, column.StoredAs()}}
		has, isKnown := w.hasUnseen[key]
		if !isKnown {
			err := w.eachUnseenRow(block, contract, table, func(row Row) error {
				has = has || row.Ours != nil && row.isNewIn(column)
				return nil
			})
			if err != nil {
				return false, err
			}
			w.hasUnseen[key] = has
		}
		if has {
			return true, nil
		}
	}
	return false, nil
}

// isNewIn tells whether Ours is a new row, or has another value than Base in a column.
func (r Row) isNewIn(column sqlcontract.Column) bool {
	i := cellOf(r.Table, column)
	return r.Base == nil || i >= 0 && !equalCell(r.Base[i], r.Ours[i])
}

// missesConversion tells whether a step has inserted a row with a default that a migration of the target has converted in all rows of
// its time. The engine lets such a step run, because it does not name the column.
func (j *judge) missesConversion(s *sqlcontract.Session, e *step) (misses bool, err error) {
	theirs, err := j.contractOnSource(e, e.contract())
	if theirs == nil || e.class != adHoc {
		return false, err
	}
	ours, err := contractIn(s, e.contract())
	if ours == nil || ours.Code == theirs.Code {
		return false, err
	}
	changes, err := j.changesOnSource(e)
	if err != nil {
		return false, err
	}

	for _, change := range changes {
		if misses || len(change.Old) > 0 {
			continue
		}
		if misses, err = j.isChangedByMigration(s, e, change); err != nil {
			return false, ignoreUnreadable(err)
		}
	}
	return misses, nil
}

// isChangedByMigration tells whether the target's migration would have replaced a value of a new row.
func (j *judge) isChangedByMigration(s *sqlcontract.Session, e *step, insertion sqlcontract.RowChange) (bool, error) {
	pair, err := j.pairOf(s, e, insertion.Key)
	if pair == nil || pair.migration == nil {
		return false, err
	}
	if err := j.convertRows(pair, e); err != nil {
		return false, err
	}
	cells, err := decodeCells(pair.there, insertion.New)
	if err != nil {
		return false, err
	}
	converted, err := pair.placed(cells, pair.converted.of(insertion.Key, insertion.New), true)
	if err != nil {
		return false, err
	}

	for i, from := range pair.source {
		if from < 0 || cells[from] == nil || !pair.isConverted(i) {
			continue
		}
		if !equalCell(converted[i], pair.column(i).Default) && !equalCell(converted[i], cells[from]) {
			return true, nil
		}
	}
	return false, nil
}
