package plainmerge

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
)

// A row has a cell for each slot of its table. It is nil if the row does not exist.
type row []any

type column = plaindb.Column

// A slot is a stored column of a merged table, or a column that a side has dropped.
type slot struct {
	column
	fill      any  // the cell of the rows from a version without the column
	isAdded   bool // the base has the table without it
	isNew     bool // only one side has it
	isDropped bool
	isRetyped bool // a side has changed its type, and has kept its values

	rule plainrules.Kind // empty if it has none
}

// A table is a merged table, with its forms in the three versions.
type table struct {
	*plaindb.Table
	slots []slot // the key, the values, and then the dropped columns
	in    [3]form

	withOldKey form // the table in the base if it has another key there; in then lacks it

	references  []reference
	foreignKeys []foreignKey
	counters    [][]trigger      // for each stored slot, the triggers that add to it
	referred    bool             // a cell of another table may have the number of a row
	reusesKeys  bool             // a side has given the old key of a row to another one
	isResolving bool             // entryOf is following its key, so that a cycle of keys ends
	index       *plaindb.Virtual // the full-text index whose texts it has, or nil

	isTyped    bool        // see isTypedByASide
	lineCounts []lineCount // cache of isUniqueInBase

	hasRuledChildren bool            // a rule says that a column refers to it
	hasCommonChange  map[*entry]bool // cache of merger.parentsOfCommonChanges

	changed    [3]bool           // by each side
	stored     map[string][3]row // the rows to merge, by the end of their state keys
	entries    []*entry
	numbers    [3]map[int64]*entry   // by the number that a row has in each version
	twins      [3]map[int64]bool     // the numbers under which each side has another row than the base, with equal values
	insertions [3]map[string]*Commit // cache of insertionsOf
	backfilled map[int]bool          // by slot, for the new columns of deleted rows
	highest    int64                 // the last number that was given out; 0 until one is needed

	passingNames [3][]string           // see notePassingNames
	reused       [3][]plaindb.Renaming // see findReusedNames
}

// A form is a table in one version.
type form struct {
	*plaindb.Table // nil if the version lacks it
	rows           *prolly.Map
	slots          []int // for its key and its values
}

// noSlot stands for a column that none of the three versions has.
const noSlot = -1

// slotOf returns the slot of the column that has a name in the form.
func (f form) slotOf(name string) int {
	if f.Table == nil {
		return noSlot
	}
	for i, at := range slices.Concat(f.Key, f.Values) {
		if sameName(f.Columns[at].Name, name) {
			return f.slots[i]
		}
	}
	return noSlot
}

// width returns the number of the slots that the merged table stores.
func (t *table) width() int { return len(t.Key) + len(t.Values) }

func (t *table) slotNamed(name string) int {
	return slices.IndexFunc(t.slots, func(s slot) bool { return sameName(s.Name, name) })
}

// newTable matches the columns of a merged table with those of the three versions. was is the table in the base, or nil.
func (m *merger) newTable(merged, was *plaindb.Table) (*table, error) {
	t := &table{Table: merged, backfilled: map[int]bool{}}
	for _, at := range slices.Concat(merged.Key, merged.Values) {
		t.slots = append(t.slots, slot{column: merged.Columns[at], fill: merged.Columns[at].Default})
	}

	for _, v := range versions {
		f := form{Table: m.versions[v].Table(merged.Name), rows: m.versions[v].Rows}
		if was != nil {
			f.Table = m.versions[v].Table(m.links[v].tableAfter(was.Name))
		} else if v == base {
			f.Table = nil
		}
		if f.Table == nil {
			continue
		}
		for _, at := range slices.Concat(f.Key, f.Values) {
			c := f.Columns[at]
			if was != nil {
				c.Name = m.finalName(was.Name, m.links[v].columnBefore(was.Name, c.Name))
			}
			if t.slotNamed(c.Name) < 0 {
				t.slots = append(t.slots, slot{column: c, isDropped: true})
			}
			f.slots = append(f.slots, t.slotNamed(c.Name))
		}
		t.in[v] = f
	}

	if err := m.resolveOtherKey(t); err != nil {
		return nil, err
	}
	if err := m.findReusedNames(t); err != nil {
		return nil, err
	}
	if err := t.findRetyped(); err != nil {
		return nil, err
	}
	m.Combines = m.Combines || t.hasRetyped()
	m.FollowsRows = m.FollowsRows || t.IsFile && t.hasRetyped()
	return t, t.findFills()
}

