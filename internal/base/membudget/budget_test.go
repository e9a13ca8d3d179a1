package membudget

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const mb = 1 << 20

func holdOf(b *Budget, owner Owner) *Hold {
	a := b.Open()
	a.SetOwner(owner)
	return new(a.Hold())
}

func member(name string) Owner { return Owner{Name: name, Member: true} }

func wantRefusal(t *testing.T, err error, setting string) {
	t.Helper()
	if !fault.IsOverBudget(err) || !strings.Contains(err.Error(), "serve."+setting+")") {
		t.Errorf("got %v, want a refusal that names %s", err, setting)
	}
}

func wantRoom(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Error(err)
	}
}

func TestAnOwnerLeavesRoomForOthers(t *testing.T) {
	b := New(Options{Total: 100 * mb, ManyOwners: true})
	first, second := holdOf(b, member("ann")), holdOf(b, member("ann"))
	wantRoom(t, first.Resize(50*mb))
	wantRefusal(t, second.Resize(mb), "owner-memory")
	wantRoom(t, second.Resize(freeBytes))
	wantRoom(t, holdOf(b, member("bob")).Resize(24*mb))

	first.Account().Close()
	first.Release()
	wantRoom(t, second.Resize(30*mb))
	if u := b.Usage(); u.Held != 54*mb || u.LargestOwner != 30*mb || u.Refusals != 1 {
		t.Errorf("the usage is %+v", u)
	}
}

func TestSettingsAndVisitors(t *testing.T) {
	b := New(Options{Total: 100 * mb, PerOwner: 80 * mb})
	visitor := holdOf(b, Owner{Name: "ann"})
	wantRefusal(t, visitor.Resize(41*mb), "owner-memory")
	wantRoom(t, visitor.Resize(40*mb))
	wantRoom(t, holdOf(b, member("ann")).Resize(40*mb))
	wantRefusal(t, holdOf(b, member("bob")).Resize(21*mb), "memory")
}

func TestScarceMemoryStopsOnlyLargeWork(t *testing.T) {
	b := New(Options{Total: 160 * mb})
	b.scarce = true
	wantRefusal(t, holdOf(b, member("ann")).Resize(11*mb), "memory")
	wantRoom(t, holdOf(b, member("bob")).Resize(10*mb))
}

func TestARefusalIsNoVerdict(t *testing.T) {
	err := holdOf(New(Options{Total: mb}), member("ann")).Resize(2 * mb)
	blamed := fault.New(fault.StatementFailed, "", "in a secret folder: %w", err)
	if fault.Of(blamed) != nil || !fault.IsLocalFailure(blamed) {
		t.Errorf("%v counts as a verdict", blamed)
	}
	if shown := fault.Public(blamed); shown.ID != fault.OverMemoryBudget || shown.What != err.Error() {
		t.Errorf("a client gets %v", shown)
	}
}

func TestAwait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(Options{Total: 10 * mb})
		first, second := holdOf(b, member("ann")), holdOf(b, member("ann"))
		wantRoom(t, first.Resize(8*mb))

		began := time.Now()
		wantRefusal(t, second.Await(t.Context(), 11*mb), "memory")
		wantRefusal(t, second.Await(t.Context(), 8*mb), "memory")
		if waited := time.Since(began); waited != maxWait {
			t.Errorf("only work that could fit waits, but both have waited %v", waited)
		}

		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := second.Await(ended, 8*mb); !errors.Is(err, context.Canceled) {
			t.Errorf("after a cancellation: %v", err)
		}
		time.AfterFunc(maxWait/2, first.Release)
		wantRoom(t, second.Await(t.Context(), 8*mb))
	})
}

func TestWithoutAnAccountNothingIsRefused(t *testing.T) {
	hold := HoldFor(t.Context())
	wantRoom(t, hold.Resize(1<<30))
}
