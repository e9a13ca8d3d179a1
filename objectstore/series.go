package objectstore

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
)

const (
	// seriesBatch is the size at which a Series commits.
	seriesBatch = 1 << 20
	// seriesRoom is what the cache of blocks gives up for the batches and flushes of a long Series.
	seriesRoom = 20 << 20
	// A Series waits for Pebble's flushes in steps of flushPause. It gives up after flushPauses, since only memory is at stake.
	flushPause  = 5 * time.Millisecond
	flushPauses = 200
)

// A Series writes more than a batch should hold, in many small batches. So a failure can leave a part of its writes. Use it for
// entries that mean nothing until a later batch is committed. The caller always closes it.
type Series struct {
	db      *DB
	open    *batch // nil if it would be empty
	release func() // gives seriesRoom back; nil until a batch is full
}

// NewSeries begins a series.
func (db *DB) NewSeries() *Series { return &Series{db: db} }

// SetIndex is Batch.SetIndex.
func (s *Series) SetIndex(key, value []byte) error {
	return s.write(func(b *batch) error { return b.SetIndex(key, value) })
}

func (s *Series) set(key, value []byte) error {
	return s.write(func(b *batch) error { return b.set(key, value) })
}

func (s *Series) write(add func(*batch) error) error {
	if s.open == nil {
		s.open = s.db.NewBatch().(*batch)
	}
	if err := add(s.open); err != nil || pebbleBatch(s.open).Len() < seriesBatch {
		return err
	}
	gcpace.Bulk()
	if s.release == nil {
		cache, _ := caches()
		s.release = cache.Reserve(seriesRoom)
	}
	for i := 0; i < flushPauses && s.db.healthy() == nil && pebbleDB(s.db).Metrics().MemTable.Size >= 2*memTableBytes; i++ { // or full memtables would pile up
		time.Sleep(flushPause)
	}
	return s.Commit()
}

// Commit returns when all writes so far are durable.
func (s *Series) Commit() error {
	if s.open == nil {
		return nil
	}
	defer s.drop()
	return s.open.Commit()
}

// Close drops the writes that are not committed yet.
func (s *Series) Close() {
	if s.drop(); s.release != nil {
		s.release()
		s.release = nil
	}
}

func (s *Series) drop() {
	if s.open != nil {
		_ = s.open.Close() // it only frees memory
		s.open = nil
	}
}
