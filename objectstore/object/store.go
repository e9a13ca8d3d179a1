package object

import (
	"errors"
	"fmt"
)

// Source gives immutable objects by their ids. All methods are safe for concurrent use.
// The caller owns the returned slices.
type Source interface {
	// Get returns the kind and the stored bytes of an object, after checking them against
	// the id. It fails with ErrNotFound, or with *CorruptError if they do not match the
	// id.
	Get(h Hash) (Kind, []byte, error)
	// Has reports whether an object is stored, without checking its bytes.
	Has(h Hash) (bool, error)
	// Seal returns the seal of an object, its signatures or certificates, or ErrNotFound.
	// The id does not cover the seal: the caller verifies it.
	Seal(h Hash) ([]byte, error)
}

// Store holds immutable objects. All methods
// are safe for concurrent use. The caller owns the returned slices.
type Store interface {
	Source
	// Prefix gives, in order, at most limit ids of stored objects that begin
	// with 0 to 64 lower-case hex digits.
	Prefix(hexPrefix string, limit int) ([]Hash, error)
}

// Refs holds small mutable names: heads of branches, settings. Unlike objects, refs need
// an order of writes, so they have an interface of their own.
type Refs interface {
	// Ref returns the value of a name, or ErrNotFound.
	Ref(name string) ([]byte, error)
	// Refs calls fn for each name that begins with prefix, in order, in one snapshot. fn
	// may keep value. An error of fn ends the scan and is returned.
	Refs(prefix string, fn func(name string, value []byte) error) error
}

// Batch collects writes that take effect together, at Commit. One goroutine uses it and
// always closes it. Readers see the writes after Commit returns.
type Batch interface {
	// Put adds an object and returns its id: ListRoot for lists, NodeHash for nodes, Sum for all
	// others. A stored object does not change, with one exception: if the unhashed data of a stored
	// list is missing or wrong, Put takes it from the new copy (objectstore.Options.Whole), unless
	// ReplaceBeside has set the list, because erased data must not return. So a copy from elsewhere
	// cannot spoil a stored object.
	Put(kind Kind, data []byte) (Hash, error)
	// PutHashed adds an object with an id that the caller has just computed, to save
	// hashing a node twice. A node replaces a stored copy, which may lack erased values.
	// A list must have all data beside its leaves that the stored copy has. With a wrong
	// id, every read fails with *CorruptError.
	PutHashed(h Hash, kind Kind, data []byte) error
	// ReplaceBeside adds a list like Put, but overwrites the data beside the leaves of a
	// stored copy: to erase it, or to restore it on purpose. The id does not cover that
	// data: the caller verifies it first.
	ReplaceBeside(kind Kind, data []byte) (Hash, error)
	// Erase removes an object and its seal for good. Other objects keep its id.
	Erase(h Hash) error
	// PutSeal sets the seal of an object and replaces an earlier one. The id does not
	// cover the seal: the caller verifies it first.
	PutSeal(h Hash, data []byte) error
	// SetRef sets a ref to new if its value is still old at Commit. A nil old means that
	// the ref must be absent, a nil new deletes it. An empty value is an error. A batch
	// may set each name once.
	SetRef(name string, old, new []byte) error
	// SetIndex sets a key of the index, which holds only data that can be derived from
	// objects. A nil value deletes the key.
	SetIndex(key, value []byte) error
	// Commit writes all or nothing, and returns when the writes are durable. It fails
	// with *ConflictError if a ref no longer had the value old. After an error that wraps
	// ErrStateUnknown, close the store, open it again and look. After any other error,
	// nothing is written. Call Commit once.
	Commit() error
	// Close frees the batch.
	Close() error
}

// ErrNotFound is returned when an object, seal, ref or index key is not stored.
var ErrNotFound = errors.New("not found")

// ErrLocked is returned by Open while the store is open, in this process or another. The
// caller may wait and try again.
var ErrLocked = errors.New("store is in use by another process")

// ErrStateUnknown is returned by Commit when the disk fails in the middle of a write, and
// by all later calls. The batch is stored wholly or not at all. To find out, open the
// store again.
var ErrStateUnknown = errors.New("it is unknown whether the last write was stored; reopen the repository to find out")

// CorruptError is returned when stored bytes are damaged.
type CorruptError struct {
	Hash Hash   // the requested object, or zero
	Kind Kind   // kind of the object, or zero if unknown
	File string // path of the damaged file, or empty if unknown
	Err  error
}

func (e *CorruptError) Error() string {
	what := "store"
	switch {
	case e.Kind != 0:
		what = e.Kind.String() + " " + e.Hash.String()
	case !e.Hash.IsZero():
		what = "object " + e.Hash.String()
	}
	if e.File != "" {
		what += " in file " + e.File
	}
	return fmt.Sprintf("%s is damaged: %v", what, e.Err)
}

func (e *CorruptError) Unwrap() error { return e.Err }

// ConflictError is returned when a ref has changed since it was read. Nothing was
// written.
type ConflictError struct {
	Ref string
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("somebody else has changed %s meanwhile. Nothing was written. Read it again and retry", e.Ref)
}

// ReplaceRef sets a ref in a batch, whatever its value is now. A nil value deletes the ref.
func ReplaceRef(b Batch, refs Refs, name string, value []byte) error {
	old, err := refs.Ref(name)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	return b.SetRef(name, old, value)
}
