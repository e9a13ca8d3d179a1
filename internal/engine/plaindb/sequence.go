package plaindb

import (
	"cmp"
	"math"
	"math/rand/v2"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Each writer of a database counts its AUTOINCREMENT keys in a range of its own, so that branches and clones do not give out the same key. The ranges
// are local. The state has a row (name, seq) of sqlite_sequence only if the highest key that was given out is deleted, so that it never comes again.

const sequenceTable = "sqlite_sequence"

const (
	rangeSize = 1_000_000
	// rangeStart is where counting begins in a range. A sequence that stands there has given out nothing.
	rangeStart = 100_000
	// rangeChoices is the number of ranges from which a new one is drawn. The first draw stays below 2^31.
	rangeChoices = 2000
)

// Ranges has the last key that one writer has given out, by the name of each table with AUTOINCREMENT.
type Ranges map[string]int64

// drawnMark is a key of the Ranges of a writer who has drawn a range. The writer who has tracked the file counts on from its own keys
// until then. No table with AUTOINCREMENT can have this name.
const drawnMark = sequenceTable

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

// SameRange reports whether two keys are in one range.
func SameRange(a, b int64) bool { return a/rangeSize == b/rangeSize }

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
// it has keys of a higher one, because SQLite always continues above the highest key.
func (own Ranges) Assign(conn *sqlite.Conn, v Version) (Ranges, error) {
	assigned, draw := Ranges{}, 1+rand.Int64N(rangeChoices)
	if own.areDrawn() {
		assigned[drawnMark] = 1
	}
	for _, t := range v.Tables {
		if !t.autoincrement {
			continue
		}
		top, _, err := highest(conn, v, t)
		seq, has := own[t.Name]
		if (!has || top > seq && !SameRange(top, seq)) && top/rangeSize+draw < math.MaxInt64/rangeSize {
			seq = (top/rangeSize+draw)*rangeSize + rangeStart
			assigned[drawnMark] = 1
		}
		assigned[t.Name] = max(seq, top)
		if err := cmp.Or(err, conn.Each("DELETE FROM main."+sequenceTable+" WHERE name = ?1", nil, t.Name),
			conn.Each("INSERT INTO main."+sequenceTable+" SELECT ?1, ?2 WHERE ?2 > 0", nil, t.Name, assigned[t.Name])); err != nil {
			return nil, err
		}
	}
	return assigned, nil
}

// compareSequences records the keys that were given out, and that no row has any more.
func (c *Comparison) compareSequences(sequences *Table, emit func(key, old, new []byte) error) error {
	ranges, err := RangesOf(c.conn, c.New)
	noCells, _ := wire.AppendRow(nil, nil)
	for _, t := range c.New.Tables {
		seq := ranges[t.Name]
		if err != nil || seq == 0 || seq > rangeSize && seq%rangeSize == rangeStart || !c.readsAll(t) && c.written.rows[t.Name] == nil {
			continue
		}
		top, records, failed := highest(c.conn, c.Old, t)
		if err = failed; err != nil || seq <= top {
			continue
		}
		for _, key := range records {
			err = cmp.Or(err, emit(key, noCells, nil))
		}
		key, failed := wire.AppendKey(sequences.Prefix, t.Name, seq)
		err = cmp.Or(err, failed, emit(key, nil, noCells))
	}
	return err
}

// HasSequences reports whether a table has AUTOINCREMENT.
func (s *Schema) HasSequences() bool { return s.Table(sequenceTable) != nil }
