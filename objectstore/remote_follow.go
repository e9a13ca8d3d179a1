package objectstore

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/retry"
)

// followed is the progress of DB.Follow. Only Follow and Refresh use it.
type followed struct {
	at    *place
	there time.Time // when the entry at was last seen in the bucket
}

// Follow applies the entries that other machines have written to the bucket since the last read. One goroutine calls it
// repeatedly while the store is open. If nothing is new, it costs one small request, or none if this machine has written since
// the last call. After ErrReplaced, close the store and open it again.
func (db *DB) Follow(ctx context.Context) (err error) {
	defer guard(&err)
	r := db.remote
	if r == nil || fault.Is(r.writable(), fault.StoreLostWrites) {
		return nil
	}
	if at := opaque.Load(&r.shown); at != r.followed.at && r.writable() == nil && !r.cold.missed.Load() { // so nobody else has written
		r.followed = followed{at, time.Now()}
		return nil
	}
	return db.Refresh(retry.Briefly(ctx))
}

// Refresh is Follow for a caller who needs all that any machine had written when the call began. It always asks the bucket. Only
// one goroutine at a time may call Follow or Refresh.
func (db *DB) Refresh(ctx context.Context) (err error) {
	defer guard(&err)
	r := db.remote
	if r == nil {
		return db.Writable() // the disk may have been too full to read the log
	}
	r.failures.retrying.Do(func() { r.beside.Go(r.retry) })
	defer func() { r.noteRead(err) }()
	at := opaque.Load(&r.shown)
	if (r.cold.missed.Swap(false) || r.writable() != nil && r.cold.grown.Swap(false)) && r.outdated(ctx, *at) {
		return ErrReplaced
	}
	data, err := r.object(ctx, entryName(at.Entry+1))
	if errors.Is(err, ErrNotFound) {
		return r.quiet(ctx, at)
	}
	if err != nil {
		return r.unread(err)
	}
	db.commit.Lock()
	defer db.commit.Unlock()
	r.sending.Lock()
	defer r.sending.Unlock()
	if r.at.Entry != at.Entry { // this machine has written meanwhile
		return nil
	}
	if err = r.apply(data); err == nil {
		err = r.more()
	}
	if !errors.Is(err, ErrReplaced) {
		r.stand(err)
	}
	return err
}

// quiet checks periodically that the next entry is missing because nothing was written, not because a base has replaced it.
func (r *remote) quiet(ctx context.Context, at *place) error {
	if at == r.followed.at && time.Since(r.followed.there) < surelyLast {
		return nil
	}
	_, err := r.bucket().Part(ctx, entryName(at.Entry), 0, 1)
	if errors.Is(err, ErrNotFound) {
		return r.gap(ctx, at.Entry)
	}
	if err != nil {
		return r.unread(err)
	}
	r.followed = followed{at, time.Now()}
	return nil
}
