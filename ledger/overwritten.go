package ledger

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Overwritten returns the values that a merge replaces or removes although the target wrote them
// after the branches diverged. Nobody on the source has seen these values. Each RowDiff is one
// value with the key of its row, or a row that one side deleted. Sums to which both sides add are
// not listed, see merge.Unlike. bases are the merge bases. l has the layouts after all outcomes.
func (r *Ledger) Overwritten(bases []objectstore.Hash, l Layouts, outcomes []merge.Outcome) ([]RowDiff, error) {
	rows := map[string]*overwriting{}
	seen := r.newSeenBases(bases)
	for _, o := range outcomes {
		if o.Converts {
			continue
		}
		moved := movedRows(o)
		for key, columns := range o.Unlike {
			if moved[key] {
				continue
			}
			if rows[key] == nil { // the first call has seen the least
				known, err := seen.by(o)
				if err != nil {
					return nil, err
				}
				rows[key] = &overwriting{bases: known}
			}
			rows[key].columns = append(rows[key].columns, columns...)
		}
	}
	if len(rows) == 0 {
		return nil, nil
	}
	for _, o := range outcomes {
		for _, c := range o.Changes {
			row := rows[string(c.Key)]
			if row == nil {
				continue
			}
			if row.Key == nil {
				row.Key, row.Old = c.Key, c.Old
			}
			row.New = c.New
		}
	}
	return r.overwritten(rows, l.Across(len(outcomes)))
}

// movedRows returns the state keys of the rows that a transaction deletes, and inserts under another key with the same values.
func movedRows(o merge.Outcome) map[string]bool {
	if len(o.Unlike) == 0 {
		return nil
	}
	inserted := map[string]bool{}
	for _, c := range o.Changes {
		if len(c.Old) == 0 {
			inserted[string(c.New)] = true
		}
	}
	moved := map[string]bool{}
	for _, c := range o.Changes {
		if len(c.New) == 0 && inserted[string(c.Old)] {
			moved[string(c.Key)] = true
		}
	}
	return moved
}

// Across returns the function that gives a table before the first and after the last of n transactions.
func (l Layouts) Across(n int) func(contract, table string) (before, after *sqlcontract.Table, err error) {
	return func(contract, table string) (before, after *sqlcontract.Table, err error) {
		if before, _, err = l.Tables(contract, table, -1); err == nil {
			_, after, err = l.Tables(contract, table, n)
		}
		return before, after, err
	}
}

// OverwrittenAgain is Overwritten for re-executed transactions that were not compared with their source yet: in a cherry-pick, a
// rebase or a recorded merge. at is the time of their block. If bases is empty, it uses the merge bases of their source blocks
// and target.
func (r *Ledger) OverwrittenAgain(bases []objectstore.Hash, target objectstore.Hash, at int64, l Layouts, outcomes []merge.Outcome) ([]RowDiff, error) {
	newest := map[branch.ID]branch.Block{} // newest source block of each branch; the others are its ancestors
	for _, o := range outcomes {
		b, err := r.history.Read(o.Block)
		if err != nil {
			return nil, err
		}
		if was, ok := newest[b.Branch]; len(bases) == 0 && (!ok || b.Generation > was.Generation) {
			newest[b.Branch] = b
		}
	}
	for _, b := range newest {
		list, err := r.history.MergeBases(b.ID, target)
		if err != nil {
			return nil, err
		}
		bases = append(bases, list...)
	}
	err := r.PastOf(target).Compare(outcomes, at, func(contract, table string, position int) (*sqlcontract.Table, error) {
		before, _, err := l.Tables(contract, table, position)
		if fault.Is(err, fault.NotDeployed) {
			err = nil
		}
		return before, err
	})
	if err != nil {
		return nil, err
	}
	return r.Overwritten(bases, l, outcomes)
}

// OverwrittenIn returns the values that the merge or cherry-pick of a block has overwritten, see
// Overwritten. It fails with branch.ShallowCode if this copy lacks the history that the answer needs, such as the branch from
// which calls were picked.
func (r *Ledger) OverwrittenIn(block objectstore.Hash) ([]RowDiff, error) {
	return r.CompareMerge(block, nil)
}

// Compared sets Different and NoEffect in the verdicts about outcomes that were compared with their source.
func Compared(verdicts []Verdict, outcomes []merge.Outcome) {
	for i := range min(len(verdicts), len(outcomes)) {
		verdicts[i].Different, verdicts[i].NoEffect = outcomes[i].Different, outcomes[i].NoEffect
	}
}

