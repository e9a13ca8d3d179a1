package gateway

import (
	"context"
	"net/http"
	"runtime"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
)

// Slots returns how many operations of one network address run at the same time, over all protocols together. Further
// operations wait, so one client cannot occupy the server with slow queries.
func Slots() int { return max(16, runtime.GOMAXPROCS(0)) }

// Slot is the permission to run one operation. A nil Slot holds nothing. It is not safe for concurrent use.
type Slot struct {
	slots   *fairshare.Limiter
	address string
	release func() // nil while the slot is not held
}

// Acquire waits until a client has a free slot. address is the result of [fairshare.Sender] or [fairshare.Client]. Acquire fails only
// when ctx ends.
func (g *Gateway) Acquire(ctx context.Context, address string) (*Slot, error) {
	s := &Slot{slots: g.slots, address: address}
	return s, s.acquire(ctx)
}

func (s *Slot) acquire(ctx context.Context) (err error) {
	s.release, err = s.slots.Acquire(ctx, s.address)
	return err
}

// Release frees the slot if it is held.
func (s *Slot) Release() {
	if s != nil && s.release != nil {
		s.release()
		s.release = nil
	}
}

// Yield frees the slot while a write waits for its block, so that many writers of one address can share a block.
func (s *Slot) Yield(ctx context.Context) (resume func()) {
	if s == nil || s.release == nil {
		return func() {}
	}
	s.Release()
	return func() {
		_ = s.acquire(ctx) // it fails only if the client has left, and the outcome of the write is still to be reported
	}
}

// LimitReplication makes the reads of the replication protocol take a slot. Its other requests wait for blocks or for news, and
// take none.
func (g *Gateway) LimitReplication(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/v1/fetch") || strings.HasSuffix(r.URL.Path, "/v1/files") {
			slot, err := g.Acquire(r.Context(), fairshare.Sender(r))
			if err != nil {
				return // the client has left
			}
			defer slot.Release()
		}
		next.ServeHTTP(w, r)
	})
}