// hasKeyOf tells whether a form has the key of the merged table.
func (f form) hasKeyOf(t *table) bool {
	if f.Table == nil {
		return true
	}
	for i := range max(len(f.Key), len(t.Key)) {
		if i >= len(f.Key) || i >= len(t.Key) || f.slots[i] != i {
			return false
		}
	}
	return true
}

// resolveOtherKey lets a table that one side has given another key come whole from that side. The other side must not have written to it.
func (m *merger) resolveOtherKey(t *table) error {
	for _, side := range sides {
		f := t.in[side]
		if f.hasKeyOf(t) {
			continue
		}
		isUnchanged, err := prolly.Same(m.Base.Rows, f.rows, f.Prefix, wire.KeyPrefixEnd(f.Prefix))
		if err != nil {
			return err
		}
		if !isUnchanged {
			m.addObstacle("one side has given the table %s another key, and the other one has written to it", t.Name)
		}
		t.in[side] = form{}
	}
	if !t.in[base].hasKeyOf(t) {
		t.withOldKey, t.in[base] = t.in[base], form{}
	}
	return nil
}

// findFills finds the value that a migration has given to the rows that were there, for each new column that is NOT NULL without a default.
func (t *table) findFills() error {
	for i := len(t.Key); i < t.width(); i++ {
		s := &t.slots[i]
		has := func(v int) bool { return slices.Contains(t.in[v].slots, i) }
		s.isAdded = !has(base) && t.in[base].Table != nil
		s.isNew = !has(base) && has(ours) != has(theirs)
		if !s.isNew || !s.NotNull || s.Hidden || s.fill != nil || t.in[base].Table == nil {
			continue
		}

		side := ours
		if has(theirs) {
			side = theirs
		}
		var err error
		if s.fill, err = t.commonValue(side, i); err != nil {
			return err
		}
	}
	return nil
}

// commonValue returns the value that most rows of a side have in a slot, or nil. One row alone does not show that its value is meant for all.
func (t *table) commonValue(side, i int) (common any, err error) {
	counts, all := map[string]int{}, 0
	values := map[string]any{}
	err = t.eachRow(side, func(_ string, r row) {
		id := fingerprint(r[i : i+1])
		all++
		counts[id]++
		values[id] = r[i]
	})
	for id, n := range counts {
		if 2*n > all && (n > 1 || infer.IsUsual(values[id])) {
			common = values[id]
		}
	}
	return common, err
}

// decode returns a row of a form in the slots of the table. end is its state key without the prefix.
func (t *table) decode(f form, end, value []byte) (row, error) {
	if value == nil {
		return nil, nil
	}
	key, err := wire.DecodeKey(end)
	if err != nil {
		return nil, err
	}
	cells, err := f.Layout.Cells(value)
	if err != nil {
		return nil, err
	}

	r := row(slicesx.Map(t.slots, func(s slot) any { return s.fill }))
	for i, cell := range slices.Concat(key, cells) {
		if f.slots[i] != noSlot {
			r[f.slots[i]] = cell
		}
	}
	t.convertRetyped(r)
	return r, nil
}

func (t *table) get(version int, end string) (row, error) { return t.getIn(t.in[version], end) }

func (t *table) getIn(f form, end string) (row, error) {
	if f.Table == nil {
		return nil, nil
	}
	value, _, err := f.rows.Get(slices.Concat(f.Prefix, []byte(end)))
	if err != nil {
		return nil, err
	}
	return t.decode(f, []byte(end), value)
}

// eachRow calls fn for all rows of a version, with the ends of their state keys.
func (t *table) eachRow(version int, fn func(end string, r row)) error {
	return t.eachRowIn(t.in[version], fn)
}

