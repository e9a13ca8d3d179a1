package tenant

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
)

// freezes counts the backups that are running. Each needs all ledgers to stay at their places. Host.scans guards it.
type freezes struct {
	count  int
	thawed notify.Signal
}

// Freeze keeps all ledgers at their places until thaw is called. Meanwhile none is renamed, deleted or purged, and all other work goes on.
func (f Folder) Freeze() (thaw func()) {
	h := f.Host
	if h == nil {
		return func() {}
	}

	add := func(n int) {
		h.scans.Lock()
		defer h.scans.Unlock()
		h.freezes.count += n
	}
	add(1)
	return func() {
		add(-1)
		h.freezes.thawed.Send()
	}
}

// lockToMove locks scans, so that the caller can move or delete the folders of ledgers. It waits a short time for a backup to end.
func (h *Host) lockToMove() error {
	late := time.After(reopenTimeout)
	for {
		h.scans.Lock()
		if h.freezes.count == 0 {
			return nil
		}
		thawed := h.freezes.thawed.Next()
		h.scans.Unlock()

		select {
		case <-thawed:
		case <-late:
			return fault.New(fault.TooManyRequests, "Try again when the backup is done.", "the host is being backed up, and renames or deletes no ledger meanwhile")
		}
	}
}
