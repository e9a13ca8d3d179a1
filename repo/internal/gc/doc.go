// Package gc deletes data from a repository: garbage that nothing needs, and values that the directory has erased.
//
// # Collection
//
// [Collector.Collect] (collect.go) is a mark and sweep over blocks. [Roots] names the blocks that must stay with their ancestors.
// Any other block is deleted [Retention] after a collection first found it unreachable, so that an undo can be reversed until then.
// Children are deleted before their parents, so after a crash no block lacks its parent. Stored states are thinned, because they
// can be recomputed.
//
// # Erasure
//
// The directory says which values are erased (dd.Erase), and each replica deletes them (erase.go). It deletes arguments and results
// at once, and the value of a row when no branch head has the value any more. Until then the change lists keep the value, because a
// clone computes the state of the head from them.
//
// Two flags make an erasure resumable. marks.ErasePending is set in the batch that may bring erased values, and cleared when they are
// deleted. marks.PurgePending is cleared only after Pebble is compacted and derived data is dropped, when no file has the bytes.
//
// # Archives
//
// [CutBefore] (cut.go) chooses old blocks, and [Collector.Drop] (archive.go) deletes their lists once a verified bundle has them. It first
// stores the states on which the other blocks build, then makes all archived blocks shallow in one batch, and only then deletes. The
// index keeps their entries, so a search of the history finds such a block and fails, instead of overlooking it.
//
// # Scheduling
//
// Collection and erasure run in the background after blocks, and in [Collector.Close] (collector.go). They take
// commit.Pipeline.Exclusive while they delete, so callers must hold no lock. A failure is kept in a file until an attempt succeeds.
package gc
