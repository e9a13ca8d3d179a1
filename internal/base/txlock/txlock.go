// Package txlock lets writers wait for their turn. An open transaction holds a lock for each contract that it uses, and single calls share it.
//
// The locks only avoid conflicts: a commit still checks what its transaction has read. So a lock can be taken from a transaction that seems abandoned,
// unless its client has asked for the lock (see [Owner.Keep]).
//
// A transaction that reads and then writes would fail if another one wrote in between. So its first read takes the lock, too. Such a reader waits for
// no long transaction, and nobody waits long for it.
//
// A transaction that commits may keep only some rows of its lock. It then excludes everybody except a transaction that undertakes to avoid these rows.
//
// A transaction with row locks does not lock a contract, but joins it together with others, and then claims items in it (rows.go). These locks are
// never taken away.
//
// A merge or a sync is a [Task]. It waits for all writers of a branch, and pauses them while it moves the head (pause.go).
package txlock

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// Timeout is how long a writer waits for one other transaction.
	Timeout = 30 * time.Second
	// Idle is how long a writer keeps a lock that others want while it runs no statement.
	Idle = 5 * time.Second
	// Brief is how long a reader keeps a lock that others want, and how old a transaction may be for which a reader waits.
	Brief = time.Second

	// After so many transactions in a row that have only read a contract, its readers take no lock until one writes, or they pause for Brief.
	onlyReaders = 32
	// poll is how often a waiter looks at the clock.
	poll = 50 * time.Millisecond
)

// Key names a lock.
type Key struct {
	Branch   [32]byte
	Contract string
}

// Mode says why a lock is wanted.
type Mode int

// The modes. Read and Write both exclude everybody else.
const (
	Read Mode = iota
	Write
	exceptRows
	shared
	joining  // see Owner.Join
	claiming // see Owner.Claim
)

// Table has the locks of one repository. The zero value is ready.
type Table struct {
	mu      sync.Mutex // also guards the fields of the owners
	holders map[Key]*Owner
	sharers map[Key]int
	readers map[Key]streak
	queue   []*Owner
	keepers []keeper
	closed  error // see Close

	members   map[Key][]*Owner // that have joined a contract
	items     map[Item][]hold
	unclaimed map[Key]int // the running calls that claim no items, so nobody can join

	moreWaiters chan struct{} // see RowWaiters; may be nil

	pauses      []*pause // active and waiting ones, the oldest first
	endedPauses int
}

// Close makes all that wait for a lock, now or later, fail with an error.
func (t *Table) Close(why error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = why
}

// keeper is a committing transaction with the rows that it keeps of a lock.
type keeper struct {
	*Owner
	key  Key
	rows []string
}

// streak counts the last transactions on a contract that have only read.
type streak struct {
	n    int
	last time.Time
}

// Owner is a transaction. Only one goroutine may use it at a time.
type Owner struct {
	table       *Table
	used, wants []Key
	mode        Mode // the highest so far
	busy        int
	began, last time.Time // its first lock; the end of its last statement
	commits     [32]byte  // see Commits
	keeps       bool      // see Keep

	joined []Key
	claims []Claim // in the order in which they were granted
	isCall bool    // see Call

	wantsAs Mode
	wanted  Claim         // if wantsAs is claiming
	wake    chan struct{} // nil unless it sleeps in the queue

	task              *Task // for which it waits in the queue; may be nil
	hasWaitedForPause bool  // it goes before the next pause
}

// NewOwner returns an owner without locks.
func (t *Table) NewOwner() *Owner { return &Owner{table: t} }

// Of reports whether the owner, which may be nil, belongs to a table.
func (o *Owner) Of(t *Table) bool { return o != nil && o.table == t }

// Busy keeps the owner from counting as abandoned, until Rest.
func (o *Owner) Busy() {
	o.table.mu.Lock()
	defer o.table.mu.Unlock()
	o.busy++
}

// Rest ends Busy.
func (o *Owner) Rest() {
	o.table.mu.Lock()
	defer o.table.mu.Unlock()
	o.busy, o.last = o.busy-1, time.Now()
}

// Keep makes the owner's locks last until Release, however long it is idle.
func (o *Owner) Keep() {
	o.table.mu.Lock()
	defer o.table.mu.Unlock()
	o.keeps = true
}

// Holds reports whether the owner has a lock for writing, or keeps rows of it.
func (o *Owner) Holds(k Key) bool {
	o.table.mu.Lock()
	defer o.table.mu.Unlock()
	return o.mode == Write && o.table.has(k, func(x *Owner) bool { return x == o })
}

// has reports whether the holder of a lock or a keeper of its rows satisfies a condition.
func (t *Table) has(k Key, is func(*Owner) bool) bool {
	return t.holders[k] != nil && is(t.holders[k]) || slices.ContainsFunc(t.keepers, func(x keeper) bool { return x.key == k && is(x.Owner) })
}

// KeepRows gives up a lock, except for some rows. The owner keeps these until Release.
func (o *Owner) KeepRows(k Key, rows []string) {
	t := o.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.holders[k] == o {
		delete(t.holders, k)
		t.keepers = append(t.keepers, keeper{o, k, rows})
		t.wakeNext()
	}
}

