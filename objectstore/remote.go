package objectstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Remote keeps a store in a bucket. Each commit is one object there: a log entry, which is created only if no object has its
// number. So a single request serves as the write-ahead log, detects writes of other machines, and fences off a replaced
// machine. The local disk is a cache.
//
// One machine writes at a time: it has the turn. Another machine takes the turn with DB.Take, and then the next commit of the
// first one fails. No clocks or leases are involved.
type Remote struct {
	Bucket Bucket
	Name   string // of the bucket, for people
	// Host is the public key of this machine. Sign signs with it, Check checks a signature of any host.
	Host  []byte
	Sign  func(id Hash) ([]byte, error)
	Check func(host, signature []byte, id Hash) error
	// Admit returns an error if a host may not take the turn. db is the store before the turn, and grant is the argument that
	// the host passed to Take. After a restore, db is the restored store.
	Admit func(db *DB, host, grant []byte) error
	// Behind lets Commit return as soon as the batch is on the local disk, and uploads it later. If the machine is lost before
	// the upload, the batch is lost too.
	Behind bool
	// Cache is how many bytes of the store's large files stay on this disk. The others are cold: they are read from the bucket,
	// by ranges. Zero means as many as leave some of the disk free. The newest writes come on top, until the next base.
	Cache int64
	// New begins a log in a bucket that has none. Then call Take.
	New bool
	// Patience is how long a request waits for a bucket that fails or does not answer; zero means 15 seconds.
	Patience time.Duration
}

const (
	// A new base is made after this many entries or bytes. They bound how much log another machine must read after the base.
	entriesForBase = 1000
	bytesForBase   = 64 << 20

	mostTogether = 16 << 20 // bytes of batches in one entry
	readAhead    = 16       // entries that are read at the same time

	// surelyLast is how long this process trusts its last check of the log's newest entry. See look.
	surelyLast = 10 * time.Second

	farewell = time.Second // time to upload the queue of Remote.Behind on close
)

// place records how far this machine has read the log. The batch that applies an entry also stores it, under spacePlace.
type place struct {
	Entry uint64   `cbor:"1,keyasint"`
	ID    Hash     `cbor:"2,keyasint"`
	Host  []byte   `cbor:"3,keyasint"` // the machine that has the turn
	Grant []byte   `cbor:"4,keyasint"` // its authorization, see Remote.Admit
	Turns []uint64 `cbor:"5,keyasint"` // the entries that began a turn
	Base  uint64   `cbor:"6,keyasint"` // the entry of the newest base that this machine made, or began with
	Since uint64   `cbor:"7,keyasint"` // bytes of the entries after that base
}

type remote struct {
	Remote
	db   *DB
	cold *coldFS
	run  []byte

	why opaque.Pointer[error] // why this machine may not write; nil: it has the turn

	mu      sync.Mutex // guards waiting
	waiting []*waiting

	sending sync.Mutex // guards the following fields; locked after db.commit
	at      place
	unsure  bool // the entry after at may exist already, or may arrive later
	looked  time.Time

	shown    opaque.Pointer[place] // copy of at, for readers that do not take the lock
	replaced bool                  // see DB.Replaced
	followed followed
	failures *failures

	ctx    context.Context
	stop   func()
	beside sync.WaitGroup
	wake   chan struct{}
	basing sync.Mutex      // held while a base is made; locked before db.commit, and guards hashes
	hashes map[string]Hash // of tables and blob files, by name; Pebble never changes them
}

// waiting is a batch in Commit.
type waiting struct {
	*batch
	done bool
	err  error
}

var (
	// ErrReplaced means that the store must be opened again: the bucket no longer has the entries that this machine lacks, or
	// another machine has erased data.
	ErrReplaced = errors.New("the bucket has replaced objects that this machine has not read yet; open the ledger again to read it")
	errTaken    = errors.New("another process has written to the bucket")
)

func entryName(n uint64) string { return fmt.Sprintf("log/%016x", n) }

