package tenant

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// Cached is how long the folder of a ledger of the store stays after the host last opened it.
const Cached = 24 * time.Hour

// cacheFile names the log of which the folder of a ledger is a cache. Without this file, the folder may be the only copy. Each
// opening writes the file anew.
func cacheFile(dir string) string { return filepath.Join(dir, ".aergo", "cache") }

func markCache(dir, log string) error {
	path := cacheFile(dir)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path+".new", []byte(log), 0o600)); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func hasDatabase(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, ".aergo", "db"))
	return !errors.Is(err, fs.ErrNotExist)
}

// hasForeignData reports whether the folder of a place has something else than a cache of the given log: another ledger, or a
// replica that somebody has detached or attached elsewhere. Writes to such a replica would not reach the store.
func (h *Host) hasForeignData(place, log string) (bool, error) {
	dir := h.dir(place)
	own, err := os.ReadFile(cacheFile(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if string(own) != log {
		return len(own) > 0 || hasDatabase(dir), nil
	}
	if log == "" || !hasDatabase(dir) {
		return false, nil
	}
	var at repo.BucketConfig
	data, err := os.ReadFile(filepath.Join(dir, ".aergo", "store"))
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &at)
	}
	return err == nil && at.Address != h.store.addressOf(place, log), err
}

// onlyCache reports whether the store has all that is in the folder of a ledger. It has no bans, hooks, tokens or passwords, and no
// files of the operator.
func onlyCache(dir string) bool {
	for _, name := range []string{"hooks", "tokens.json", "password.json"} {
		if _, err := os.Lstat(filepath.Join(dir, ".aergo", name)); !errors.Is(err, fs.ErrNotExist) {
			return false
		}
	}
	banned, err := gateway.Banned(dir)
	list, e := os.ReadDir(dir)
	return err == nil && e == nil && len(banned) == 0 && len(list) == 1
}

// openShared opens the ledger that the store has at a place. If the store has none and this disk has one, it sends this ledger to
// the store.
func (h *Host) openShared(place string) (*repo.Repository, error) {
	dir, o := h.dir(place), h.store.options()
	log, err := h.store.logOf(place)
	if err != nil {
		return nil, err
	}
	if foreign, err := h.hasForeignData(place, log); err != nil {
		return nil, err
	} else if foreign {
		if err := h.setAside(place); err != nil {
			return nil, err
		}
	}
	if log == "" {
		return h.adopt(place, o)
	}
	if err := markCache(dir, log); err != nil {
		return nil, err
	}
	if hasDatabase(dir) {
		return repo.Open(dir, o)
	}
	return repo.Restore(dir, h.store.configOf(place, log), objectstore.Hash{}, o)
}

// adopt sends the ledger in the folder of a place to the store. Each attempt writes a log with a new name, and one object gives
// the place to a complete log. So an attempt that is cut off, or that another host beats, harms nobody.
func (h *Host) adopt(place string, o repo.Options) (*repo.Repository, error) {
	dir, log := h.dir(place), newLogName()
	stamp := stampOf(dir)
	if stamp == "" {
		return nil, answers.Denied()
	}
	if err := h.indexClosed(place, stamp); err != nil {
		return nil, err
	}
	e, _, err := h.index.get(place)
	if err != nil {
		return nil, err
	}
	if e.Directory.IsZero() { // a push has not brought all of it
		return nil, answers.Denied()
	}
	r, err := repo.Attach(dir, h.store.configOf(place, log), h.store.key, o)
	if err != nil {
		return nil, err
	}
	won := false
	if err = h.store.publish(place, e.Readers, false); err == nil { // first, or the owner could be locked out
		won, err = h.store.claim(placesPrefix+place, log)
	}
	if err == nil && won {
		if err = markCache(dir, log); err == nil {
			return r, nil
		}
	}
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	if err = r.Close(); err == nil {
		if err = repo.Detach(dir, false, o); err == nil {
			h.store.discard(place, log)
		}
	}
	return nil, errors.Join(errLostRace(place), err)
}

func errLostRace(place string) error {
	return fault.New(fault.TooManyRequests, "Push again.", "another push has made the ledger %s at the same time", place)
}

// isVacated reports whether the store is known to have no ledger at a place, as after another host has deleted it.
func (h *Host) isVacated(place string) bool {
	log, err := h.store.logOf(place)
	return log == "" && err == nil
}

// retireIfMoved closes an open ledger that another host has renamed. Its log is still valid, so no request notices that.
func (h *Host) retireIfMoved(place string) error {
	h.mu.Lock()
	is := h.open[place]
	open := is != nil && is.closed == nil && is.loaded.Load()
	h.mu.Unlock()
	if !open {
		return nil
	}
	log, err := h.store.logOf(place)
	if err != nil {
		return err
	}
	if moved, err := h.hasForeignData(place, log); !moved {
		return err
	}
	h.mu.Lock()
	if open = is.closed == nil; open {
		is.users++
	}
	h.mu.Unlock()
	if open {
		h.retire(is)
		h.unref(is)
	}
	return nil
}

