package txlock

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

var a, b, c = Key{Contract: "a"}, Key{Contract: "b"}, Key{Contract: "c"}

// story is a table on a fake clock.
type story struct {
	*testing.T
	*Table
}

func play(t *testing.T, test func(s story)) {
	synctest.Test(t, func(t *testing.T) { test(story{t, &Table{}}) })
}

func (s story) lock(k Key, mode Mode) *Owner {
	s.Helper()
	o := s.NewOwner()
	if err := o.Lock(s.Context(), k, mode); err != nil {
		s.Error(err)
	}
	return o
}

func (s story) share(id byte, keys ...Key) (release func()) {
	s.Helper()
	release, err := s.Share(s.Context(), [32]byte{id}, keys...)
	if err != nil {
		s.Fatal(err)
	}
	return release
}

func (s story) takes(want time.Duration, fn func()) {
	s.Helper()
	start := time.Now()
	fn()
	if took := time.Since(start); took < want || took > want+poll || want == 0 && took > 0 {
		s.Errorf("it took %s, want %s", took, want)
	}
}

func TestWhoWaitsHowLong(t *testing.T) {
	for name, x := range map[string]struct {
		holder, waiter Mode
		busy           bool
		wait           time.Duration
		keeps          bool
	}{
		"writer for idle writer": {Write, Write, false, Idle, false},
		"writer for busy writer": {Write, Write, true, Timeout, true},
		"writer for idle reader": {Read, Write, false, Brief, false},
		"writer for busy reader": {Read, Write, true, Idle, false},
		"reader for idle writer": {Write, Read, false, Brief, true},
		"reader for busy writer": {Write, Read, true, Idle, true},
		"reader for idle reader": {Read, Read, false, Brief, false},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(s story) {
				holder := s.lock(a, x.holder)
				if x.busy {
					holder.Busy()
				}
				s.takes(0, func() { s.lock(b, Write) })
				var err error
				s.takes(x.wait, func() { err = s.NewOwner().Lock(s.Context(), a, x.waiter) })
				if fault.Is(err, fault.LockTimeout) != (x.wait == Timeout) || holder.Holds(a) != x.keeps {
					s.Errorf("error %v, the holder keeps its lock: %t", err, holder.Holds(a))
				}
			})
		})
	}
}

// The timeout is for one holder, so a queue that moves may take longer.
func TestQueueKeepsItsOrder(t *testing.T) {
	play(t, func(s story) {
		var order []int
		var wg sync.WaitGroup
		for i := range 20 {
			wg.Go(func() {
				if i%5 == 4 {
					defer s.share(0, a)()
				} else {
					defer s.lock(a, Write).Release()
				}
				order = append(order, i)
				time.Sleep(Idle - time.Second)
			})
			synctest.Wait()
		}
		if wg.Wait(); !slices.IsSorted(order) {
			s.Error(order)
		}
	})
}

func TestDeadlockFailsOnlyTheLastWaiter(t *testing.T) {
	play(t, func(s story) {
		last := s.lock(c, Write)
		var wg sync.WaitGroup
		for o, next := range map[*Owner]Key{s.lock(a, Write): b, s.lock(b, Write): c} {
			wg.Go(func() {
				defer o.Release()
				if err := o.Lock(s.Context(), next, Write); err != nil {
					s.Error(err)
				}
			})
		}
		synctest.Wait()
		s.takes(0, func() {
			if read, write := last.Lock(s.Context(), a, Read), last.Lock(s.Context(), a, Write); read != nil || !fault.Is(write, fault.Deadlock) {
				s.Error(read, write)
			}
			last.Release()
			wg.Wait()
		})
	})
}

func TestCancelledWaiterLeavesTheQueue(t *testing.T) {
	play(t, func(s story) {
		holder, resumed := s.lock(a, Write), false
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		ctx = WithYield(ctx, func(context.Context) func() { return func() { resumed = true } })
		if err := s.NewOwner().Lock(ctx, a, Write); !errors.Is(err, context.DeadlineExceeded) || !resumed {
			s.Error(err, resumed)
		}
		holder.Release()
		s.takes(0, func() { s.lock(a, Write) })
	})
}

