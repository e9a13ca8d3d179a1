package migrate

import (
	"bytes"
	"errors"
	"io/fs"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The first byte of a key in a store of format 0.
const (
	spaceObject = "o" // + id => kind and bytes
	spaceSeal   = "s" // + id => signatures
	spaceRef    = "r" // + name
)

// oldStore reads a store of format 0.
type oldStore struct{ db *pebble.DB }

// silent keeps Pebble from printing, and from ending the process. The failed read returns the error.
type silent struct{}

func (silent) Infof(string, ...any)  {}
func (silent) Errorf(string, ...any) {}
func (silent) Fatalf(string, ...any) {}

// guard turns a panic of Pebble, which a damaged file can cause, into an error.
func guard(err *error) {
	if r := recover(); r != nil {
		*err = damaged("a file in .aergo/db cannot be read: %v", r)
	}
}

func openStore(dir string) (_ oldStore, err error) {
	defer guard(&err)
	filter := bloom.FilterPolicy(10) // that of format 0
	db, err := pebble.Open(dir, &pebble.Options{
		ReadOnly: true, Logger: silent{}, CacheSize: 256 << 20, Filters: map[string]pebble.FilterPolicy{filter.Name(): filter},
		MemTableSize: 64 << 20, // as in format 0; otherwise its log becomes many small tables, and each read searches them all
	})
	return oldStore{db}, unreadable(err)
}

// unreadable tells damage from a failure of this machine.
func unreadable(err error) error {
	if _, system := errors.AsType[syscall.Errno](err); err == nil || system && !errors.Is(err, fs.ErrNotExist) {
		return fault.MarkOS(err)
	}
	text, _, _ := strings.Cut(err.Error(), "\n") // the other lines are internals of Pebble
	return damaged("%s", text)
}

// close has no error, because nothing was written. Pebble may panic here after it has reported a damaged file.
func (s oldStore) close() {
	defer func() { _ = recover() }()
	_ = s.db.Close()
}

// value returns what is stored under a key. what names it for an error.
func (s oldStore) value(key, what string) (_ []byte, err error) {
	defer guard(&err)
	data, closer, err := s.db.Get([]byte(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, damaged("%s is missing", what)
	} else if err != nil {
		return nil, unreadable(err)
	}
	return bytes.Clone(data), unreadable(closer.Close())
}

// scan calls fn with the rest of each key that has a prefix. value is valid only during the call.
func (s oldStore) scan(prefix string, fn func(rest string, value []byte) error) (err error) {
	defer guard(&err)
	end := []byte(prefix)
	end[len(end)-1]++
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: []byte(prefix), UpperBound: end})
	if err != nil {
		return unreadable(err)
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		value, failed := it.ValueAndErr()
		if err = unreadable(failed); err == nil {
			err = fn(string(it.Key()[len(prefix):]), value)
		}
	}
	if failed := it.Close(); err == nil {
		return unreadable(failed)
	}
	return err
}

func (s oldStore) ref(name string) (hash, error) {
	data, err := s.value(spaceRef+name, "ref "+name)
	if err != nil {
		return hash{}, err
	}
	if len(data) != objectstore.HashSize {
		return hash{}, damaged("ref %s is not an id", name)
	}
	return hash(data), nil
}

func (s oldStore) seal(id hash) ([]byte, error) {
	return s.value(spaceSeal+string(id[:]), "the signature of "+id.Short())
}

// Get returns an object after checking it against its id.
func (s oldStore) Get(id hash) (objectstore.Kind, []byte, error) {
	stored, err := s.value(spaceObject+string(id[:]), "object "+id.Short())
	if err != nil {
		return 0, nil, err
	}
	return checkObject(id, stored)
}

func checkObject(id hash, stored []byte) (kind objectstore.Kind, data []byte, err error) {
	if len(stored) == 0 {
		return 0, nil, damaged("object %s is empty", id.Short())
	}
	var sum hash
	switch kind, data = objectstore.Kind(stored[0]), stored[1:]; kind {
	case objectstore.KindLeaf, objectstore.KindInner:
		sum, err = prolly.Format0NodeHash(kind, data)
	case objectstore.KindTransactionList, objectstore.KindReceiptList, objectstore.KindChangeList:
		var leaves []objectstore.Leaf
		leaves, err = objectstore.DecodeList(data)
		sum = objectstore.ListRoot(leaves)
	default:
		sum = objectstore.Sum(kind, data)
	}
	if err != nil || sum != id {
		return 0, nil, damaged("%v %s does not match its id", kind, id.Short())
	}
	return kind, data, nil
}

// read decodes an object of a kind.
func read[T any](s oldStore, id hash, want objectstore.Kind) (value T, err error) {
	kind, data, err := s.Get(id)
	if err != nil {
		return value, err
	}
	if kind != want {
		return value, damaged("%s is a %v, not a %v", id.Short(), kind, want)
	}
	return decode[T](data, want.String()+" "+id.Short())
}

func decode[T any](data []byte, what string) (value T, err error) {
	if err = wire.UnmarshalLimit(data, &value, len(data)); err != nil {
		err = damaged("%s: %w", what, err)
	}
	return value, err
}

func (s oldStore) list(kind objectstore.Kind, l branch.List) ([]objectstore.Leaf, error) {
	if l.Count == 0 {
		return nil, nil
	}
	is, data, err := s.Get(l.Root)
	if err != nil {
		return nil, err
	}
	leaves, err := objectstore.DecodeList(data)
	if err != nil || is != kind || uint64(len(leaves)) != l.Count {
		return nil, damaged("%s is not a %v of %d leaves", l.Root.Short(), kind, l.Count)
	}
	return leaves, nil
}
