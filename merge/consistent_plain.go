package merge

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A plain database is a SQLite file that an application writes. It merges by cell like a contract, and this file handles the exceptions,
// which come from what SQLite itself maintains. For example, both sides add a note, and SQLite gives each the rowid 7.
//
//   - The schema merges by object, and each side's rows are read by the names of their columns (plainMerges).
//   - Two different rows under one rowid are a conflict. If the rowid is not the key, nothing can refer to it, and the source's row gets a
//     new one (prepare).
//   - The index of a virtual table comes from the side that has changed it. If both have, it becomes stale, see package plaindb
//     (addWholeTables).
//   - A row that had no parent on its own side needs none (wasOrphan).

// plainMerge has the versions of one plain database.
type plainMerge struct {
	base, ours, theirs plaindb.Version
	merged             *plaindb.Schema
	rowids             map[*plaindb.Table]*rowids

	ourOrphans, theirOrphans plaindb.Orphans
}

// rowids hands out the rowids of a table that has another key.
type rowids struct {
	ours map[any]bool // that ours has given out since the base
	last int64        // the highest of both sides; 0 until one is needed
}

const samePlainNext = "Make the same change of the schema on both branches, and merge again."

// bothPlain reports whether a name is that of a plain database on both sides. It fails if that holds for only one.
func (in Input) bothPlain(name string, ours, theirs *prolly.Map) (bool, error) {
	a, err1 := in.Engine.ContractIn(ours.Get, name)
	b, err2 := in.Engine.ContractIn(theirs.Get, name)
	if err := cmp.Or(err1, err2); err != nil || (a.Plain() == nil) != (b.Plain() == nil) {
		return false, cmp.Or[error](err, fault.New(fault.NotMergeableByCell, "", "%s is a contract on one branch, and a plain database on the other", name))
	}
	return a.Plain() != nil, nil
}

// plainMerges returns the plain databases of a session that has replayed the source's deploys.
func (in Input) plainMerges(s *sqlcontract.Session, p Plan, ours, theirs *prolly.Map) (map[string]*plainMerge, error) {
	names, err1 := in.Engine.Contracts(ours.Root())
	there, err2 := in.Engine.Contracts(theirs.Root())
	if err := cmp.Or(err1, err2); err != nil || !in.schemas || len(p.Bases) == 0 {
		return nil, err
	}
	base, err := in.root(p.Bases[0])
	all := map[string]*plainMerge{}
	maps.Copy(names, there)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		c, _, _, failed := s.Contract(name)
		if fault.Is(failed, fault.NotDeployed) || failed == nil && c.Plain() == nil {
			continue
		} else if err := cmp.Or(err, failed); err != nil {
			return nil, err
		}
		m := &plainMerge{merged: c.Plain(), rowids: map[*plaindb.Table]*rowids{}}
		m.base, err = in.Engine.Plain(base, name)
		m.ours, err1 = in.Engine.Plain(ours.Root(), name)
		m.theirs, err2 = in.Engine.Plain(theirs.Root(), name)
		m.ourOrphans.Of, m.theirOrphans.Of = m.ours, m.theirs
		if all[name], err = m, cmp.Or(err, err1, err2); err == nil {
			err = cmp.Or(m.checkSchema(p.Outcomes), m.checkTables())
		}
	}
	return all, err
}

// checkSchema fails if a change of theirs is missing in the merged schema, because its deploy was excluded.
func (m *plainMerge) checkSchema(outcomes []Outcome) error {
	changed := slicesx.Set(slicesx.Map(m.theirs.ChangesSince(m.base.Schema), func(c plaindb.SchemaChange) string { return c.Name }))
	lacking := slicesx.Find(m.theirs.ChangesSince(m.merged), func(c plaindb.SchemaChange) bool { return changed[c.Name] })
	for _, o := range outcomes {
		if lacking.Name != "" && o.Code == branch.Excluded && o.Transaction.Header().Contract == m.merged.Name {
			return fault.New(fault.NotMergeableByCell, samePlainNext, "the source's change of %s in %s cannot be merged: %s", lacking.Name, m.merged.Name, sqlcontract.Explain(o.Receipt))
		}
	}
	return nil
}

