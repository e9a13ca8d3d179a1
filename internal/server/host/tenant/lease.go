package tenant

import (
	"cmp"
	"context"
	"errors"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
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

// Read opens the ledger at a place if the holder of key may read it. Call its Done in the same goroutine, also after an error.
func (h *Host) Read(place string, key []byte) (gateway.Ledger, error) {
	return (&lease{h: h, place: place}).ledger(key)
}

func (l *lease) ledger(key []byte) (served gateway.Ledger, err error) {
	served = gateway.Ledger{Producer: l.h.Key, Upload: l.beforeWrite, Charge: l.renew, Publish: l.beforePublish, Location: l.Location, Done: l.end}
	if served.Repository, err = l.open(key); err == nil {
		served.Closing, served.Pause = l.opened.retiring, l.pause
		served.Tenant, _, _ = split(l.place)
	}
	return served, err
}

// renew brings a long session up to date with what other hosts and the session itself have written.
func (l *lease) renew() error {
	if l.h.store == nil && !l.wrote {
		return nil
	}
	err := l.h.catchUp(l.opened, time.Now())
	l.h.releaseBytes(l.place, l.received)
	l.wrote, l.received = false, 0
	return localError(err)
}

// beforePublish takes the write lease if the host has to sign the heads that another host has made.
func (l *lease) beforePublish() error {
	if l.h.store == nil {
		return nil
	}
	if must, err := l.opened.r.Node(l.h.Key).MustPublish(); !must {
		return err
	}
	return l.h.acquireWriteLease(l.opened)
}

// lease is one request's use of a ledger of the host. It opens the repository only for a client that may read it. It is not safe
// for concurrent use.
type lease struct {
	h        *Host
	place    string
	renamed  bool                // the client has asked for an earlier place of the ledger
	client   objectstore.Account // the client; empty if the ledger does not know the key
	received int64               // bytes received
	opened   *openRepo           // nil: the repository was not opened
	wrote    bool                // the request has begun to write

	begun  bool // the request is counted
	began  time.Duration
	thread atomic.Int64  // that the request has locked, or 0
	paced  time.Duration // the thread's time at its last pause
}

// Readable implements sync.Repository.
func (l *lease) Readable(key []byte) (answers.Readable, error) {
	node, err := l.reader(key)
	if err != nil {
		return answers.Readable{}, err
	}
	return node.Readable(key)
}

// ReadableByPeer is Readable for a client that comes [answers.AsPeer].
func (l *lease) ReadableByPeer(key []byte) (answers.Readable, error) {
	node, err := l.reader(key)
	if err != nil {
		return answers.Readable{}, err
	}
	return node.ReadableByPeer(key)
}

// reader opens the ledger for a fetch.
func (l *lease) reader(key []byte) (repo.Node, error) {
	r, err := l.open(key)
	if err == nil {
		err = l.beforePublish()
	}
	if err != nil {
		return repo.Node{}, err
	}

	node := r.Node(l.h.Key)
	// A head statement that is not stored could be contradicted later. So on a full disk, clients get the signed blocks without one.
	isReadOnly := hasCode(r.Ledger().Store().Writable(), fault.DiskUnwritable)
	if isReadOnly || l.h.checkRoom(l.place) != nil {
		node = node.Unpublished()
	}
	return node, nil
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
	return func(ctx context.Context, list [][]byte, tell func([]answers.Verdict) error) error {
		return gateway.Unfenced(func() error {
			if err := l.beforeWrite(0); err != nil {
				return err
			}
			return judge(ctx, list, func(verdicts []answers.Verdict) error {
				list = list[len(verdicts):]
				return cmp.Or(l.h.updateIndex(l.opened), tell(verdicts)) // a new reader is known before the client gets the answer
			})
		})
	}, err
}

// Take implements sync.Repository.
func (l *lease) Take(key []byte) (answers.Take, error) {
	if may, err := l.h.mayCreate(l.place, key); err != nil {
		return nil, err
	} else if may {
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

// Hear implements sync.Repository. A host is no validator.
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
func (l *lease) Moved() <-chan struct{} {
	if changed := l.h.changed(l.place); changed != nil {
		return changed
	}
	now, _ := l.h.Current(l.place) // Readable reports the error
	return l.h.changed(now)
}

// beforeWrite comes before each write. It counts received bytes against the quota, and takes the write lease from another host.
func (l *lease) beforeWrite(n int) error {
	if err := l.h.reserveBytes(l.place, l.client, int64(n)); err != nil {
		return err
	}
	l.received += int64(n)
	if l.opened == nil || l.wrote && n > 0 {
		return nil
	}
	if err := l.h.checkNotArchived(l.place); err != nil {
		return err
	}
	if err := l.h.checkRoom(l.place); err != nil {
		return err
	}
	l.wrote = true
	return l.h.acquireWriteLease(l.opened)
}

// open opens the repository if the holder of key may read it. It follows a rename.
func (l *lease) open(key []byte) (*repo.Repository, error) {
	r, denied := l.openHere(key)
	if !errors.Is(denied, answers.Denied()) {
		return r, denied
	}
	now, err := l.h.Current(l.place)
	if err != nil || now == l.place {
		return nil, cmp.Or(err, denied)
	}
	l.place, l.renamed = now, true
	return l.openHere(key)
}

// accessList knows who may use a ledger, without opening it.
type accessList interface {
	readers(place string, key []byte) (member, public bool, err error)
	takesStrangers(place string) (bool, error)
}

// admits tells whether the holder of a key has a role in a ledger, and whether they can use it without one.
func admits(list accessList, place string, key []byte) (member, anybody bool, err error) {
	member, anybody, err = list.readers(place, key)
	if err == nil && !member && !anybody && key != nil {
		anybody, err = list.takesStrangers(place)
	}
	return member, anybody, err
}

func (l *lease) openHere(key []byte) (*repo.Repository, error) {
	h := l.h
	holder, all, err := admits(h.index, l.place, key)
	if _, _, valid := split(l.place); err == nil && !holder && !all && valid && h.store != nil {
		holder, all, err = admits(h.store, l.place, key)
	}
	if err != nil {
		return nil, err
	}
	if !holder && !all {
		return nil, answers.Denied()
	}
	if err := gateway.CheckBan(h.dir(l.place), accountOf(key)); err != nil { // before the request counts against the quota
		return nil, err
	}
	if holder {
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
		if holder, all, err = admits(h.index, l.place, key); err != nil || !holder && !all {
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
	l.paced = l.began
	l.thread.Store(threadID())
	return nil
}

func (l *lease) end() {
	if !l.begun {
		return
	}
	l.h.chargeCPU(l.place, l.client, threadTime()-l.began)
	l.thread.Store(0)
	runtime.UnlockOSThread()
	if l.opened != nil {
		l.h.unref(l.opened)
	}
	l.h.releaseBytes(l.place, l.received)
}

// mayCreate tells whether the holder of key may create a ledger at a place by a push. They must administer its owner: for other places the answer
// would reveal which are taken.
func (h *Host) mayCreate(place string, key []byte) (bool, error) {
	is, err := h.Administers(hosting.OwnerOf(place), key)
	if err != nil && h.IsDamaged(hosting.OrgOf(hosting.OwnerOf(place))) && !h.isEmpty(place) { // the ledger itself decides
		return false, nil
	}
	if !is || !IsPlace(place) || hosting.IsOrg(place) || !h.isEmpty(place) {
		return false, err
	}
	now, err := h.Current(place)
	return (now == place || h.isEmpty(now)) && err == nil, err
}

// isEmpty tells whether a place has nothing, or only an interrupted push.
func (h *Host) isEmpty(place string) bool {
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
	isUsed := h.open[place] != nil && !h.open[place].isReserved
	return err == nil && e.Directory.IsZero() && !isUsed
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
	if objectstore.CheckRoom(h.root) != nil {
		return nil, DiskFullError()
	}
	if err := h.checkLedgerQuota(l.place); err != nil {
		return nil, err
	}
	if err := l.beforeWrite(0); err != nil {
		return nil, err
	}
	if err := h.Reuse(l.place); err != nil {
		return nil, err
	}
	from.Limit(l.beforeWrite)
	h.awaitReservation(l.place)
	verdicts, err := repo.Take(ctx, h.dir(l.place), from)
	if stamp := stampOf(h.dir(l.place)); stamp != "" { // the bytes of an interrupted push count too
		err = errors.Join(err, h.indexClosed(l.place, stamp))
		h.conditions.set(l.place, condition{})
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
