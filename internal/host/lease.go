package host

import (
	"context"
	"errors"
	"runtime"
	"time"

	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	answers "github.com/aergo-git/aergo-git/sync"
)

// Serve returns the options with which a handler answers for the host.
func (h *Host) Serve(o answers.Options) answers.Options {
	o.Find = func(place string, _ []byte) (answers.Repository, bool) {
		return &lease{h: h, place: h.placeOf(place)}, true
	}
	o.Done = func(r answers.Repository) { r.(*lease).end() }
	return o
}

// Read opens the repository at a place if the holder of key may read it. room counts uploaded bytes, and fails if they exceed
// the quota. Call done in the same goroutine, also after an error.
func (h *Host) Read(place string, key []byte) (r *repo.Repository, room func(bytes int) error, done func(), err error) {
	l := &lease{h: h, place: place}
	r, err = l.open(key)
	return r, l.fill, l.end, err
}

// lease is one request's use of a ledger of the host. It opens the repository only for a client that may read it. It is not safe
// for concurrent use.
type lease struct {
	h     *Host
	place string
	who   objectstore.Account // the client; empty if the ledger does not know the key
	came  int64               // bytes received
	done  func()              // releases the repository; nil if it was not opened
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
	if err == nil {
		err = l.fill(0)
	}
	if err != nil {
		return nil, err
	}
	return r.Node(l.h.Key).Judge(key)
}

// Take implements sync.Repository.
func (l *lease) Take(key []byte) (answers.Take, error) {
	if l.h.empty(l.place, key) {
		l.who = accountOf(key)
		return l.make, l.begin()
	}
	r, err := l.open(key)
	if err != nil {
		return nil, err
	}
	take, err := r.Node(nil).Take(key)
	if err == nil {
		err = l.fill(0)
	}
	return func(ctx context.Context, from *answers.Reader) ([]answers.Verdict, error) {
		from.Limit(l.fill)
		return take(ctx, from)
	}, err
}

// Hear implements sync.Repository. A host makes no blocks.
func (l *lease) Hear([]byte, []byte) error { return answers.Denied() }

// Files implements sync.Repository.
func (l *lease) Files(key []byte, writes bool) (answers.Files, error) {
	r, err := l.open(key)
	if err == nil && writes {
		err = l.fill(0)
	}
	if err != nil {
		return nil, err
	}
	files, err := r.Node(nil).Files(key, writes)
	return counted{files, l}, err
}

// counted counts the bytes of files that somebody sends.
type counted struct {
	answers.Files
	l *lease
}

func (c counted) Write(kind objectstore.Kind, data []byte) error {
	if err := c.l.fill(len(data)); err != nil {
		return err
	}
	return c.Files.Write(kind, data)
}

// Moved implements sync.Repository. It does not open the ledger.
func (l *lease) Moved() <-chan struct{} { return l.h.changed(l.place) }

// fill counts received bytes against the quota.
func (l *lease) fill(n int) error {
	err := l.h.fill(l.place, l.who, int64(n))
	if err == nil {
		l.came += int64(n)
	}
	return err
}

// open opens the repository if the holder of key may read it.
func (l *lease) open(key []byte) (*repo.Repository, error) {
	he, all, err := l.h.index.readers(l.place, key)
	if err != nil {
		return nil, err
	}
	if !he && !all || Bars(l.h.dir(l.place), key) {
		return nil, answers.Denied()
	}
	if he {
		l.who = accountOf(key)
	}
	if err := l.begin(); err != nil {
		return nil, err
	}
	r, done, err := l.h.Use(l.place)
	if err != nil {
		return nil, err
	}
	l.done = done
	return r, nil
}

// begin counts the request and its CPU time.
func (l *lease) begin() error {
	if busy := l.h.charge(l.place, l.who); busy != nil {
		return busy
	}
	runtime.LockOSThread()
	l.done, l.began = func() {}, threadTime()
	return nil
}

func (l *lease) end() {
	if l.done == nil {
		return
	}
	l.h.used(l.place, l.who, threadTime()-l.began)
	runtime.UnlockOSThread()
	l.done()
	l.h.filled(l.place, l.came)
}

// empty tells whether the holder of key may create a ledger at a place: the place must belong to that account, and be empty or
// hold an interrupted push. For other places the answer would reveal which are taken.
func (h *Host) empty(place string, key []byte) bool {
	_, _, ok := split(place)
	who := accountOf(key)
	h.mu.Lock()
	own := ok && who != "" && h.owner(place) == who
	h.mu.Unlock()
	if !own {
		return false
	}
	e, _, err := h.index.get(place)
	h.mu.Lock()
	defer h.mu.Unlock()
	return err == nil && e.Directory.IsZero() && h.open[place] == nil
}

// make makes a ledger from the first blocks that somebody pushes to a place.
func (l *lease) make(ctx context.Context, from *answers.Reader) ([]answers.Verdict, error) {
	h := l.h
	h.mu.Lock()
	busy := h.making[l.place]
	h.making[l.place] = true
	h.mu.Unlock()
	if busy {
		return nil, fault.New("AG0804", "Try again when it is done.", "somebody else is pushing to %s", l.place)
	}
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.making, l.place)
	}()
	if err := errors.Join(h.oneMore(l.place), l.fill(0)); err != nil {
		return nil, err
	}
	from.Limit(l.fill)
	verdicts, err := repo.Take(ctx, h.dir(l.place), from)
	if stamp := stampOf(h.dir(l.place)); stamp != "" { // the bytes of an interrupted push count too
		err = errors.Join(err, h.read(l.place, stamp))
	}
	return verdicts, err
}
