// Package objectstore keeps a repository's bytes: immutable objects named by
// their hash, and small mutable refs beside them, in one Pebble database.
//
// Most programs need only its types Hash and Account, and start with package aergo, at github.com/aergo-git/aergo-git. The rest is
// for storage tools and drivers of buckets.
//
// Open a [DB], read with Get and Ref, and write through a [Batch]:
//
//	db, err := objectstore.Open(dir, objectstore.Options{})
//	b := db.NewBatch()
//	defer b.Close()
//	id, err := b.Put(objectstore.KindCode, source)
//	err = b.SetRef("heads/main", old, id[:])
//	err = b.Commit()
//
// # Ids
//
// The id of an object is the [Sum] of its kind and bytes, with two exceptions. The id of
// a list (transactions, receipts, changes) is the RFC 6962 root over its leaves,
// [ListRoot], so that one leaf can be proven. The id of a node of the state map comes
// from Options.NodeHash, so that one row can be proven and a value erased. An id covers
// neither seals nor the data beside a list's leaves: signatures and erasable arguments.
//
// # Invariants
//
//   - Get returns only bytes that have the requested id.
//   - A batch is stored wholly or not at all, and durable when Commit returns.
//   - The data beside the leaves of a stored list changes only by ReplaceBeside, or when a
//     better copy mends it (Options.Whole).
//   - SetRef changes a ref only if it still has the value that the writer read.
//   - After ErrStateUnknown every call fails until the store is opened again.
//
// # Data from other machines
//
// Write such data to a store from DB.Over, which holds it in memory as an overlay on the stored data. Verify it there as if it
// were stored. Then call Save, or use Mark to drop the data that failed.
//
// # Duties of the caller
//
// Put computes the id of an object. Compare that id with the one you asked a peer for.
// PutHashed is only for ids that you computed yourself.
//
// Two lists with equal leaves have the same id, even if their kinds differ. So the leaves
// of each kind must begin differently.
//
// # Beyond one machine
//
// With Options.Remote each commit is also an object in a [Bucket], before it is on this disk. Another machine can open
// the same bucket, and go on there with DB.Take. Files that do not fit on the disk are read from the bucket (Remote.Cache).
//
// # Format
//
// Pebble keys are one byte and a name: 'o' + id (value: kind byte, bytes), 'o' + id + 's'
// (seal), 'r' + name (ref), 'x' + key (index), 'p' + id (a list that ReplaceBeside has
// set), 'c' + id + offset (a piece of a long list, see list_pieces.go), 'z' + id + number (a piece of a packed list, see packed_store.go),
// 'w' (numbers of the last two batches, 8 bytes each), 'l' and 'q' (how far the bucket is). docs/formats/objects.md
// describes the objects.
//
// The file CONFIRMED, beside Pebble's files, has records of 128 bytes, integers
// big-endian: number of the batch (8), number of the block (8), id of the block (32),
// name of the ref (76, padded with zeros), CRC-32C of the bytes before (4).
package objectstore