func TestCallsShareALock(t *testing.T) {
	play(t, func(s story) {
		s.takes(0, func() {
			time.AfterFunc(time.Second, s.share(0, a, b))
			time.AfterFunc(2*time.Second, s.share(0, a))
		})
		s.takes(2*time.Second, func() { s.lock(a, Write).Commits([32]byte{1}) })
		s.takes(0, func() { s.share(1, a)() })
		s.takes(Idle, func() { s.share(2, a)() })
	})
}

func TestKeptRowsAdmitOnlyWhoAvoidsThem(t *testing.T) {
	play(t, func(s story) {
		first, second := s.lock(a, Write), s.NewOwner()
		time.AfterFunc(time.Second, func() { first.KeepRows(a, []string{"x"}) })
		s.takes(time.Second, func() {
			if kept, err := second.LockExceptRows(s.Context(), a); err != nil || !slices.Equal(kept, []string{"x"}) {
				s.Error(kept, err)
			}
		})
		first.Commits([32]byte{1})
		s.takes(0, func() { s.share(1, a)() })
		time.AfterFunc(time.Second, first.Release)
		s.takes(time.Second, func() { _ = second.Lock(s.Context(), a, Write) })
		second.KeepRows(a, []string{"y"})
		s.takes(0, func() { s.lock(b, Write) })
		s.takes(Idle, func() { s.share(0, a)() })
	})
}

func TestAbandonedOwnerReleasesNoLockOfAnother(t *testing.T) {
	play(t, func(s story) {
		first, second := s.lock(a, Write), s.lock(a, Write)
		if first.Release(); !second.Holds(a) {
			s.Error("the lock is lost")
		}
	})
}

func TestReadersAloneRunSideBySide(t *testing.T) {
	play(t, func(s story) {
		for range onlyReaders {
			s.lock(a, Read).Release()
		}
		two := func() { s.lock(a, Read); s.lock(a, Read) }
		s.takes(0, two)
		s.lock(a, Write).Release()
		s.takes(Brief, two)
	})
}

func TestRandomWritersExcludeEachOther(t *testing.T) {
	first := seed.New(t)
	play(t, func(s story) {
		keys := []Key{a, b, c}
		var users [3]*Owner // guarded only by the locks under test
		transact := func(random *rand.Rand, o *Owner) {
			defer o.Release()
			for _, i := range random.Perm(3)[:1+random.IntN(3)] {
				if err := o.Lock(s.Context(), keys[i], Write); fault.Is(err, fault.Deadlock) {
					return
				} else if err != nil || users[i] != nil {
					s.Errorf("lock %d has the user %p: %v", i, users[i], err)
				}
				users[i] = o
				defer func() { users[i] = nil }()
				time.Sleep(time.Duration(random.IntN(5)) * time.Millisecond)
			}
		}
		var wg sync.WaitGroup
		for worker := range uint64(10) {
			wg.Go(func() {
				random, o := rand.New(rand.NewPCG(first, worker)), s.NewOwner()
				for range 50 {
					transact(random, o)
					s.share(0, keys[random.IntN(3):]...)()
				}
			})
		}
		if wg.Wait(); len(s.holders)+len(s.sharers)+len(s.queue) > 0 {
			s.Error("left over:", s.holders, s.sharers, s.queue)
		}
	})
}

// A block may wait for transactions that queue for their turn, but not once one of them waits for that block.
func TestAdvancing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table Table
		k := Key{Contract: "shop"}
		lock := func(o *Owner, mode Mode, want bool) {
			t.Helper()
			go func() { _ = o.Lock(t.Context(), k, mode) }()
			if synctest.Wait(); table.Advancing(k.Branch) != want || table.Advancing([32]byte{1}) {
				t.Errorf("Advancing should be %t on this branch, and false on another", want)
			}
		}
		committing, running := table.NewOwner(), table.NewOwner()
		lock(committing, exceptRows, false)
		committing.KeepRows(k, []string{"tea"})
		lock(running, exceptRows, false)
		lock(table.NewOwner(), exceptRows, true)
		lock(running, Write, false)
	})
}
