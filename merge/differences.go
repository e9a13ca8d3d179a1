package merge

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A replay runs the source's calls after those of the target, and knows nothing of choices or of erased arguments. So it can end with other
// rows than the source has, even if the source has merged the target before. This file finds those rows, and plan_source.go decides which
// of them matter. It also tells whether a merge has the same effect on two heads of its target. No verifier needs these functions.

// Net returns the rows of contracts that outcomes have changed together, in key order.
func Net(outcomes []Outcome) []sqlcontract.RowChange { return tablerow.NetOf(outcomes) }

// An Effect is what a merge changes on one head of its target.
type Effect struct {
	Rows  []sqlcontract.RowChange // in key order
	State objectstore.Hash        // of the head
	Time  int64                   // of the merge block, in ms
}

// SameEffect tells whether rows, the changes of the merge in s, make the same change to each cell as another merge, see Unlike.
func (p *Past) SameEffect(s *sqlcontract.Session, rows []sqlcontract.RowChange, other Effect) (bool, error) {
	x, err := (&sourceRows{Past: p, schemas: true}).comparisonWith(other.Rows, other.State, s.Time()-other.Time, tablerow.TablesOf(s))
	if err != nil {
		return false, err
	}
	_, different, err := x.compareWith(rows)
	if errors.Is(err, wire.ErrErased) {
		return false, nil
	}
	return !different, err
}

// A Difference is a row that a replay leaves otherwise than the source has it.
type Difference struct {
	Key            []byte
	Table          *sqlcontract.Table // nil if the two sides have no common layout
	Merged, Source []any              // value cells; nil if the row does not exist, or cannot be read
	OnlyTimes      bool               // the cells differ just as the times of the blocks that wrote them do
}

// Differences compares the result of the replay in s with the rows of the source, in key order.
func (p *Past) Differences(s *sqlcontract.Session, source branch.Block, outcomes []Outcome) ([]Difference, error) {
	target, err := p.History.Read(p.Target)
	if err != nil {
		return nil, err
	}
	rows := map[string]sqlcontract.RowChange{} // Old is the merged value, and New that of the source
	nodes := prolly.Shared(p.Engine)
	err = prolly.Diff(prolly.Load(nodes, target.State), prolly.Load(nodes, source.State), nil, nil, func(key, ours, theirs []byte) error {
		if tablerow.IsData(key) {
			rows[string(key)] = sqlcontract.RowChange{Old: bytes.Clone(ours), New: bytes.Clone(theirs)}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, c := range Net(outcomes) {
		row, ok := rows[string(c.Key)]
		if !ok {
			row.New = c.Old
		}
		row.Old = c.New
		rows[string(c.Key)] = row
	}
	maps.DeleteFunc(rows, func(_ string, c sqlcontract.RowChange) bool { return sqlcontract.SameValue(c.Old, c.New) })
	if len(rows) == 0 {
		return nil, nil
	}
	shifts, err := p.timeShifts(s, source.ID, outcomes)
	if err != nil {
		return nil, err
	}
	var changes []sqlcontract.RowChange
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		changes = append(changes, sqlcontract.RowChange{Key: []byte(key), Old: rows[key].Old, New: rows[key].New})
	}
	x, err := (&sourceRows{Past: p, schemas: true}).comparisonWith(changes, source.State, 0, tablerow.TablesOf(s))
	if err != nil {
		return nil, err
	}
	var list []Difference
	for _, c := range changes {
		contract, table, _, _ := sqlcontract.RowKey(c.Key) // IsData has read it
		if d, differs := differenceOf(c, x.tables[[2]string{contract, table}], shifts[string(c.Key)]); differs {
			list = append(list, d)
		}
	}
	return list, nil
}

// differenceOf compares c.Old, a merged row, with c.New, a row of the source's version v. v may be nil.
func differenceOf(c sqlcontract.RowChange, v *tablerow.Version, shifts []int64) (d Difference, differs bool) {
	if d.Key = c.Key; v == nil {
		return d, true
	}
	var err1, err2 error
	if d.Table = v.Target; len(c.Old) > 0 {
		d.Merged, err1 = v.Target.DecodeRow(c.Old)
	}
	if len(c.New) > 0 {
		d.Source, err2 = v.Row(c.New)
	}
	if err1 != nil || err2 != nil { // an erased value
		return Difference{Key: c.Key}, true
	}
	if len(c.Old) == 0 || len(c.New) == 0 {
		return d, true
	}
	d.OnlyTimes = slices.EqualFunc(d.Merged, d.Source, func(merged, source any) bool {
		a, ok1 := merged.(int64)
		b, ok2 := source.(int64)
		return sqlcontract.SameCell(merged, source) || ok1 && ok2 && slices.Contains(shifts, a-b)
	})
	return d, !tablerow.Same(d.Merged, d.Source)
}

// timeShifts returns for each state key how much later than on the source a call has written the row here. It covers the calls of the
// outcomes, and the calls of the target that merges have replayed on the source.
func (p *Past) timeShifts(s *sqlcontract.Session, source objectstore.Hash, outcomes []Outcome) (map[string][]int64, error) {
	shifts := map[string][]int64{}
	add := func(rows []sqlcontract.RowChange, other objectstore.Hash, shift func(otherTime int64) int64) error {
		b, err := p.History.Read(other)
		for _, c := range rows {
			shifts[string(c.Key)] = append(shifts[string(c.Key)], shift(b.Time))
		}
		return err
	}
	for _, o := range outcomes {
		if err := add(o.Changes, o.Block, func(there int64) int64 { return s.Time() - there }); err != nil {
			return nil, err
		}
	}
	rows := history.NewChangeLists(p.History)
	return shifts, p.reader().EachMerge(source, p.Target, func(b branch.Block, record branch.MergeRecord) error {
		for i, v := range record.Verdicts {
			changes, err := rows.Of(b.ID, i)
			if err == nil && record.Kind != branch.Picked {
				err = add(changes, v.Block, func(here int64) int64 { return here - b.Time })
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// LostToErasure returns the state keys of the rows that the calls among the outcomes would have brought, had their arguments not been
// erased. Erased values are not among them.
func (p *Past) LostToErasure(outcomes []Outcome) (map[string]bool, error) {
	keys, rows := map[string]bool{}, history.NewChangeLists(p.History)
	for _, o := range outcomes {
		if o.Transaction.Arguments() != nil || o.Transaction.Header().OfMerge() {
			continue
		}
		e, err := p.reader().Find(o.Block, o.Transaction.ID())
		if err != nil {
			return nil, err
		}
		changes, err := rows.Of(o.Block, e.Position)
		if err != nil {
			return nil, err
		}
		for _, c := range changes {
			erased, err := p.reader().IsErased(sqlcontract.ValueID(c.Key, c.New))
			if err != nil {
				return nil, err
			}
			if !erased {
				keys[string(c.Key)] = true
			}
		}
	}
	return keys, nil
}
