package txlock

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// await waits in the queue until some locks are free. The caller holds mu, and calls wakeNext when it has taken them.
func (t *Table) await(ctx context.Context, o *Owner, mode Mode, keys ...Key) (free bool, err error) {
	if t.holders == nil {
		t.holders, t.sharers, t.readers = map[Key]*Owner{}, map[Key]int{}, map[Key]streak{}
		t.members, t.unclaimed = map[Key][]*Owner{}, map[Key]int{}
	}
	o.wants, o.wantsAs, t.queue = keys, mode, append(t.queue, o)
	o.task, o.hasWaitedForPause = TaskOf(ctx), false
	defer func() {
		o.wants, o.wanted, o.wake, t.queue = nil, Claim{}, nil, slices.DeleteFunc(t.queue, func(x *Owner) bool { return x == o })
	}()
	limit, _ := ctx.Value(timeoutKey{}).(time.Duration)
	for since := time.Now(); ctx.Err() == nil; {
		late := limit > 0 && time.Since(since) >= limit
		holder, k := t.blockerOf(o)
		switch {
		case t.closed != nil:
			return false, t.closed
		case t.isPaused(o):
			if mode == Read && (late || time.Since(since) > Idle) {
				return false, nil
			}
			if late {
				return false, fault.New(fault.LockTimeout, "Try again when it has ended.", "lock timeout: a merge or a sync has the branch")
			}
		case holder == nil && t.isNext(o):
			return true, nil
		case holder == nil:
		case mode == Read && (late || holder.isLong() || t.isDeadlocked(o)):
			return false, nil
		case t.isDeadlocked(o):
			return false, fault.New(fault.Deadlock, "Roll back, and run the transaction again. Write contracts and rows in the same order everywhere.",
				"deadlock: another transaction has %s, and waits for this one", o.wantedName(k))
		case late:
			return false, fault.New(fault.LockTimeout, "Try again when it has ended.", "lock timeout: another transaction has %s", o.wantedName(k))
		case limit == 0 && min(time.Since(since), time.Since(holder.began)) > Timeout && !holder.began.IsZero():
			return false, fault.New(fault.LockTimeout, "Try again when it has ended.",
				"nothing was written, because another transaction has kept %s busy for more than %s", o.wantedName(k), Timeout)
		}
		wake := make(chan struct{})
		o.wake = wake
		t.mu.Unlock()
		select {
		case <-wake:
		case <-time.After(poll):
		case <-ctx.Done():
		}
		t.mu.Lock()
	}
	return false, ctx.Err()
}

// wantedName returns the words for what a waiter wants of a lock.
func (o *Owner) wantedName(k Key) string {
	if o.wantsAs == claiming {
		return "a row of " + k.Contract
	}
	return cmp.Or(k.Contract, "the branch")
}

// wakeNext wakes the tasks and the waiters whose turn has come.
func (t *Table) wakeNext() {
	t.beginPauses()
	for _, o := range t.queue {
		if o.wake == nil || t.isPaused(o) {
			continue
		} else if blocker, _ := t.blockerOf(o); blocker == nil && t.isNext(o) {
			close(o.wake)
			o.wake = nil
		}
	}
}

// isLong reports whether readers have waited enough for the owner.
func (o *Owner) isLong() bool {
	return time.Since(o.began) > Idle || time.Since(o.began) > Brief && o.busy == 0
}

// isAbandoned reports whether others may take the owner's locks.
func (o *Owner) isAbandoned() bool {
	if o.keeps {
		return false
	}
	return o.mode == Read && o.isLong() || o.mode == Write && o.busy == 0 && time.Since(o.last) >= Idle
}

// blockerOf returns a transaction that has one of the locks that a waiter wants, or nil. It takes them from abandoned transactions,
// but a task takes none from a writer.
func (t *Table) blockerOf(waiter *Owner) (*Owner, Key) {
	if waiter.wantsAs == claiming {
		if rivals := t.rivalsFor(waiter, waiter.wanted); len(rivals) > 0 {
			return rivals[0], waiter.wanted.Key
		}
		return nil, Key{}
	}

	for _, k := range waiter.wants {
		if o := t.holders[k]; o != nil && o != waiter {
			isSpared := waiter.task != nil && o.mode == Write
			if isSpared || !o.isAbandoned() {
				return o, k
			}
			delete(t.holders, k)
		}
	}
	t.keepers = slices.DeleteFunc(t.keepers, keeper.isAbandoned)
	for _, x := range t.keepers {
		if waiter.wantsAs != exceptRows && x.Owner != waiter && slices.Contains(waiter.wants, x.key) {
			return x.Owner, x.key
		}
	}
	if members := t.membersInTheWay(waiter); len(members) > 0 {
		return members[0], waiter.wants[0]
	}
	return nil, Key{}
}

// membersInTheWay returns the transactions with row locks that keep a waiter from locking a whole contract.
func (t *Table) membersInTheWay(waiter *Owner) []*Owner {
	if waiter.wantsAs > exceptRows || len(t.members[waiter.wants[0]]) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(t.members[waiter.wants[0]]), func(o *Owner) bool { return o == waiter })
}

// isNext reports whether no call and no earlier waiter comes before an owner. One that has a lock goes first, because a waiter may want that, too.
func (t *Table) isNext(o *Owner) bool {
	switch o.wantsAs {
	case claiming:
		return true
	case shared:
	case joining:
		if t.unclaimed[o.wants[0]] > 0 {
			return false
		}
	default:
		if t.sharers[o.wants[0]] > 0 {
			return false
		}
	}

	comesFirst := func(earlier *Owner) bool {
		canCoexist := o.wantsAs >= shared && earlier.wantsAs >= shared
		return !canCoexist && !t.isPaused(earlier) && slices.ContainsFunc(earlier.wants, func(k Key) bool { return slices.Contains(o.wants, k) })
	}
	return !o.began.IsZero() || !slices.ContainsFunc(t.queue[:slices.Index(t.queue, o)], comesFirst)
}

// isDeadlocked reports whether a waiter waits for itself, through other transactions.
func (t *Table) isDeadlocked(o *Owner) bool {
	seen := map[*Owner]bool{}
	for next := t.awaitedBy(o); len(next) > 0; next = next[1:] {
		other := next[0]
		if other == o {
			return true
		}
		if !seen[other] {
			seen[other] = true
			next = append(next, t.awaitedBy(other)...)
		}
	}
	return false
}

// awaitedBy returns the transactions for which an owner waits. It leaves out those that only commit.
func (t *Table) awaitedBy(o *Owner) []*Owner {
	switch {
	case !slices.Contains(t.queue, o):
		return nil
	case o.wantsAs == claiming:
		return t.rivalsFor(o, o.wanted)
	case len(o.wants) == 0:
		return nil
	}

	awaited := t.membersInTheWay(o)
	if holder := t.holders[o.wants[0]]; holder != nil && holder != o {
		awaited = append(awaited, holder)
	}
	return awaited
}