// openRemote opens a store with a bucket. If the disk has no store, or only one that is damaged or too old, it is
// restored from the bucket.
func openRemote(dir string, o Options) (*DB, error) {
	r := &remote{Remote: *o.Remote, run: make([]byte, 16), wake: make(chan struct{}, 1)}
	r.Patience = cmp.Or(r.Patience, retry.Patience)
	_, _ = rand.Read(r.run) // it never fails
	r.ctx, r.stop = context.WithCancel(context.Background())
	lost := o.Lost
	o.Remote, o.Lost = nil, true // the log may have batches that this disk has lost
	disk := o.FS
	lock, unlocked := lockOpening(disk, dir)
	if unlocked == nil {
		defer lock.Close()
	} else if isLocked(unlocked) {
		return nil, fmt.Errorf("open %s: %w", dir, ErrLocked)
	}
	restore := func() error {
		if unlocked != nil { // a store on a full disk can still be opened and read
			return fault.MarkOS(unlocked)
		}
		return r.restore(disk, dir)
	}
	_, size := sizes(disk, dir)
	r.cold = newColdFS(disk, dir, &r.Remote)
	o.FS, o.cold, r.failures = r.cold, r.cold, &r.cold.failures
	_, noMark := disk.Stat(disk.PathJoin(dir, restoredName))
	restored := (size == 0 || noMark == nil) && !r.New
	if restored {
		if err := restore(); err != nil {
			return nil, err
		}
	}
	for try := 1; ; try++ {
		db, err := openHere(dir, o)
		if err == nil {
			err = r.join(db, restored)
			if err == nil {
				if missing := db.Lost(); missing != nil && !lost && !r.looked.IsZero() { // an unread log may still have them
					err = fmt.Errorf("open store %s: %w", dir, missing)
				}
			}
			if err == nil {
				_ = o.FS.RemoveAll(dir + oldDir) // the next restore removes it, too
				return db, nil
			}
			err = errors.Join(err, db.Close())
		}
		again := restored && try < 5 && errors.Is(err, ErrReplaced) // a newer base came meanwhile
		if restored && size > 0 && !again {                         // put the previous files back
			return nil, errors.Join(err, o.FS.RemoveAll(dir), o.FS.Rename(dir+oldDir, dir))
		}
		var damaged *CorruptError
		if restored && !again || r.New || !errors.Is(err, ErrReplaced) && (r.Behind || !errors.As(err, &damaged)) {
			return nil, err
		}
		if e := restore(); errors.Is(err, ErrReplaced) && fault.Is(e, fault.CannotDecrypt) { // opening it again does not help
			return nil, e
		} else if e != nil {
			return nil, fmt.Errorf("%w. Restoring it from %s: %w", err, r.Name, e)
		}
		restored = true
	}
}

// join reads the entries that other machines wrote since this store was last open.
func (r *remote) join(db *DB, restored bool) error {
	if db.readOnly != nil { // the disk is full
		return nil
	}
	r.db, r.at = db, place{}
	data, err := db.get([]byte{spacePlace})
	if err == nil && !r.New {
		err = wire.Unmarshal(data, &r.at)
	}
	if err != nil && !errors.Is(err, pebble.ErrNotFound) {
		return damage(Hash{}, err)
	}
	fresh, err := r.admitBase()
	if err != nil {
		return err
	}
	if r.at.Entry == 0 && !r.New {
		return fault.New(fault.StoreInUse, "If aergo store attach was cut off, run it again. Otherwise run aergo store detach, and attach the ledger under another name.", "the local ledger is not the one that is stored in %s", r.Name)
	}
	r.replaced = fresh
	at := r.at
	opaque.Store(&r.shown, &at)
	if r.New {
		if err := r.vacant(r.ctx); err != nil {
			return err
		}
		if err := pebbleDB(db).DeleteRange([]byte{spaceQueue}, []byte{spaceQueue + 1}, pebble.Sync); err != nil {
			return damage(Hash{}, err)
		}
		if err := db.unpackAll(r.ctx); err != nil {
			return err
		}
	}
	err = r.catchUp(restored)
	if errors.Is(err, ErrReplaced) { // restoring a base would lose the queued batches
		if n, failed := r.behind(); n > 0 || failed != nil {
			err = cmp.Or(failed, r.parted(n))
		}
	}
	if errors.Is(err, ErrReplaced) || err != nil && restored {
		return err
	}
	r.stand(err)
	r.noteRead(err)
	r.failures.keepIn(r.cold.FS, r.cold.PathJoin(r.cold.dir, failuresName), r.New)
	db.remote = r
	if r.Behind {
		r.beside.Go(r.ship)
	}
	return nil
}

// catchUp reads the log while the store is opened.
func (r *remote) catchUp(restored bool) error {
	if restored {
		return r.read(r.ctx)
	}
	ctx := retry.Briefly(r.ctx) // this disk can be read without the bucket
	err := r.read(ctx)
	if err == nil && r.outdated(ctx, r.at) {
		return ErrReplaced
	}
	return err
}

// stand decides whether this machine may write after it has read the log. The caller holds sending.
func (r *remote) stand(err error) {
	switch own := bytes.Equal(r.at.Host, r.Host); {
	case fault.Is(err, fault.StoreDamaged), fault.Is(err, fault.StoreLostWrites), fault.Is(err, fault.NewerFormat), fault.Is(err, fault.CannotDecrypt):
		r.refuse(err)
	case !own:
		r.refuse(r.other())
	case err != nil: // reads still work; the bucket may answer at the next write
		r.unsure = true
	}
}

