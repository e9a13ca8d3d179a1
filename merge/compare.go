package merge

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/cellmerge"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A replayed transaction can succeed, and yet do something else than on its branch: it changed a price from 10 to 7 there, but overwrites a
// 9 here. This file compares the two executions cell by cell. A merge reports the differences, and a strict merge excludes the transaction.
// "There" always means the source, and "here" the target. Read comparison.compareWith first.

// Unlike lists the cells of the target that a transaction overwrites although its author did not see their values. It maps the
// state key of a row to column names. The name "" stands for the whole row.
//
//	there    here
//	10 → 7    9 → 7   unlike: the 9 is overwritten
//	10 → 7    7 → 7   alike: the target has the value already
//	10 → 9    4 → 3   alike: a difference, as of a sale or a payment, adds up
//
// Times are alike if they are equally far from the times of the two blocks, and if both replace a time
// or none.
type Unlike = model.Unlike

// own is the set of cells that a transaction changed on the source but not in the merge. The target set these values itself,
// even if they equal the source's. So a later call that changes such a cell overwrites a value of the target.
type own map[string][]string // columns, by the state key of the row

// sourceRows compares the change lists of the source's blocks with replays.
type sourceRows struct {
	*Past
	*history.ChangeLists      // only comparison needs it
	schemas              bool // a comparison matches columns by their storage names
	// comparesNumbers compares numbers of different types by their values. The verdicts of a strict merge must not depend on it.
	comparesNumbers bool
	own             own // cells with the target's own value, after the last comparison
}

// A comparison compares the two executions of one transaction, on the source and on the target.
type comparison struct {
	there []sqlcontract.RowChange // on the source, in key order
	later int64                   // ms from the source's block to the block on the target
	// tables gives the table of a row on the source, if the target has its columns, otherwise nil.
	tables map[[2]string]*tablerow.Version

	own     own
	changed []changedCell
}

// A changedCell is one that the transaction changes on the source.
type changedCell struct {
	row, column string
	own         bool // it does not change on the target
}

// comparison prepares to compare a transaction that stands at a position of a source block. contracts is a state with the
// contracts of the block (zero: its own). table gives a table of the target.
func (s *sourceRows) comparison(block, contracts objectstore.Hash, position int, at int64, table func(contract, table string) (*sqlcontract.Table, error)) (*comparison, error) {
	there, err := s.Of(block, position)
	if err != nil {
		return nil, err
	}
	b, err := s.History.Read(block)
	if err != nil {
		return nil, err
	}
	if contracts.IsZero() {
		contracts = b.State
	}
	return s.comparisonWith(tablerow.WithoutDerived(there), contracts, at-b.Time, table)
}

// comparisonWith prepares to compare rows with there, which were written later ms earlier under the contracts of a state.
func (s *sourceRows) comparisonWith(there []sqlcontract.RowChange, contracts objectstore.Hash, later int64, table func(contract, table string) (*sqlcontract.Table, error)) (*comparison, error) {
	if s.own == nil {
		s.own = own{}
	}
	x := &comparison{there: there, later: later, tables: map[[2]string]*tablerow.Version{}, own: s.own}
	for _, r := range there {
		contract, name, _, err := sqlcontract.RowKey(r.Key)
		if err != nil {
			return nil, err
		}
		if _, known := x.tables[[2]string{contract, name}]; known {
			continue
		}
		here, err := table(contract, name)
		if err != nil {
			return nil, err
		}
		if x.tables[[2]string{contract, name}], err = s.sameTable(here, contracts, contract, name); err != nil {
			return nil, err
		}
	}
	return x, nil
}

// sameTable gives a table in a state of the source, if the table here on the target has the same columns.
func (s *sourceRows) sameTable(here *sqlcontract.Table, state objectstore.Hash, contract, table string) (*tablerow.Version, error) {
	if here == nil {
		return nil, nil
	}
	switch there, err := s.reader().TableIn(state, contract, table); {
	case there == nil:
		return nil, err
	case sqlcontract.SameLayout(here, there):
		return &tablerow.Version{Table: here, Target: here}, nil
	case s.schemas && s.comparesNumbers && matches(here, tablerow.WithNumberTypesOf(here, there)):
		v := tablerow.NewVersion(there, here)
		v.ConvertsNumbers = true
		return v, nil
	case s.schemas && matches(here, there):
		return tablerow.NewVersion(there, here), nil
	}
	return nil, nil
}

// compareWith compares the source's changes with here: the rows that the transaction writes on the target, in key order, including rows
// whose values stay the same. different reports whether the effect differs from that on the source. The error is wire.ErrErased if it needs
// an erased value.
func (x *comparison) compareWith(here []sqlcontract.RowChange) (unlike Unlike, different bool, err error) {
	unlike, here = Unlike{}, tablerow.WithoutDerived(here)
	there := x.there
	x.changed = nil
	for len(here) > 0 || len(there) > 0 {
		order := 0
		switch {
		case len(there) == 0:
			order = -1
		case len(here) == 0:
			order = 1
		default:
			order = bytes.Compare(here[0].Key, there[0].Key)
		}
		switch {
		case order < 0: // only the replay writes this row
			if r := here[0]; !bytes.Equal(r.Old, r.New) {
				unlike[string(r.Key)], different = []string{""}, true
			}
			here = here[1:]
		case order > 0: // only the source has changed this row, so the target keeps its own
			r := there[0]
			if _, _, err := x.row(r, sqlcontract.RowChange{Key: r.Key, Old: r.New, New: r.New}); err != nil {
				return nil, false, err
			}
			there, different = there[1:], true
		default:
			columns, other, err := x.row(there[0], here[0])
			if err != nil {
				return nil, false, err
			}
			different = different || other
			if len(columns) > 0 {
				unlike[string(here[0].Key)] = columns
			}
			here, there = here[1:], there[1:]
		}
	}
	return unlike, different, nil
}

