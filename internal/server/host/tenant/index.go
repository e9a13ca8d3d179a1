package tenant

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// index records which keys may read which ledger. It is derived from the repositories, and is rebuilt if it is missing.
// It is safe for concurrent use.
type index struct {
	dir string

	mu  sync.RWMutex // held for reading during each use of db, and for writing while it is replaced
	db  *objectstore.DB
	err error // why db could not be opened again; it is closed then
}

func openIndex(dir string) (*index, error) {
	db, err := objectstore.Open(dir, objectstore.Options{})
	if err != nil {
		return nil, fmt.Errorf("opening the host's index: %w", err)
	}
	return &index{dir: dir, db: db}, nil
}

// use runs fn on the index's store. fn must not call another method of the index.
func (x *index) use(fn func(*objectstore.DB) error) error {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.err != nil {
		return x.err
	}
	return fn(x.db)
}

// isStuck reports whether the index has to be opened again: a write has failed, or its full disk has room now.
func (x *index) isStuck() bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.err != nil || x.db.Stuck()
}

// reopen opens a stuck index again, for reading only if the disk is full.
func (x *index) reopen() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.err == nil && !x.db.Stuck() { // another caller was first
		return nil
	}
	if x.err == nil {
		_ = x.db.Close() // it repeats the failure that the writer has got
	}

	fresh, err := openIndex(x.dir)
	if x.err = err; err == nil {
		x.db = fresh.db
	}
	return err
}

func (x *index) writable() error {
	return x.use(func(db *objectstore.DB) error { return errors.Join(db.Writable(), db.WriteFailure()) })
}

func (x *index) close() error { return x.use((*objectstore.DB).Close) }

// read returns the value of a key, or objectstore.ErrNotFound.
func (x *index) read(key []byte) (value []byte, err error) {
	err = x.use(func(db *objectstore.DB) (err error) {
		value, err = db.Index(key)
		return err
	})
	return value, err
}

// scan calls fn for the keys with a prefix, in order.
func (x *index) scan(prefix []byte, fn func(key, value []byte) error) error {
	return x.use(func(db *objectstore.DB) error { return db.ScanIndex(prefix, fn) })
}

// entry is what the index knows of a ledger.
type entry struct {
	Directory objectstore.Hash      `cbor:"1,keyasint"` // newest block of its directory; zero while a push has not brought all of it
	Stamp     string                `cbor:"2,keyasint"` // see stampOf
	Bytes     int64                 `cbor:"3,keyasint"`
	Readers   []objectstore.Account `cbor:"4,keyasint,omitempty"` // accounts of single keys, sorted; "": everybody; dd.Strangers: any key may call
	Ledger    objectstore.Hash      `cbor:"5,keyasint,omitzero"`  // its id
}

// The index has an entry for each ledger, and a key for each of its readers, so that looking up a reader takes the same time for
// any ledger.
func placeKey(place string) []byte { return []byte("p" + place) }

func readerKey(place string, who objectstore.Account) []byte {
	return []byte("r" + place + "\x00" + string(who))
}

// accountOf gives the account that was made from a single key; "" for no key.
func accountOf(key []byte) objectstore.Account {
	if key == nil {
		return ""
	}
	return keys.Account(keys.Public(key))
}

// readers tells whether the holder of a key may read a ledger, and whether everybody may. It always does both lookups.
func (x *index) readers(place string, key []byte) (holder, all bool, err error) {
	holder, err = objectstore.Exists(x.read(readerKey(place, accountOf(key))))
	if err != nil {
		return false, false, err
	}
	all, err = objectstore.Exists(x.read(readerKey(place, "")))
	return holder && key != nil, all, err
}

// takesStrangers tells whether a ledger has a contract that anybody may call.
func (x *index) takesStrangers(place string) (bool, error) {
	return objectstore.Exists(x.read(readerKey(place, dd.Strangers)))
}

func (x *index) get(place string) (e entry, known bool, err error) {
	data, err := x.read(placeKey(place))
	if errors.Is(err, objectstore.ErrNotFound) {
		return e, false, nil
	}
	if err == nil {
		err = wire.Unmarshal(data, &e)
	}
	return e, err == nil, err
}

// put replaces the entry of a ledger; nil removes it.
func (x *index) put(place string, e *entry) error {
	if x.isStuck() {
		if err := x.reopen(); err != nil {
			return err
		}
	}
	old, _, err := x.get(place)
	if err != nil {
		return err
	}
	return x.use(func(db *objectstore.DB) error { return replaceEntry(db, place, old, e) })
}

func replaceEntry(db *objectstore.DB, place string, old entry, e *entry) (err error) {
	b := db.NewBatch()
	defer b.Close()
	var now []objectstore.Account
	var data []byte
	if e != nil {
		now = e.Readers
		if data, err = wire.Marshal(*e); err != nil {
			return err
		}
	}
	for _, who := range old.Readers {
		if !slices.Contains(now, who) {
			err = errors.Join(err, b.SetIndex(readerKey(place, who), nil))
		}
	}
	for _, who := range now {
		err = errors.Join(err, b.SetIndex(readerKey(place, who), []byte{1}))
	}
	if err = errors.Join(err, b.SetIndex(placeKey(place), data)); err != nil {
		return err
	}
	return b.Commit()
}

func (x *index) each(fn func(place string, e entry)) error {
	return x.scan(placeKey(""), func(key, value []byte) error {
		var e entry
		if err := wire.Unmarshal(value, &e); err != nil {
			return fmt.Errorf("the index of the host is damaged. Delete its folder, and it is rebuilt: %w", err)
		}
		fn(string(key[1:]), e)
		return nil
	})
}

// readersOf returns the keys that may read any part of a ledger, as single-key accounts. Each member of a multi-key account
// reads with the member's own key.
func readersOf(state dd.State) ([]objectstore.Account, error) {
	roles, err := state.Roles()
	if err != nil {
		return nil, err
	}
	members, found := map[objectstore.Account]bool{state.Owner(): true}, map[objectstore.Account]bool{}
	for _, r := range roles {
		members[r.Account] = true
	}
	if state.Public() {
		found[""] = true
	}
	if open, err := state.OpenContracts(); err != nil {
		return nil, err
	} else if len(open) > 0 {
		found[dd.Strangers] = true
	}
	for a := range members {
		data, err := state.Described(a)
		if err != nil {
			return nil, err
		}
		if data == nil { // the account still has its initial keys, and is their hash
			found[a] = true
			continue
		}
		d, err := sign.ParseDescriptor(data)
		if err != nil {
			return nil, err
		}
		for _, key := range d.Keys() {
			if one, err := sign.KeyDescriptor(key); err != nil {
				return nil, err
			} else if d.Threshold() == 1 {
				found[objectstore.Account(sign.AccountOf(one))] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}
