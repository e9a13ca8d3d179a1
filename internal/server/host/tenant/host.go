package tenant

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// indexFolder has the index, in the folder with the ledgers.
var indexFolder = filepath.Join(".aergo", "index")

// Is tells whether a folder is that of a host.
func Is(root string) bool {
	_, err := os.Stat(filepath.Join(root, indexFolder))
	return err == nil
}

const (
	// MostOpen is how many repositories stay open, each with tens of files. The limit is exceeded only while all are in use;
	// package sync limits that number.
	MostOpen = 64
	// Idle is how long an unused repository stays open.
	Idle = time.Minute
	// Scanning is how often the host looks for ledgers that were made or changed in its folder.
	Scanning = 30 * time.Second
	// reopenTimeout is how long a request waits for others to leave a repository that has to be opened again.
	reopenTimeout = 10 * time.Second
)

// Settings are the owners and quotas of a host.
type Settings struct {
	Quota   Quota     `toml:"quota"`
	Deleted Retention `toml:"deleted"`
	// Accounts has the owners by the names of their folders. Nobody else may store new ledgers.
	Accounts map[string]objectstore.Account `toml:"accounts"`
	// Store takes effect only when the host is opened.
	Store struct {
		// Address is that of the store which this host shares with others. Empty: only this disk has the ledgers.
		Address string `toml:"address"`
		// Encrypt encrypts the ledgers there for the key that the hosts share. The first host of a store decides it.
		Encrypt bool `toml:"encrypt"`
	} `toml:"store"`
}

// Check fails if an owner has no valid name or account, if there is no store to encrypt, or if deleted ledgers cannot be kept.
func (s Settings) Check() error {
	if err := s.Deleted.check(s.Store.Address != ""); err != nil {
		return err
	}
	if s.Store.Encrypt && s.Store.Address == "" {
		return fault.New(fault.InvalidValue, "Set the address of the store. For the host's own folder, use disk encryption.", "encrypt is set, but the host has no store")
	}
	for name, account := range s.Accounts {
		if !placePart().MatchString(name) {
			return fault.New(fault.InvalidValue, "Use lower-case letters, digits, dots, hyphens and underscores, and no dot at the end.", "%q cannot be the name of an owner's folder", name)
		}
		if _, _, err := sign.ParseAccount(string(account)); err != nil {
			return fault.New(fault.InvalidValue, "aergo key show NAME --account prints the account of a key.", "the account of %s is not valid: %w", name, err)
		}
	}
	return nil
}

// Host has the ledgers of a folder.
type Host struct {
	// Key makes the blocks of ledgers that have appointed it. It may be nil. Set it before Serve, see UseProducerKey.
	Key crypto.Signer
	// CallTimeout is the argument of [repo.Node.SetCallTimeout] for all ledgers. Set it before Serve.
	CallTimeout time.Duration
	// Health has the problems of the background work of the host and of its open ledgers.
	Health   *health.Board
	failures *health.Mirror // copies those of the open ledgers to Health

	Records Records

	log   *slog.Logger
	root  string
	index *index
	store *store // nil: only this disk has the ledgers

	scans      sync.Mutex    // held while a scan updates the index
	scanWanted chan struct{} // see askForScan

	conditions   conditions
	examinations sync.Mutex    // held by examineClosed
	examined     chan struct{} // see Examined
	markExamined func()        // closes it once

	starting sync.Map // has the places for which Produce is running

	freezes freezes
	pacer   pacer

	mu            sync.Mutex // guards the following fields
	settings      Settings
	producer      producer
	open          map[string]*openRepo
	creating      map[string]bool             // places where a ledger is being created
	stamps        map[string]string           // of the entries in the index
	usage         map[string]*ownerUsage      // by the owner's folder
	changeSignals map[string]chan struct{}    // closed when the ledger at a place has changed
	places        map[string][]string         // by the ids of the ledgers
	published     map[string]publishedReaders // by place
	kept          []keptLedger                // the deleted ledgers, the oldest first
	scanErr       error                       // the problems that the last scan has found
	end           chan struct{}
	ended         sync.WaitGroup

	closing sync.WaitGroup // repositories that are closed in the background
}