// setAside moves the folder of a place out of the way, because it is no cache of what the store has there. It deletes
// nothing: the store may be the one that is wrong.
func (h *Host) setAside(place string) error {
	to := filepath.Join(h.root, ".aergo", "aside", fmt.Sprint(strings.ReplaceAll(place, "/", "+"), "+", time.Now().UnixNano()))
	if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.Rename(h.dir(place), to)); err != nil {
		return err
	}
	h.log.Warn("the folder was detached, or the store has another ledger at this path, or none. Delete the old folder if you do not need it", "place", place, "folder", to)
	return h.forget(place)
}

// refresh reads what other hosts had written to a ledger when a request came. Requests that wait together share one look.
func (h *Host) refresh(is *openRepo, came time.Time) error {
	is.writeLeaseMu.Lock()
	defer is.writeLeaseMu.Unlock()
	if is.fresh.After(came) {
		return nil
	}
	began := time.Now()
	if err := is.r.Ledger().Store().Refresh(context.Background()); err != nil {
		return err
	}
	is.fresh = began
	return nil
}

// acquireWriteLease makes this host the one that writes a ledger, unless it is that already. The host that had the write lease needs
// no notice: its next write is refused, and it acquires the lease again for the next client that writes there.
func (h *Host) acquireWriteLease(is *openRepo) error {
	if h.store == nil {
		return nil
	}
	is.writeLeaseMu.Lock()
	defer is.writeLeaseMu.Unlock()
	if is.r.Ledger().Store().Writable() == nil {
		return nil
	}
	err := is.r.Node(h.store.key).TakeStore()
	if err != nil && h.isVacated(is.place) {
		h.retire(is)
		return answers.Denied()
	}
	if errors.Is(err, objectstore.ErrReplaced) {
		h.retire(is)
	}
	return localError(err)
}

// publishedReaders says when the store last got the readers of a ledger from this host, and of which directory block.
type publishedReaders struct {
	directory objectstore.Hash
	at        time.Time
}

// publish tells the other hosts who may read a ledger. Each host does so for each directory that is new to it, because the host
// that changed the directory may have died before it could. It looks again after a day. The caller holds noting.
func (h *Host) publish(is *openRepo) error {
	if h.store == nil {
		return nil
	}
	state, err := is.r.Ledger().DD().Head()
	h.mu.Lock()
	last := h.published[is.place]
	h.mu.Unlock()
	if err != nil || state.Block().ID == last.directory && time.Since(last.at) < Cached {
		return err
	}
	readers, err := readersOf(state)
	if err == nil {
		err = h.store.publish(is.place, readers, is.r.Ledger().Store().Writable() == nil)
	}
	if err == nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.published[is.place] = publishedReaders{state.Block().ID, time.Now()}
	}
	return err
}

// localError marks an error as a failure of this machine. Otherwise a client would get a denial for it.
func localError(err error) error {
	if f := fault.Of(err); f != nil && !errors.Is(err, answers.Denied()) && f.ID != fault.TooManyRequests {
		return fault.Mark(err, f.ID, f.Next)
	}
	return err
}

// maintainCache sends the ledger in a folder to the store if it is not there yet, and deletes a cache that nobody has used since the given
// time. It reports whether the folder is still there.
func (h *Host) maintainCache(place string, since time.Time) (there bool, err error) {
	dir := h.dir(place)
	info, err := os.Stat(cacheFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		is, err := h.use(place)
		if err == nil {
			h.unref(is)
		} else if errors.Is(err, answers.Denied()) {
			err = nil
		}
		return true, err
	}
	if err != nil || info.ModTime().After(since) || !onlyCache(dir) {
		return true, err
	}
	done, isIdle := h.reserveIfIdle(place)
	if !isIdle {
		return true, nil
	}
	defer done()
	log, err := h.store.logOf(place)
	if err != nil {
		return true, err
	}
	if foreign, err := h.hasForeignData(place, log); err != nil {
		return true, err
	} else if foreign {
		return false, h.setAside(place)
	}
	if err := h.removeFolder(h.dir(place)); err != nil {
		return true, err
	}
	return false, h.evicted(place)
}

// evicted leaves only the bytes in the entry of a ledger whose cache was deleted. The store still has them, so they count against
// the quota.
func (h *Host) evicted(place string) error {
	old, _, err := h.index.get(place)
	if err != nil {
		return err
	}
	e := entry{Bytes: old.Bytes}
	if err := h.index.put(place, &e); err != nil {
		return err
	}
	h.entryChanged(place, old, e)
	return nil
}
