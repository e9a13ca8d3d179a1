package tenant

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// The background tasks of a host.
const (
	indexTask   = "writing the host's index"
	holdTask    = "keeping the ledger up to date"
	scanTask    = "looking for ledgers"
	deletedTask = "purging deleted ledgers"
	openTask    = "opening the ledger"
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
	var signers []objectstore.Account
	if h.Key != nil {
		signers = append(signers, keys.Account(h.Key))
	}

	errs := []error{h.scanErr}
	for place, is := range h.open {
		if is.loaded.Load() && is.closed == nil {
			errs = append(errs, health.In(place, errors.Join(is.r.Node(nil).Failed(), is.r.Node(nil).CannotSign(signers...))))
		}
	}
	return errors.Join(errs...)
}

// checkTimeout keeps the retries of a silent store from outlasting a scrape of the metrics.
const checkTimeout = 3 * time.Second

// Writable returns an error if the host cannot write its index, or cannot reach its store.
func (h *Host) Writable() error {
	err := h.index.db.Writable()
	if err == nil && h.store != nil {
		ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
		defer cancel()
		_, err = h.store.retrying().Get(ctx, hostsName)
		err = h.store.failure(err)
	}
	return err
}

// Healthy returns an error if the host cannot write, or if background work fails.
func (h *Host) Healthy() error { return errors.Join(h.Writable(), h.Health.Err()) }

// EachOpen lets fn read each open repository. That does not count as a use, so idle ones are still closed.
func (h *Host) EachOpen(fn func(*repo.Repository)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, is := range slices.Collect(maps.Values(h.open)) {
		if is.loaded.Load() && is.closed == nil {
			is.users++
			h.mu.Unlock()
			fn(is.r)
			h.mu.Lock()
			h.dropUser(is)
		}
	}
}
