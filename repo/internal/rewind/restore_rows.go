package rewind

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// earlierRows compares the earlier rows of a table with the present ones.
type earlierRows struct {
	*restorer
	was, is           *sqlcontract.Table
	oldPrefix, prefix []byte

	cells     []int    // for each present value cell, the earlier one or -1
	widened   []int    // the present value cells that are DECIMAL, and were INTEGER or another DECIMAL
	lost      []string // the earlier columns without a place
	sameBytes bool     // equal keys and values are equal rows
	hasNoKey  bool     // it is in a plain database, and only its rowids tell its rows apart

	newRowids map[int64]int64 // by the earlier ones; see keepRowidsApart
	erased    int             // the rows that each has left out
	moved     int             // the rows that each has left out, because they have only changed their keys
}

func (r *restorer) newEarlierRows(v versions, was *sqlcontract.Table) (*earlierRows, error) {
	e := &earlierRows{restorer: r, was: was, is: v.successor(was)}
	var err1, err2 error
	e.oldPrefix, err1 = wire.AppendKey(nil, v.is.Name, was.StoredAs())
	e.prefix, err2 = wire.AppendKey(nil, v.is.Name, e.is.StoredAs())
	err := cmp.Or(err1, err2, e.matchColumns(v))
	if plain := v.is.Plain(); plain != nil && !e.is.Internal {
		t := plain.Table(e.is.Name)
		e.hasNoKey = t.Columns[t.Key[0]].Hidden
	}
	if plain := v.is.Plain(); err == nil && r.Deleted && plain != nil && plain.Table(e.is.Name).HasRowidValue() {
		err = e.keepRowidsApart()
	}
	return e, err
}

// keepRowidsApart gives new rowids to the rows that come back if SQLite has used theirs again. It is for a table whose rowid is not its key.
// The others keep theirs, because a trigger may have copied them.
func (e *earlierRows) keepRowidsApart() error {
	var highest int64
	comesBack := map[int64]bool{}
	err := e.pairs(func(_, old, now []byte) error {
		if _, isErased := wire.ErasedHash(old); now != nil || isErased {
			return nil
		}
		cells, err := e.was.DecodeRow(old)
		if err != nil {
			return err
		}
		comesBack[rowidOf(cells)], highest = true, max(highest, rowidOf(cells))
		return nil
	})
	if err != nil || len(comesBack) == 0 {
		return err
	}

	var taken []int64
	err = e.head.Scan(e.prefix, wire.KeyPrefixEnd(e.prefix), func(_, value []byte) error {
		cells, err := e.is.DecodeRow(value)
		if err != nil {
			return err
		}
		highest = max(highest, rowidOf(cells))
		if comesBack[rowidOf(cells)] {
			taken = append(taken, rowidOf(cells))
		}
		return nil
	})
	if err != nil || len(taken) == 0 {
		return err
	}

	slices.Sort(taken)
	e.newRowids = map[int64]int64{}
	for i, rowid := range taken {
		e.newRowids[rowid] = highest + 1 + int64(i)
	}
	e.note("Rows of %s come back with new rowids, because other rows have theirs: %d. Cells that hold such a rowid are not updated.", e.is.Name, len(taken))
	return nil
}

func rowidOf(cells []any) int64 {
	rowid, _ := cells[0].(int64)
	return rowid
}

// each gives the changes from the earlier rows to the present ones.
func (e *earlierRows) each(fn func(sqlcontract.RowChange, []byte) error) error {
	e.erased, e.moved = 0, 0
	if e.Deleted && e.hasNoKey {
		return e.eachMissingByValues(fn)
	}
	return e.pairs(func(key, old, now []byte) error {
		if e.Deleted {
			if exists, err := e.stillExists(key, now); exists || err != nil {
				return err
			}
		}
		if old != nil {
			erased, err := e.isErased(key, old)
			if erased || err != nil {
				e.erased++
				return err
			} else if old, err = e.convert(old, now); err != nil || bytes.Equal(old, now) {
				return err
			}
		}
		return fn(sqlcontract.RowChange{Key: key, Old: old, New: now}, now)
	})
}

// stillExists tells whether an earlier row has a present value, or has moved to another key.
func (e *earlierRows) stillExists(key, now []byte) (bool, error) {
	if now != nil {
		return true, nil
	}
	if hasMoved, err := e.hasMoved(key); err != nil || !hasMoved {
		return false, err
	}
	e.moved++
	return true, nil
}

// isErased tells whether the earlier value of the row under a present key was erased.
func (e *earlierRows) isErased(key, old []byte) (bool, error) {
	return e.directory.Erased(sqlcontract.ValueID(rekey(key, e.prefix, e.oldPrefix), old))
}

// pairs gives the present key, and the earlier and the present value, of each row that may differ.
func (e *earlierRows) pairs(fn func(key, old, now []byte) error) error {
	end := wire.KeyPrefixEnd(e.prefix)
	if e.sameBytes {
		return prolly.Diff(e.then, e.head, e.prefix, end, fn)
	}
	none := prolly.Load(e.l.Nodes(), prolly.EmptyRoot()) // unlike a scan, a comparison also gives erased rows
	err := prolly.Diff(e.then, none, e.oldPrefix, wire.KeyPrefixEnd(e.oldPrefix), func(key, old, _ []byte) error {
		key = rekey(key, e.oldPrefix, e.prefix)
		now, _, err := e.head.Get(key)
		if err != nil {
			return err
		}
		return fn(key, old, now)
	})
	if err != nil {
		return err
	}
	return e.head.Scan(e.prefix, end, func(key, now []byte) error {
		if _, existed, err := e.then.Hash(rekey(key, e.prefix, e.oldPrefix)); existed || err != nil {
			return err
		}
		return fn(key, nil, now)
	})
}

func rekey(key, from, to []byte) []byte { return slices.Concat(to, key[len(from):]) }

// convert returns an earlier value in the present layout. A column that was added since keeps its present cell.
func (e *earlierRows) convert(old, now []byte) ([]byte, error) {
	if e.was == e.is && e.newRowids == nil {
		return old, nil
	}
	row := slicesx.Map(e.is.Values, func(at int) any { return e.is.Columns[at].StoredDefault() })
	cells, err := e.was.DecodeRow(old)
	if err == nil && now != nil {
		row, err = e.is.DecodeRow(now)
	}
	if err != nil {
		return nil, err
	}
	for i, cell := range e.cells {
		if cell >= 0 {
			row[i] = cells[cell]
		}
	}
	for _, i := range e.widened {
		column := e.is.Columns[e.is.Values[i]]
		cell, fits := rowmigration.ConvertCell(row[i], e.was.Columns[e.was.Values[e.cells[i]]].Type, column.Type)
		if !fits {
			return nil, fault.New(fault.RevertSchemaChanged, "If the column has another unit now, insert the rows with SQL, because a restore "+
				"does not convert them. Otherwise give the column more digits, and run the restore again.",
				"the earlier value %s of %s.%s does not fit its present type %s", sqlvalue.CellText(row[i]), e.is.Name, column.Name, column.Type)
		}
		row[i] = cell
	}
	if e.newRowids != nil {
		row[0] = cmp.Or(e.newRowids[rowidOf(row)], rowidOf(row))
	}
	return e.is.AppendRow(nil, row)
}
