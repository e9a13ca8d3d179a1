package tablepair

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A table of the source may have another name or other columns on the target, or main may have replaced it by a copy. This file finds its
// counterpart, and builds one Pair for each two versions of a table.

// A Matcher finds the tables of the target in which the rows of the source belong.
type Matcher struct {
	incoming.Sides
	pairs map[[2]*sqlcontract.Table]*Pair // cache of OfTable
}

// NewMatcher returns the matcher of a merge.
func NewMatcher(s incoming.Sides) *Matcher {
	return &Matcher{Sides: s, pairs: map[[2]*sqlcontract.Table]*Pair{}}
}

// Of returns the pair for a state key of the source, or nil if the row is no data.
func (m *Matcher) Of(s *sqlcontract.Session, e *incoming.Step, key []byte) (*Pair, error) {
	if !tablerow.IsData(key) {
		return nil, nil
	}
	name, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, err
	}
	return m.OfTable(s, e, name, table)
}

// OfTable returns the pair for the stored name of a table, or nil if neither side has it.
func (m *Matcher) OfTable(s *sqlcontract.Session, e *incoming.Step, name, table string) (*Pair, error) {
	theirs, err := e.ContractAfter(name)
	if err != nil {
		return nil, err
	}
	ours, err := tablerow.ContractIn(s, name)
	if err != nil {
		return nil, err
	}

	var there, here *sqlcontract.Table
	if ours != nil {
		here = ours.TableStoredAs(table)
	}
	if theirs != nil {
		there = theirs.TableStoredAs(table)
	}
	if there == nil && here == nil {
		return nil, nil
	}
	if pair := m.pairs[[2]*sqlcontract.Table{there, here}]; pair != nil {
		return pair, nil
	}

	pair, err := m.newPair(name, ours, there, here)
	if err != nil {
		return nil, err
	}
	pair.Version, pair.programs = cmp.Or(theirs, ours), m.Facts.Programs
	if there != nil && here != nil {
		pair.Redirected = sqlcontract.RedirectedColumns(theirs, ours, there)
	}
	if err := m.addMigration(pair, e); err != nil {
		return nil, err
	}
	m.pairs[[2]*sqlcontract.Table{there, here}] = pair
	return pair, nil
}

// newPair matches the columns of two versions of a table, of which one may be nil. ours is the contract on the target. If a column of the
// primary key has no counterpart in the target's key, no row can be placed, and the pair has no Here.
func (m *Matcher) newPair(contract string, ours *sqlcontract.Contract, there, here *sqlcontract.Table) (*Pair, error) {
	if there == nil {
		there = here
	}
	p := &Pair{Contract: contract, There: there, Here: here}
	if here != nil {
		p.Source = slices.Repeat([]int{-1}, len(here.Values))
	}

	namesake := NamesakeOf(ours, there)
	for i, at := range slices.Concat(there.Key, there.Values) {
		// Find the column by its stored name or through the target's copies, or else by its name in the namesake.
		stored := tablerow.StoredColumn{Contract: contract, Table: there.StoredAs(), Column: there.Columns[at].StoredAs()}
		table, column, err := m.Target.Follow(ours, stored)
		if err != nil {
			return nil, err
		}
		if table == nil && namesake != nil {
			name, _ := tablerow.StoredName(ours, namesake.Name, aergosql.Fold(there.Columns[at].Name))
			table, column = tablerow.FindStored(ours, name)
		}
		if p.Here == nil && table != nil { // the target has rebuilt the table
			p.Here, p.Source = table, slices.Repeat([]int{-1}, len(table.Values))
		}

		isPlaced := table != nil && table == p.Here
		if isKeyColumn := i < len(there.Key); isKeyColumn {
			if !isPlaced || !tablerow.SameKeyColumn(there, table, i, column) {
				return &Pair{Contract: contract, There: there, HasOtherKey: p.Here != nil || namesake != nil}, nil
			}
		} else if place := slices.Index(tablerow.ValuesOf(table), column); isPlaced && place >= 0 {
			p.Source[place] = i - len(there.Key)
		} else {
			p.Lost = append(p.Lost, i-len(there.Key))
		}
	}
	return p, m.noteChangedKey(p)
}

// noteChangedKey sets HasOtherKey if an earlier step has changed the primary key of the pair's table.
func (m *Matcher) noteChangedKey(p *Pair) error {
	if p.Here == nil {
		return nil
	}
	atHead, err := m.Target.TableAtHead(p.Contract, p.Here.StoredAs())
	if err != nil || atHead == nil {
		return err
	}
	p.HasOtherKey = !slices.Equal(atHead.StoredNames(atHead.Key), p.Here.StoredNames(p.Here.Key))
	return nil
}

// NamesakeOf returns the table that has taken the place of a table of the source on the target, or nil. It has the same name, but another
// stored name, as when a rebuild was left out.
func NamesakeOf(ours *sqlcontract.Contract, there *sqlcontract.Table) *sqlcontract.Table {
	if ours == nil || ours.TableStoredAs(there.StoredAs()) != nil {
		return nil
	}
	return ours.Table(there.Name)
}

// DirectTables returns the tables that a step writes by itself, and not through triggers or cascades. The names are those on the target, in
// lower case.
func (m *Matcher) DirectTables(s *sqlcontract.Session, e *incoming.Step) ([]string, error) {
	names := []string{e.Table}
	if e.Class == incoming.AdHoc {
		names = e.SQL().Targets
	}
	theirs, err := e.ContractAfter(e.Contract())
	if theirs == nil {
		return nil, err
	}

	var direct []string
	for _, t := range theirs.Tables {
		if e.Class != incoming.SignedRows && !slices.Contains(names, aergosql.Fold(t.Name)) {
			continue
		}
		pair, err := m.OfTable(s, e, theirs.Name, t.StoredAs())
		if err != nil {
			return nil, err
		}
		if pair.Here != nil {
			direct = append(direct, aergosql.Fold(pair.Here.Name))
		}
	}
	return direct, nil
}

// EachChangeOnSource calls fn for each readable row of data that a step has changed on the source.
func (m *Matcher) EachChangeOnSource(s *sqlcontract.Session, e *incoming.Step, fn func(tablerow.Change) error) error {
	changes, err := e.Changes()
	if err != nil {
		return err
	}
	for _, change := range changes {
		pair, err := m.Of(s, e, change.Key)
		if err != nil {
			return err
		}
		if pair == nil {
			continue
		}
		c, err := tablerow.ReadChange(pair.There, change)
		if err == nil {
			err = fn(c)
		}
		if tablerow.IgnoreUnreadable(err) != nil {
			return err
		}
	}
	return nil
}