// lostEffect tells whether the transaction has changed rows on the source, and changes none here.
func (x *comparison) lostEffect(here []sqlcontract.RowChange) bool {
	return len(x.there) > 0 && !slices.ContainsFunc(here, func(c sqlcontract.RowChange) bool { return !c.Derived() && !bytes.Equal(c.Old, c.New) })
}

// row compares the changes of one row on the two sides. It returns the columns for Unlike, where "" stands for the whole row.
func (x *comparison) row(there, here sqlcontract.RowChange) (columns []string, different bool, err error) {
	key := string(here.Key)
	if there.Same(here) && len(x.own[key]) == 0 {
		return nil, false, nil
	}
	contract, name, _, err := sqlcontract.RowKey(here.Key)
	if err != nil {
		return nil, false, err
	}
	source := x.tables[[2]string{contract, name}]
	if source == nil || (len(there.New) == 0) != (len(here.New) == 0) {
		return []string{""}, true, nil
	}
	var rows [4][]any // before and after on the source, then before and after on the target; nil if there is no row
	t := source.Target
	for i, value := range [][]byte{there.Old, there.New, here.Old, here.New} {
		if len(value) == 0 {
			continue
		}
		decode := t.DecodeRow
		if i < 2 {
			decode = source.Row
		}
		if rows[i], err = decode(value); errors.Is(err, sqlcontract.ErrColumns) {
			return []string{""}, true, nil // written by another version of the contract
		} else if err != nil {
			return nil, false, fmt.Errorf("comparing a row of %s.%s: %w", contract, name, err)
		}
	}
	for i, at := range t.Values {
		var cell [4]any // in the order of rows
		for side, row := range rows {
			if cell[side] = any(cellmerge.Absent{}); row != nil {
				cell[side] = row[i]
			}
		}
		name, changes := t.Columns[at].Name, !cellmerge.Same(cell[2], cell[3])
		if !cellmerge.Same(cell[0], cell[1]) {
			x.changed = append(x.changed, changedCell{key, name, !changes})
		}
		isAlike := cellmerge.Alike(cell[0], cell[1], cell[2], cell[3], x.later)
		startsFromOwnValue := changes && slices.Contains(x.own[key], name) && cellmerge.Same(cell[0], cell[2]) // it equals the source's only by chance
		if isAlike && !startsFromOwnValue {
			continue
		}
		if changes {
			columns = append(columns, name)
		}
		different = different || changes || !cellmerge.Same(cell[1], cell[3])
	}
	return columns, different, nil
}

// done notes, for later comparisons, which cells now have a value of the target's own: those that the transaction changed on the source,
// but not here.
func (x *comparison) done(included bool) {
	for _, c := range x.changed {
		columns := slices.DeleteFunc(x.own[c.row], func(column string) bool { return column == c.column })
		if c.own || !included {
			columns = append(columns, c.column)
		}
		if x.own[c.row] = columns; len(columns) == 0 {
			delete(x.own, c.row)
		}
	}
}

// Compare fills in Outcome.Compared for re-executed transactions. at is the time of their block; table returns a table as it was
// before the transaction at a position. Erased values are not compared.
func (p *Past) Compare(outcomes []Outcome, at int64, table func(contract, table string, position int) (*sqlcontract.Table, error)) error {
	rows := sourceRows{Past: p, ChangeLists: history.NewChangeLists(p.History), schemas: true, comparesNumbers: true}
	for i, o := range outcomes {
		if _, deploy, err := sqlcontract.DeploymentIn(o.Changes); o.Code == branch.Excluded || deploy || err != nil {
			if err != nil {
				return err
			}
			continue
		}
		e, err := p.reader().Find(o.Block, o.Verdict.Transaction)
		if err != nil {
			return err
		}
		tableOfOutcome := func(contract, name string) (*sqlcontract.Table, error) { return table(contract, name, i) }
		x, err := rows.comparison(o.Block, objectstore.Hash{}, e.Position, at, tableOfOutcome)
		if err != nil {
			return err
		}
		outcomes[i].Unlike, outcomes[i].Different, err = x.compareWith(o.Changes)
		if err != nil && !errors.Is(err, wire.ErrErased) {
			return err
		}
		outcomes[i].NoEffect = x.lostEffect(o.Changes)
		x.done(true)
	}
	return nil
}

// Unlike compares the change of our row by the merge with the change of the same row on the source.
// It returns the names of the columns that differ, see the type Unlike.
func (r Row) Unlike() []string {
	if r.Ours == nil || r.Theirs == nil || r.Merged == nil {
		return []string{""}
	}
	var columns []string
	for i, at := range r.Table.Values {
		base := any(cellmerge.Absent{})
		if r.Base != nil {
			base = r.Base[i]
		}
		if r.Unknown != nil && r.Unknown[i] || !cellmerge.Alike(base, r.Theirs[i], r.Ours[i], r.Merged[i], 0) {
			columns = append(columns, r.Table.Columns[at].Name)
		}
	}
	return columns
}

// errCompare is the error of a strict merge that needs an erased value. The merge must not exclude
// the transaction instead: a copy that still has the value would get another result.
func errCompare(tx objectstore.Hash, err error) error {
	if !errors.Is(err, wire.ErrErased) {
		return err
	}
	return fault.New(fault.ArgumentsErased, "Merge without --strict.", "--strict cannot compare the changes of transaction %s on the source: %w", tx.Short(), err)
}
