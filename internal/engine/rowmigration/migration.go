// Package rowmigration gives a single row the values that the migrations of a contract would have given it.
//
// A migration converts the rows that exist when it runs. An edit from before it, on another branch or in a clone, has rows of the earlier
// version. [Between] finds the migrations that lie between the two, and [Migration.Apply] evaluates their expressions for such a row. That
// is possible only if they treat each row by itself. No verifier uses this package.
package rowmigration

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Migration is what the MIGRATION blocks of some versions have done to the rows of one table. It names columns by their storage names.
type Migration struct {
	state  sqlcontract.Snapshot // in which the expressions are evaluated
	stages []stage
	inputs map[string][]string // for each column that gets other values, the columns from which they are computed
}

// A stage is one deploy with a MIGRATION block.
type stage struct {
	old, new *sqlcontract.Table
	steps    []sqltype.RowStep
	collates bool // a column may have a collation, which its cell would lack in a query
}

// Between returns the migration of a table, by its storage name, from one state to another. It is nil if the second state has no MIGRATION
// of that table which the first one lacks, or if rows cannot follow it one by one.
func Between(e *sqlcontract.Engine, from, to objectstore.Hash, contract, table string) (*Migration, error) {
	earlier, later, err := versionsApart(e, from, to, contract)
	if err != nil {
		return nil, err
	}
	onlyEarlier, ok := stagesOf(earlier, table)
	if !ok || len(onlyEarlier) > 0 {
		return nil, nil
	}
	stages, ok := stagesOf(later, table)
	if !ok || len(stages) == 0 {
		return nil, nil
	}

	m := &Migration{state: e.Snapshot(to), stages: stages, inputs: map[string][]string{}}
	for _, s := range stages {
		if !m.noteColumns(s) {
			return nil, nil
		}
	}
	return m, nil
}

// KeepsValues tells whether the migration has at most changed the types of columns.
func (m *Migration) KeepsValues() bool { return len(m.inputs) == 0 }

// Computes tells whether the migration gives a column other values.
func (m *Migration) Computes(column sqlcontract.Column) bool {
	_, isComputed := m.inputs[column.StoredAs()]
	return isComputed
}

// ComputesFrom tells whether the values that the migration gives a column depend on another one.
func (m *Migration) ComputesFrom(column, input sqlcontract.Column) bool {
	return slices.Contains(m.inputs[column.StoredAs()], input.StoredAs())
}

// Reads tells whether the migration computes values from a column.
func (m *Migration) Reads(column sqlcontract.Column) bool {
	for _, inputs := range m.inputs {
		if slices.Contains(inputs, column.StoredAs()) {
			return true
		}
	}
	return false
}