// vacant fails if the bucket has a log. But if this machine began the log and stopped before storing its first base, the log has
// no writes, and vacant deletes it.
func (r *remote) vacant(ctx context.Context) error {
	names, err := r.list(ctx, "log/", "")
	if err != nil || len(names) == 0 {
		return err
	}
	bases, err := r.list(ctx, basePrefix, "")
	if err != nil {
		return err
	}
	if len(bases) == 0 && len(names) == 1 {
		data, err := r.object(ctx, names[0])
		if err != nil && !IsAltered(err) { // a plain entry fails the authentication of an encrypting bucket
			return r.unread(err)
		}
		var e entry
		if _, _, _, err := unseal(data, &e); err == nil && bytes.Equal(e.Host, r.Host) {
			return r.bucket().Delete(ctx, names...)
		}
	}
	return fault.New(fault.StoreInUse, "Choose another name there. To get the ledger that is there: aergo clone "+r.Name, "the store %s has a ledger already", r.Name)
}

// store writes the changes of an entry to the local disk, together with the new place. number is the number of the batch, or 0
// if the batch only records the progress of the bucket.
func (r *remote) store(b *batch, e entry, id Hash, size int, number uint64) error {
	at := r.at
	at.Entry, at.ID, at.Host, at.Since = e.Number, id, e.Host, at.Since+uint64(size)
	if e.Grant != nil {
		at.Grant, at.Turns = e.Grant, append(slices.Clone(at.Turns), e.Number)
	}
	data, err := wire.Marshal(at)
	if err == nil {
		err = pebbleBatch(b).Set([]byte{spacePlace}, data, nil)
	}
	if err == nil && number > 0 && at.Base == 0 {
		err = r.db.write(b, number, pebble.Sync) // a log without a base may be deleted, see vacant
	} else if err == nil && number > 0 {
		err = r.db.write(b, number, pebble.NoSync) // the bucket has it
	} else if err == nil {
		err = pebbleBatch(b).Commit(pebble.NoSync)
	}
	if err == nil {
		r.at = at
		opaque.Store(&r.shown, &at)
	}
	return err
}

// commit stores a batch. Batches that wait while an entry is being uploaded share the next entry.
func (r *remote) commit(b *batch) error {
	if r.Behind {
		return r.later(b)
	}
	w := &waiting{batch: b}
	r.mu.Lock()
	r.waiting = append(r.waiting, w)
	r.mu.Unlock()
	r.db.commit.Lock()
	defer r.db.commit.Unlock()
	for !w.done {
		list := r.next()
		err := r.together(list)
		for _, w := range list {
			w.done, w.err = true, cmp.Or(w.err, err)
		}
	}
	return w.err
}

// next takes batches that wait.
func (r *remote) next() []*waiting {
	r.mu.Lock()
	defer r.mu.Unlock()
	n, size := 0, 0
	for n < len(r.waiting) && (n == 0 || size+pebbleBatch(r.waiting[n].batch).Len()+r.waiting[n].held < mostTogether) {
		size += pebbleBatch(r.waiting[n].batch).Len() + r.waiting[n].held
		n++
	}
	list := r.waiting[:n:n]
	r.waiting = r.waiting[n:]
	return list
}

// together stores batches in one entry. Each batch sees the writes of the earlier ones. A ref conflict fails only the batch that
// has it.
func (r *remote) together(list []*waiting) error {
	r.sending.Lock()
	defer r.sending.Unlock()
	for {
		err := cmp.Or(r.db.healthy(), r.writable())
		if err == nil && r.unsure {
			err = r.put(entry{}, nil) // take the number of an entry that may still be in flight
		}
		if err == nil {
			err = r.once(list)
		}
		if !errors.Is(err, errLate) {
			return err
		}
	}
}

func (r *remote) once(list []*waiting) error {
	all := list[0].batch
	if len(list) == 1 {
		if err := all.check(); err != nil {
			return err
		}
	} else {
		over := r.db.above()
		all = &batch{db: r.db, p: over.over.batch, refs: map[string]move{}}
		defer func() { _ = pebbleBatch(all).Close() }() // stored already, or no longer needed
		for _, w := range list {
			w.db = over
			if w.err = w.check(); w.err != nil {
				continue
			}
			if err := over.over.hold(w.batch); err != nil {
				return err
			}
			maps.Copy(all.refs, w.refs)
			all.small = append(all.small, w.small...)
		}
	}
	if pebbleBatch(all).Empty() {
		return nil
	}
	return r.put(entry{}, all)
}

