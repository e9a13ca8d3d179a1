package plaindb

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Each writer of a database counts its AUTOINCREMENT keys in a range of its own, so that branches and clones do not give out the same key. The ranges
// are local. The state has a row (name, seq) of sqlite_sequence only if the highest key that was given out is deleted, so that it never comes again.
//
// SQLite always continues above the highest key of a table. So a writer that gets a higher key from another one must jump to a new range,
// and each change of writer uses up keys. The longest jump is 2.1 million, which lets 1,000 of them fit the 32 bits of many applications.

const sequenceTable = "sqlite_sequence"

const (
	// lowKeys is the size of the first range, in which the first writer counts from 1. No drawn range begins below it.
	lowKeys = 1_000_000
	// rangeSize is the size of all other ranges. A writer that has used up its range continues in the next one.
	rangeSize = 1000
	// headroom is the number of keys that a jump leaves to the writer who has the highest key.
	headroom = 100_000
	// rangeChoices is the number of ranges from which a new one is drawn.
	rangeChoices = 2000
	// wideSpacing is the distance between those ranges in a table whose keys have outgrown 32 bits already.
	wideSpacing = 1_000_000
)

// rangeOf returns the number after which the keys of a range begin.
func rangeOf(key int64) int64 {
	if key < lowKeys {
		return 0
	}
	return key - key%rangeSize
}

// SameRange reports whether two keys are in one range.
func SameRange(a, b int64) bool { return rangeOf(a) == rangeOf(b) }

// rangeAbove returns one of the rangeChoices ranges above the highest key of a table. ok is false if 64 bits have no room for it.
func rangeAbove(top, choice int64) (start int64, ok bool) {
	spacing := int64(rangeSize)
	if top > math.MaxInt32 {
		spacing = wideSpacing
	}
	jump := headroom + (choice+1)*spacing
	return rangeOf(max(top, lowKeys)) + jump, top < math.MaxInt64-jump-spacing
}

// Ranges has a key of the range in which one writer counts, by the name of each table with AUTOINCREMENT.
type Ranges map[string]int64

// drawnMark is a key of the Ranges of every writer but the first. That one counts on from its own keys, and from 1 in a new table, until it
// has to draw a range. No table with AUTOINCREMENT can have this name.
const drawnMark = sequenceTable

// DrawnRanges returns the Ranges of a new writer that draws a range for every table, also for one that it creates.
func DrawnRanges() Ranges { return Ranges{drawnMark: 1} }

func (own Ranges) areDrawn() bool { return own[drawnMark] != 0 }

// After returns the ranges of a writer whose database has some counters now. A drawn range stays if a rebuild of its table has lowered the counter.
func (own Ranges) After(counters Ranges) Ranges {
	if !own.areDrawn() {
		return counters
	}
	next := Ranges{}
	for name, seq := range own {
		next[name] = max(seq, counters[name])
	}
	return next
}

// AreLostIn reports whether a database with some counters needs Assign, because a table is new or was rebuilt.
func (own Ranges) AreLostIn(counters Ranges) bool {
	if !own.areDrawn() {
		return false
	}
	for name, counter := range counters {
		seq, has := own[name]
		if !has || counter < seq && !SameRange(counter, seq) {
			return true
		}
	}
	return false
}

// RangesOf reads where a database with a schema counts.
func RangesOf(conn *sqlite.Conn, s *Schema) (Ranges, error) {
	ranges := Ranges{}
	for _, t := range s.Tables {
		if t.autoincrement {
			ranges[t.Name] = 0
		}
	}
	if len(ranges) == 0 {
		return ranges, nil
	}
	return ranges, conn.Each("SELECT name, seq FROM main."+sequenceTable, func(row *sqlite.Stmt) error {
		if seq, counts := ranges[row.ColumnText(0)]; counts {
			ranges[row.ColumnText(0)] = max(seq, row.ColumnInt64(1))
		}
		return nil
	})
}

// UpdateForWriter is Update for a database in which somebody gives out keys. It resets the counters that the new rows have raised, so that
// Assign can tell the keys of that writer from those that have arrived.
func (w *Writer) UpdateForWriter(from, to Version) error {
	counters, err := RangesOf(w.conn, from.Schema)
	if err != nil {
		return err
	}
	if err := w.Update(from, to); err != nil {
		return err
	}

	for name, counter := range counters {
		if t := to.Table(name); t == nil || !t.autoincrement {
			continue
		}
		if err := setCounter(w.conn, name, counter); err != nil {
			return err
		}
	}
	return nil
}

// ClearCounters prepares the copy of a database for a writer, who has not given out its keys there.
func ClearCounters(conn *sqlite.Conn, s *Schema) error {
	if !s.HasSequences() {
		return nil
	}
	return conn.Exec("DELETE FROM main." + sequenceTable)
}

