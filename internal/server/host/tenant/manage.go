package tenant

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// The methods of this file check no right. Their caller has.

// Write runs fn on the ledger at a place as its producer, also if the ledger is archived. fn runs again if another host was quicker.
func (h *Host) Write(place string, fn func(repo.Node) error) error {
	is, err := h.use(place)
	if err != nil {
		return err
	}
	defer h.unref(is)
	if isReadOnly := is.r.Ledger().Store().Writable() != nil; isReadOnly { // otherwise a revocation may use the last free bytes
		if err := h.checkRoom(place); err != nil {
			return err
		}
	}
	err = gateway.Unfenced(func() error {
		if err := h.acquireWriteLease(is); err != nil {
			return err
		}
		return fn(is.r.Node(h.Key))
	})
	return cmp.Or(err, h.updateIndex(is)) // all hosts know a new reader before the client gets the answer
}

// Create makes a ledger at an empty place from a bundle of the holder of a key.
func (h *Host) Create(ctx context.Context, place string, key, bundle []byte) error {
	l := &lease{h: h, place: place, client: accountOf(key)}
	defer l.end()
	if !h.isEmpty(place) {
		return takenError(place)
	}
	from, err := answers.ReadBundle(bytes.NewReader(bundle))
	if err := cmp.Or(err, l.begin()); err != nil {
		return err
	}
	verdicts, err := l.create(ctx, from)
	for _, v := range verdicts {
		err = cmp.Or(err, v.Err)
	}
	return err
}

func takenError(place string) error {
	return fault.New(fault.AlreadyExists, "Choose another name.", "%s exists already", strings.TrimSuffix(place, "/"+hosting.OrgName))
}

// Produce lets the host make the blocks of a ledger that has appointed it. Two replicas with one key would contradict each other, so the
// host does that at one place only.
func (h *Host) Produce(ctx context.Context, place string) error {
	h.starting.Store(place, true)
	defer h.starting.Delete(place)

	return h.Write(place, func(n repo.Node) error {
		name := producesPrefix + n.Ledger().ID().String()
		won, err := h.Records.Claim(name, []byte(place))
		if !won && err == nil {
			err = h.takeProduction(name, n.Ledger().ID(), place)
		}
		if err != nil {
			return err
		}
		return n.BeginProducing(ctx)
	})
}

// takeProduction moves the record of a ledger's production to a place, unless the host still makes its blocks at the other one.
func (h *Host) takeProduction(name string, id objectstore.Hash, place string) error {
	other, err := h.Records.Get(name)
	if err != nil {
		return err
	}
	if is, err := h.use(string(other)); err == nil {
		defer h.unref(is)
		if state, err := is.r.Ledger().DD().Head(); err != nil {
			return err
		} else if state.Ledger() == id && state.Producer() == keys.Account(h.Key) {
			next := fmt.Sprintf("This copy is only stored. To give the ledger this name: aergo db delete %s, then: aergo db rename %s %[1]s", place, other)
			return fault.New(fault.AlreadyExists, next, "the host makes the blocks of this ledger at %s already", other)
		}
	} else if !errors.Is(err, answers.Denied()) {
		return err
	}
	return h.Records.replace(name, place)
}

// Archive makes the ledger at a place read-only, or ends that.
func (h *Host) Archive(place string, on bool) error {
	if !on {
		return h.Records.Delete(RecordsOf(place) + archivedName)
	}
	_, err := h.Records.Claim(RecordsOf(place)+archivedName, []byte("1"))
	return err
}

func (h *Host) checkNotArchived(place string) error {
	data, err := h.Records.Get(RecordsOf(place) + archivedName)
	if data != nil {
		return fault.New(fault.Archived, "An admin can open it again: aergo db unarchive "+place, "%s is archived, so it can be read but not changed", place)
	}
	return err
}

// maxRenames is how many renames an old address survives.
const maxRenames = 16

// Current returns the place that a ledger has after its renames.
func (h *Host) Current(place string) (string, error) {
	for range maxRenames {
		if !IsPlace(place) {
			break
		}
		to, err := h.Records.Get(renamedPrefix + place)
		if to == nil {
			return place, err
		}
		place = string(to)
	}
	return place, nil
}

// Reuse lets a place that leads to a renamed ledger take a new one.
func (h *Host) Reuse(place string) error { return h.Records.Delete(renamedPrefix + place) }