// CompareMerge is OverwrittenIn, and also sets Different and NoEffect in the block's verdicts.
func (r *Ledger) CompareMerge(block objectstore.Hash, verdicts []Verdict) ([]RowDiff, error) {
	if err := r.checkSees(block); err != nil {
		return nil, err
	}
	b, err := r.history.Read(block)
	if err != nil || b.MergeRecord.IsZero() {
		return nil, err
	}
	if err := r.CheckUnrestricted("inspect a merge"); err != nil {
		return nil, err
	}
	rec, err := branch.ReadMergeRecord(r.db, b.MergeRecord)
	if err != nil {
		return nil, err
	}
	groups, err := r.Changes(b)
	if err != nil {
		return nil, err
	}
	tree, err := r.TreeOf(b.State)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	l, err := LayoutsOf(tree, groups)
	if err != nil {
		return nil, err
	}
	if rec.Kind != branch.Consistent {
		outcomes := make([]merge.Outcome, len(rec.Verdicts))
		for i, v := range rec.Verdicts {
			if here, err := r.history.Whole(v.Block); err != nil {
				return nil, err
			} else if !here {
				return nil, fault.New(branch.ShallowCode, "Fetch the branch that has the block, if you can read it: aergo fetch", "this replica lacks the history of block %s, from which calls were taken by a merge or cherry-pick", v.Block.Short())
			}
			outcomes[i] = merge.Outcome{Verdict: v, Changes: groups[i]}
		}
		list, err := r.OverwrittenAgain(rec.Bases, b.Parents[0], b.Time, l, outcomes)
		Compared(verdicts, outcomes)
		return list, err
	}
	patch := len(rec.Verdicts) // the patch follows the transactions that have verdicts
	rows := map[string]*overwriting{}
	for _, c := range groups[patch] {
		if !c.Derived() {
			rows[string(c.Key)] = &overwriting{RowChange: c, columns: []string{""}, bases: rec.Bases}
		}
	}
	list, err := r.overwritten(rows, func(contract, table string) (before, after *sqlcontract.Table, err error) {
		return l.Tables(contract, table, patch)
	})
	if err != nil {
		return nil, err
	}
	var left []RowDiff
	for _, d := range list {
		sum, err := r.sum(rec, d)
		if err != nil {
			return nil, err
		}
		if !sum {
			left = append(left, d)
		}
	}
	return left, nil
}

// sum tells whether a merge by cell added the difference of the source to a value, as it does with sums.
func (r *Ledger) sum(rec branch.MergeRecord, d RowDiff) (bool, error) {
	if d.Old == nil || d.New == nil || len(rec.Bases) != 1 {
		return false, nil
	}
	known, err := r.knownRows([]objectstore.Hash{rec.Bases[0], rec.Source}, d, nil)
	if err != nil {
		return false, err
	}
	at := len(d.Key)
	same, _ := sqlvalue.SameDifference(known[0][d.Columns[at]], known[1][d.Columns[at]], d.Old[at], d.New[at])
	return same, nil
}

// OverwrittenByCell is Overwritten for a merge by cell. tables returns the tables in force on the
// target.
func (r *Ledger) OverwrittenByCell(bases []objectstore.Hash, tables func(contract, table string) (before, after *sqlcontract.Table, err error), list []merge.Row) ([]RowDiff, error) {
	rows := map[string]*overwriting{}
	for _, row := range list {
		columns := row.Unlike()
		if len(columns) == 0 {
			continue
		}
		c, changed, err := row.Change()
		if err != nil {
			return nil, err
		}
		if changed {
			rows[string(c.Key)] = &overwriting{RowChange: c, columns: columns, bases: bases}
		}
	}
	return r.overwritten(rows, tables)
}

// overwriting is the effect of a merge on a row. columns are the columns to compare; "" means all.
type overwriting struct {
	sqlcontract.RowChange
	columns []string
	bases   []objectstore.Hash // whose values the source has seen
}

func (r *Ledger) overwritten(rows map[string]*overwriting, tables bothSides) ([]RowDiff, error) {
	if err := r.CheckUnrestricted("inspect a merge"); err != nil {
		return nil, err
	}
	tables = Remember(tables)
	var list []RowDiff
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		row := rows[key]
		values, err := r.overwrittenBy(row.RowChange, row, tables)
		if err != nil {
			return nil, err
		}
		if err := noteFormerNames(values, row.Key, tables); err != nil {
			return nil, err
		}
		list = append(list, values...)
	}
	return list, nil
}

