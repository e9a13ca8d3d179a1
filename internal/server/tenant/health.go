package tenant

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/health"
)

// The background tasks of a host.
const (
	indexTask = "writing the host's index"
	holdTask  = "keeping the ledger up to date"
	scanTask  = "looking for ledgers"
	openTask  = "opening the ledger"
)

// watchHealth keeps the problems of the last scan and of the open ledgers on the health board, until the host is closed.
func (h *Host) watchHealth() {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		<-h.end
		cancel()
	}()
	h.Health.Watch(ctx, h.failed)
}

func (h *Host) failed() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	errs := []error{h.scanErr}
	for place, is := range h.open {
		if is.loaded.Load() && is.closed == nil {
			errs = append(errs, health.In(place, errors.Join(is.r.Node(nil).Failed(), is.r.Node(nil).CannotSign())))
		}
	}
	return errors.Join(errs...)
}