// openRepo is an open repository, or one that is being opened.
type openRepo struct {
	place  string
	load   func() // opens it, or waits until it is open
	r      *repo.Repository
	err    error
	loaded atomic.Bool // r is open

	closeMu   sync.RWMutex // held for reading by eachLoaded, and for writing while loaded is cleared
	examineMu sync.Mutex   // held from finding its condition until that is recorded

	retried time.Time // only retryFailedWork uses it

	isReserved bool // it only holds the place, see reserveIfIdle

	retiring chan struct{} // closed when it is retired, so that users who stay can leave

	indexMu sync.Mutex // held while the index is written, and the readers in the store

	writeLeaseMu sync.Mutex // held while the log is read or the write lease is taken; guards fresh
	fresh        time.Time  // the repository has all that was written before this time

	users   int // guarded by Host.mu, as the fields below
	used    time.Time
	retired bool          // its last user closes it
	closed  chan struct{} // set when it is retired, or is being closed
	next    *openRepo     // takes its place when it is closed, so that nobody opens it meanwhile
}

// Open opens the host in a folder.
func Open(root string, set Settings, log *slog.Logger) (*Host, error) {
	if err := MarkFolder(root); err != nil {
		return nil, fmt.Errorf("opening the host's folder: %w", err)
	}
	var shared *store
	if set.Store.Address != "" {
		var err error
		if shared, err = openStore(root, set.Store.Address, set.Store.Encrypt); err != nil {
			return nil, err
		}
	}
	records, err := openRecords(root, shared)
	if err != nil {
		return nil, fmt.Errorf("opening the host's records: %w", err)
	}
	producer, err := readProducer(root, records)
	if err != nil {
		return nil, fmt.Errorf("opening the host's records: %w", err)
	}
	index, err := openIndex(filepath.Join(root, indexFolder))
	if err != nil {
		return nil, err
	}
	h := &Host{Records: records, Health: &health.Board{Log: log}, log: log, settings: set, root: root, index: index, store: shared, open: map[string]*openRepo{}, creating: map[string]bool{}, stamps: map[string]string{}, usage: map[string]*ownerUsage{}, changeSignals: map[string]chan struct{}{}, places: map[string][]string{}, published: map[string]publishedReaders{}, end: make(chan struct{})}
	h.failures = h.Health.Mirror(h.failed)
	h.producer, h.conditions = producer, conditions{board: h.Health, byPlace: map[string]condition{}}
	h.scanWanted, h.examined = make(chan struct{}, 1), make(chan struct{})
	h.markExamined = sync.OnceFunc(func() { close(h.examined) })
	if err := h.index.each(func(place string, e entry) { h.entryChanged(place, entry{}, e) }); err != nil {
		return nil, errors.Join(err, index.close())
	}
	h.Health.Report(deletedTask, h.scanDeleted(time.Now()))
	h.ended.Go(h.watchHealth)
	h.ended.Go(func() {
		for tick := time.NewTicker(Scanning); ; {
			h.scan(time.Now().Add(-Cached))
			h.closeIdle(time.Now().Add(-Idle))
			select {
			case now := <-tick.C:
				h.Health.Report(deletedTask, h.scanDeleted(now))
			case <-h.scanWanted:
			case <-h.end:
				tick.Stop()
				return
			}
		}
	})
	return h, nil
}

// Set replaces the settings. They take effect from the next request on.
func (h *Host) Set(set Settings) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.settings = set
}

// Close closes all repositories. Nobody may use them any more.
func (h *Host) Close() error {
	close(h.end)
	h.ended.Wait()
	h.closeIdle(time.Now().Add(time.Hour))
	h.closing.Wait()
	return h.index.close()
}