// highest returns the highest key that a table has in a database, or has had by a stored version. records has the state keys that say so.
func highest(conn *sqlite.Conn, v Version, t *Table) (top int64, records [][]byte, err error) {
	last, err1 := conn.Value("SELECT max(" + t.list(t.Key, "", "") + ")" + t.from())
	top, _ = last.(int64)
	prefix, err2 := wire.AppendKey(nil, v.Name, sequenceTable, t.Name)
	err = v.Rows.Scan(prefix, wire.KeyPrefixEnd(prefix), func(key, _ []byte) error {
		cells, err := wire.DecodeKey(key)
		if err == nil {
			seq, _ := cells[len(cells)-1].(int64)
			top, records = max(top, seq), append(records, wire.AppendKeyInt(prefix[:len(prefix):len(prefix)], seq))
		}
		return err
	})
	return max(top, 0), records, cmp.Or(err1, err2, err)
}

// Assign lets a database of a version count on in the ranges of a writer, and returns them. A table gets a new range if the writer has none, or if
// another writer has given out a higher key.
func (own Ranges) Assign(conn *sqlite.Conn, v Version) (Ranges, error) {
	return own.assign(conn, v, rand.Int64N(rangeChoices))
}

// assign is Assign with the choice for all new ranges.
func (own Ranges) assign(conn *sqlite.Conn, v Version, choice int64) (Ranges, error) {
	counters, err := RangesOf(conn, v.Schema)
	if err != nil {
		return nil, err
	}

	assigned := Ranges{}
	if own.areDrawn() {
		assigned = DrawnRanges()
	}
	for name, counter := range counters {
		top, _, err := highest(conn, v, v.Table(name))
		if err != nil {
			return nil, err
		}

		seq := own[name]
		if start, ok := rangeAbove(top, choice); ok && own.needsRange(name, counter, top) {
			seq, assigned[drawnMark] = start, 1
		}
		if seq >= lowKeys { // a key that this version lacks would look like a deleted one
			seq = rangeOf(seq)
		}
		assigned[name] = max(seq, top)
		if err := setCounter(conn, name, assigned[name]); err != nil {
			return nil, err
		}
	}
	return assigned, nil
}

// needsRange reports whether a writer must draw a range for a table that has a counter and a highest key.
func (own Ranges) needsRange(table string, counter, top int64) bool {
	seq, has := own[table]
	if !has {
		return true
	}
	if !SameRange(top, seq) {
		return top > seq
	}

	// If two writers have drawn one range, they would go on giving out the same keys.
	countsInRange := own.areDrawn() && SameRange(counter, seq)
	return countsInRange && top > counter
}

func setCounter(conn *sqlite.Conn, table string, seq int64) error {
	if err := conn.Each("DELETE FROM main."+sequenceTable+" WHERE name = ?1", nil, table); err != nil {
		return err
	}
	return conn.Each("INSERT INTO main."+sequenceTable+" SELECT ?1, ?2 WHERE ?2 > 0", nil, table, seq)
}

// compareSequences records the keys that were given out, and that no row has any more.
func (c *Comparison) compareSequences(sequences *Table, emit func(key, old, new []byte) error) error {
	counters, err := RangesOf(c.conn, c.New)
	if err != nil {
		return err
	}
	for _, t := range c.New.Tables {
		mayHaveChanged := c.readsAll(t) || c.written.rows[t.Name] != nil
		if counters[t.Name] == 0 || !mayHaveChanged {
			continue
		}
		if err := c.compareSequence(sequences, t, counters[t.Name], emit); err != nil {
			return err
		}
	}
	return nil
}

// compareSequence is compareSequences for one table with its counter.
func (c *Comparison) compareSequence(sequences, t *Table, seq int64, emit func(key, old, new []byte) error) error {
	top, records, err := highest(c.conn, c.Old, t)
	if err != nil || seq <= top {
		return err
	}
	isGivenOut, err := c.isGivenOut(t, seq)
	if err != nil || !isGivenOut {
		return err
	}

	noCells, err := wire.AppendRow(nil, nil)
	if err != nil {
		return err
	}
	for _, key := range records {
		if err := emit(key, noCells, nil); err != nil {
			return err
		}
	}
	key, err := wire.AppendKey(sequences.Prefix, t.Name, seq)
	if err != nil {
		return err
	}
	return emit(key, nil, noCells)
}

// isGivenOut reports whether the counter of a table is a key. At the start of a range it is one only if a row has had it, because Assign puts
// a counter there.
func (c *Comparison) isGivenOut(t *Table, seq int64) (bool, error) {
	if seq != rangeOf(seq) {
		return true, nil
	}
	row, err := c.Old.value(wire.AppendKeyInt(slices.Clip(t.Prefix), seq))
	return row != nil, err
}

// HasSequences reports whether a table has AUTOINCREMENT.
func (s *Schema) HasSequences() bool { return s.Table(sequenceTable) != nil }

// IsCounter reports whether a state key is that of a stored AUTOINCREMENT counter.
func IsCounter(key []byte) bool {
	cells, err := wire.DecodeKey(key)
	return err == nil && len(cells) > 1 && cells[1] == sequenceTable
}
