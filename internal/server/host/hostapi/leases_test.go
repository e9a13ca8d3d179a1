package hostapi

import (
	"context"
	"crypto"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
)

func TestALeaseExcludesOthersUntilItEnds(t *testing.T) {
	l, now := newLeases(), time.Now()
	first := l.take([]string{"acme"}, now)
	if both := l.take([]string{"acme", "bolt"}, now); both.ID != "" {
		t.Fatal("two commands hold one owner")
	}
	if other := l.take([]string{"bolt"}, now); other.ID == "" {
		t.Fatal("a command that waits blocks another owner")
	}
	if err := l.setEnd(first, time.Time{}); err != nil {
		t.Fatal(err)
	}

	killed := l.take([]string{"acme"}, now)
	next := l.take([]string{"acme"}, now.Add(hosting.LeaseLife))
	if killed.ID == "" || next.ID == "" {
		t.Fatal("a lease that has ended or expired still blocks")
	}
	if err := l.setEnd(killed, time.Time{}); !errors.Is(err, hosting.ErrLeaseLost) {
		t.Fatalf("the end of a lost lease: got %v", err)
	}
	if third := l.take([]string{"acme"}, now.Add(hosting.LeaseLife)); third.ID != "" {
		t.Fatal("an earlier holder has ended the present lease")
	}
	if err := newLeases().setEnd(next, time.Time{}); err != nil {
		t.Fatalf("after a restart: %v", err)
	}
}

func TestAStrangerLeasesNothing(t *testing.T) {
	h, err := tenant.Open(t.TempDir(), tenant.Settings{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	stranger := caller{New(h), t.Context(), publicOf("mallory")}
	lease, err := stranger.lease(hosting.LeaseRequest{Owner: "acme"})
	if err != nil || len(lease.Owners) > 0 {
		t.Fatalf("got %v, %v", lease.Owners, err)
	}
}

func TestACommandFailsIfItHasLostItsLease(t *testing.T) {
	s := &Service{leases: newLeases(), operations: map[string]func(caller, []byte) (any, error){}}
	client := &hosting.Client{Send: func(ctx context.Context, _ crypto.Signer, operation string, request []byte) ([]byte, error) {
		return caller{s, ctx, nil}.run(operation, request)
	}}
	handle(s, hosting.OpLease, func(_ caller, request hosting.LeaseRequest) (hosting.Lease, error) {
		return s.leases.take([]string{request.Owner}, time.Now()), nil
	})
	handle(s, hosting.OpEndLease, void(caller.endLease))
	err := client.Exclusively(t.Context(), "acme", func() error {
		s.leases.take([]string{"acme"}, time.Now().Add(hosting.LeaseLife))
		return nil
	})
	if !fault.Is(err, fault.StateConflict) {
		t.Fatalf("got %v", err)
	}
}

// A member keeps the lease for good. The admin's removal still runs, and reports that it may be incomplete.
func TestNobodyPreventsARemovalByKeepingTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		isTaken := func(context.Context, crypto.Signer, string, []byte) ([]byte, error) { return []byte("{}"), nil }
		admin := &hosting.Client{Send: isTaken}
		began := time.Now()
		var waited time.Duration

		err := admin.Exclusively(t.Context(), "acme", func() error {
			waited = time.Since(began)
			return nil
		})
		if waited <= hosting.LeaseLife || waited > time.Minute {
			t.Errorf("the removal has run after %v", waited)
		}
		if !errors.Is(err, hosting.ErrLeaseLost) {
			t.Errorf("the removal has ended with %v", err)
		}
	})
}