func (t *table) eachRowIn(f form, fn func(end string, r row)) error {
	if f.Table == nil {
		return nil
	}
	return f.rows.Scan(f.Prefix, wire.KeyPrefixEnd(f.Prefix), func(key, value []byte) error {
		end := key[len(f.Prefix):]
		r, err := t.decode(f, end, value)
		if err == nil {
			fn(string(end), r)
		}
		return err
	})
}

// keepsBytesOf tells whether the rows of a version are valid in the merged table as they are stored.
func (t *table) keepsBytesOf(version int) bool {
	f := t.in[version]
	isFilled := slices.ContainsFunc(t.slots, func(s slot) bool { return !sameCell(s.fill, s.Default) && !s.isDropped })
	return f.Table == nil || bytes.Equal(f.Prefix, t.Prefix) && t.Layout.Extends(f.Layout) && !isFilled && !t.hasRetyped()
}

// readChanges reads the rows that a side has changed. If the table has another name or layout somewhere, it reads all of them.
func (t *table) readChanges() error {
	t.stored = map[string][3]row{}
	isComparable := t.in[base].Table != nil && t.keepsBytesOf(base) && t.keepsBytesOf(ours) && t.keepsBytesOf(theirs)
	if isComparable && !slices.ContainsFunc(t.slots, func(s slot) bool { return s.isNew && s.NotNull && s.fill == nil }) {
		return t.readDifferences()
	}

	for _, v := range versions {
		var failure error
		err := t.eachRow(v, func(end string, r row) {
			end, err := t.endAfterRetyping(end, r)
			failure = cmp.Or(failure, err)
			all := t.stored[end]
			all[v] = r
			t.stored[end] = all
		})
		if err := cmp.Or(err, failure); err != nil {
			return err
		}
	}
	for _, all := range t.stored {
		t.matchRetypedNumbers(all)
		for _, side := range sides {
			t.changed[side] = t.changed[side] || !t.sameCells(all[base], all[side])
		}
	}
	return nil
}

func (t *table) readDifferences() error {
	for _, side := range sides {
		if t.in[side].Table == nil {
			continue
		}
		err := prolly.Diff(t.in[base].rows, t.in[side].rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, _, _ []byte) error {
			t.changed[side] = true
			return t.include(string(key[len(t.Prefix):]))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// include adds a key to those whose rows are merged.
func (t *table) include(end string) (err error) {
	all, isKnown := t.stored[end]
	if isKnown {
		return nil
	}
	for _, v := range versions {
		if all[v], err = t.get(v, end); err != nil {
			return err
		}
	}
	t.stored[end] = all
	return nil
}

// storedInOrder returns the rows to merge in the order of their keys.
func (t *table) storedInOrder() [][3]row {
	return slicesx.Map(slices.Sorted(maps.Keys(t.stored)), func(end string) [3]row { return t.stored[end] })
}

// stateKey returns the key of a row in the result.
func (t *table) stateKey(r row) ([]byte, error) {
	return wire.AppendKey(slices.Clip(t.Prefix), r[:len(t.Key)]...)
}

// values returns the value cells of a row, or nil.
func (t *table) values(r row) []any {
	if r == nil {
		return nil
	}
	return slices.Clone(r[len(t.Key):t.width()])
}

// sameCells tells whether two rows are both missing, or equal in all stored slots.
func (t *table) sameCells(a, b row) bool {
	return (a == nil) == (b == nil) && (a == nil || sameCells(a[:t.width()], b[:t.width()]))
}

func sameCells(a, b []any) bool { return slices.EqualFunc(a, b, sameCell) }

func sameCell(a, b any) bool {
	if x, isBlob := a.([]byte); isBlob {
		y, isBlob := b.([]byte)
		return isBlob && bytes.Equal(x, y)
	}
	return a == b
}

// fingerprint returns a text that only equal cells have.
func fingerprint(cells []any) string {
	data, _ := wire.AppendRow(nil, cells) // they were decoded from a row
	return string(data)
}
