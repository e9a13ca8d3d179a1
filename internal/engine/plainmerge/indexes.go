package plainmerge

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// mergeIndexes brings the index of each virtual table up to date. Statistics stay as ours has them.
func (m *merger) mergeIndexes() error {
	for _, v := range m.Virtual {
		if err := m.mergeIndex(v); err != nil {
			return err
		}
	}
	return nil
}

func (m *merger) mergeIndex(v *plaindb.Virtual) error {
	if len(v.Index) == 0 {
		return nil
	}
	var has, changed [3]bool
	for _, side := range sides {
		var err error
		has[side] = m.versions[side].Table(v.Index[0].Name) != nil
		if changed[side], err = m.changesIndex(side, v); err != nil {
			return err
		}
	}
	if !has[ours] || changed[theirs] && !changed[ours] {
		if err := m.takeTheirIndex(v); err != nil {
			return err
		}
	}

	feeders := m.feedersOf(v)
	if !v.External && slices.ContainsFunc(feeders, (*table).hasConflicts) { // a merge by cell would not apply the choices to the index
		m.FollowsRows = true
	}
	lacksRows := slices.ContainsFunc(sides, func(side int) bool {
		return !has[side] && slices.ContainsFunc(feeders, func(t *table) bool { return t.changed[side] })
	})
	missesRows, err := m.missesRows(v, feeders)
	if err != nil {
		return err
	}
	m.MissesIndex = m.MissesIndex || missesRows && !(changed[ours] && changed[theirs])

	isOutdated := changed[ours] && changed[theirs] || missesRows || slices.ContainsFunc(feeders, (*table).departsFromSides)
	switch {
	case lacksRows && (v.Root == nil || !v.External):
		m.addProblem("the index %s was made on one side, and lacks the rows that the other one has written", v.Name)
	case !lacksRows && !isOutdated:
	case v.Root != nil:
		return m.markStale(v)
	case strings.HasPrefix(v.Module, "rtree") && has[ours] && has[theirs]:
		m.Combines = true
		return m.mergeRTree(v)
	default:
		m.addObstacle("both sides have changed the virtual table %s, whose index cannot be rebuilt from its content", v.Name)
	}
	return nil
}

// missesRows tells whether one side has changed rows while its full-text index was stale, and the other side has a current index.
func (m *merger) missesRows(v *plaindb.Virtual, feeders []*table) (bool, error) {
	if v.Root == nil {
		return false, nil
	}
	var isCurrent [3]bool
	for _, side := range sides {
		var err error
		if _, isCurrent[side], err = m.versions[side].Rows.Hash(v.Root); err != nil {
			return false, err
		}
	}

	for _, side := range sides {
		hasChangedRows := slices.ContainsFunc(feeders, func(t *table) bool { return t.changed[side] })
		if hasChangedRows && !isCurrent[side] && isCurrent[opposite(side)] {
			return true, nil
		}
	}
	return false, nil
}

// departsFromSides tells whether the result has rows that no side's triggers have seen so: under another number, or after a choice.
func (t *table) departsFromSides() bool {
	return t.highest > 0 || t.movesOurs() || slices.ContainsFunc(t.entries, func(e *entry) bool { return e.isChosen || e.baseFrom != base })
}

func (t *table) hasConflicts() bool {
	return slices.ContainsFunc(t.entries, func(e *entry) bool { return e.isChosen })
}

func (m *merger) changesIndex(side int, v *plaindb.Virtual) (bool, error) {
	for _, t := range v.Index {
		same, err := prolly.Same(m.Base.Rows, m.versions[side].Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix))
		if err != nil || !same {
			return true, err
		}
	}
	return false, nil
}

