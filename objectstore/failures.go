package objectstore

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	tasks "github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// The tasks of a store with a bucket.
const (
	readTask  = tasks.ReadingStore
	coldTask  = "reading cold files from the store"
	writeTask = tasks.WritingStore
	baseTask  = "writing a base snapshot to the store"
	sweepTask = "deleting old objects from the store"
)

const (
	// failuresName is the file with the failed writes, for later processes.
	failuresName = "FAILURES"

	// firstRetry and lastRetry bound the pause before a server repeats a failed task.
	firstRetry = 2 * time.Second
	lastRetry  = 30 * time.Second
)

// failures are the tasks whose last attempt has failed.
type failures struct {
	reads  tasks.Board // of this process; the next one reads for itself
	writes tasks.Board // also of earlier processes

	coldRead opaque.Pointer[func() error] // repeats the last read of a cold file that has failed
	retrying sync.Once                    // starts remote.retry
}

// keepIn stores the failed writes in a file. Unless anew is set, it loads those of earlier processes.
func (f *failures) keepIn(fs vfs.FS, path string, anew bool) {
	if anew {
		_ = fs.Remove(path) // it concerns another bucket, if it exists
	} else if data, err := readFile(fs, path); err == nil { // without the file, the next write finds the failure again
		f.writes.Load(data)
	}
	f.writes.Save = func(data []byte) error { return writeFile(fs, path, data) }
}

// Failed joins the errors of all work with the bucket whose last attempt has failed: reading the log or a cold file, uploading,
// making a base and deleting what it replaces. It returns nil if there are none, or if the store has no bucket.
func (db *DB) Failed() error {
	r := db.remote
	switch {
	case r == nil:
		return nil
	case r.writable() != nil: // the machine that writes now does that work
		return r.failures.reads.Err()
	}
	return errors.Join(r.failures.reads.Err(), r.failures.writes.Err())
}

// Lags reports whether a bucket has log entries that this disk has not applied. A store that is opened for reading only does not
// catch up by itself.
func (db *DB) Lags(ctx context.Context, in Remote) (bool, error) {
	var at place
	data, err := db.get([]byte{spacePlace})
	if err == nil {
		err = wire.Unmarshal(data, &at)
	}
	if err != nil {
		return false, damage(Hash{}, err)
	}
	names, err := (&remote{Remote: in}).list(ctx, "log/", entryName(at.Entry))
	return len(names) > 0, err
}

// Probe tests whether the bucket can be read now, so that Failed is current. It applies no entries.
func (db *DB) Probe(ctx context.Context) {
	if r := db.remote; r != nil {
		r.probe(ctx)
	}
}

// probe returns whether the bucket has answered.
func (r *remote) probe(ctx context.Context) bool {
	ctx = retry.Briefly(ctx)
	last := opaque.Load(&r.shown).Entry
	names, err := r.list(ctx, "log/", entryName(max(last, 1)-1))
	if err == nil {
		if _, err = r.object(ctx, entryName(last+1)); errors.Is(err, ErrNotFound) {
			err = nil
		} else if err != nil {
			err = r.unread(err)
		}
	}
	if current := len(names) == 1 && names[0] == entryName(last); err != nil || current && r.writable() == nil || current && fault.Is(r.writable(), fault.Fenced) {
		r.noteRead(err)
	}
	return err == nil
}

// noteRead records the result of reading the log.
func (r *remote) noteRead(err error) {
	if !errors.Is(err, ErrReplaced) { // the caller opens the store again
		r.failures.reads.Report(readTask, r.unanswered(err, "cannot be read, so this replica may be out of date"))
	}
}

// noteWrite records the result of a task that writes to the bucket.
func (r *remote) noteWrite(task string, err error) {
	r.failures.writes.Report(task, r.unanswered(err, "cannot be written"))
}

// unanswered rewords a failed request, whose error is written for its caller.
func (r *remote) unanswered(err error, what string) error {
	if !fault.Is(err, fault.StoreUnreachable) {
		return err
	}
	return fault.New(fault.StoreUnreachable, "Check the network and the credentials.", "%s %s: %w", r.Name, what, causeOf(err))
}

// noteCold records a failed read of a cold file, and how to repeat it.
func (f *failures) noteCold(err error, again func() error) {
	opaque.Store(&f.coldRead, &again)
	f.reads.Report(coldTask, err)
}

// retry repeats failed tasks until the store is closed, so that a server recovers without waiting for a client.
func (r *remote) retry() {
	for pause := firstRetry; ; {
		select {
		case <-time.After(pause):
		case <-r.ctx.Done():
			return
		}
		if r.db.Failed() == nil {
			pause = firstRetry
			continue
		}
		r.retryOnce()
		pause = min(2*pause, lastRetry)
	}
}

func (r *remote) retryOnce() {
	f := r.failures
	if !r.probe(r.ctx) {
		return
	}
	if f.reads.Failing(coldTask) {
		f.reads.Report(coldTask, (*opaque.Load(&f.coldRead))())
	}
	if f.writes.Err() == nil {
		return
	}
	r.db.commit.Lock()
	defer r.db.commit.Unlock()
	if r.Behind && f.writes.Failing(writeTask) { // ship tries again, and holds sending meanwhile
		return
	}
	r.sending.Lock()
	defer r.sending.Unlock()
	switch {
	case cmp.Or(r.db.healthy(), r.writable()) != nil:
	case f.writes.Failing(writeTask):
		_ = r.put(entry{}, nil) // create records the result
	default:
		r.mayBase()
	}
}