// placePart matches each of the two parts of a place. It allows only lower case and no dot at the end, so that names mean the same on all file systems.
var placePart = lazyregexp.New(`^[a-z0-9]([a-z0-9._-]{0,98}[a-z0-9_-])?$`)

// IsPlace reports whether a host accepts OWNER/NAME as the place of a ledger.
func IsPlace(place string) bool {
	_, _, ok := split(place)
	return ok
}

// CheckPlace is IsPlace with an error that names the rule.
func CheckPlace(place string) error {
	if IsPlace(place) {
		return nil
	}
	return fault.New(fault.InvalidValue, "Use lower-case letters, digits, dots, hyphens and underscores, and no dot at the end.",
		"%q cannot be a name on a host", strings.TrimSuffix(place, "/"+hosting.OrgName))
}

// split gives the parts of a place; ok is false if it cannot be one.
func split(place string) (owner, name string, ok bool) {
	owner, name, ok = strings.Cut(place, "/")
	return owner, name, ok && placePart().MatchString(owner) && (placePart().MatchString(name) || name == hosting.OrgName) && filepath.IsLocal(place) // not a device of Windows, such as nul
}

// Place gives the place of a folder with a repository, or "".
func (h *Host) Place(dir string) string {
	place, err := filepath.Rel(h.root, dir)
	if place = filepath.ToSlash(place); err != nil {
		return ""
	}
	if _, _, ok := split(place); !ok {
		return ""
	}
	return place
}

func (h *Host) dir(place string) string { return filepath.Join(h.root, filepath.FromSlash(place)) }

// stampOf changes whenever something is written to a repository. It is empty if there is none.
func stampOf(dir string) string {
	info, err := os.Stat(filepath.Join(dir, ".aergo", "db", "CONFIRMED"))
	if err != nil && hasDatabase(dir) { // a replica from the store, to which nothing was written yet
		info, err = os.Stat(cacheFile(dir))
	}
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), " ", info.ModTime().UnixNano())
}

// Use gives the repository at a place for reading and writing. It stays open until done is called.
func (h *Host) Use(place string) (r *repo.Repository, done func(), err error) {
	is, err := h.use(place)
	if err != nil {
		return nil, nil, err
	}
	if err := h.acquireWriteLease(is); err != nil {
		h.unref(is)
		return nil, nil, err
	}
	return is.r, sync.OnceFunc(func() { h.unref(is) }), nil
}

// use opens the repository at a place, with all that any host has written to it. The caller calls leave, unless use fails.
func (h *Host) use(place string) (*openRepo, error) {
	came := time.Now()
	for again := false; ; again = true {
		is, err := h.acquire(place)
		if err != nil {
			return nil, err
		}
		is.load()
		if err = is.err; err != nil {
			h.unref(is)
			return nil, localError(err)
		}
		stuck := is.r.Ledger().Store().Stuck()
		if !stuck && h.store != nil {
			if err = h.refresh(is, came); err == nil {
				err = h.updateIndex(is)
			}
		}
		if !stuck && err == nil {
			return is, nil
		}
		// A new opening reads the store anew: a write has failed, or the log was replaced or deleted.
		anew := stuck || isLogReplaced(err)
		if anew {
			h.retire(is)
		}
		h.unref(is)
		if !anew || again {
			return nil, localError(cmp.Or(err, fault.MarkOS(objectstore.ErrStateUnknown)))
		}
	}
}

// isLogReplaced reports whether an error says that the log of a ledger was replaced or deleted.
func isLogReplaced(err error) bool {
	return errors.Is(err, objectstore.ErrReplaced) || fault.Is(err, fault.StoreDamaged)
}

// retire lets the last user of a repository close it. The caller is a user.
func (h *Host) retire(is *openRepo) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.retireLocked(is)
}

// retireLocked is retire for a caller that holds mu.
func (h *Host) retireLocked(is *openRepo) {
	if !is.retired {
		is.retired, is.closed = true, make(chan struct{})
		close(is.retiring)
	}
}