// versionsApart returns the versions of a contract in each of two states, from the last one that they share. The lists
// are empty if they share none.
func versionsApart(e *sqlcontract.Engine, a, b objectstore.Hash, contract string) (inA, inB []sqlcontract.ContractVersion, err error) {
	if inA, err = withEarlierVersion(e, a, contract, nil); err != nil {
		return nil, nil, err
	}
	if inB, err = withEarlierVersion(e, b, contract, nil); err != nil {
		return nil, nil, err
	}
	for len(inA) > 0 && len(inB) > 0 {
		switch {
		case inA[0].Same(inB[0]):
			return inA, inB, nil
		case inA[0].Number > inB[0].Number:
			inA, err = withEarlierVersion(e, a, contract, inA)
		default:
			inB, err = withEarlierVersion(e, b, contract, inB)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	return nil, nil, nil
}

// withEarlierVersion puts the version before some versions in front of them, or begins an empty list with the deployed one. It returns nil
// if there is no such version.
func withEarlierVersion(e *sqlcontract.Engine, state objectstore.Hash, contract string, list []sqlcontract.ContractVersion) ([]sqlcontract.ContractVersion, error) {
	wanted := map[string]int{}
	if len(list) > 0 {
		if list[0].Number <= 1 {
			return nil, nil
		}
		wanted[contract] = int(list[0].Number - 1)
	}
	used, err := e.VersionsAt(state, contract, wanted)
	if err != nil || len(used) == 0 {
		return nil, err
	}
	return slices.Insert(list, 0, used[0]), nil
}

// Rewrites tells whether the second state has a MIGRATION that may change the values of a table, and that the first one lacks.
func Rewrites(e *sqlcontract.Engine, from, to objectstore.Hash, contract, table string) (bool, error) {
	earlier, later, err := versionsApart(e, from, to, contract)
	if err != nil {
		return false, err
	}
	known := rewritesOf(earlier, table)
	isNew := func(sql string) bool { return !slices.Contains(known, sql) }
	return slices.ContainsFunc(rewritesOf(later, table), isNew), nil
}

// HasLacked tells whether a table was without a column in a version between two states. Both have their stored names.
func HasLacked(e *sqlcontract.Engine, from, to objectstore.Hash, contract, table, column string) (bool, error) {
	_, later, err := versionsApart(e, from, to, contract)
	if err != nil {
		return false, err
	}
	isColumn := func(c sqlcontract.Column) bool { return c.StoredAs() == column }
	return slices.ContainsFunc(later, func(v sqlcontract.ContractVersion) bool {
		t := v.Contract().TableStoredAs(table)
		return t != nil && !slices.ContainsFunc(t.Columns, isColumn)
	}), nil
}

// rewritesOf returns the SQL of the migrations in successive versions that may change the values of a table.
func rewritesOf(versions []sqlcontract.ContractVersion, table string) []string {
	var list []string
	for i := 1; i < len(versions); i++ {
		block, isMigrated := migrationOf(versions[i-1], versions[i], table)
		if isMigrated && !block.KeepsValues() {
			list = append(list, block.SQL)
		}
	}
	return list
}

// migrationOf returns the MIGRATION from one version to the next, if both have a table and the MIGRATION mentions it.
func migrationOf(from, to sqlcontract.ContractVersion, table string) (block *sqltype.Migration, ok bool) {
	old, new := from.Contract().TableStoredAs(table), to.Contract().TableStoredAs(table)
	if old == nil || new == nil {
		return block, false
	}
	for _, m := range sqltype.Migrations(to.Contract().Source) {
		if int64(m.From) == from.Number {
			return m, m.MentionsTable(old.Name) || m.MentionsTable(new.Name)
		}
	}
	return block, false
}

// stagesOf returns the migrations of a table in successive versions. ok is false if rows cannot follow them one by one.
func stagesOf(versions []sqlcontract.ContractVersion, table string) (stages []stage, ok bool) {
	for i := 1; i < len(versions); i++ {
		old, new := versions[i-1].Contract(), versions[i].Contract()
		s := stage{old: old.TableStoredAs(table), new: new.TableStoredAs(table)}
		if s.old == nil || s.new == nil || old.Dialect < 2 {
			return nil, false
		}
		block, isMigrated := migrationOf(versions[i-1], versions[i], table)
		if !isMigrated {
			continue
		}

		s.steps, ok = block.RowSteps(s.new.Name, columnNames(s.new))
		if !ok || s.old.Name != s.new.Name || !s.keepsKey() {
			return nil, false
		}
		s.collates = hasCollation(old, s.old) || hasCollation(new, s.new)
		stages = append(stages, s)
	}
	return stages, true
}

func hasCollation(c *sqlcontract.Contract, t *sqlcontract.Table) bool {
	return slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool {
		return o.Type == "table" && strings.EqualFold(o.Name, t.Name) && sqltype.HasCollation(o.Statement())
	})
}

func (s stage) keepsKey() bool {
	return slices.EqualFunc(s.old.Key, s.new.Key, func(i, j int) bool {
		old, new := s.old.Columns[i], s.new.Columns[j]
		return old.StoredAs() == new.StoredAs() && old.Type == new.Type
	})
}

// tableRead returns the version of the table that the expressions of a step read.
func (s stage) tableRead(step sqltype.RowStep) *sqlcontract.Table {
	if step.ReadsOld {
		return s.old
	}
	return s.new
}

// noteColumns notes the columns that a stage computes and reads. It returns false if a row cannot follow the stage, as if that computes its key.
func (m *Migration) noteColumns(s stage) bool {
	for _, step := range s.steps {
		if s.omitsColumn(step) {
			return false
		}
		for _, a := range step.Sets {
			at := columnIndex(s.new, a.Column)
			if at >= 0 && a.Keeps {
				continue
			}
			if !slices.Contains(s.new.Values, at) || s.collates {
				return false
			}
			m.noteInputs(s.new.Columns[at], s.tableRead(step), a.Inputs)
		}
	}
	return true
}

// omitsColumn tells whether a step fills the new table, and leaves out a column that both versions have.
func (s stage) omitsColumn(step sqltype.RowStep) bool {
	if isInsert := step.ReadsOld && len(step.Sets) > 0; !isInsert {
		return false
	}
	return slices.ContainsFunc(columnNames(s.new), func(name string) bool {
		isSet := slices.ContainsFunc(step.Sets, func(a sqltype.ColumnValue) bool { return a.Column == name })
		return !isSet && columnIndex(s.old, name) >= 0
	})
}

// noteInputs notes that a column is computed from some columns of a table, and so from those that earlier steps have read for them.
func (m *Migration) noteInputs(column sqlcontract.Column, t *sqlcontract.Table, names []string) {
	inputs := m.inputs[column.StoredAs()]
	for _, name := range names {
		if at := columnIndex(t, name); at >= 0 {
			input := t.Columns[at].StoredAs()
			inputs = slices.Concat(inputs, []string{input}, m.inputs[input])
		}
	}
	slices.Sort(inputs)
	m.inputs[column.StoredAs()] = slices.Compact(inputs)
}

// columnNames returns the names of the columns that an INSERT fills, in small letters.
func columnNames(t *sqlcontract.Table) []string {
	var names []string
	for _, c := range t.Columns {
		if !c.Generated {
			names = append(names, aergosql.Fold(c.Name))
		}
	}
	return names
}

// columnIndex returns the position of a column, whose name is in small letters, or -1.
func columnIndex(t *sqlcontract.Table, name string) int {
	return slices.IndexFunc(t.Columns, func(c sqlcontract.Column) bool { return aergosql.Fold(c.Name) == name })
}
