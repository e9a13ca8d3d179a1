package tenant

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A host keeps a deleted ledger for some days. Each one gets a folder of its own below deletedFolder, so its place is free at once.
//
// Moving the repository into that folder, or out of it, is the commit point. A folder without a repository is left over from a crash.

// deletedFolder has the deleted ledgers, in the folder with the ledgers.
var deletedFolder = filepath.Join(".aergo", "deleted")

const (
	defaultKeepDays = 30
	// maxKeepDays is a hundred years, which a time.Duration can still hold.
	maxKeepDays = 36_500
)

// Retention says how long a host keeps deleted ledgers. A change applies to later deletions.
type Retention struct {
	KeepDays *int `toml:"keep-days"` // nil: defaultKeepDays; 0: a deletion purges at once
}

func (r Retention) days() int {
	if r.KeepDays == nil {
		return defaultKeepDays
	}
	return *r.KeepDays
}

func (r Retention) check(hasStore bool) error {
	if r.days() < 0 || r.days() > maxKeepDays {
		return fault.New(fault.InvalidValue, "Give a number of days, or 0 to purge a ledger when it is deleted.",
			"keep-days is %d, but it must be from 0 to %d", r.days(), maxKeepDays)
	}
	if r.KeepDays != nil && r.days() > 0 && hasStore {
		return fault.New(fault.InvalidValue, "Remove keep-days, and keep backups of the ledgers instead.",
			"keep-days is set, but a host with a store cannot keep deleted ledgers")
	}
	return nil
}

// keptLedger describes a deleted ledger. It is the content of its file deleted.json.
type keptLedger struct {
	hosting.Deleted
	At     time.Time        `json:"at"`
	Ledger objectstore.Hash `json:"ledger"`
	Bytes  int64            `json:"bytes"`

	dir string
}

func (k keptLedger) file() string       { return filepath.Join(k.dir, "deleted.json") }
func (k keptLedger) repository() string { return filepath.Join(k.dir, "ledger") }
func (k keptLedger) records() string    { return filepath.Join(k.dir, "records") }

// Delete deletes the ledger at a place, and ends the sessions that use it. It keeps the ledger and its tokens for Restore, unless the settings
// say that a deletion is Purge. A host with a store cannot keep it, and refuses.
func (h *Host) Delete(place string) (hosting.Deleted, error) {
	days := h.retention().days()
	if days > 0 && h.store != nil {
		return hosting.Deleted{}, fault.New(fault.LossNotAccepted, "To delete it for good: aergo db delete "+place+" --purge",
			"nothing was deleted, because a host with a store cannot restore a deleted ledger")
	}
	if days == 0 || !h.hasFolder(place) {
		return hosting.Deleted{Place: place}, h.Purge(place)
	}

	now := time.Now().UTC()
	k := keptLedger{Deleted: hosting.Deleted{Place: place, Until: now.AddDate(0, 0, days)}, At: now}
	err := h.closedForDeletion(place, func(e entry) error {
		k.Ledger, k.Bytes = e.Ledger, e.Bytes
		return h.keep(k)
	})
	return k.Deleted, err
}

// KeepDays returns for how long the host can restore a ledger that is deleted now.
func (h *Host) KeepDays() int {
	if h.store != nil {
		return 0
	}
	return h.retention().days()
}

func (h *Host) retention() Retention {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.settings.Deleted
}

// keep moves a closed ledger and its records to a new folder below deletedFolder. The caller holds scans.
func (h *Host) keep(k keptLedger) (err error) {
	all := filepath.Join(h.root, deletedFolder)
	if err := os.MkdirAll(all, 0o700); err != nil {
		return err
	}
	if k.dir, err = os.MkdirTemp(all, ""); err != nil {
		return err
	}
	data, err := json.Marshal(k)
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(k.file(), data, 0o600); err != nil {
		return err
	}
	if err := os.Mkdir(k.records(), 0o700); err != nil {
		return err
	}
	if _, err := h.Records.copy(RecordsOf(k.Place), FolderRecords(k.records()), ""); err != nil {
		return err
	}

	if err := os.Rename(h.dir(k.Place), k.repository()); err != nil {
		return err
	}
	h.setKept(append(h.keptLedgers(), k))
	return errors.Join(h.forget(k.Place), h.Records.s.removeAll(RecordsOf(k.Place)), h.noteLostOrg(k.Place))
}

// Restore brings back the ledger that was deleted last at a place, with its tokens.
func (h *Host) Restore(place string) error {
	if err := h.moveBack(place); err != nil {
		return err
	}

	is, err := h.use(place) // for the index
	if err != nil {
		return fmt.Errorf("%s is restored, but cannot be opened: %w", place, err)
	}
	h.unref(is)
	return nil
}

func (h *Host) moveBack(place string) error {
	if err := h.lockToMove(); err != nil {
		return err
	}
	defer h.scans.Unlock()
	candidates, err := h.keptAt(place)
	if err != nil {
		return err
	}
	k := candidates[len(candidates)-1]
	if err := h.checkRestorable(k); err != nil {
		return err
	}
	done, err := h.withExclusive(place)
	if err != nil {
		return err
	}
	defer done()

	if err := h.restoreRecords(k); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(h.dir(place)), 0o700); err != nil {
		return err
	}
	if err := os.Rename(k.repository(), h.dir(place)); err != nil {
		return err
	}
	return h.discard(k)
}

