package objectstore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// With Remote.Behind, one synced write stores a batch twice: normally, and in the queue under spaceQueue. ship uploads the
// queue.

// later stores a batch on this disk only, for now.
func (r *remote) later(b *batch) error {
	db := r.db
	db.commit.Lock()
	defer db.commit.Unlock()
	if err := db.healthy(); err != nil {
		return err
	}
	if err := b.check(); err != nil || pebbleBatch(b).Empty() {
		return err
	}
	next := max(db.last, db.witness.last) + 1
	if err := pebbleBatch(b).Set(queueKey(next), bytes.Clone(pebbleBatch(b).Repr()), nil); err != nil {
		return err
	}
	if err := db.write(b, next, pebble.Sync); err != nil {
		return err
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
	return nil
}

// queued reports whether a batch is in the queue.
func (r *remote) queued(number uint64) (bool, error) {
	if number == 0 {
		return false, nil
	}
	_, err := r.db.get(queueKey(number))
	if errors.Is(err, pebble.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// behind returns how many batches are in the queue.
func (r *remote) behind() (n int, err error) {
	err = r.db.scan(spaceQueue, "", func(_, _ []byte) error { n++; return nil })
	return n, err
}

// ship sends the queue to the bucket as long as the store is open.
func (r *remote) ship() {
	for {
		var again <-chan time.Time
		if r.writable() == nil { // otherwise this machine may become the writer later, by Take
			r.sending.Lock()
			err := r.drain(r.ctx)
			r.sending.Unlock()
			r.noteWrite(writeTask, err)
			if err != nil {
				again = time.After(time.Second)
			}
		}
		select {
		case <-r.ctx.Done():
			return
		case <-again:
		case <-r.wake:
		}
	}
}

// drain empties the queue. The caller holds sending.
func (r *remote) drain(ctx context.Context) error {
	for {
		if err := errors.Join(r.writable(), ctx.Err()); err != nil {
			return err
		}
		all := r.db.NewBatch().(*batch)
		last, err := r.collect(all)
		if err == nil && last > 0 {
			err = r.sendQueued(all, last)
		}
		if err = errors.Join(err, all.Close()); err != nil || last == 0 {
			return err
		}
	}
}

// collect combines the oldest batches of the queue into one.
func (r *remote) collect(all *batch) (last uint64, err error) {
	full := errors.New("full")
	err = r.db.scan(spaceQueue, "", func(key, value []byte) error {
		if last > 0 && pebbleBatch(all).Len()+len(value) > mostTogether {
			return full
		}
		last = binary.BigEndian.Uint64(key)
		return all.add(value)
	})
	if errors.Is(err, full) {
		err = nil
	}
	return last, err
}

func (r *remote) sendQueued(all *batch, last uint64) error {
	e := entry{Queued: last}
	data, id, err := r.create(&e, pack(pebbleBatch(all)))
	if errors.Is(err, errLate) { // an earlier attempt has already stored some or all of these batches
		return nil
	}
	if err != nil {
		return err
	}
	done := r.db.NewBatch().(*batch)
	defer done.Close()
	if err := pebbleBatch(done).DeleteRange([]byte{spaceQueue}, queueKey(last+1), nil); err != nil {
		return err
	}
	if err := r.store(done, e, id, len(data), 0); err != nil {
		return err
	}
	r.mayBase()
	return nil
}
