package plaindb

import (
	"errors"
	"iter"

	"github.com/aergo-git/aergo-git/internal/base/ahead"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// scan gives the rows of a table in the order of their keys. An erased value is its mark.
func (v Version) scan(t *Table, fn func(key, value []byte) error) error {
	rows := v.Rows.Cursor()
	ok, err := rows.Seek(t.Prefix, wire.KeyPrefixEnd(t.Prefix))
	for ; ok; ok, err = rows.Next() {
		value, err := rows.Value()
		if errors.Is(err, prolly.ErrErased) {
			value, err = v.value(rows.Key())
		}
		if err == nil {
			err = fn(rows.Key(), value)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// value returns the value of a row, or nil. An erased value is its mark.
func (v Version) value(key []byte) ([]byte, error) {
	value, _, err := v.Rows.Get(key)
	if !errors.Is(err, prolly.ErrErased) {
		return value, err
	}
	hash, _, err := v.Rows.Hash(key)
	return wire.Erased(hash), err
}

// storedRows scans a table in its own goroutine. Loading and hashing the state takes as long as reading the same rows from SQLite.
type storedRows struct {
	batch     []rowset.Change // with Key and Old
	nextBatch func() ([]rowset.Change, error, bool)
	close     func() // ends the goroutine, and waits for it
}

// batchSize is the number of bytes from which a batch is passed on.
const batchSize = 256 << 10

func (v Version) readAhead(t *Table) *storedRows {
	scan := func(emit func([]rowset.Change) error) error { return v.scanBatches(t, emit) }
	s := &storedRows{}
	s.nextBatch, s.close = iter.Pull2(ahead.Of(scan))
	return s
}

// scanBatches emits copies of a table's rows. No batch is empty, and the rows before an error come before it.
func (v Version) scanBatches(t *Table, emit func([]rowset.Change) error) error {
	var batch []rowset.Change
	var copies arena
	size := 0
	scanErr := v.scan(t, func(key, value []byte) error {
		row := copies.of(rowset.Change{Key: key, Old: value})
		batch = append(batch, row)
		size += row.Size()
		if size < batchSize {
			return nil
		}

		full := batch
		batch, size = make([]rowset.Change, 0, cap(full)), 0
		return emit(full)
	})

	if len(batch) > 0 {
		if err := emit(batch); err != nil {
			return err
		}
	}
	return scanErr
}

// next returns the next row. Its Key is nil after the last one.
func (s *storedRows) next() (row rowset.Change, err error) {
	if len(s.batch) == 0 {
		s.batch, err, _ = s.nextBatch()
		if s.batch == nil {
			return row, err
		}
	}
	row, s.batch = s.batch[0], s.batch[1:]
	return row, nil
}
