package validator

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// slow is a repository that takes no block before done is closed.
type slow struct {
	Repository
	done  chan struct{}
	taken atomic.Int64
}

func (r *slow) Take(context.Context, objectstore.Hash, []byte, Purpose) error {
	<-r.done
	r.taken.Add(1)
	return nil
}

// TestAMemberFillsOnlyItsOwnPlaces: acme sends more blocks than the seat stores at a time. The seat drops the rest, and does not ask
// acme for blocks until it has room again. It goes on asking bolt.
func TestAMemberFillsOnlyItsOwnPlaces(t *testing.T) {
	db, err := objectstore.Open(t.TempDir(), objectstore.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var sent []objectstore.Account
	r := &slow{done: make(chan struct{})}
	s := &node{registry: &Registry{}, repo: r, ledger: ledger.New(db, time.Now), members: map[objectstore.Account]*member{}, blockRequests: map[blockRequest]bool{},
		send: func(to objectstore.Account, _ []byte) { sent = append(sent, to) }, log: func(err error) { t.Error(err) }}
	asks := func(want ...objectstore.Account) {
		t.Helper()
		sent = nil
		if s.requestBlock([]objectstore.Account{"acme", "bolt"}, objectstore.Hash{1}); !slices.Equal(sent, want) {
			t.Errorf("the seat asks %q, not %q", sent, want)
		}
	}
	for range maxImports + 3 {
		s.importAsync(t.Context(), "acme", objectstore.Hash{2}, nil, false)
	}
	asks("bolt")
	close(r.done)
	s.workers.Wait()
	if n := r.taken.Load(); n != maxImports {
		t.Errorf("the seat has stored %d answers of acme, not %d", n, maxImports)
	}
	asks("acme", "bolt")
	if s.claimResponse(objectstore.Hash{1}, "cargo") || !s.claimResponse(objectstore.Hash{1}, "bolt") || s.claimResponse(objectstore.Hash{1}, "bolt") {
		t.Error("the seat must take one answer from a member that it has asked, and none from others")
	}
}

// TestAwaitMissesNoRefusal: a refusal that comes while the caller looks wakes him at once.
func TestAwaitMissesNoRefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all Registry
		id, began := objectstore.Hash{1}, time.Now()
		done, err := all.Await(t.Context(), id, func(refusal error) (bool, error) {
			all.refusals = map[objectstore.Hash]error{id: ErrTooLarge}
			all.decided.Send()
			return refusal != nil, nil
		})
		if !done || err != nil || time.Since(began) > 0 {
			t.Errorf("done: %v after %v, %v", done, time.Since(began), err)
		}
	})
}
