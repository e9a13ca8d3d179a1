package sqlite

import (
	"fmt"
	"math"
	"unsafe"

	sqlite3 "modernc.org/sqlite/lib"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// TableStatistics describes the rows of a table. It is estimated from a fixed number of pages, so its cost does not depend on the
// size of the table.
type TableStatistics struct {
	Schema, Name string
	Rows         int64
	Indexes      []IndexStatistics // includes the primary key
}

// IndexStatistics describes the entries of an index.
type IndexStatistics struct {
	Name    string   // empty for a primary key that is the rowid
	Columns []string // of its key; an expression has no name
	Primary bool
	Partial bool
	Folded  bool // a column has the collation NOCASE or RTRIM

	Rows int64
	// RowsPerKey[i] is how many rows have the same values in Columns[:i+1].
	RowsPerKey []int64
}

// CountRows estimates the number of rows of a table from a single path through its B-tree. It returns false if the schema stores
// no such table, as for a view or a virtual table.
func (c *Conn) CountRows(schema, name string) (rows int64, stored bool, err error) {
	table := c.storedTable(schema, name)
	if table == nil {
		return 0, false, nil
	}

	middle, err := c.leafAt(schema, uint32(table.Ftnum), 0.5)
	if err != nil {
		return 0, false, fmt.Errorf("counting the rows of %s.%s: %w", schema, name, err)
	}
	return middle.estimate, true, nil
}

// Statistics samples a table and its indexes, and writes nothing. It returns nil if the schema stores no such table.
func (c *Conn) Statistics(schema, name string) (*TableStatistics, error) {
	table := c.storedTable(schema, name)
	if table == nil {
		return nil, nil
	}

	rows, err := c.sampleTree(schema, uint32(table.Ftnum))
	if err != nil {
		return nil, fmt.Errorf("sampling table %s.%s: %w", schema, name, err)
	}
	s := &TableStatistics{Schema: schema, Name: name, Rows: rows.entries()}
	if table.FiPKey >= 0 {
		key := []string{columnName(table, table.FiPKey)}
		s.Indexes = []IndexStatistics{{Columns: key, Primary: true, Rows: s.Rows, RowsPerKey: []int64{1}}}
	}

	for _, index := range indexesOf(table) {
		x, entries := describeIndex(table, index), rows
		if !x.Primary {
			if entries, err = c.sampleTree(schema, uint32(index.Ftnum)); err != nil {
				return nil, fmt.Errorf("sampling index %s.%s: %w", schema, x.Name, err)
			}
		}
		if x.Rows = s.Rows; x.Partial {
			x.Rows = entries.entries()
		}
		x.RowsPerKey = entries.rowsPerKey(x.Rows, len(x.Columns))
		s.Indexes = append(s.Indexes, x)
	}
	return s, nil
}

// PrepareWithStatistics is PrepareQuery with a plan that follows statistics. They apply to this statement alone: no file stores
// them, and the connection plans its other statements as before. Never use it for a statement that pays gas.
func (c *Conn) PrepareWithStatistics(sql string, statistics []*TableStatistics) (*Stmt, string, error) {
	defaults := map[*sqlite3.TLogEst]sqlite3.TLogEst{}
	for _, s := range statistics {
		for place, rows := range c.estimatesOf(s) {
			if _, saved := defaults[place]; !saved {
				defaults[place] = *place
			}
			*place = sqlite3.TLogEst(10 * math.Log2(float64(max(rows, 1))))
		}
	}

	// SQLite frees a schema if it finds it outdated while it compiles, so the places are looked up again.
	defer func() {
		for _, s := range statistics {
			for place := range c.estimatesOf(s) {
				if value, saved := defaults[place]; saved {
					*place = value
				}
			}
		}
	}()
	return c.PrepareQuery(sql)
}

// estimatesOf returns the numbers that the planner should assume, by the places in the parsed schema from which it reads them.
func (c *Conn) estimatesOf(s *TableStatistics) map[*sqlite3.TLogEst]int64 {
	table := c.storedTable(s.Schema, s.Name)
	if table == nil {
		return nil
	}

	estimates := map[*sqlite3.TLogEst]int64{&table.FnRowLogEst: s.Rows}
	for _, index := range indexesOf(table) {
		places := unsafe.Slice(deref[sqlite3.TLogEst](index.FaiRowLogEst), index.FnKeyCol+1)
		for _, x := range s.Indexes {
			if x.Name != cString(index.FzName) || len(x.RowsPerKey) != int(index.FnKeyCol) {
				continue
			}
			estimates[&places[0]] = x.Rows
			for i, rows := range x.RowsPerKey {
				estimates[&places[i+1]] = rows
			}
		}
	}
	return estimates
}

// storedTable returns a table of the parsed schema, or nil if it has no B-tree. It is valid until SQLite reads the schema again.
func (c *Conn) storedTable(schema, name string) *sqlite3.TTable {
	if c.closed {
		return nil
	}
	db := deref[sqlite3.Tsqlite3](c.db)
	for _, attached := range unsafe.Slice(deref[sqlite3.TDb](db.FaDb), db.FnDb) {
		if attached.FpSchema == 0 || !unicode15.EqualFold(cString(attached.FzDbSName), schema) {
			continue
		}
		for at := deref[sqlite3.TSchema](attached.FpSchema).FtblHash.Ffirst; at != 0; at = deref[sqlite3.THashElem](at).Fnext {
			table := deref[sqlite3.TTable](deref[sqlite3.THashElem](at).Fdata)
			if table.FeTabType == sqlite3.TABTYP_NORM && unicode15.EqualFold(cString(table.FzName), name) {
				return table
			}
		}
	}
	return nil
}

func indexesOf(table *sqlite3.TTable) (list []*sqlite3.TIndex) {
	for at := table.FpIndex; at != 0; at = deref[sqlite3.TIndex](at).FpNext {
		list = append(list, deref[sqlite3.TIndex](at))
	}
	return list
}

func describeIndex(table *sqlite3.TTable, index *sqlite3.TIndex) IndexStatistics {
	x := IndexStatistics{Name: cString(index.FzName), Primary: index.Ftnum == table.Ftnum, Partial: index.FpPartIdxWhere != 0}
	collations := unsafe.Slice(deref[uintptr](index.FazColl), index.FnKeyCol)
	for i, column := range unsafe.Slice(deref[int16](index.FaiColumn), index.FnKeyCol) {
		collation := unicode15.ToUpper(cString(collations[i]))
		x.Columns = append(x.Columns, columnName(table, column))
		x.Folded = x.Folded || collation == "NOCASE" || collation == "RTRIM"
	}
	return x
}

// columnName returns the name of a column. A negative number stands for an expression.
func columnName(table *sqlite3.TTable, column int16) string {
	if column < 0 {
		return ""
	}
	return cString(unsafe.Slice(deref[sqlite3.TColumn](table.FaCol), table.FnCol)[column].FzCnName)
}
