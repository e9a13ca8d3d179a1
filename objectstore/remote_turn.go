package objectstore

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
)

// Take begins the turn of this machine. Call it before any other use of the store, because it may apply entries of other
// machines. Other machines pass grant to Admit.
func (db *DB) Take(grant []byte) (err error) {
	defer guard(&err)
	r := db.remote
	if r == nil {
		return errors.New("the store has no bucket, or the disk is full")
	}
	if err := r.take(grant); err != nil {
		return err
	}
	if r.New && opaque.Load(&r.shown).Base == 0 {
		return db.Rebase(r.ctx)
	}
	return nil
}

func (r *remote) take(grant []byte) error {
	r.db.commit.Lock()
	defer r.db.commit.Unlock()
	r.sending.Lock()
	defer r.sending.Unlock()
	if err := r.read(r.ctx); err != nil {
		return err
	}
	err := errLate
	for began := time.Now(); errors.Is(err, errLate) || fault.Is(err, fault.Fenced) && time.Since(began) < r.Patience; {
		if err = r.more(); err == nil {
			err = r.put(entry{Grant: grant}, nil) // the other machine may be quicker, for a while
		}
	}
	if err != nil {
		return err
	}
	r.unsure = false
	opaque.Store(&r.why, nil)
	r.noteRead(nil)
	return nil
}

// more applies entries until none follows.
func (r *remote) more() error {
	for {
		data, err := r.object(r.ctx, entryName(r.at.Entry+1))
		if errors.Is(err, ErrNotFound) {
			return nil
		}
		if err != nil {
			return r.unread(err)
		}
		if err := r.apply(data); err != nil {
			return err
		}
	}
}

// BucketStatus is the status of a store with respect to its bucket.
type BucketStatus struct {
	Name    string
	Grant   []byte // of the machine that has the turn
	Refused error  // why this machine does not write, or nil
	Behind  bool
	Waiting int   // commits that are only on this disk
	Cold    int64 // bytes that are only in the bucket
}

// BucketStatus returns nil for a store without a bucket.
func (db *DB) BucketStatus() (*BucketStatus, error) {
	r := db.remote
	if r == nil {
		return nil, nil
	}
	n, err := r.behind()
	cold, _ := r.cold.tables()
	return &BucketStatus{Cold: bytesOf(cold), Name: r.Name, Grant: opaque.Load(&r.shown).Grant, Refused: r.writable(), Behind: r.Behind, Waiting: n}, err
}

// Bucket returns the bucket in which the store is kept, or nil. The name of an object there must not begin with log/, base/, file/ or keys/.
func (db *DB) Bucket() Bucket {
	if db.remote == nil {
		return nil
	}
	return db.remote.Bucket
}

// PurgeDeleted removes the deleted objects whose lock has ended from the bucket. It returns the addresses of those that are still
// locked, and so may hold erased values. Call it after Compact.
func (db *DB) PurgeDeleted(ctx context.Context) (locked []string, err error) {
	r := db.remote
	if r == nil {
		return nil, nil
	}
	for _, folder := range []string{basePrefix, "blob/", filePrefix, "log/"} {
		names, err := r.bucket().Purge(ctx, folder)
		if err != nil {
			return nil, r.unusable("did not delete old versions", err)
		}
		for _, name := range names {
			locked = append(locked, strings.TrimRight(r.Name, "/")+"/"+name)
		}
	}
	return locked, nil
}

func (r *remote) writable() error {
	if why := opaque.Load(&r.why); why != nil {
		return *why
	}
	return nil
}

func (r *remote) refuse(why error) { opaque.Store(&r.why, &why) }

func (r *remote) other() error {
	return fault.New(fault.Fenced, "To write from this machine instead: aergo store take. The other machine can then no longer write.",
		"another machine holds the write lease of this ledger, in %s. Nothing was written", r.Name)
}

func (r *remote) parted(n int) error {
	return fault.New(fault.StoreLostWrites, "This machine still has these writes. To use them: aergo store detach, then copy the ledger from the store to another folder and fetch from that copy.",
		"another machine has taken over the store %s, which lacks the last writes of this machine (%d). The store is the bucket that keeps the ledger", r.Name, n)
}

// unusable returns the error for a failed request that leaves no doubt about the ledger. It keeps the advice of the driver.
func (r *remote) unusable(what string, err error) error {
	if altered, ok := errors.AsType[*AlteredError](err); ok {
		return r.damaged(altered.Name, err)
	}
	if fault.Is(err, fault.CannotDecrypt) {
		return err
	}
	next := "Check the network and the credentials."
	if f := fault.Of(err); f != nil {
		next = f.Next
	}
	return fault.New(fault.StoreUnreachable, next, "the store %s %s: %w", r.Name, what, err)
}

func (r *remote) unread(err error) error { return r.unusable("cannot be read", err) }

// causeOf returns the driver's error in one of unusable or unknown.
func causeOf(err error) error {
	if f := fault.Of(err); f != nil {
		return cmp.Or(errors.Unwrap(f.Err), err)
	}
	return err
}

// unknown returns the error for a write that may have arrived.
func (r *remote) unknown(err error) error {
	return fault.New(fault.StoreUnreachable, "Reading still works. Before you repeat a command that writes, look with aergo log whether it succeeded.",
		"the store %s does not answer, so it is unknown whether the last write was stored: %w", r.Name, err)
}

func (r *remote) damaged(what string, err error) error {
	next := "On the machine with the write lease: aergo store mend. On another one that has these blocks: aergo store take, then aergo store mend"
	if strings.HasPrefix(what, "log/") {
		next += ". If no such machine is left: delete this object and all later ones of log/ in the store. Their blocks are lost, and the rest can be read again."
	}
	return fault.New(fault.StoreDamaged, next,
		"%s in %s is damaged or forged, and was rejected: %w", what, r.Name, err)
}
