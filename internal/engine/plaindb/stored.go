package plaindb

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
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
	batch   []rowset.Change // with Key and Old
	batches chan []rowset.Change
	stop    chan struct{}
	err     error // set before batches is closed
}

// batchSize is the number of bytes from which a batch is passed on.
const batchSize = 256 << 10

func (v Version) readAhead(t *Table) *storedRows {
	s := &storedRows{batches: make(chan []rowset.Change, 2), stop: make(chan struct{})}
	go func() {
		defer close(s.batches)
		var batch []rowset.Change
		var copies arena
		size := 0
		s.err = v.scan(t, func(key, value []byte) error {
			row := copies.of(rowset.Change{Key: key, Old: value})
			if batch, size = append(batch, row), size+row.Size(); size < batchSize {
				return nil
			}
			select {
			case s.batches <- batch:
				batch, size = make([]rowset.Change, 0, cap(batch)), 0
				return nil
			case <-s.stop:
				return fault.ErrEnough
			}
		})
		if len(batch) > 0 {
			s.batches <- batch
		}
	}()
	return s
}

// next returns the next row. Its Key is nil after the last one.
func (s *storedRows) next() (row rowset.Change, err error) {
	if len(s.batch) == 0 {
		if s.batch = <-s.batches; s.batch == nil {
			return row, s.err
		}
	}
	row, s.batch = s.batch[0], s.batch[1:]
	return row, nil
}

// close ends the goroutine, and waits for it.
func (s *storedRows) close() {
	close(s.stop)
	for range s.batches {
	}
}
