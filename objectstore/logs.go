package objectstore

import (
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/wal"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A killed process may leave several logs. Pebble reads all but the newest strictly, but
// it does not notice a missing log: later batches would apply without the missing ones,
// and refs would go back to old values. So each batch also has the number of the batch
// before.

// follow reports whether the batches in the logs continue from batch last without a gap. Pebble itself checks the end of each
// log.
func follow(disk vfs.FS, dir string, last uint64) (bool, error) {
	logs, err := wal.Scan(wal.Dir{FS: disk, Dirname: dir})
	for _, log := range logs {
		r := log.OpenForRead()
		for {
			record, _, err := r.NextRecord()
			if err != nil {
				break
			}
			data, err := io.ReadAll(record)
			if err != nil {
				break
			}
			n, before, ok := numbers(data)
			if !ok || n <= last {
				continue
			}
			if before != last {
				return false, r.Close()
			}
			last = n
		}
		if err := r.Close(); err != nil {
			return false, err
		}
	}
	return true, err
}

// numbers reads from a batch its own number and the number of the batch before.
func numbers(data []byte) (n, before uint64, ok bool) {
	for r := batchrepr.Read(data); ; {
		_, key, value, more, err := r.Next()
		if !more || err != nil {
			return 0, 0, false
		}
		if len(key) == 1 && key[0] == spaceBatch && len(value) == 16 {
			return binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:]), true
		}
	}
}

// withoutLogs is a file system that hides some logs.
type withoutLogs struct {
	vfs.FS
	names []string
}

func (f withoutLogs) List(dir string) ([]string, error) {
	names, err := f.FS.List(dir)
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(f.names, name) }), err
}

// look examines a store that was not closed in order, without changing it. Opening it for
// writing would drop the records behind a damaged one. If a log is damaged or missing,
// look returns the names of the logs after the gap. Without those logs the store can be
// opened.
func look(dir string, o Options, logs map[string]uint64) (later []string, lost *LostError, err error) {
	defer guard(&err)
	o.ReadOnly, o.Lost = true, true
	names, disk := slices.Sorted(maps.Keys(logs)), o.FS
	o.FS = withoutLogs{disk, names}
	tables, err := open(dir, o)
	if err != nil {
		return nil, nil, err
	}
	last := tables.last
	if err := tables.Close(); err != nil {
		return nil, nil, err
	}
	for n := len(names); n >= 0; n-- {
		o.FS = withoutLogs{disk, names[n:]}
		db, failed := open(dir, o)
		if failed == nil {
			whole, unread := follow(o.FS, dir, last)
			lost = db.Lost()
			if failed = errors.Join(fault.MarkOS(unread), db.Close()); failed == nil && !whole {
				failed = &CorruptError{Err: errors.New("a log is gone")}
			}
		}
		// Drop logs only if the witness can tell which batches are lost with them.
		if failed == nil && (n == len(names) || lost != nil) {
			return names[n:], lost, nil
		}
		if err == nil {
			err = failed
		}
		if _, damaged := errors.AsType[*CorruptError](failed); !damaged {
			break
		}
	}
	return nil, nil, err
}
