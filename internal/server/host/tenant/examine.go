package tenant

import (
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// A host examines its open ledgers twice a second. A scan examines a closed ledger if its files have changed since the last
// examination, by opening it for reading only. So a quiet ledger is opened once after the start, and a health check opens none.

// restoreAdvice is the next step for a ledger whose files are damaged or missing.
const restoreAdvice = "Restore its folder from a backup, or delete the ledger: aergo db delete OWNER/NAME"

// examineOpen records the condition of each open ledger.
func (h *Host) examineOpen() { h.eachLoaded(h.examineLoaded) }

// examineLoaded records the condition of a ledger that is open for writing, if its disk allows that.
func (h *Host) examineLoaded(is *openRepo) {
	is.examineMu.Lock()
	defer is.examineMu.Unlock()
	c := h.conditionOf(is.place, is.r)
	refusal := is.r.Ledger().Store().Writable()
	if c.err == nil && refusal != nil && !fault.Is(refusal, fault.Fenced) { // the host takes the write lease when a client writes
		c.task, c.err = writeTask, refusal
	}
	c.wasOpen = true
	h.conditions.set(is.place, c)
}

// noteOpenFailure records why a ledger could not be opened for a client, if that says something about the ledger.
func (h *Host) noteOpenFailure(place string, err error) {
	isHostsStore := h.store != nil && hasCode(err, fault.StoreUnreachable) // Writable reports it
	switch {
	case errors.Is(err, answers.Denied()):
		h.conditions.drop(place)
	case isHostsStore || hasCode(err, fault.LedgerLocked, fault.TooManyRequests):
	default:
		old, _ := h.conditions.get(place)
		h.conditions.set(place, condition{task: openTask, err: err, wasOpen: true, damaged: old.damaged})
	}
}

// examineClosed records the conditions of the closed ledgers among the places, and forgets those of all others that are gone.
func (h *Host) examineClosed(places []string) {
	h.examinations.Lock()
	defer h.examinations.Unlock()
	gone := h.conditions.all()
	for _, place := range places {
		select {
		case <-h.end:
			return
		default:
		}
		delete(gone, place)
		h.examineIfChanged(place)
	}

	for place := range gone {
		if !h.hasFolder(place) {
			h.conditions.drop(place)
		}
	}
	h.markExamined()
}

// examineIfChanged examines a closed ledger, unless its condition is known and can change only with its files.
func (h *Host) examineIfChanged(place string) {
	old, _ := h.conditions.get(place)
	mayPassByItself := old.err != nil && (old.task != signTask || h.store != nil)
	if !mayPassByItself && old.files.equal(h.filesStampOf(place)) {
		return
	}
	if needsOpening := h.examineReadOnly(place); !needsOpening {
		return
	}

	is, err := h.use(place)
	if err != nil { // use has recorded it
		return
	}
	h.examineLoaded(is)
	h.unref(is)
}

// examineReadOnly records the condition of a ledger, unless it is in use. It records nothing and returns true if only opening the
// ledger for writing can tell.
func (h *Host) examineReadOnly(place string) (needsOpening bool) {
	done, isIdle := h.reserveIfIdle(place)
	if !isIdle {
		return false
	}
	defer done()

	old, _ := h.conditions.get(place)
	files := h.filesStampOf(place)
	c, err := h.conditionOfClosed(place)
	if errors.Is(err, answers.Denied()) {
		h.conditions.drop(place)
		return false
	}
	if fault.Is(err, fault.LedgerLocked) { // a command has it open, so the next scan tries again
		return false
	}
	if err != nil {
		c = condition{task: openTask, err: err, damaged: old.damaged}
	}

	hasFailedToWrite := old.wasOpen && old.err != nil && old.task != signTask
	mayBeOutdatedCache := h.store != nil && c.err != nil && c.task != openTask
	if hasFailedToWrite && c.err == nil || mayBeOutdatedCache {
		return true
	}
	c.files = files
	h.conditions.set(place, c)
	return false
}

// conditionOfClosed opens a ledger for reading, and returns its condition. The caller has reserved the place.
func (h *Host) conditionOfClosed(place string) (condition, error) {
	if stampOf(h.dir(place)) == "" {
		return condition{}, h.absenceAt(place)
	}
	r, err := h.openReadOnly(place, time.Millisecond)
	if err != nil {
		return condition{}, err
	}
	c := h.conditionOf(place, r)
	return c, r.Close()
}

// absenceAt returns the error for a place without a database. A ledger whose folder is still there is damaged. Any other place is empty.
func (h *Host) absenceAt(place string) error {
	if h.store != nil || !h.hasFolder(place) { // with a store, the folder is only a cache
		return answers.Denied()
	}
	e, _, err := h.index.get(place)
	if err != nil {
		return err
	}
	if e.Directory.IsZero() {
		return answers.Denied()
	}
	missing := filepath.Join(h.dir(place), ".aergo", "db")
	return fault.Mark(fmt.Errorf("the database in %s is missing or incomplete", missing), fault.Damaged, restoreAdvice)
}

func (h *Host) hasFolder(place string) bool {
	_, err := os.Lstat(h.dir(place))
	return !errors.Is(err, os.ErrNotExist)
}

// conditionOf examines an open repository.
func (h *Host) conditionOf(place string, r *repo.Repository) condition {
	old, isKnown := h.conditions.get(place)
	c := h.checkWrites(place, r, isKnown && old.err == nil)

	if found := r.Ledger().Store().Damage(); found != nil {
		c.damaged = damagedFile{path: found.File, err: fault.Mark(found, fault.Damaged, restoreAdvice)}
		c.damaged.info, _ = atomicfile.Identify(found.File) // a missing file is found again when the ledger is opened
	} else if old.damaged.isUnchanged() {
		c.damaged = old.damaged
	}
	if c.damaged.err != nil {
		c.task, c.err = readTask, c.damaged.err
	}
	return c
}

// checkWrites returns what would stop a write to a ledger. wasFine says that the last examination has found nothing.
func (h *Host) checkWrites(place string, r *repo.Repository, wasFine bool) condition {
	if _, err := branch.Current(r.Ledger().Store()); fault.Of(err) != nil { // a push has not brought all of it
		return condition{}
	}
	if _, err := gateway.Banned(r.Dir()); err != nil { // nobody is admitted meanwhile
		return condition{task: readTask, err: err}
	}
	if err := r.Node(nil).CannotStore(); err != nil {
		return condition{task: writeTask, err: withCode(err)}
	}

	isProduced, err := h.checkSigning(place, r, wasFine)
	return condition{task: signTask, err: withCode(err), isProduced: isProduced}
}

// checkSigning reports whether the host is meant to make the blocks of a ledger, and fails if it cannot.
func (h *Host) checkSigning(place string, r *repo.Repository, wasFine bool) (isProduced bool, err error) {
	h.mu.Lock()
	key, producer := h.Key, h.producer
	h.mu.Unlock()
	if producer.account == "" && key != nil { // a node signs with its machine key
		return false, r.Node(nil).CannotSign(keys.Account(key))
	}

	isAppointed, err := hasAppointed(r, producer.account)
	switch {
	case err != nil:
		return false, err
	case !isAppointed && hosting.IsOrg(place) && producer.account != "": // only its host makes the blocks of an organisation
		return true, h.missingKeyError()
	case !isAppointed:
		return false, r.Node(nil).CannotSign()
	case !producer.hasKey:
		return true, h.missingKeyError()
	}

	if r.Node(nil).CannotProduce(producer.account) == nil {
		return true, nil
	}
	producedAt, err := h.Records.Get(producesPrefix + r.Ledger().ID().String())
	if err != nil {
		return true, err
	}
	isSecondCopy := producedAt != nil && string(producedAt) != place
	_, isStarting := h.starting.Load(place)
	isBeingPublished := wasFine && (producedAt == nil || isStarting) // Produce comes after the push
	if isSecondCopy || isBeingPublished {
		return false, nil
	}
	return true, r.Node(nil).CannotProduce(producer.account) // Produce may have ended meanwhile
}

// hasAppointed reports whether a ledger names an account as the producer of its directory or of a branch.
func hasAppointed(r *repo.Repository, account objectstore.Account) (bool, error) {
	state, err := r.Ledger().DD().Head()
	if err != nil || account == "" {
		return false, err
	}
	registered, err := state.Branches()
	if err != nil {
		return false, err
	}
	for _, b := range registered {
		if b.MadeBy(account) {
			return true, nil
		}
	}
	return state.Producer() == account, nil
}

// withCode turns the problem of a task back into an error with its code and next step.
func withCode(err error) error {
	p, isProblem := errors.AsType[health.Problem](err)
	switch {
	case !isProblem:
		return err
	case p.Code == "":
		return errors.New(p.What)
	}
	return fault.New(p.Code, p.Next, "%s", p.What)
}

// IsDamaged reports whether the host has found that the ledger at a place cannot be opened or read, for a reason in its own files.
func (h *Host) IsDamaged(place string) bool {
	h.eachLoaded(func(is *openRepo) {
		if is.place == place {
			h.examineLoaded(is)
		}
	})
	c, _ := h.conditions.get(place)
	return c.isUnreadable() && !hasCode(c.err, fault.StoreUnreachable) && !fault.DiskFull(c.err)
}

// filesStamp changes when somebody writes, replaces or removes a file that opening a ledger reads, or when the host gets its key.
type filesStamp struct {
	database os.FileInfo // of the folder; a restored one is another file
	sum      uint64
}

func (s filesStamp) equal(other filesStamp) bool {
	return s.database != nil && other.database != nil && s.sum == other.sum && os.SameFile(s.database, other.database)
}

// filesStampOf returns the zero value if the files cannot be listed.
func (h *Host) filesStampOf(place string) filesStamp {
	sum := fnv.New64a()
	h.mu.Lock()
	fmt.Fprintln(sum, h.producer, h.Key == nil)
	h.mu.Unlock()

	meta := filepath.Join(h.dir(place), ".aergo")
	database := filepath.Join(meta, "db")
	for _, dir := range []string{meta, database} {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return filesStamp{}
		}
		for _, e := range entries {
			if e.Name() == "LOCK" { // each opening touches it
				continue
			}
			info, err := e.Info()
			if err != nil {
				return filesStamp{}
			}
			fmt.Fprintln(sum, e.Name(), info.Size(), info.Mode(), info.ModTime().UnixNano())
		}
	}

	info, err := atomicfile.Identify(database)
	if err != nil {
		return filesStamp{}
	}
	return filesStamp{info, sum.Sum64()}
}
