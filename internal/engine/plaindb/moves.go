package plaindb

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A comparison finds only that one key is gone and another one is new. The preupdate hook knows whether that is one row.

// A KeyWrite is the insertion, update or deletion of one row.
type KeyWrite struct {
	OldKey, NewKey []byte // state keys; nil if the row does not exist then
	Depth          int    // see sqlite.Change.Depth
}

// A writeLog has the writes of a transaction in their order.
type writeLog struct {
	writes   []KeyWrite
	hasMoves bool
	isLost   bool
}

func (l *writeLog) lose() { *l = writeLog{isLost: true} }

// add logs a change of the table that r reads.
func (l *writeLog) add(r *rowReader, ch *sqlite.Change) {
	if l.isLost {
		return
	}
	if r.Table == nil || len(l.writes) == claims.MaxWrites {
		l.lose()
		return
	}

	w, isReadable := KeyWrite{Depth: ch.Depth()}, true
	if ch.Op != sqlite.Insert {
		w.OldKey, isReadable = r.stateKey(ch.OldRowid, ch.Old)
	}
	if ch.Op != sqlite.Delete && isReadable {
		w.NewKey, isReadable = r.stateKey(ch.NewRowid, ch.New)
	}
	if !isReadable {
		l.lose()
		return
	}
	l.writes = append(l.writes, w)
	l.hasMoves = l.hasMoves || ch.Op == sqlite.Update && !bytes.Equal(w.OldKey, w.NewKey)
}

// stateKey returns the key of a row of the preupdate hook. ok is false if no state key can hold its values.
func (r *rowReader) stateKey(rowid int64, value func(column int) any) (key []byte, ok bool) {
	if r.KeyIsRowid() {
		return wire.AppendKeyInt(slices.Clip(r.Prefix), rowid), true
	}
	err := r.readRecordKey(func(i int) any { return value(r.Key[i]) })
	return bytes.Clone(r.key), err == nil
}

// Undone notes that some of the writes may have been rolled back, so their order no longer tells what has become of a row.
func (w *Written) Undone() { w.log.lose() }

// Moves returns all writes that have led to the new version, if one of them has changed a key. It returns nil if they are unknown.
func (c *Comparison) Moves() []KeyWrite {
	if c.written == nil || c.written.schema || !c.written.log.hasMoves {
		return nil
	}
	return c.written.log.writes
}