// LockExceptRows is Lock for writing, but does not wait for those that only keep rows. It returns these rows. To use one of them, call Lock.
func (o *Owner) LockExceptRows(ctx context.Context, k Key) (kept []string, err error) {
	if err := o.Lock(ctx, k, exceptRows); err != nil {
		return nil, err
	}
	o.table.mu.Lock()
	defer o.table.mu.Unlock()
	for _, x := range o.table.keepers {
		if x.key == k && x.Owner != o {
			kept = append(kept, x.rows...)
		}
	}
	return kept, nil
}

// Advancing reports whether transactions on a branch wait for their turn, and none of them for a commit.
func (t *Table) Advancing(branch [32]byte) (some bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.queue {
		if len(o.wants) == 0 || o.wants[0].Branch != branch {
			continue
		} else if holder := t.holders[o.wants[0]]; o.wantsAs != exceptRows || holder != nil && holder.commits != [32]byte{} {
			return false
		}
		some = true
	}
	return some
}

// Commits names the signed transaction that commits the owner's. Share does not let it wait for these locks.
func (o *Owner) Commits(id [32]byte) {
	o.table.mu.Lock()
	defer o.table.mu.Unlock()
	o.commits = id
}

type yieldKey struct{}

// WithYield returns a context with which a waiter gives up what the holder of its lock may need to go on, such as a share of the processor.
func WithYield(ctx context.Context, yield func(context.Context) (resume func())) context.Context {
	return context.WithValue(ctx, yieldKey{}, yield)
}

// yield calls the function of WithYield, if the context has one.
func yield(ctx context.Context) (resume func()) {
	if fn, _ := ctx.Value(yieldKey{}).(func(context.Context) func()); fn != nil {
		return fn(ctx)
	}
	return func() {}
}

type implicitKey struct{}

// Implicitly returns a context for taking a lock that the client has not asked for, such as that of a CREATE TABLE.
func Implicitly(ctx context.Context) context.Context {
	return context.WithValue(ctx, implicitKey{}, true)
}

// IsImplicit reports whether a context comes from Implicitly.
func IsImplicit(ctx context.Context) bool { return ctx.Value(implicitKey{}) != nil }

type timeoutKey struct{}

// WithTimeout returns a context with which nobody waits longer than d for a lock, instead of [Timeout]. Zero keeps that.
func WithTimeout(ctx context.Context, d time.Duration) context.Context {
	return context.WithValue(ctx, timeoutKey{}, d)
}

// Lock waits for a lock. A reader may return without it. The error is that of ctx, a timeout or a deadlock.
func (o *Owner) Lock(ctx context.Context, k Key, mode Mode) error {
	t, resume := o.table, func() {}
	defer func() { resume() }()
	t.mu.Lock()
	defer t.mu.Unlock()
	if o.mode = max(o.mode, min(mode, Write)); !slices.Contains(o.used, k) {
		o.used = append(o.used, k)
	}
	if s := t.readers[k]; mode != Read {
		delete(t.readers, k)
	} else if o.mode == Read && s.n >= onlyReaders && time.Since(s.last) < Brief {
		return nil
	}
	taken := t.has(k, func(x *Owner) bool { return x != o && (mode != exceptRows || x == t.holders[k]) })
	if t.holders[k] == o && !taken {
		return nil
	}
	if taken || t.sharers[k]+len(t.members[k])+len(t.queue) > 0 {
		resume = yield(ctx)
	}
	free, err := t.await(ctx, o, mode, k)
	if free {
		t.holders[k], o.last = o, time.Now()
		o.begin()
	}
	t.wakeNext()
	return err
}

// Release ends the transaction. The owner, which may be nil, can begin another one.
func (o *Owner) Release() {
	if o == nil {
		return
	}
	t := o.table
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, k := range o.used {
		if t.holders[k] == o {
			delete(t.holders, k)
		}
		if o.mode == Read {
			t.readers[k] = streak{t.readers[k].n + 1, time.Now()}
		}
	}
	t.leave(o)
	o.used, o.mode, o.began, o.commits, o.keeps = nil, Read, time.Time{}, [32]byte{}, false
	t.keepers = slices.DeleteFunc(t.keepers, func(x keeper) bool { return x.Owner == o })
	t.wakeNext()
}

// Share waits until no transaction holds the locks, and keeps all of them out until release. It neither waits for row locks nor delays them.
// id is that of a signed transaction, or zero.
func (t *Table) Share(ctx context.Context, id [32]byte, keys ...Key) (release func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	defer t.wakeNext()
	keys = slices.DeleteFunc(keys, func(k Key) bool { return id != [32]byte{} && t.has(k, func(x *Owner) bool { return x.commits == id }) })
	if err := t.share(ctx, time.Time{}, keys); err != nil {
		return nil, err
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.unshare(keys)
	}, nil
}

// share waits for shared locks. began is the time of the first lock that the caller has already, or zero.
func (t *Table) share(ctx context.Context, began time.Time, keys []Key) error {
	if _, err := t.await(ctx, &Owner{mode: shared, began: began}, shared, keys...); err != nil {
		return err
	}
	for _, k := range keys {
		t.sharers[k]++
	}
	return nil
}

func (t *Table) unshare(keys []Key) {
	for _, k := range keys {
		t.countDown(t.sharers, k)
	}
}

// countDown ends one of the uses of a lock that a map counts.
func (t *Table) countDown(uses map[Key]int, k Key) {
	if uses[k]--; uses[k] == 0 {
		delete(uses, k)
		t.wakeNext()
	}
}
