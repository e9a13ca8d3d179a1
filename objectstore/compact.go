package objectstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// Compact returns the space of erased objects to the file system, and removes their bytes from the bucket. It takes as long as
// writing the whole store again.
func (db *DB) Compact(ctx context.Context) (err error) {
	defer guard(&err)
	if err := errors.Join(db.Writable(), db.health.broken()); err != nil {
		return err
	}
	db.pieces.Lock()
	err = db.deletePieces("")
	if db.pieces.Unlock(); err != nil {
		return err
	}
	r := db.remote
	if r == nil {
		return db.compact(ctx, &db.commit, 0, nil)
	}
	// The rewritten files may not fit on the disk. So rewrite some at a time, and drop them in between.
	_, warm := r.cold.tables()
	step := max(1, r.cold.room(bytesOf(warm))/4/targetFileBytes)
	err = db.compact(ctx, writers{r}, int(min(step, 1<<30)), func() error {
		if !r.cold.crowded() {
			return nil
		}
		return db.Trim(ctx)
	})
	if err != nil {
		return err
	}
	return r.compacted(ctx)
}

// writers locks out commits, and the goroutine that sends queued ones.
type writers struct{ r *remote }

func (w writers) Lock()   { w.r.db.commit.Lock(); w.r.sending.Lock() }
func (w writers) Unlock() { w.r.sending.Unlock(); w.r.db.commit.Unlock() }

// held is a lock that the caller has already.
type held struct{}

func (held) Lock()   {}
func (held) Unlock() {}

// compact rewrites all tables and blob files. With a step, it calls between each time that it has rewritten about so many tables.
// commit is a lock that keeps all writers out.
func (db *DB) compact(ctx context.Context, commit sync.Locker, step int, between func() error) error {
	db.copying.Store(true)
	defer db.copying.Store(false)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() { // after a failure of the disk, Pebble would try a flush again and again, and Compact would wait for it
		for ctx.Err() == nil && db.health.broken() == nil {
			time.Sleep(retryPause)
		}
		stop()
	}()

	if err := db.awaitFlush(ctx); err != nil {
		return damage(Hash{}, err)
	}
	before, err := pebbleDB(db).SSTables()
	if err != nil {
		return damage(Hash{}, err)
	}
	if err := db.rewriteTables(ctx, commit, step, between); err != nil {
		return err
	}

	// Pebble's own compaction may have been running. It keeps the old blob files, and may fill a level below the last one that
	// rewriteTables was going to reach. It has ended by now, so a second pass reaches everything.
	after, err := pebbleDB(db).SSTables()
	if err != nil {
		return damage(Hash{}, err)
	}
	if !isRewritten(before, after) {
		if err := db.rewriteTables(ctx, commit, step, between); err != nil {
			return err
		}
	}
	return damage(Hash{}, db.renewLogs(ctx))
}

// isRewritten reports whether all earlier entries have reached the lowest level, where deletions take effect, and no earlier blob
// file is in use. Its arguments are the tables by level.
func isRewritten(before, after [][]pebble.SSTableInfo) bool {
	var newest pebble.SeqNum
	oldBlobs := map[uint64]bool{}
	for _, table := range slices.Concat(before...) {
		newest = max(newest, table.LargestSeqNum)
		for _, blob := range table.GetBlobReferenceFiles() {
			oldBlobs[uint64(blob)] = true
		}
	}

	for level, tables := range after {
		for _, table := range tables {
			if level < len(after)-1 && table.SmallestSeqNum <= newest {
				return false
			}
			for _, blob := range table.GetBlobReferenceFiles() {
				if oldBlobs[uint64(blob)] {
					return false
				}
			}
		}
	}
	return true
}

// rewriteTables is one pass of compact.
func (db *DB) rewriteTables(ctx context.Context, commit sync.Locker, step int, between func() error) error {
	levels, err := pebbleDB(db).SSTables()
	if err != nil {
		return damage(Hash{}, err)
	}
	var firsts [][]byte
	for _, t := range slices.Concat(levels...) {
		firsts = append(firsts, bytes.Clone(t.Smallest.UserKey))
	}
	slices.SortFunc(firsts, bytes.Compare)
	firsts = slices.CompactFunc(firsts, bytes.Equal)
	for from := []byte{0}; ; {
		some, to := firsts, []byte{0xff}
		if step > 0 && len(firsts) > step {
			some, to = firsts[:step], firsts[step]
		}
		commit.Lock()
		err := db.touch(some)
		commit.Unlock()
		if err == nil {
			err = pebbleDB(db).Compact(ctx, from, to, true)
		}
		if err != nil {
			return damage(Hash{}, cmp.Or(db.health.broken(), err))
		}
		if firsts, from = firsts[len(some):], to; len(firsts) == 0 {
			return nil
		}
		if err := between(); err != nil {
			return err
		}
	}
}

// renewLogs deletes the logs that may have erased bytes. While the store is open, Pebble keeps up to memTables+1 old logs, to
// write over them later. Each flush takes the oldest of them, which haltFS deletes during a compaction.
func (db *DB) renewLogs(ctx context.Context) error {
	for range memTables + 2 { // and the present log
		if err := db.awaitFlush(ctx); err != nil {
			return err
		}
	}
	return nil
}

// awaitFlush writes the pending entries to a table.
func (db *DB) awaitFlush(ctx context.Context) error {
	flushed, err := pebbleDB(db).AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-flushed:
		return nil
	case <-ctx.Done():
		return cmp.Or(db.health.broken(), ctx.Err())
	}
}

// touch writes some keys again, as they are. Pebble rewrites a table of the lowest level only if a newer key falls into its
// range. A table that stayed would keep its blob files, with the erased values of other tables in them.
func (db *DB) touch(keys [][]byte) error {
	for _, key := range keys {
		value, err := db.get(key)
		if errors.Is(err, pebble.ErrNotFound) {
			err = pebbleDB(db).Delete(key, pebble.NoSync)
		} else if err == nil {
			err = pebbleDB(db).Set(key, value, pebble.NoSync)
		}
		if err != nil {
			return err
		}
		db.wrote = true
	}
	return nil
}
