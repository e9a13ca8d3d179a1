package host

import (
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/sign"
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
	// mostOpen is how many repositories stay open, each with tens of files. The limit is exceeded only while all are in use;
	// package sync limits that number.
	mostOpen = 64
	// idle is how long an unused repository stays open.
	idle = time.Minute
	// scanning is how often the host looks for ledgers that were made or changed in its folder.
	scanning = 30 * time.Second
)

// Settings are the owners and quotas of a host.
type Settings struct {
	Quota Quota `toml:"quota"`
	// Accounts has the owners by the names of their folders. Nobody else may store new ledgers.
	Accounts map[string]objectstore.Account `toml:"accounts"`
}

// Check fails if an owner has no valid name or account.
func (s Settings) Check() error {
	for name, account := range s.Accounts {
		if !part.MatchString(name) {
			return fault.New("AG0102", "Use lower-case letters, digits, dots, hyphens and underscores.", "%q cannot be the name of an owner's folder", name)
		}
		if _, _, err := sign.ParseAccount(string(account)); err != nil {
			return fault.New("AG0102", "aergo key show NAME --account prints the account of a key.", "the account of %s is not valid: %w", name, err)
		}
	}
	return nil
}

// Host has the ledgers of a folder.
type Host struct {
	// Key makes the blocks of ledgers that have appointed it. It is nil unless the host is a node. Set it before Serve.
	Key crypto.Signer

	log   *slog.Logger
	root  string
	index index

	scans sync.Mutex // held by scan

	mu     sync.Mutex // guards the following fields
	set    Settings
	open   map[string]*opened
	making map[string]bool          // places where a ledger is being created
	stamps map[string]string        // of the entries in the index
	uses   map[string]*use          // by the owner's folder
	waits  map[string]chan struct{} // closed when the ledger at a place has changed
	places map[string]string        // by the ids of the ledgers
	end    chan struct{}
	ended  sync.WaitGroup
}

// opened is an open repository, or one that is being opened.
type opened struct {
	place string
	load  func() // opens it, or waits until it is open
	r     *repo.Repository
	err   error

	noting sync.Mutex // held while the index is written

	users  int // guarded by Host.mu, as the fields below
	used   time.Time
	closed chan struct{} // set when it is being closed
}

// Open opens the host in a folder.
func Open(root string, set Settings, log *slog.Logger) (*Host, error) {
	if err := os.MkdirAll(filepath.Join(root, indexFolder), 0o700); err != nil {
		return nil, fmt.Errorf("opening the host's folder: %w", err)
	}
	db, err := objectstore.Open(filepath.Join(root, indexFolder), objectstore.Options{})
	if err != nil {
		return nil, fmt.Errorf("opening the host's index: %w", err)
	}
	h := &Host{log: log, set: set, root: root, index: index{db}, open: map[string]*opened{}, making: map[string]bool{}, stamps: map[string]string{}, uses: map[string]*use{}, waits: map[string]chan struct{}{}, places: map[string]string{}, end: make(chan struct{})}
	if err := h.index.each(func(place string, e entry) { h.counted(place, entry{}, e) }); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	h.ended.Go(func() {
		for tick := time.NewTicker(scanning); ; {
			h.scan()
			h.rest(time.Now().Add(-idle))
			select {
			case <-tick.C:
			case <-h.end:
				tick.Stop()
				return
			}
		}
	})
	return h, nil
}

// Set replaces the settings. They count from the next request on.
func (h *Host) Set(set Settings) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.set = set
}

// Close closes all repositories. Nobody may use them any more.
func (h *Host) Close() error {
	close(h.end)
	h.ended.Wait()
	h.rest(time.Now().Add(time.Hour))
	return h.index.db.Close()
}

// Healthy returns an error if the host cannot write.
func (h *Host) Healthy() error { return h.index.db.Writable() }