func (m *merger) takeTheirIndex(v *plaindb.Virtual) error {
	for _, t := range v.Index {
		err := prolly.Diff(m.Ours.Rows, m.Theirs.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, _, new []byte) error {
			m.edits[string(key)] = slices.Clone(new)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// markStale lets each file rebuild a full-text index. That indexes all rows, so it is wrong if triggers have left some out on purpose.
func (m *merger) markStale(v *plaindb.Virtual) error {
	m.edits[string(v.Root)] = nil
	content := m.contentOf(v)
	if content == nil {
		return nil
	}

	for _, side := range sides {
		version, rows := m.versions[side], content.in[side]
		sizes := version.Table(v.Name + "_docsize")
		_, isCurrent, err := version.Rows.Hash(v.Root)
		if err != nil {
			return err
		}
		if sizes == nil || rows.Table == nil || !isCurrent {
			continue
		}

		indexed, err := version.Rows.CountRange(sizes.Prefix, wire.KeyPrefixEnd(sizes.Prefix))
		if err != nil {
			return err
		}
		all, err := version.Rows.CountRange(rows.Prefix, wire.KeyPrefixEnd(rows.Prefix))
		if err != nil {
			return err
		}
		if indexed < all && m.indexesSomeRows(v) {
			m.addProblem("the index %s has only some rows of %s, and after the merge it would have all of them", v.Name, content.Name)
		}
	}
	return nil
}

// indexesSomeRows tells whether a trigger that inserts into a virtual table has a condition.
func (m *merger) indexesSomeRows(v *plaindb.Virtual) bool {
	return slices.ContainsFunc(m.triggers, func(x trigger) bool { return x.Mentions(v.Name) && x.IsConditional })
}

// boxes has the entries of an R-tree by their ids, each without its id.
type boxes map[int64][]any

// readBoxes reads an R-tree, and returns the name of its first column.
func readBoxes(version plaindb.Version, v *plaindb.Virtual) (all boxes, idColumn string, err error) {
	all = boxes{}
	if version.Table(v.Index[0].Name) == nil {
		return all, "", nil
	}
	query := "SELECT * FROM " + aergosql.Name(v.Name)
	conn, _, err := version.Excerpt(query)
	if err != nil {
		return nil, "", err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()

	err = conn.Each(query, func(st *sqlite.Stmt) error {
		box := make([]any, st.ColumnCount()-1)
		for i := range box {
			box[i] = st.Column(i + 1)
		}
		all[st.ColumnInt64(0)] = box
		return nil
	})
	if err != nil {
		return nil, "", err
	}
	name, err := conn.Value("SELECT name FROM pragma_table_info(?1) WHERE cid = 0", v.Name)
	idColumn, _ = name.(string)
	return all, idColumn, err
}

// mergeRTree merges the entries of an R-tree, and lets SQLite make the changes in our index.
func (m *merger) mergeRTree(v *plaindb.Virtual) error {
	var all [3]boxes
	var idColumn string
	for _, version := range versions {
		var err error
		if all[version], idColumn, err = readBoxes(m.versions[version], v); err != nil {
			return err
		}
	}
	merged := m.mergeBoxes(v, all, m.numberSourceOf(v.Name, idColumn, 0))

	table := aergosql.Name(v.Name)
	edits, err := m.Ours.EditIndex(v, func(conn *sqlite.Conn) error {
		for _, id := range slices.Sorted(maps.Keys(all[ours])) {
			if sameCells(all[ours][id], merged[id]) {
				delete(merged, id)
			} else if err := conn.Each("DELETE FROM "+table+" WHERE "+aergosql.Name(idColumn)+" = ?1", nil, id); err != nil {
				return err
			}
		}
		for _, id := range slices.Sorted(maps.Keys(merged)) {
			sql := "INSERT INTO " + table + " VALUES (?" + strings.Repeat(", ?", len(merged[id])) + ")"
			if err := conn.Each(sql, nil, slices.Concat([]any{id}, merged[id])...); err != nil {
				return err
			}
		}
		return nil
	})
	for _, edit := range edits {
		m.edits[string(edit.Key)] = edit.Value
	}
	return err
}

// mergeBoxes merges the entries of an R-tree. If their ids are the numbers of the rows of a table, each entry follows its row.
func (m *merger) mergeBoxes(v *plaindb.Virtual, all [3]boxes, owner *table) boxes {
	byNumber, owners := map[int64][3][]any{}, map[int64]*entry{}
	for version, list := range all {
		for id, box := range list {
			var e *entry
			if owner != nil {
				e = owner.entryOf(version, id)
			}
			if e != nil && !e.stays {
				continue
			}
			if e != nil {
				id, owners[e.number] = e.number, e
			}
			three := byNumber[id]
			three[version] = box
			byNumber[id] = three
		}
	}

	merged := boxes{}
	for id, three := range byNumber {
		side := base
		if e := owners[id]; e != nil {
			side = m.indexedSide(v, owner, e)
		}
		switch {
		case side != base:
		case sameCells(three[base], three[theirs]), sameCells(three[ours], three[theirs]):
			side = ours
		case sameCells(three[base], three[ours]):
			side = theirs
		default:
			m.addProblem("both sides have changed an entry of the R-tree %s", v.Name)
			side = ours
		}
		if three[side] != nil {
			merged[id] = three[side]
		}
	}
	return merged
}

// IsDerived tells whether a table stores an index or a summary, whose merged rows may differ from those of both sides.
func IsDerived(s *plaindb.Schema, table string) bool {
	for _, v := range s.Virtual {
		isStorage := slices.ContainsFunc(v.Index, func(t *plaindb.Table) bool { return t.Name == table })
		if isStorage || table == v.Name+"_content" {
			return true
		}
	}
	return table == geoPackageContents
}