// checkTables fails if a side has written to a table that the other one has dropped, or has given another key.
func (m *plainMerge) checkTables() error {
	for _, side := range []plaindb.Version{m.ours, m.theirs} {
		for _, t := range side.Tables {
			now := m.merged.Table(t.Name)
			if t.Derived || now != nil && now.Layout.SameKey(t.Layout) {
				continue
			}
			err := prolly.Diff(m.base.Rows, side.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(_, _, new []byte) error {
				if new == nil && now == nil {
					return nil
				}
				return fault.New(fault.NotMergeableByCell, samePlainNext, "one branch has written to table %s.%s, which the other one has dropped, renamed or given another key", side.Name, t.Name)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// byCell reports whether the rows of a table are merged one by one. Otherwise the table comes whole from one side, or is dropped.
func (m *plainMerge) byCell(name string) bool {
	t, ours, theirs := m.merged.Table(name), m.ours.Table(name), m.theirs.Table(name)
	return t != nil && !t.Derived && (ours == nil || theirs == nil || ours.Layout.SameKey(theirs.Layout))
}

// prepare adjusts the rowid of the source's row before the row is merged. It reports whether the key is a rowid under which each side has
// inserted a different row.
func (m *plainMerge) prepare(r *Row) (collides bool, err error) {
	t := m.merged.Table(r.Table.Name)
	r.isPlain = true
	switch {
	case r.Theirs == nil:
	case !t.HasRowidValue(): // otherwise cell 0 is the rowid, which is not the key
		return t.KeyIsRowid() && r.Base == nil && r.Unknown == nil && r.Ours != nil && !tablerow.Same(r.Ours, r.Theirs), nil
	case r.Base != nil && r.Theirs[0] == r.Base[0]: // theirs has kept the rowid
	case r.Ours != nil && (r.Base == nil || r.Ours[0] != r.Base[0]): // both have given the row a new rowid, and ours wins
		r.Renumbered, r.Theirs[0] = r.Theirs[0] != r.Ours[0], r.Ours[0]
	default:
		err = m.renumber(t, r)
	}
	return false, err
}

// renumber gives their row a new rowid if one of ours has taken it.
func (m *plainMerge) renumber(t *plaindb.Table, r *Row) (err error) {
	rowid := func(value []byte) (n int64) {
		if cells, _ := wire.DecodeRow(value); len(cells) > 0 { // a deleted or erased row has none
			n, _ = cells[0].(int64)
		}
		return n
	}
	ids, end := m.rowids[t], wire.KeyPrefixEnd(t.Prefix)
	if ids == nil {
		ids = &rowids{ours: map[any]bool{}}
		m.rowids[t] = ids
		err = prolly.Diff(m.base.Rows, m.ours.Rows, t.Prefix, end, func(_, old, new []byte) error {
			if new != nil && (old == nil || rowid(old) != rowid(new)) {
				ids.ours[rowid(new)] = true
			}
			return nil
		})
	}
	if !ids.ours[r.Theirs[0]] {
		return err
	}
	if highest := func(_, value []byte) error { ids.last = max(ids.last, rowid(value)); return nil }; ids.last == 0 {
		err = cmp.Or(err, m.ours.Rows.Scan(t.Prefix, end, highest), m.theirs.Rows.Scan(t.Prefix, end, highest))
	}
	ids.last++
	r.Theirs[0], r.Renumbered = ids.last, true
	return err
}

// wasOrphan reports whether the merged row lacked a parent on a side from which it has cells.
func (m *plainMerge) wasOrphan(r Row) (bool, error) {
	ours, theirs := tablerow.Same(r.Merged, r.Ours), tablerow.Same(r.Merged, r.Theirs)
	if ours || !theirs {
		if orphan, err := m.ourOrphans.Has(r.Table.Name, r.Key); orphan || err != nil || ours && !theirs {
			return orphan, err
		}
	}
	return m.theirOrphans.Has(r.Table.Name, r.Key)
}

// changed tells whether a side has changed a row of one of some tables since the merge base.
func (m *plainMerge) changed(side plaindb.Version, tables ...*plaindb.Table) (bool, error) {
	for _, t := range tables {
		if same, err := prolly.Same(m.base.Rows, side.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix)); !same {
			return true, err
		}
	}
	return false, nil
}

// addWholeTables adds to values the rows of the tables that are not merged by cell, where they come from the source. It marks a full-text
// index as stale by deleting its root row. edited tells that the merge has rows that neither side has indexed.
func (m *plainMerge) addWholeTables(values map[string][]byte, edited bool) error {
	indexOf := map[*plaindb.Table]*plaindb.Virtual{}
	for _, v := range m.merged.Virtual {
		for _, t := range v.Index {
			indexOf[t] = v
		}
	}
	for _, t := range m.merged.Tables {
		if m.byCell(t.Name) {
			continue
		}
		v := cmp.Or(indexOf[t], &plaindb.Virtual{Index: []*plaindb.Table{t}})
		ours, err1 := m.changed(m.ours, v.Index...)
		theirs, err2 := m.changed(m.theirs, v.Index...)
		err := cmp.Or(err1, err2)
		if err == nil && theirs && (!ours || m.ours.Table(t.Name) == nil) {
			err = prolly.Diff(m.ours.Rows, m.theirs.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, _, new []byte) error {
				values[string(key)] = new
				return nil
			})
		} else if err == nil && ours && theirs && v.Name != "" && v.Root == nil {
			err = fault.New(fault.NotMergeableByCell, "Drop it on one branch, and fill it again after the merge.",
				"both branches have changed the virtual table %s.%s, whose index cannot be rebuilt from its content", m.merged.Name, v.Name)
		}
		if err != nil {
			return err
		}
		if isNew := m.ours.Table(t.Name) == nil || m.theirs.Table(t.Name) == nil; bytes.HasPrefix(v.Root, t.Prefix) && (ours && theirs || edited || isNew && m.base.Source != "") {
			values[string(v.Root)] = nil
		}
	}
	return nil
}

// plainChanges returns the changes that bring the plain databases of the session to their merged rows. A replayed deploy may have converted some.
func (p *Plan) plainChanges(s *sqlcontract.Session) (rows []sqlcontract.RowChange, err error) {
	values, edited := map[string][]byte{}, len(p.choices) > 0 || len(p.Bases) > 1
	for _, o := range p.Outcomes {
		for _, c := range o.Changes { // unless a side has changed them, they have the same bytes on both
			name, table, _, _ := sqlcontract.RowKey(c.Key)
			if m := p.plain[name]; m != nil && err == nil && m.merged.Table(table) != nil {
				values[string(c.Key)], _, err = m.ours.Rows.Get(c.Key)
			}
		}
	}
	for _, r := range p.Rows {
		if edited = edited || r.Renumbered; p.plain[r.Contract] != nil && p.compact == nil && err == nil {
			values[string(r.Key)], err = (&tablerow.Layout{Table: r.Table}).Value(r.Merged)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.plain)) {
		err = cmp.Or(err, p.plain[name].addWholeTables(values, edited))
	}
	for key, value := range values {
		present, failed := s.Row([]byte(key))
		if err = cmp.Or(err, failed); !bytes.Equal(present, value) {
			rows = append(rows, sqlcontract.RowChange{Key: []byte(key), Old: present, New: value})
		}
	}
	return rows, err
}

// HasOneNumber reports whether the two sides of a row in a plain database may have only a number from SQLite in common.
func (r Row) HasOneNumber() bool {
	if r.isPlain && r.canKeepBoth {
		return true
	}
	if !r.isPlain || len(r.Table.Key) != 1 {
		return false
	}
	key := r.Table.Columns[r.Table.Key[0]]
	refersByKey := func(k sqlcontract.ForeignKey) bool { return len(k.From) == 1 && strings.EqualFold(k.From[0], key.Name) }
	return key.Type == string(affinity.Rowid) && !slices.ContainsFunc(sqlcontract.ForeignKeys(r.Table), refersByKey)
}
