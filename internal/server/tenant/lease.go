package tenant

import (
	"cmp"
	"context"
	"errors"
	"os"
	"runtime"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// Serve returns the options with which a handler answers for the host.
func (h *Host) Serve(o answers.Options) answers.Options {
	o.Find = func(place string, _ []byte) (answers.Repository, bool) {
		return &lease{h: h, place: h.placeOf(place)}, true
	}
	if h.store != nil {
		o.Secret = h.store.secret
	}
	o.Done = func(r answers.Repository) { r.(*lease).end() }
	return o
}

// Read opens the repository at a place if the holder of key may read it. room counts uploaded bytes, and fails if they exceed
// the quota; call it before each write. Call done in the same goroutine, also after an error.
func (h *Host) Read(place string, key []byte) (r *repo.Repository, room func(bytes int) error, done func(), err error) {
	l := &lease{h: h, place: place}
	r, err = l.open(key)
	return r, l.beforeWrite, l.end, err
}

// lease is one request's use of a ledger of the host. It opens the repository only for a client that may read it. It is not safe
// for concurrent use.
type lease struct {
	h        *Host
	place    string
	client   objectstore.Account // the client; empty if the ledger does not know the key
	received int64               // bytes received
	opened   *openRepo           // nil: the repository was not opened
	wrote    bool                // this host has taken the write lease for the request

	begun bool // the request is counted
	began time.Duration
}

// Readable implements sync.Repository.
func (l *lease) Readable(key []byte) (answers.Readable, error) {
	r, err := l.open(key)
	if err != nil {
		return answers.Readable{}, err
	}
	return r.Node(l.h.Key).Readable(key)
}

// Judge implements sync.Repository.
func (l *lease) Judge(key []byte) (answers.Judge, error) {
	r, err := l.open(key)
	if err != nil {
		return nil, err
	}
	judge, err := r.Node(l.h.Key).Judge(key)
	if err == nil {
		err = l.beforeWrite(0)
	}
	return judge, err
}

// Take implements sync.Repository.
func (l *lease) Take(key []byte) (answers.Take, error) {
	if l.h.mayCreate(l.place, key) {
		l.client = accountOf(key)
		return l.create, l.begin()
	}
	r, err := l.open(key)
	if err != nil {
		return nil, err
	}
	take, err := r.Node(nil).Take(key)
	if err == nil {
		err = l.beforeWrite(0)
	}
	return func(ctx context.Context, from *answers.Reader) ([]answers.Verdict, error) {
		from.Limit(l.beforeWrite)
		verdicts, err := take(ctx, from)
		if err == nil && l.h.store != nil { // all hosts know a new reader before the client gets the answer
			err = l.h.updateIndex(l.opened)
		}
		return verdicts, err
	}, err
}

// Hear implements sync.Repository. A host makes no blocks.
func (l *lease) Hear([]byte, []byte) error { return answers.Denied() }

// Files implements sync.Repository.
func (l *lease) Files(key []byte, writes bool) (answers.Files, error) {
	r, err := l.open(key)
	if err != nil {
		return nil, err
	}
	files, err := r.Node(nil).Files(key, writes)
	if err == nil && writes {
		err = l.beforeWrite(0)
	}
	return countingWriter{files, l}, err
}

// countingWriter counts the bytes of files that somebody sends.
type countingWriter struct {
	answers.Files
	l *lease
}

func (c countingWriter) Write(kind objectstore.Kind, data []byte) error {
	if err := c.l.beforeWrite(len(data)); err != nil {
		return err
	}
	return c.Files.Write(kind, data)
}

// Moved implements sync.Repository. It does not open the ledger.
func (l *lease) Moved() <-chan struct{} { return l.h.changed(l.place) }

// beforeWrite comes before each write. It counts received bytes against the quota, and takes the write lease from another host.
func (l *lease) beforeWrite(n int) error {
	if err := l.h.reserveBytes(l.place, l.client, int64(n)); err != nil {
		return err
	}
	l.received += int64(n)
	if l.opened == nil || l.wrote {
		return nil
	}
	l.wrote = true
	return l.h.acquireWriteLease(l.opened)
}

// open opens the repository if the holder of key may read it.
func (l *lease) open(key []byte) (*repo.Repository, error) {
	h := l.h
	he, all, err := h.index.readers(l.place, key)
	if _, _, valid := split(l.place); err == nil && !he && !all && valid && h.store != nil {
		he, all, err = h.store.readers(l.place, key)
	}
	if err != nil {
		return nil, err
	}
	if !he && !all {
		return nil, answers.Denied()
	}
	if err := gateway.CheckBan(h.dir(l.place), accountOf(key)); err != nil { // before the request counts against the quota
		return nil, err
	}
	if he {
		l.client = accountOf(key)
	}
	if err := l.begin(); err != nil {
		return nil, err
	}
	is, err := h.use(l.place)
	if err != nil {
		return nil, err
	}
	if l.opened != nil { // the request has asked before
		h.unref(l.opened)
	}
	if l.opened = is; h.store != nil { // only now does the index know what other hosts have written
		if he, all, err = h.index.readers(l.place, key); err != nil || !he && !all {
			return nil, cmp.Or(err, answers.Denied())
		}
	}
	if _, err := gateway.Identify(is.r, key); err != nil { // the key may sign for another account, which is banned
		return nil, err
	}
	return is.r, nil
}

// begin counts the request and its CPU time.
func (l *lease) begin() error {
	if l.begun {
		return nil
	}
	if busy := l.h.charge(l.place, l.client); busy != nil {
		return busy
	}
	runtime.LockOSThread()
	l.begun, l.began = true, threadTime()
	return nil
}

func (l *lease) end() {
	if !l.begun {
		return
	}
	l.h.chargeCPU(l.place, l.client, threadTime()-l.began)
	runtime.UnlockOSThread()
	if l.opened != nil {
		l.h.unref(l.opened)
	}
	l.h.releaseBytes(l.place, l.received)
}

// mayCreate tells whether the holder of key may create a ledger at a place: the place must belong to that account, and be empty or
// hold an interrupted push. For other places the answer would reveal which are taken.
func (h *Host) mayCreate(place string, key []byte) bool {
	_, _, ok := split(place)
	who := accountOf(key)
	h.mu.Lock()
	own := ok && who != "" && h.owner(place) == who
	h.mu.Unlock()
	if !own {
		return false
	}
	if h.store != nil {
		if log, err := h.store.logOf(place); log != "" || err != nil {
			return false
		}
		if _, err := os.Stat(cacheFile(h.dir(place))); err == nil { // the ledger was deleted in the store, which use notices
			if is, err := h.use(place); err == nil {
				h.unref(is)
			}
		}
	}
	e, _, err := h.index.get(place)
	h.mu.Lock()
	defer h.mu.Unlock()
	return err == nil && e.Directory.IsZero() && h.open[place] == nil
}

// create makes a ledger from the first blocks that somebody pushes to a place.
func (l *lease) create(ctx context.Context, from *answers.Reader) ([]answers.Verdict, error) {
	h := l.h
	h.mu.Lock()
	busy := h.creating[l.place]
	h.creating[l.place] = true
	h.mu.Unlock()
	if busy {
		return nil, fault.New(fault.TooManyRequests, "Try again when it is done.", "somebody else is pushing to %s", l.place)
	}
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.creating, l.place)
	}()
	if err := errors.Join(h.checkLedgerQuota(l.place), l.beforeWrite(0)); err != nil {
		return nil, err
	}
	from.Limit(l.beforeWrite)
	verdicts, err := repo.Take(ctx, h.dir(l.place), from)
	if stamp := stampOf(h.dir(l.place)); stamp != "" { // the bytes of an interrupted push count too
		err = errors.Join(err, h.indexClosed(l.place, stamp))
	}
	if err != nil || h.store == nil {
		return verdicts, err
	}
	if l.opened, err = h.use(l.place); err != nil { // the store has the ledger before the client gets the answer
		return nil, err
	}
	for _, v := range verdicts {
		if has, err := l.opened.r.Ledger().Store().Has(v.Block); v.Word == answers.Included && !has {
			return nil, cmp.Or(err, errLostRace(l.place))
		}
	}
	return verdicts, err
}