// checkRestorable fails unless the place of a deleted ledger is free, and the host has no other replica of it. Two replicas that make blocks
// with the host's key would contradict each other.
func (h *Host) checkRestorable(k keptLedger) error {
	if !h.isEmpty(k.Place) || stampOf(h.dir(k.Place)) != "" {
		return fault.New(fault.AlreadyExists, "First rename that ledger: aergo db rename "+k.Place+" NEW", "another ledger has the name %s now", k.Place)
	}
	id := k.Ledger.String()
	if other := h.placeOf(id); other != id {
		return fault.New(fault.AlreadyExists, "Use that ledger, or delete it first.", "the deleted ledger %s was published again, as %s", k.Place, other)
	}
	return h.checkLedgerQuota(k.Place)
}

// restoreRecords gives the place of a deleted ledger the records that it had.
func (h *Host) restoreRecords(k keptLedger) error {
	if err := h.Reuse(k.Place); err != nil {
		return err
	}
	if err := h.Records.s.removeAll(RecordsOf(k.Place)); err != nil {
		return err
	}
	if _, err := FolderRecords(k.records()).copy("", h.Records, RecordsOf(k.Place)); err != nil {
		return err
	}

	produced := producesPrefix + k.Ledger.String()
	at, err := h.Records.Get(produced)
	if err != nil || at == nil || string(at) == k.Place {
		return err
	}
	return h.Records.replace(produced, k.Place)
}

// PurgeDeleted deletes for good all deleted ledgers that had a place.
func (h *Host) PurgeDeleted(place string) error {
	if err := h.lockToMove(); err != nil {
		return err
	}
	defer h.scans.Unlock()
	list, err := h.keptAt(place)
	if err != nil {
		return err
	}
	for _, k := range list {
		if err := h.discard(k); err != nil {
			return err
		}
	}
	return nil
}

// discard deletes the folder of a deleted ledger, so that no half of it can be restored. The caller holds scans.
func (h *Host) discard(k keptLedger) error {
	if err := h.removeFolder(k.dir); err != nil {
		return err
	}
	h.setKept(slices.DeleteFunc(h.keptLedgers(), func(other keptLedger) bool { return other.dir == k.dir }))
	return nil
}

// scanDeleted reads which deleted ledgers the host has, and purges those whose time is over. It goes on after an error, and returns all errors.
func (h *Host) scanDeleted(now time.Time) (failed error) {
	h.scans.Lock()
	defer h.scans.Unlock()
	all := filepath.Join(h.root, deletedFolder)
	folders, err := os.ReadDir(all)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	var kept []keptLedger
	for _, folder := range folders {
		dir := filepath.Join(all, folder.Name())
		k, isWhole, err := readKept(dir)
		switch {
		case err != nil:
			failed = errors.Join(failed, err)
		case isWhole && (now.Before(k.Until) || h.freezes.count > 0):
			kept = append(kept, k)
		default:
			failed = errors.Join(failed, h.removeFolder(dir))
		}
	}
	slices.SortFunc(kept, func(a, b keptLedger) int { return a.At.Compare(b.At) })
	h.setKept(kept)
	return failed
}

// readKept reads the folder of a deleted ledger. isWhole is false if it has no repository.
func readKept(dir string) (k keptLedger, isWhole bool, err error) {
	k.dir = dir
	_, err = os.Stat(k.repository())
	if errors.Is(err, fs.ErrNotExist) {
		return k, false, nil
	}
	if err != nil {
		return k, false, err
	}

	data, err := os.ReadFile(k.file())
	if err != nil {
		return k, false, err
	}
	if err := json.Unmarshal(data, &k); err != nil {
		return k, false, fmt.Errorf("reading %s: %w", k.file(), err)
	}
	return k, true, nil
}

// keptLedgers returns the deleted ledgers, the oldest first.
func (h *Host) keptLedgers() []keptLedger {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.kept)
}

// setKept replaces the list of deleted ledgers, and counts their bytes against the quotas of their owners. The caller holds scans.
func (h *Host) setKept(list []keptLedger) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, k := range h.kept {
		h.usageOf(k.Place).bytes -= k.Bytes
	}
	for _, k := range list {
		h.usageOf(k.Place).bytes += k.Bytes
	}
	h.kept = list
}

// keptAt returns the deleted ledgers that had a place, the oldest first. It fails if there is none.
func (h *Host) keptAt(place string) ([]keptLedger, error) {
	list := slices.DeleteFunc(h.keptLedgers(), func(k keptLedger) bool { return k.Place != place })
	if len(list) == 0 {
		return nil, NothingKept(place)
	}
	return list, nil
}

// NothingKept is the error for a place at which a client finds no deleted ledger.
func NothingKept(place string) error {
	return fault.New(fault.PermissionDenied, "To list those that you can restore: aergo db list",
		"this host keeps no deleted ledger %s, or you are not an admin of %s", place, hosting.OwnerOf(place))
}

// deletedOf returns the deleted ledgers of some owners, the oldest first.
func (h *Host) deletedOf(owners []string) (list []hosting.Deleted) {
	for _, k := range h.keptLedgers() {
		if slices.Contains(owners, hosting.OwnerOf(k.Place)) {
			list = append(list, k.Deleted)
		}
	}
	return list
}