// acquire increments the use count of a repository, which need not be open yet.
func (h *Host) acquire(place string) (*openRepo, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for {
		is := h.open[place]
		old := is
		switch {
		case is != nil && is.closed == nil:
			is.users++
			return is, nil
		case is != nil: // it is being closed
		case len(h.open) < MostOpen || h.leastUsed() == nil:
			is = &openRepo{place: place, users: 1, retiring: make(chan struct{})}
			is.load = sync.OnceFunc(func() {
				if is.r, is.err = h.openAt(place); is.err != nil {
					h.noteOpenFailure(place, is.err)
					return
				}
				mergerequest.EnforceRefusals(is.r)
				is.r.Node(nil).SetCallTimeout(h.CallTimeout)
				is.loaded.Store(true)
			})
			h.open[place] = is
			return is, nil
		default:
			old = h.leastUsed()
			old.closed = make(chan struct{})
			h.closing.Go(func() { h.closeRepo(old) })
		}
		var late <-chan time.Time
		if old.users > 0 {
			late = time.After(reopenTimeout)
		}
		h.mu.Unlock()
		select {
		case <-old.closed:
			h.mu.Lock()
		case <-late:
			h.mu.Lock()
			return nil, fault.Mark(fmt.Errorf("the ledger %s has to be opened again, and is still in use", place), fault.LedgerLocked, "Try again when the other commands are finished.")
		}
	}
}

func (h *Host) openAt(place string) (*repo.Repository, error) {
	_, _, ok := split(place)
	if ok && h.store != nil {
		return h.openShared(place)
	}
	if !ok {
		return nil, answers.Denied()
	}
	if stampOf(h.dir(place)) == "" {
		return nil, h.absenceAt(place)
	}
	return repo.Open(h.dir(place), repo.Options{Bucket: bucket.Open})
}

// leastUsed returns the least recently used idle repository, or nil. The caller holds mu.
func (h *Host) leastUsed() (found *openRepo) {
	for _, is := range h.open {
		if is.users == 0 && is.closed == nil && (found == nil || is.used.Before(found.used)) {
			found = is
		}
	}
	return found
}

// unref ends a use of a repository.
func (h *Host) unref(is *openRepo) {
	h.mu.Lock()
	retired := is.retired
	h.mu.Unlock()
	if is.err == nil && !retired {
		h.Health.Report(indexTask, h.updateIndex(is))
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	is.used = time.Now()
	h.dropUser(is)
}

// dropUser undoes acquire. The caller holds mu.
func (h *Host) dropUser(is *openRepo) {
	is.users--
	if is.err != nil && h.open[is.place] == is {
		delete(h.open, is.place)
	}
	if is.retired && is.users == 0 {
		h.closing.Go(func() { h.closeRepo(is) })
	}
}

// closeIdle closes the repositories that were not used since the given time.
func (h *Host) closeIdle(since time.Time) {
	h.mu.Lock()
	var old []*openRepo
	for _, is := range h.open {
		if is.users == 0 && is.closed == nil && is.used.Before(since) {
			is.closed = make(chan struct{})
			old = append(old, is)
		}
	}
	h.mu.Unlock()
	for _, is := range old {
		h.closeRepo(is)
	}
}

// closeRepo closes a repository that nobody uses. closed has been set.
func (h *Host) closeRepo(is *openRepo) {
	if is.retired {
		defer h.askForScan() // it finds out whether the ledger can be opened again
	}
	defer h.release(is)
	is.closeMu.Lock()
	is.loaded.Store(false)
	is.closeMu.Unlock()
	h.examineLoaded(is)

	err := is.r.Close()
	if err == nil && !is.retired {
		err = h.restamp(is.place)
	}
	if err != nil {
		h.log.Error("closing a ledger", "place", is.place, "error", err)
	}
}

// release lets others open the repository at the place of a closed one.
func (h *Host) release(is *openRepo) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if delete(h.open, is.place); is.next != nil {
		h.open[is.place] = is.next
	}
	close(is.closed)
}