// part matches each of the two parts of a place. It allows only lower case, so that names mean the same on all file systems.
var part = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,99}$`)

// split gives the parts of a place; ok is false if it cannot be one.
func split(place string) (owner, name string, ok bool) {
	owner, name, ok = strings.Cut(place, "/")
	return owner, name, ok && part.MatchString(owner) && part.MatchString(name)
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
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), " ", info.ModTime().UnixNano())
}

// Use gives the repository at a place, which stays open until done is called.
func (h *Host) Use(place string) (r *repo.Repository, done func(), err error) {
	is := h.take(place)
	is.load()
	done = sync.OnceFunc(func() { h.leave(is) })
	if is.err != nil {
		done()
		return nil, nil, is.err
	}
	return is.r, done, nil
}

// take increments the use count of a repository, which need not be open yet.
func (h *Host) take(place string) *opened {
	h.mu.Lock()
	defer h.mu.Unlock()
	for {
		is := h.open[place]
		old := is
		switch {
		case is != nil && is.closed == nil:
			is.users++
			return is
		case is != nil: // it is being closed
		case len(h.open) < mostOpen || h.leastUsed() == nil:
			is = &opened{place: place, users: 1}
			is.load = sync.OnceFunc(func() { is.r, is.err = h.openAt(place) })
			h.open[place] = is
			return is
		default:
			old = h.leastUsed()
			old.closed = make(chan struct{})
			go h.shut(old)
		}
		h.mu.Unlock()
		<-old.closed
		h.mu.Lock()
	}
}

func (h *Host) openAt(place string) (*repo.Repository, error) {
	if _, _, ok := split(place); !ok || stampOf(h.dir(place)) == "" {
		return nil, answers.Denied()
	}
	return repo.Open(h.dir(place), repo.Options{Bucket: bucket.Open})
}

// leastUsed returns the least recently used idle repository, or nil. The caller holds mu.
func (h *Host) leastUsed() (found *opened) {
	for _, is := range h.open {
		if is.users == 0 && is.closed == nil && (found == nil || is.used.Before(found.used)) {
			found = is
		}
	}
	return found
}

// leave ends a use of a repository.
func (h *Host) leave(is *opened) {
	if is.err == nil {
		if err := h.note(is); err != nil {
			h.log.Error("writing the host's index", "place", is.place, "error", err)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	is.users--
	is.used = time.Now()
	if is.err != nil && h.open[is.place] == is {
		delete(h.open, is.place)
	}
}

// rest closes the repositories that were not used since the given time.
func (h *Host) rest(since time.Time) {
	h.mu.Lock()
	var old []*opened
	for _, is := range h.open {
		if is.users == 0 && is.closed == nil && is.used.Before(since) {
			is.closed = make(chan struct{})
			old = append(old, is)
		}
	}
	h.mu.Unlock()
	for _, is := range old {
		h.shut(is)
	}
}

// shut closes a repository that nobody uses. closed has been set.
func (h *Host) shut(is *opened) {
	defer close(is.closed)
	err := is.r.Close()
	if err == nil {
		err = h.restamp(is.place)
	}
	if err != nil {
		h.log.Error("closing a ledger", "place", is.place, "error", err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.open, is.place)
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
	h.counted(place, old, e)
	return nil
}

// note brings the index up to date after something was written to a repository.
func (h *Host) note(is *opened) error {
	is.noting.Lock()
	defer is.noting.Unlock()
	stamp := stampOf(h.dir(is.place))
	h.mu.Lock()
	known := h.stamps[is.place] == stamp
	h.mu.Unlock()
	if known {
		return nil
	}
	return h.enter(is.place, is.r, stamp)
}

// enter writes the entry of a ledger.
func (h *Host) enter(place string, r *repo.Repository, stamp string) error {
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
			if e.Readers, err = readersOf(state); err != nil {
				return err
			}
		}
	} else if fault.Of(err) == nil {
		return err
	} // otherwise the clone is incomplete: nobody can read it, but its bytes count against the quota
	e.Stamp, e.Bytes = stamp, SizeOf(h.dir(place))
	if err := h.index.put(place, &e); err != nil {
		return err
	}
	h.counted(place, old, e)
	h.mu.Lock()
	defer h.mu.Unlock()
	if wait := h.waits[place]; wait != nil {
		close(wait)
		delete(h.waits, place)
	}
	return nil
}

// counted updates the in-memory records after the entry of a ledger has changed.
func (h *Host) counted(place string, was, is entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.useOf(place)
	u.bytes += is.Bytes - was.Bytes
	if _, known := h.stamps[place]; !known {
		u.ledgers++
	}
	h.stamps[place] = is.Stamp
	if !is.Ledger.IsZero() {
		h.places[is.Ledger.String()] = place
	}
}

// placeOf returns the place of a ledger that somebody names by its id. Other names stay as they are.
func (h *Host) placeOf(name string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if place, ok := h.places[name]; ok {
		return place
	}
	return name
}

// changed returns a channel that is closed when the ledger at a place has changed. It is nil if there is no ledger.
func (h *Host) changed(place string) <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.stamps[place]; !known {
		return nil
	}
	if h.waits[place] == nil {
		h.waits[place] = make(chan struct{})
	}
	return h.waits[place]
}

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

// scan finds ledgers that were created, changed or removed while the host did not have them open.
func (h *Host) scan() {
	h.scans.Lock()
	defer h.scans.Unlock()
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
				return
			default:
			}
			there[place] = h.look(place)
		}
	}
	if err != nil { // perhaps too many files are open
		h.log.Warn("looking for ledgers", "error", err)
		return
	}
	var gone []string
	h.mu.Lock()
	for place := range h.stamps {
		if !there[place] && h.open[place] == nil {
			gone = append(gone, place)
		}
	}
	h.mu.Unlock()
	for _, place := range gone {
		if err := h.forget(place); err != nil {
			h.log.Error("writing the host's index", "place", place, "error", err)
		}
	}
}

// look reads a repository if it has changed, and brings the index up to date. It returns false if there is
// none.
func (h *Host) look(place string) bool {
	stamp := stampOf(h.dir(place))
	h.mu.Lock()
	same := h.stamps[place] == stamp || h.open[place] != nil || h.making[place]
	h.mu.Unlock()
	if same || stamp == "" {
		return stamp != ""
	}
	if err := h.read(place, stamp); err != nil {
		h.log.Warn("a ledger cannot be served", "place", place, "error", err)
	}
	return true
}

// read writes the entry of a ledger that is not open.
func (h *Host) read(place, stamp string) error {
	r, err := repo.Open(h.dir(place), repo.Options{ReadOnly: true})
	if err != nil {
		return err
	}
	return errors.Join(h.enter(place, r, stamp), r.Close())
}

func (h *Host) forget(place string) error {
	e, _, err := h.index.get(place)
	if err != nil {
		return err
	}
	if err := h.index.put(place, nil); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.useOf(place)
	u.bytes -= e.Bytes
	u.ledgers--
	delete(h.stamps, place)
	delete(h.places, e.Ledger.String())
	return nil
}
