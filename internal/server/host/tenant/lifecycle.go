package tenant

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// Hold keeps the repository at a place open for background work. begin returns that work, which has to run until its context
// ends. The context also ends when the repository has to be opened again; then call end, and Hold once more. end stops the work,
// waits for it, and releases the repository. With a store, the work has to call Use around each write.
func (h *Host) Hold(ctx context.Context, place string, begin func(*repo.Repository) (work func(context.Context), err error)) (end func(), err error) {
	is, err := h.use(place)
	if err != nil {
		return nil, err
	}
	work, err := begin(is.r)
	if err != nil {
		h.unref(is)
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var working sync.WaitGroup
	working.Go(func() { work(ctx) })
	working.Go(func() { // tell the index and the watching clients what the work has written, and the work what other hosts have written
		for ctx.Err() == nil {
			moved, changed := is.r.Node(nil).Moved(), h.changed(place)
			if err := h.catchUp(is, time.Now()); !isLogReplaced(err) {
				h.Health.ReportIn(place, holdTask, err)
			}
			select {
			case <-moved:
			case <-changed:
			case <-ctx.Done():
				return
			}
			time.Sleep(50 * time.Millisecond) // many blocks are noted together
		}
	})
	go func() {
		select {
		case <-is.retiring:
			cancel()
		case <-ctx.Done():
		}
	}()
	return sync.OnceFunc(func() { cancel(); working.Wait(); h.Health.ReportIn(place, holdTask, nil); h.unref(is) }), nil
}

// catchUp brings a repository that somebody keeps open, and its entry in the index, up to date.
func (h *Host) catchUp(is *openRepo, came time.Time) (err error) {
	if is.r.Ledger().Store().Stuck() {
		h.retire(is)
		return fault.MarkOS(objectstore.ErrStateUnknown)
	}
	if h.store != nil {
		err = h.refresh(is, came)
	}
	if isLogReplaced(err) {
		h.retire(is)
	}
	if err != nil {
		return err
	}
	return h.updateIndex(is)
}

// Stay is Read for a session with many requests. Call Charge before each later one: it counts the request and the CPU time so
// far, and fails if the quota is used up or the key may not read any more. The goroutine keeps its thread until Done, because an
// open query may have a coroutine, which cannot change threads.
//
// A session has the rights of its key's account. So the key must be a present key of a member, also in a public ledger.
func (h *Host) Stay(place string, key []byte) (gateway.Ledger, error) {
	l := &lease{h: h, place: place}
	served, err := l.ledger(key)
	if place = l.place; err == nil && l.client == "" {
		served.Repository, err = nil, answers.Denied()
	}
	served.Charge = func() error {
		if err := l.renew(); err != nil {
			return err
		}
		now := threadTime()
		h.chargeCPU(place, l.client, now-l.began)
		l.began = now
		if holder, _, err := h.index.readers(place, key); err != nil || !holder {
			return cmp.Or(err, answers.Denied())
		}
		if err := gateway.CheckBan(h.dir(place), l.client); err != nil {
			return err
		}
		if busy := h.charge(place, l.client); busy != nil {
			return busy
		}
		return nil
	}
	return served, err
}

// Clone copies a ledger to an empty place, or continues an interrupted clone. It fails with AG0103 if the place has a
// whole ledger.
func (h *Host) Clone(ctx context.Context, place string, ledger objectstore.Hash, from repo.Source) error {
	done, err := h.withExclusive(place)
	if err != nil {
		return err
	}
	defer done()
	r, _, err := repo.Clone(ctx, h.dir(place), ledger, from, repo.FetchOptions{Execute: repo.ExecuteNone}, repo.Options{})
	if err != nil {
		return err
	}
	if err := r.Close(); err != nil {
		return err
	}
	return h.indexClosed(place, stampOf(h.dir(place)))
}

// Remove deletes the ledger at a place. It fails if somebody uses the ledger.
func (h *Host) Remove(place string) error {
	h.scans.Lock()
	defer h.scans.Unlock()
	done, err := h.withExclusive(place)
	if err != nil {
		return err
	}
	defer done()
	if err := os.RemoveAll(h.dir(place)); err != nil {
		return err
	}
	if _, known, err := h.index.get(place); err != nil || !known {
		return err
	}
	return h.forget(place)
}

// withExclusive closes the repository at a place, and keeps others from opening it until done is called.
func (h *Host) withExclusive(place string) (done func(), err error) {
	if _, _, ok := split(place); !ok {
		return nil, fmt.Errorf("%q cannot be the path of a ledger", place)
	}
	for {
		h.mu.Lock()
		is := h.open[place]
		switch {
		case is == nil:
			is = &openRepo{place: place, closed: make(chan struct{})} // acquire waits, as for a repository that is being closed
			h.open[place] = is
			h.mu.Unlock()
			return func() { h.release(is) }, nil
		case is.users > 0:
			h.mu.Unlock()
			return nil, fault.New(fault.TooManyRequests, "Try again later.", "the ledger at %s is in use", place)
		case is.closed == nil:
			is.closed = make(chan struct{})
			h.closing.Go(func() { h.closeRepo(is) })
		}
		h.mu.Unlock()
		<-is.closed
	}
}

// reserveIfIdle makes requests for a place wait until done is called, unless its ledger is open or being created.
func (h *Host) reserveIfIdle(place string) (done func(), isIdle bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.open[place] != nil || h.creating[place] {
		return nil, false
	}
	reserved := &openRepo{place: place, isReserved: true, closed: make(chan struct{})}
	h.open[place] = reserved
	return func() { h.release(reserved) }, true
}

// awaitReservation waits until a reservation of reserveIfIdle has ended. No new one begins while a ledger is being created.
func (h *Host) awaitReservation(place string) {
	h.mu.Lock()
	is := h.open[place]
	h.mu.Unlock()
	if is != nil && is.isReserved {
		<-is.closed
	}
}

// Size returns the bytes in the folder of a place.
func (h *Host) Size(place string) int64 { return SizeOf(h.dir(place)) }
