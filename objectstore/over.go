package objectstore

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// over has the unsaved writes of a store that Over returned.
type over struct {
	below *DB
	batch pebbleValue       // an indexed batch: it also reads from the store below
	refs  map[string][]byte // value of each written ref in the store below; nil if the ref did not exist
	long  []pendingList

	// received has the lists that are stored whole, unless batch has written or erased them since.
	received heldLists
	// imported has the large objects of ImportHeld, by key.
	imported map[string][]byte

	// mu lets other goroutines read while a batch is committed. It guards the content of batch, long and received. It is taken after DB.commit.
	mu sync.RWMutex
}

// beginRead keeps commits out until endRead. o may be nil.
func (o *over) beginRead() {
	if o != nil {
		o.mu.RLock()
	}
}

func (o *over) endRead() {
	if o != nil {
		o.mu.RUnlock()
	}
}

// find returns an unsaved long list, or the zero value. o may be nil.
func (o *over) find(h Hash) pendingList {
	if o == nil {
		return pendingList{}
	}
	o.beginRead()
	defer o.endRead()
	return slicesx.Find(o.long, func(l pendingList) bool { return l.root == h })
}

// Over returns a store that reads from db, but keeps all writes in memory until Save writes them to
// db in one batch. So you can verify received data as if it were stored, and store only valid data.
// Only one goroutine may write. Others may read meanwhile, except during Save and the function of Mark.
// Close the store before db; this drops unsaved writes.
func (db *DB) Over() *DB {
	db.commit.Lock()
	defer db.commit.Unlock()
	return db.above()
}

// above is Over for a caller that holds commit.
func (db *DB) above() *DB {
	o := &over{below: db, batch: pebbleDB(db).NewIndexedBatch(), refs: map[string][]byte{}}
	return &DB{
		p:             db.p,
		read:          o.batch,
		over:          o,
		nodeHash:      db.nodeHash,
		whole:         db.whole,
		beforePacking: db.beforePacking,
		health:        db.health,
		settled:       db.settled,
		witness:       db.witness,
		last:          db.last,
		share:         db.share,
	}
}

// hold adds a committed batch to the unsaved writes.
func (o *over) hold(b *batch) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for name, m := range b.refs {
		if _, known := o.refs[name]; !known {
			o.refs[name] = m.old
		}
	}
	o.long = append(o.long, b.long...)
	for _, l := range b.received {
		o.received.add(l)
	}
	return o.copyWrites(b)
}

// copyWrites is Pebble's Batch.Apply, which grows a large batch by a quarter at a time, and so copies it again and again.
func (o *over) copyWrites(b *batch) error {
	for r := pebbleBatch(b).Reader(); ; {
		kind, key, value, ok, err := r.Next()
		if !ok {
			return err
		}
		if id, isObject := objectOfKey(key); isObject {
			o.received.hide(id)
		}
		if kind == pebble.InternalKeyKindSet {
			err = heldBatch(o).Set(key, value, nil)
		} else {
			err = heldBatch(o).Delete(key, nil)
		}
		if err != nil {
			return err
		}
	}
}

// hold replaces the unsaved writes.
func (db *DB) hold(batch pebbleValue, refs map[string][]byte, long, received []pendingList) error {
	old := heldBatch(db.over)
	db.over.batch, db.over.refs, db.over.long, db.read = batch, refs, long, batch
	db.over.received = heldListsOf(received)
	return old.Close()
}

// Held returns the size of the unsaved writes in bytes.
func (db *DB) Held() int {
	return heldBatch(db.over).Len() + db.over.received.bytes + slicesx.Sum(db.over.long, pendingList.Size)
}

// Mark returns a function that drops everything that was committed since Mark. It works only until
// the next Save.
func (db *DB) Mark() (back func() error) {
	size, count, refs, long := heldBatch(db.over).Len(), heldBatch(db.over).Count(), maps.Clone(db.over.refs), db.over.long
	received := db.over.received.log
	return func() error {
		data := bytes.Clone(heldBatch(db.over).Repr()[:size])
		batchrepr.SetCount(data, count)
		kept, batch := pebbleDB(db).NewBatch(), pebbleDB(db).NewIndexedBatch()
		err := kept.SetRepr(data)
		if err == nil {
			err = batch.Apply(kept, nil)
		}
		return errors.Join(err, kept.Close(), db.hold(batch, refs, long, received))
	}
}

// Save writes everything to the store below, in one synced batch. Like Commit, it fails with
// *ConflictError if a ref below has changed since it was set here. After an error nothing is lost.
func (db *DB) Save() (err error) {
	defer guard(&err)
	size := heldBatch(db.over).Len() + db.over.received.bytes + (len(db.over.received.log)+1)*keyRoom
	b := db.over.below.newBatch(size)
	defer func() { err = errors.Join(err, b.Close()) }()
	b.long = slices.Clone(db.over.long)
	for root, l := range db.over.received.byRoot {
		if l.isPacked {
			b.long = append(b.long, l)
			continue
		}
		if err := b.putList(root, list{kind: l.kind, data: l.data, owned: true}); err != nil {
			return err
		}
	}
	settled := map[Hash]bool{}
	for r := heldBatch(db.over).Reader(); ; {
		kind, key, value, ok, err := r.Next()
		if err != nil {
			return err
		}
		if !ok {
			break
		}
		switch {
		case key[0] == spaceRef: // refs are handled below
		case kind != pebble.InternalKeyKindSet:
			err = b.set(bytes.Clone(key), nil)
		case key[0] == spaceSettled:
			settled[Hash(key[1:])] = true
		case key[0] == spaceObject && len(key) == 1+HashSize && keepsStored(Kind(value[0])): // it may exist below by now
			h := Hash(key[1:])
			err = b.putList(h, list{kind: Kind(value[0]), data: value[1:], replace: settled[h], owned: true})
		default:
			err = b.set(key, value)
		}
		if err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(db.over.refs)) {
		now, err := db.Ref(name)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		if err := b.SetRef(name, db.over.refs[name], now); err != nil {
			return err
		}
	}
	if err := b.Commit(); err != nil {
		return err
	}
	return db.hold(pebbleDB(db).NewIndexedBatch(), map[string][]byte{}, nil, nil)
}