// Rename gives a ledger another place. The old one leads there until it gets a new ledger.
func (h *Host) Rename(place, to string) error {
	if !h.isEmpty(to) || stampOf(h.dir(to)) != "" {
		return takenError(to)
	}
	err := h.closed(place, func(e entry) error {
		done, err := h.withExclusive(to)
		if err != nil {
			return err
		}
		defer done()
		if err := h.Reuse(to); err != nil {
			return err
		}
		if err := h.Records.s.removeAll(RecordsOf(to)); err != nil {
			return err
		}
		if err := h.moveLedger(place, to, e); err != nil {
			return err
		}
		err = errors.Join(h.Records.replace(renamedPrefix+place, to), h.Records.move(RecordsOf(place), h.Records, RecordsOf(to)))
		produced := producesPrefix + e.Ledger.String()
		at, failed := h.Records.Get(produced)
		if string(at) == place {
			failed = h.Records.replace(produced, to)
		}
		return errors.Join(err, failed, h.forget(place))
	})
	if err != nil {
		return err
	}
	is, err := h.use(to) // for the index
	if err == nil {
		h.unref(is)
	}
	return err
}

// moveLedger moves the folder of a closed ledger. In a store the log stays where it is, so a host that still writes it loses nothing.
func (h *Host) moveLedger(place, to string, e entry) error {
	if h.store == nil {
		return os.Rename(h.dir(place), h.dir(to))
	}
	log, err := h.store.logOf(place)
	if err != nil {
		return err
	}
	if err := h.store.publish(to, e.Readers, false); err != nil {
		return err
	}
	log = logPath(place, log)
	if won, err := h.store.claim(placesPrefix+to, log); !won {
		return cmp.Or(err, takenError(to))
	}
	if err := h.store.vacate(place); err != nil {
		return err
	}
	if err := os.Rename(h.dir(place), h.dir(to)); err != nil {
		return err
	}
	return markCache(h.dir(to), log)
}

// Purge deletes the ledger at a place with its tokens for good, here and in the store. It ends the sessions that use it.
func (h *Host) Purge(place string) error {
	return h.closedForDeletion(place, func(entry) error {
		if h.store != nil {
			log, err := h.store.logOf(place)
			if err == nil && log != "" {
				err = h.store.vacate(place)
			}
			if err == nil && log != "" {
				err = h.store.removeAll(logsPrefix + logPath(place, log) + "/")
			}
			if err != nil {
				return err
			}
		}
		var err error
		if h.hasFolder(place) {
			err = h.removeFolder(h.dir(place))
		}
		if err != nil && h.store == nil && stampOf(h.dir(place)) != "" { // a ledger that is still there keeps its records
			return err
		}
		unlisted := h.forget(place)
		if hasCode(unlisted, fault.DiskUnwritable) { // the ledger is gone, and a scan repeats this when the disk has room
			unlisted = nil
		}
		return errors.Join(err, unlisted, h.Records.s.removeAll(RecordsOf(place)), h.noteLostOrg(place))
	})
}

// removeFolder deletes a folder of the host, so that no half of it stays there. The caller holds scans.
func (h *Host) removeFolder(dir string) error {
	trash := filepath.Join(h.root, ".aergo", "trash")
	if err := errors.Join(os.RemoveAll(trash), os.Rename(dir, trash)); err != nil {
		return err
	}
	return os.RemoveAll(trash)
}

// closed runs fn while the ledger at a place is closed. It asks the sessions that use the ledger to leave, and waits for them.
func (h *Host) closed(place string, fn func(entry) error) error {
	if err := h.lockToMove(); err != nil {
		return err
	}
	defer h.scans.Unlock()
	is, err := h.use(place)
	if err != nil {
		return err
	}
	return h.closeFor(is, fn)
}

// closedForDeletion is closed, but also runs fn for a ledger that is too damaged to be opened.
func (h *Host) closedForDeletion(place string, fn func(entry) error) error {
	if err := h.lockToMove(); err != nil {
		return err
	}
	defer h.scans.Unlock()
	is, err := h.use(place)
	if err == nil {
		return h.closeFor(is, fn)
	}
	hasLostFolder := h.store == nil && IsPlace(place) && h.isIndexed(place)
	if errors.Is(err, answers.Denied()) && !hasLostFolder || hasCode(err, fault.LedgerLocked) {
		return err
	}

	h.log.Warn("deleting a ledger that cannot be opened", "place", place, "error", err)
	done, err := h.withExclusive(place)
	if err != nil {
		return err
	}
	defer done()
	e, _, err := h.index.get(place)
	if err != nil {
		return err
	}
	return fn(e)
}

func (h *Host) isIndexed(place string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, isKnown := h.stamps[place]
	return isKnown
}

// closeFor ends the caller's use of a repository, and runs fn once the repository is closed. The caller holds scans.
func (h *Host) closeFor(is *openRepo, fn func(entry) error) error {
	place := is.place
	e, _, err := h.index.get(place)
	next := &openRepo{place: place, closed: make(chan struct{})}
	h.mu.Lock()
	is.next = next
	h.mu.Unlock()
	h.retire(is)
	h.unref(is)
	select {
	case <-is.closed:
	case <-time.After(reopenTimeout):
		h.closing.Go(func() { <-is.closed; h.release(next) })
		return fault.New(fault.TooManyRequests, "Try again later.", "the ledger at %s is in use", place)
	}
	defer h.release(next)
	if err != nil {
		return err
	}
	return fn(e)
}
