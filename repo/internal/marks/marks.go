// Package marks reads and writes the local marks of a repository: facts about this replica that the commit pipeline, replication
// and collection pass to each other through the store. Marks are never replicated. A mark is written in the same batch as the change
// that it describes, so it survives a crash exactly if that change does.
package marks

import (
	"bytes"
	"errors"

	"github.com/aergo-git/aergo-git/objectstore"
)

// refStale, with the id of a branch, is a ref that exists while another replica may have newer blocks of the branch. With the id of
// the ledger, it means the directory. Meanwhile the producer makes no block here, because a second block with the same number would
// be evidence of equivocation. A clone gets these refs, and so does a folder that was restored from a backup or copied.
const refStale = "copied/"

// refRestored accompanies a refStale that was set because the folder was restored or copied. A clone is expected to sign nothing,
// but a restored folder is not, so the health check reports it.
const refRestored = "restored/"

// MayBeStale reports whether another replica may have newer blocks of a branch, or of the directory.
func MayBeStale(store *objectstore.DB, id objectstore.Hash) (bool, error) {
	return objectstore.Exists(store.Ref(refStale + id.String()))
}

// SetMayBeStale records that another replica may have newer blocks of a branch, or of the directory.
func SetMayBeStale(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash) error {
	if is, err := MayBeStale(store, id); is || err != nil {
		return err
	}
	return b.SetRef(refStale+id.String(), nil, []byte{1})
}

// SetRestored is SetMayBeStale for a folder that was restored or copied.
func SetRestored(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash) error {
	if is, err := MayBeStale(store, id); is || err != nil {
		return err
	}
	return errors.Join(SetMayBeStale(b, store, id), writeRestored(b, store, id, []byte{1}))
}

// SetUpToDate records that no other replica has newer blocks of a branch, or of the directory.
func SetUpToDate(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash) error {
	if is, err := MayBeStale(store, id); !is || err != nil {
		return err
	}
	return errors.Join(b.SetRef(refStale+id.String(), []byte{1}, nil), writeRestored(b, store, id, nil))
}

func writeRestored(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash, value []byte) error {
	old, err := store.Ref(refRestored + id.String())
	if _, err := objectstore.Exists(old, err); err != nil || bytes.Equal(old, value) {
		return err
	}
	return b.SetRef(refRestored+id.String(), old, value)
}

// Restored reports whether a branch, or the directory, may be stale because the folder was restored or copied.
func Restored(store *objectstore.DB, id objectstore.Hash) (bool, error) {
	if is, err := objectstore.Exists(store.Ref(refRestored + id.String())); !is || err != nil {
		return false, err
	}
	return MayBeStale(store, id) // an earlier version removes only this ref
}

// AnyRestored returns false if Restored is false for everything. It is cheaper than asking for each branch.
func AnyRestored(store *objectstore.DB) (found bool, err error) {
	err = store.Refs(refRestored, func(string, []byte) error { found = true; return nil })
	return found, err
}

// unexecutedPrefix, with the id of a block, is in the index while the block's transactions have not been executed here.
const unexecutedPrefix = "unexecuted/"

// Unexecuted returns the flag of a received block whose transactions have not been executed here.
func Unexecuted(block objectstore.Hash) Flag { return unexecutedPrefix + Flag(block[:]) }

// AnyUnexecuted reports whether a block has the flag Unexecuted.
func AnyUnexecuted(store *objectstore.DB) (bool, error) {
	found := errors.New("there is one")
	err := store.ScanIndex([]byte(unexecutedPrefix), func(_, _ []byte) error { return found })
	if errors.Is(err, found) {
		return true, nil
	}
	return false, err
}

// The flags of an erasure, see package gc.
const (
	ErasePending Flag = "erase"   // the store may have erased values that are not deleted yet
	PurgePending Flag = "deleted" // values were deleted, but files may still have their bytes
)

// DropPending is set while blocks are archived, but files may still have their lists.
const DropPending Flag = "archiving"

// SetErasing sets both flags of an erasure.
func SetErasing(b objectstore.Batch) error {
	return errors.Join(ErasePending.Set(b), PurgePending.Set(b))
}

// A Flag is a key of the index that is either present or absent.
type Flag string

// Set sets the flag.
func (f Flag) Set(b objectstore.Batch) error { return b.SetIndex([]byte(f), []byte{}) }

// Clear clears the flag.
func (f Flag) Clear(b objectstore.Batch) error { return b.SetIndex([]byte(f), nil) }

// IsSet reports whether the flag is set.
func (f Flag) IsSet(store *objectstore.DB) (bool, error) {
	return objectstore.Exists(store.Index([]byte(f)))
}