// put writes the next entry to the bucket, and then its changes to this disk. Without a batch, the entry is empty.
func (r *remote) put(e entry, b *batch) error {
	if b == nil {
		b = r.db.NewBatch().(*batch)
		defer b.Close()
	}
	data, id, err := r.create(&e, pack(pebbleBatch(b)))
	if err != nil {
		return err
	}
	if err := r.store(b, e, id, len(data), r.db.last+1); err != nil {
		return err
	}
	r.mayBase()
	return nil
}

// create writes the next entry to the bucket. After errLate, try again.
func (r *remote) create(e *entry, payload []byte) (data []byte, id Hash, err error) {
	e.Version, e.Number, e.Before, e.Payload, e.Host, e.Run = 1, r.at.Entry+1, r.at.ID, sha256.Sum256(payload), r.Host, r.run
	if data, id, err = r.seal(e, payload); err != nil {
		return nil, id, err
	}
	err = r.insist(r.ctx, entryName(e.Number), data)
	if errors.Is(err, errTaken) {
		r.noteWrite(writeTask, nil)
		return nil, id, r.taken()
	}
	if err == nil {
		err = r.look()
	}
	r.unsure = err != nil
	r.noteWrite(writeTask, err)
	return data, id, err
}

// errLate means that an entry of this machine, whose outcome was unknown, has arrived.
var errLate = errors.New("an earlier write of this machine has arrived")

// taken checks who wrote the next entry. If this machine did, perhaps in a process that was killed, the entry is applied.
// Otherwise the turn of this machine is over.
func (r *remote) taken() error {
	data, err := r.object(r.ctx, entryName(r.at.Entry+1))
	if err != nil {
		r.unsure = true
		return r.unread(err)
	}
	var e entry
	_, _, _, err = unseal(data, &e)
	own := err == nil && e.Grant == nil && bytes.Equal(e.Host, r.Host)
	if own && r.Behind { // if it is not queued, a copy of this folder with the same key wrote it
		own, err = r.queued(e.Queued)
	}
	if err == nil && own {
		if err = r.apply(data); err == nil {
			r.unsure = false
			return errLate
		}
	}
	r.refuse(r.other())
	return cmp.Or(err, r.writable())
}

// insist creates an object, and retries until it knows the outcome: a response may be lost after the write, and a request may
// arrive twice.
func (r *remote) insist(ctx context.Context, name string, data []byte) error {
	err := r.bucket().write(ctx, data, func(ctx context.Context) error {
		if err := r.Bucket.Create(ctx, name, data); !errors.Is(err, ErrExists) {
			return err
		}
		there, err := r.Bucket.Get(ctx, name)
		if err == nil && !bytes.Equal(there, data) || IsAltered(err) || fault.Is(err, fault.CannotDecrypt) {
			return errTaken
		}
		return retry.Unknown.Mark(err) // the object may be ours
	})
	switch {
	case err == nil, errors.Is(err, errTaken):
		return err
	case retry.KindOf(err) == retry.Unknown:
		return r.unknown(err)
	}
	return r.unusable("did not accept the write", err)
}

// look checks that the entry before the new one is still there. After a longer pause, another copy of this folder,
// which has the same key, may have written entries and replaced them by a base. Then the number of the new entry was
// free, but nobody will read it. Other machines need no such check: the entry that begins a turn stays for ever.
func (r *remote) look() error {
	if r.at.Entry > 0 && time.Since(r.looked) > surelyLast {
		names, err := r.list(r.ctx, "log/", entryName(r.at.Entry-1))
		if err != nil {
			return r.unknown(causeOf(err))
		}
		if len(names) == 0 || names[0] != entryName(r.at.Entry) {
			r.refuse(r.other())
			return r.writable()
		}
	}
	r.looked = time.Now().Round(0) // use the wall clock, which also runs while the machine sleeps
	return nil
}

// close stops the background work.
func (r *remote) close() {
	r.basing.Lock() // a base is finished first, or short commands would never make one
	defer r.basing.Unlock()
	if r.Behind && r.writable() == nil {
		end := time.AfterFunc(farewell, r.stop)
		r.sending.Lock()
		_ = r.drain(r.ctx) // the next process continues
		r.sending.Unlock()
		end.Stop()
	}
	r.stop()
	r.beside.Wait()
}

// Replaced reports whether Open applied an erasure from the bucket, or restored the whole store. If so, delete all data that was
// derived from the objects: it may contain erased bytes.
func (db *DB) Replaced() bool { return db.remote != nil && db.remote.replaced }

func queueKey(n uint64) []byte { return binary.BigEndian.AppendUint64([]byte{spaceQueue}, n) }