// restamp updates the stamp of a repository after it was closed. Closing writes states, but nothing that the index records.
func (h *Host) restamp(place string) error {
	stamp := stampOf(h.dir(place))
	h.mu.Lock()
	was := h.stamps[place]
	h.mu.Unlock()
	if was == "" || was == stamp {
		return nil
	}
	old, _, err := h.index.get(place)
	if err != nil {
		return err
	}
	e := old
	e.Stamp = stamp
	if err := h.index.put(place, &e); err != nil {
		return err
	}
	h.entryChanged(place, old, e)
	return nil
}

// updateIndex brings the index up to date after something was written to a repository.
func (h *Host) updateIndex(is *openRepo) error {
	is.indexMu.Lock()
	defer is.indexMu.Unlock()
	if err := h.publish(is); err != nil {
		return err
	}
	stamp := stampOf(h.dir(is.place))
	h.mu.Lock()
	known := h.stamps[is.place] == stamp
	h.mu.Unlock()
	if known {
		return nil
	}
	return h.writeEntry(is.place, is.r, stamp)
}

// writeEntry writes the entry of a ledger.
func (h *Host) writeEntry(place string, r *repo.Repository, stamp string) error {
	old, _, err := h.index.get(place)
	if err != nil {
		return err
	}
	e := old
	if _, err := branch.Current(r.Ledger().Store()); err == nil {
		state, err := r.Ledger().DD().Head()
		if err != nil {
			return err
		}
		if e.Directory != state.Block().ID {
			e.Directory, e.Ledger = state.Block().ID, r.Ledger().ID()
			if e.Readers, err = h.readersAt(place, state); err != nil {
				return err
			}
		}
	} else if fault.Of(err) == nil {
		return err
	} // otherwise the clone is incomplete: nobody can read it, but its bytes count against the quota
	away, err := r.Files().Away()
	far, failed := r.Ledger().Store().BucketStatus()
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	if far != nil {
		away += far.Cold
	}
	e.Stamp, e.Bytes = stamp, SizeOf(h.dir(place))+away
	if err := h.index.put(place, &e); err != nil {
		return err
	}
	h.entryChanged(place, old, e)
	h.mu.Lock()
	defer h.mu.Unlock()
	if wait := h.changeSignals[place]; wait != nil {
		close(wait)
		delete(h.changeSignals, place)
	}
	return nil
}

// entryChanged updates the in-memory records after the entry of a ledger has changed.
func (h *Host) entryChanged(place string, was, is entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.usageOf(place)
	u.bytes += is.Bytes - was.Bytes
	if _, known := h.stamps[place]; !known {
		u.ledgers++
	}
	h.stamps[place] = is.Stamp
	if was.Ledger != is.Ledger {
		h.unlist(place, was.Ledger)
	}
	if id := is.Ledger.String(); !is.Ledger.IsZero() && !slices.Contains(h.places[id], place) {
		h.places[id] = append(h.places[id], place)
	}
}

// unlist notes that a place no longer has a ledger. The caller holds mu.
func (h *Host) unlist(place string, ledger objectstore.Hash) {
	id := ledger.String()
	if h.places[id] = slices.DeleteFunc(h.places[id], func(p string) bool { return p == place }); len(h.places[id]) == 0 {
		delete(h.places, id)
	}
}

// placeOf returns the place of a ledger that somebody names by its id. Other names stay as they are.
func (h *Host) placeOf(name string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if list := h.places[name]; len(list) > 0 {
		return list[0]
	}
	return name
}

// changed returns a channel that is closed when the ledger at a place has changed. It is nil if there is no ledger.
// With a store, each scan closes the channel, too: another host may have written the ledger.
func (h *Host) changed(place string) <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, _, valid := split(place)
	if _, known := h.stamps[place]; !known && (h.store == nil || !valid) {
		return nil
	}
	if h.changeSignals[place] == nil {
		h.changeSignals[place] = make(chan struct{})
	}
	return h.changeSignals[place]
}