// overwrittenBy returns the values of a row that one change overwrites. The change may be empty.
func (r *Ledger) overwrittenBy(c sqlcontract.RowChange, row *overwriting, tables bothSides) ([]RowDiff, error) {
	if bytes.Equal(c.Old, c.New) {
		return nil, nil
	}
	diffs, err := DiffRow(tables, c.Key, c.Old, c.New)
	if err != nil {
		return nil, err
	}
	var list []RowDiff
	for _, d := range diffs {
		_, table, _, _ := sqlcontract.RowKey(c.Key) // DiffRow has read the key and found the tables
		_, now, _ := tables(d.Contract, table)
		known, err := r.knownRows(row.bases, d, now)
		if err != nil {
			return nil, err
		}
		list = append(list, d.overwrites(known, row.columns)...)
	}
	return list, nil
}

// knownRows returns the row as it is in each merge base, by column name; nil where the row does not
// exist. now is the table of d; if it is nil, tables and columns are matched by their names.
func (r *Ledger) knownRows(bases []objectstore.Hash, d RowDiff, now *sqlcontract.Table) ([]map[string]any, error) {
	known := make([]map[string]any, len(bases))
	for i, id := range bases {
		b, err := r.history.Read(id)
		if err != nil {
			return nil, err
		}
		if known[i], err = r.rowByName(b.State, d, now); err != nil {
			return nil, err
		}
	}
	return known, nil
}

// rowByName returns the row of d in a state, by column name, or nil if the row does not exist.
func (r *Ledger) rowByName(state objectstore.Hash, d RowDiff, now *sqlcontract.Table) (map[string]any, error) {
	c, err := r.engine.ContractAt(state, d.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	t := c.Table(d.Table)
	if now != nil {
		if t = c.TableStoredAs(now.StoredAs()); t != nil {
			t = t.NamedAs(now)
		}
	}
	if t == nil {
		return nil, nil
	}
	names := ColumnsOf(t)
	tuple := []any{d.Contract, t.StoredAs()}
	for _, name := range names[:len(t.Key)] {
		at := slices.Index(d.Columns[:len(d.Key)], name)
		if at < 0 {
			return nil, nil // a MIGRATION changed the key of the table
		}
		tuple = append(tuple, d.Key[at])
	}
	key, err := wire.AppendKey(nil, tuple...)
	if err != nil {
		return nil, err
	}
	value, ok, err := prolly.Load(r.nodes, state).Get(key)
	if errors.Is(err, prolly.ErrErased) {
		return map[string]any{}, nil
	}
	if err != nil || !ok {
		return nil, err
	}
	cells, err := Cells(t, tuple[2:], value)
	row := make(map[string]any, len(cells))
	if now != nil { // nobody has written the default of a column that was added since
		for _, c := range now.Columns {
			row[c.Name] = c.StoredDefault()
		}
	}
	for i, v := range cells {
		row[names[i]] = v
	}
	return row, err
}

// overwrites returns the values of a row that a merge overwrites and that nobody on the source has
// seen. known is the row in each merge base. columns are the columns to compare; "" means all.
func (d RowDiff) overwrites(known []map[string]any, columns []string) []RowDiff {
	n, old := len(d.Key), slices.ContainsFunc(known, func(row map[string]any) bool { return row != nil })
	switch {
	case d.Old == nil && !old, d.Old != nil && len(d.Old) < len(d.Columns): // a new row; erased values
		return nil
	case d.Old == nil, d.New == nil && !old: // a row that the target had deleted or inserted
		return []RowDiff{d}
	}
	var list []RowDiff
	for i := n; i < len(d.Columns); i++ {
		name, value := d.Columns[i], d.Old[i]
		isCompared := d.New == nil || slices.Contains(columns, "") || slices.Contains(columns, name)
		stays := d.New != nil && equalValues(value, d.New[i])
		wasSeen := slices.ContainsFunc(known, func(row map[string]any) bool {
			was, ok := row[name]
			isRetyped := was != nil && value != nil && sqlvalue.CellText(was) == sqlvalue.CellText(value)
			return ok && (equalValues(was, value) || isRetyped)
		})
		if !isCompared || stays || wasSeen {
			continue
		}
		if d.New == nil && len(list) > 0 { // one entry for the deleted row
			list[0].Columns, list[0].Old = append(list[0].Columns, name), append(list[0].Old, value)
			continue
		}
		one := d
		one.Columns, one.Old = append(slices.Clone(d.Columns[:n]), name), append(slices.Clone(d.Key), value)
		if d.New != nil {
			one.New = append(slices.Clone(d.Key), d.New[i])
		}
		list = append(list, one)
	}
	return list
}
