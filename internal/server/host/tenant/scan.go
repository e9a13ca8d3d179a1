package tenant

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// SizeOf returns the bytes of the files below a folder.
func SizeOf(dir string) (total int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error { // files may disappear meanwhile
		if err == nil && !e.IsDir() {
			if info, err := e.Info(); err == nil {
				total += info.Size()
			}
		}
		return nil
	})
	return total
}

// maxAsked is how many ledgers without a folder a scan looks up in the store, to notice that they were deleted. A list of all
// places would take longer with each ledger of any host.
const maxAsked = 10

// scan finds ledgers that were created, changed or removed while the host did not have them open. With a store, it
// deletes the folders of ledgers that were not used since the given time. Then it examines the closed ledgers.
func (h *Host) scan(since time.Time) { h.examineClosed(h.scanFolders(since)) }

// scanFolders brings the index up to date with the host's folder, and returns the places that have a folder.
func (h *Host) scanFolders(since time.Time) (places []string) {
	h.scans.Lock()
	defer h.scans.Unlock()
	found := &health.Board{}
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.scanErr = found.Err()
	}()
	if h.store != nil {
		h.mu.Lock()
		for _, wait := range h.changeSignals {
			close(wait)
		}
		clear(h.changeSignals)
		h.mu.Unlock()
	}
	there := map[string]bool{}
	owners, err := os.ReadDir(h.root)
	for _, owner := range owners {
		if !owner.IsDir() {
			continue
		}
		list, e := os.ReadDir(filepath.Join(h.root, owner.Name()))
		err = errors.Join(err, e)
		for _, name := range list {
			place := owner.Name() + "/" + name.Name()
			if _, _, ok := split(place); !ok || !name.IsDir() {
				continue
			}
			select {
			case <-h.end:
				return nil
			default:
			}
			places = append(places, place)
			var failed error
			if there[place], failed = h.scanPlace(place, since); !fault.Is(failed, fault.LedgerLocked) { // AG0901: a command has it open
				found.ReportIn(place, indexTask, failed)
			}
		}
	}
	if err != nil { // perhaps too many files are open
		found.Report(scanTask, err)
		return places
	}
	gone := map[string]string{}
	h.mu.Lock()
	for place, stamp := range h.stamps {
		if !there[place] && h.open[place] == nil && stampOf(h.dir(place)) == "" {
			gone[place] = stamp
		}
	}
	h.mu.Unlock()
	asked := 0
	for place, stamp := range gone { // in another order each time
		if stamp == "" && h.store != nil { // see evicted
			if asked++; asked > maxAsked {
				continue
			}
			if log, err := h.store.logOf(place); log != "" {
				continue
			} else if err != nil {
				asked = maxAsked
				continue
			}
		}
		if stampOf(h.dir(place)) != "" { // a push has come meanwhile
			continue
		}
		if err := h.forget(place); err != nil {
			found.ReportIn(place, indexTask, err)
		} else if h.store == nil {
			h.log.Warn("the folder of a ledger is gone, so the host no longer serves it", "place", place)
		}
	}
	return places
}

// scanPlace reads a repository if it has changed, and brings the index up to date. It returns false if there is
// none.
func (h *Host) scanPlace(place string, since time.Time) (bool, error) {
	h.mu.Lock()
	busy := h.open[place] != nil || h.creating[place]
	h.mu.Unlock()
	if h.store != nil && busy {
		return true, h.retireIfMoved(place)
	}
	if h.store != nil {
		there, err := h.maintainCache(place, since)
		if !there || err != nil {
			return there, err
		}
	}
	stamp := stampOf(h.dir(place))
	h.mu.Lock()
	same := h.stamps[place] == stamp || h.open[place] != nil || h.creating[place]
	h.mu.Unlock()
	if stamp == "" {
		return !errors.Is(h.absenceAt(place), answers.Denied()), nil
	}
	if same {
		return true, nil
	}
	return true, h.indexClosed(place, stamp)
}

// openReadOnly opens a ledger that the host does not have open. wait is repo.Options.Wait.
func (h *Host) openReadOnly(place string, wait time.Duration) (*repo.Repository, error) {
	open := bucket.Open
	if h.store != nil {
		open = h.store.open
	}
	return repo.Open(h.dir(place), repo.Options{ReadOnly: true, Bucket: open, Wait: wait})
}

// indexClosed writes the entry of a ledger that is not open.
func (h *Host) indexClosed(place, stamp string) error {
	r, err := h.openReadOnly(place, 0)
	if err != nil {
		return err
	}
	return errors.Join(h.writeEntry(place, r, stamp), r.Close())
}

func (h *Host) forget(place string) error {
	h.conditions.drop(place)
	e, known, err := h.index.get(place)
	if err != nil || !known {
		return err
	}
	if err := h.index.put(place, nil); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.usageOf(place)
	u.bytes -= e.Bytes
	u.ledgers--
	delete(h.stamps, place)
	delete(h.published, place)
	h.unlist(place, e.Ledger)
	return nil
}
