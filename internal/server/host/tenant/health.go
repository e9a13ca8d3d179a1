package tenant

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// The background tasks of a host.
const (
	indexTask   = "writing the host's index"
	diskTask    = "writing to the host's disk"
	holdTask    = "keeping the ledger up to date"
	scanTask    = "looking for ledgers"
	deletedTask = "purging deleted ledgers"
	openTask    = "opening the ledger"
	readTask    = "reading the ledger"
	writeTask   = "writing the ledger"
	signTask    = "signing blocks"
)

const (
	// checkTimeout keeps the retries of a silent store from outlasting a scrape of the metrics.
	checkTimeout = 3 * time.Second
	// recoverEvery is how often a host looks whether its disk has room again.
	recoverEvery = time.Second
	// retryEvery is how often the failed background work of an open ledger is repeated.
	retryEvery = time.Minute
	// maxNamed is how many problems the error of Healthy describes. The log has a line for each.
	maxNamed = 5
)

// LedgerProblem is a ledger that cannot take writes.
type LedgerProblem struct {
	Place string
	Err   error // fault.Shown gives its code and the next step, if it has any
}

// Problems returns the ledgers that cannot take writes, open or not, ordered by place. An archived ledger, a full quota and a
// ledger whose blocks are made elsewhere are no problems.
//
// It first examines the ledgers whose files have changed, which after Open are all. So it can take long; see KnownProblems.
func (h *Host) Problems() []LedgerProblem {
	h.scan(time.Now().Add(-Cached))
	h.examineOpen()
	return h.KnownProblems()
}

// KnownProblems is Problems as of the last examination. It opens no ledger and waits for none.
func (h *Host) KnownProblems() (list []LedgerProblem) {
	all := h.conditions.all()
	diskErr := objectstore.CheckRoom(h.root)
	for _, place := range slices.Sorted(maps.Keys(all)) {
		if err := all[place].err; err != nil {
			list = append(list, LedgerProblem{place, err})
		} else if diskErr != nil {
			list = append(list, LedgerProblem{place, diskErr})
		}
	}
	return list
}

// Examined returns a channel that is closed when the host has examined each ledger once.
func (h *Host) Examined() <-chan struct{} { return h.examined }

// Ready returns an error if clients should send their writes to another host: this one is not Writable, or it makes no blocks at
// all, because it was restored, lacks its key or has another SQLite. Other problems of ledgers do not count, so that no owner can
// take a host from its load balancer.
func (h *Host) Ready() error {
	if err := h.Writable(); err != nil {
		return err
	}

	var first string
	all := h.conditions.all()
	for place, c := range all {
		if c.isProduced && c.err == nil {
			return nil
		}
		if needsOperator(c.err) && (first == "" || place < first) {
			first = place
		}
	}
	if first == "" {
		return nil
	}
	return fmt.Errorf("the host makes no blocks for any ledger; %s: %w", first, all[first].err)
}

// needsOperator reports whether a ledger's problem is one that the host's installation causes, and no client can.
func needsOperator(err error) bool {
	return hasCode(err, fault.RestoredFolder, fault.NotHosted)
}

// hasCode reports whether an error or a local failure has one of the codes.
func hasCode(err error, codes ...string) bool {
	f := fault.Shown(err)
	return f != nil && slices.Contains(codes, f.ID)
}

// Writable returns an error if the host's disk is full, if it cannot write its index, or if it cannot reach its store.
func (h *Host) Writable() error {
	if err := objectstore.CheckRoom(h.root); err != nil {
		return err
	}
	if err := h.index.writable(); err != nil || h.store == nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()
	_, err := h.store.retrying().Get(ctx, hostsName)
	return h.store.failure(err)
}

// checkRoom refuses a write if the disk of a ledger is full. The write would fail later with a local error, of which the client
// learns nothing.
func (h *Host) checkRoom(place string) error {
	if objectstore.CheckRoom(h.dir(place)) != nil {
		return DiskFullError()
	}
	return nil
}

// DiskFullError is what a client learns of a full disk. It is refused in the way of a full quota.
func DiskFullError() error {
	why := fault.New(fault.TooManyRequests, "Tell the person who runs the host, and try again when it has room. Reading still works.",
		"the disk of the host is full")
	return &answers.Busy{After: time.Hour, Why: why}
}

// Healthy returns an error if the host or one of its ledgers cannot write, or if background work fails.
func (h *Host) Healthy() error {
	if h.Health.Err() != nil {
		h.failures.Refresh() // a problem may have ended since it was copied
	}

	errs := []error{h.Writable()}
	for i, p := range health.Of(h.Health.Err()) {
		if i == maxNamed {
			errs = append(errs, errors.New("more tasks fail"))
			break
		}
		errs = append(errs, p)
	}
	return errors.Join(errs...)
}

// watchHealth keeps the health board up to date, and recovers from failed writes, until the host is closed.
func (h *Host) watchHealth() {
	ctx, cancel := context.WithCancel(context.Background())
	h.ended.Go(func() { h.failures.Watch(ctx) })
	h.ended.Go(func() {
		for notify.Sleep(ctx, recoverEvery) {
			h.reopenStuck()
		}
	})
	h.ended.Go(func() {
		for notify.Sleep(ctx, recoverEvery) {
			h.eachLoaded(retryFailedWork)
		}
	})
	<-h.end
	cancel()
}

// retryFailedWork repeats a ledger's failed background work soon after it was opened, since that may follow a full disk, and then
// every retryEvery.
func retryFailedWork(is *openRepo) {
	if time.Since(is.retried) < retryEvery {
		return
	}
	is.retried = time.Now()
	is.r.Node(nil).RetryFailed()
}

// failed examines the open ledgers, and joins the failures of their background work and of the last scan.
func (h *Host) failed() error {
	h.Health.Report(diskTask, objectstore.CheckRoom(h.root))
	h.examineOpen()

	h.mu.Lock()
	errs := []error{h.scanErr}
	h.mu.Unlock()
	h.eachLoaded(func(is *openRepo) { errs = append(errs, health.In(is.place, is.r.Node(nil).Failed())) })
	return errors.Join(errs...)
}

// reopenStuck opens the index and the ledgers again after a failed write, or when their full disk has room.
func (h *Host) reopenStuck() {
	if h.index.isStuck() {
		h.Health.Report(indexTask, h.index.reopen())
		h.askForScan() // entries may be out of date
	}

	h.eachLoaded(func(is *openRepo) {
		if !is.r.Ledger().Store().Stuck() {
			return
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		if is.closed == nil {
			is.users++
			h.retireLocked(is)
			h.dropUser(is)
		}
	})
}

// askForScan makes the next scan begin now.
func (h *Host) askForScan() {
	select {
	case h.scanWanted <- struct{}{}:
	default: // a notification is already pending
	}
}

// eachLoaded calls fn for each repository that is open, and delays its closing meanwhile. This is no use of the repository, so
// it keeps nobody from deleting the ledger, and idle ones are still closed.
func (h *Host) eachLoaded(fn func(*openRepo)) {
	h.mu.Lock()
	list := slices.Collect(maps.Values(h.open))
	h.mu.Unlock()

	for _, is := range list {
		is.closeMu.RLock()
		if is.loaded.Load() {
			fn(is)
		}
		is.closeMu.RUnlock()
	}
}

// EachOpen lets fn read each open repository. That does not count as a use, so idle ones are still closed.
func (h *Host) EachOpen(fn func(*repo.Repository)) {
	h.eachLoaded(func(is *openRepo) { fn(is.r) })
}
