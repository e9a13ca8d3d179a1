package objectstore

import "time"

// backlogPause is the time between two looks at Pebble's compactions. It is far longer than the gap between one and the next.
const backlogPause = 10 * time.Millisecond

// finishBacklog waits for the compactions that large writes have made necessary. Pebble's Close waits only for those that are running.
// So each of the next commands, however small, would start one more and wait for it, which takes seconds in a large store.
func (db *DB) finishBacklog() {
	if db.remote != nil { // a compaction may have to read from the bucket, which is closed
		return
	}
	before := pebbleDB(db).Metrics()
	if before.WAL.BytesIn < memTableBytes {
		return
	}

	for db.health.broken() == nil && db.health.stalled() == nil {
		time.Sleep(backlogPause)
		now := pebbleDB(db).Metrics()
		wasIdle := before.Compact.NumInProgress == 0 && now.Compact.NumInProgress == 0 && now.Compact.Count == before.Compact.Count
		if wasIdle {
			return
		}
		before = now
	}
}
