package tablepair

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A migration on main has converted prices to cents, and the branch then sets a price in euros. If the migration treats each row by itself,
// it can run on the branch's rows too. This file finds such a migration for a pair, and converts the old and the new version of each row
// that a step changes.

// addMigration looks at what the target's migrations have done to the table of a pair. It sets Migration if they have computed other values row
// by row, IsCopied if they have only copied the rows, and IsRewritten if they may have changed values in a way that single rows cannot follow.
func (m *Matcher) addMigration(p *Pair, e *incoming.Step) error {
	if p.Here == nil || p.Here == p.There || p.Here.StoredAs() != p.There.StoredAs() {
		return nil
	}
	versions, source, err := m.Blocks.VersionsIn(e.Block, e.Position, p.Contract)
	if err != nil || len(versions) == 0 {
		return err
	}
	last, err := m.Past.Engine.ContractAt(source, p.Contract)
	if err != nil || last.Code != versions[0].Code { // a later deploy of the step's block may have migrated its rows
		return err
	}
	target, err := m.Past.History.Read(m.Past.Target)
	if err != nil {
		return err
	}
	migration, err := rowmigration.Between(m.Past.Engine, source, target.State, p.Contract, p.There.StoredAs())
	if err != nil {
		return err
	}
	if migration == nil {
		p.IsRewritten, err = rowmigration.Rewrites(m.Past.Engine, source, target.State, p.Contract, p.There.StoredAs())
		return err
	}
	if migration.KeepsValues() {
		p.IsCopied = true
		return nil
	}

	p.Migration = migration
	p.Lost = slices.DeleteFunc(p.Lost, func(i int) bool { return migration.Reads(p.There.Columns[p.There.Values[i]]) })
	return nil
}

// IsConverted tells whether the target's migration computes the i-th value column.
func (p *Pair) IsConverted(i int) bool {
	return p.Migration != nil && p.Migration.Computes(p.Column(i))
}

// ConvertRows runs the pair's migration on all rows that a step changes in its table, and keeps the result in Converted. That is much
// faster than converting them one by one.
func (p *Pair) ConvertRows(e *incoming.Step) error {
	if p.Migration == nil || p.Converted.step == e {
		return nil
	}
	changes, err := e.Changes()
	if err != nil {
		return err
	}
	rows, err := p.rowsIn(changes)
	if err == nil {
		err = p.Migration.Apply(slices.Collect(maps.Values(rows)))
	}
	if errors.Is(err, rowmigration.ErrRefused) || errors.Is(err, tablerow.ErrUnreadable) {
		rows, err = nil, nil
	}
	p.Converted = convertedRows{e, rows}
	return err
}

// convertedRows has the rows that one step has changed in one table, after the target's migration.
type convertedRows struct {
	step *incoming.Step
	rows map[storedRow]rowmigration.Row // nil if the migration refuses one of them
}

// A storedRow is one version of a row: its state key and its encoded value.
type storedRow struct{ key, value string }

// Of returns a converted row, or nil.
func (c convertedRows) Of(key, value []byte) rowmigration.Row {
	return c.rows[storedRow{string(key), string(value)}]
}

// rowsIn returns the old and the new rows of the pair's table among some changes.
func (p *Pair) rowsIn(changes []sqlcontract.RowChange) (map[storedRow]rowmigration.Row, error) {
	prefix, err := tablerow.Prefix(p.Contract, p.There)
	if err != nil {
		return nil, err
	}
	rows := map[storedRow]rowmigration.Row{}
	for _, change := range changes {
		if !bytes.HasPrefix(change.Key, prefix) {
			continue
		}
		c, err := tablerow.ReadChange(p.There, change)
		if err != nil {
			return nil, err
		}
		if c.Old != nil {
			rows[storedRow{string(c.Key), string(change.Old)}] = rowmigration.RowOf(p.There, c.Primary, c.Old)
		}
		if c.New != nil {
			rows[storedRow{string(c.Key), string(change.New)}] = rowmigration.RowOf(p.There, c.Primary, c.New)
		}
	}
	return rows, nil
}

// MissesConversion tells whether a statement has inserted a row with a value that the target's migration would have converted. A replay of
// it succeeds if it does not name that column, as when the value is the column's default.
func (m *Matcher) MissesConversion(s *sqlcontract.Session, e *incoming.Step) (misses bool, err error) {
	theirs, err := e.ContractAfter(e.Contract())
	if theirs == nil || e.Class != incoming.AdHoc {
		return false, err
	}
	ours, err := tablerow.ContractIn(s, e.Contract())
	if ours == nil || ours.Code == theirs.Code {
		return false, err
	}
	changes, err := e.Changes()
	if err != nil {
		return false, err
	}

	for _, change := range changes {
		if misses || len(change.Old) > 0 {
			continue
		}
		if misses, err = m.isChangedByMigration(s, e, change); err != nil {
			return false, tablerow.IgnoreUnreadable(err)
		}
	}
	return misses, nil
}

// isChangedByMigration tells whether the target's migration would have replaced a value of a new row.
func (m *Matcher) isChangedByMigration(s *sqlcontract.Session, e *incoming.Step, insertion sqlcontract.RowChange) (bool, error) {
	pair, err := m.Of(s, e, insertion.Key)
	if pair == nil || pair.Migration == nil {
		return false, err
	}
	if err := pair.ConvertRows(e); err != nil {
		return false, err
	}
	cells, err := tablerow.Decode(pair.There, insertion.New)
	if err != nil {
		return false, err
	}
	converted, err := pair.Placed(cells, pair.Converted.Of(insertion.Key, insertion.New), true)
	if err != nil {
		return false, err
	}

	for i, from := range pair.Source {
		if from < 0 || cells[from] == nil || !pair.IsConverted(i) {
			continue
		}
		if !sqlcontract.SameCell(converted[i], pair.Column(i).Default) && !sqlcontract.SameCell(converted[i], cells[from]) {
			return true, nil
		}
	}
	return false, nil
}
