// Package commit is the write path of a repository: it builds blocks, stores them, and moves the heads of branches. It also owns
// the repository's locks and working trees. It does not decide who may write or what a block contains; package repo does.
//
// There are two ways in. [Pipeline.Submit] queues signed transactions for the group commit, and is the path of every call and
// deploy, whether it comes from the command line, HTTP or SQL. [Pipeline.Begin] returns a [Builder] for a block that needs the
// branch for itself: a merge, a cherry-pick, a revert, a bulk load, a validator's proposal or a preview.
//
// # Stages
//
//  1. Queue (queue.go). A submission waits in the queue of its branch and producer. Accounts are served round-robin.
//  2. Verify (queue.go). The signatures of the dequeued transactions are verified in one batch.
//  3. Execute (builder.go). The transactions run in a session on the branch's working tree.
//  4. Seal (store.go). The header is signed, and the block is added to a Pebble batch with its lists and index entries.
//  5. Store (store.go). The batch also moves the head, by compare-and-swap, and is synced to disk. Now the block exists.
//  6. Respond. No reader sees a block, and no caller gets a result, before stage 5. Only a promise (promise.go) comes earlier.
//
// In a group commit (group_commit.go) the stages overlap: while one batch is synced, the next blocks are executed and sealed on top
// of it, and are then stored with one sync. A single caller gets a block at once; concurrent ones wait briefly for each other (gather.go).
//
// After a change of read rules or roles, the transactions that it concerns wait until it is stored (read_rules.go).
//
// A call that takes long yields (long_calls.go). It runs in the background, and calls to unrelated contracts get their blocks before it. All other
// transactions wait for it, and the branch stays locked.
//
// # Crash safety
//
// Pebble is the source of truth. A block and the move of its head are in one batch, so after a crash the store has both or
// neither. The nodes of the block's state stay in memory: package states writes them periodically, and can recompute them from
// the block's lists.
//
// The working tree (SQLite) is a cache, and commits separately, in either order:
//
//   - [Builder.Finish] commits SQLite after Pebble. A crash in between leaves the tree behind. Its files name their state, and the
//     next use brings them forward.
//   - A group commit commits SQLite as soon as a block is sealed, so that the next block can run. SQLite may then be ahead of
//     Pebble. This is harmless: after a crash, a file loses the transactions whose states the store lacks, or is rebuilt, and
//     queries name the state of the stored head. If a batch cannot be stored, all later blocks fail too, and the tree is closed.
//
// # Locks
//
// Blocks of one branch are built one after another, and blocks of different branches concurrently. Queries never wait for a block:
// they read the head before it. A goroutine takes the locks in this order (locks.go):
//
//  1. Pipeline.heads: every block is built under a read lock. [Pipeline.Exclusive] takes the write lock, for changes that depend
//     on the heads of all branches: a change of the directory, a fetch, an undo, a rebase or a collection.
//  2. lane.building: held while a block of the branch is built.
//  3. Pipeline.slots: only a few blocks are built at a time, each in its own working tree.
//  4. Pipeline.names: held while a local name changes, such as a branch, the current branch or an open merge.
//  5. Pipeline.mu: guards the lanes and the list of working trees. It is held briefly; states are read without it.
//  6. The locks of sqlcontract: first the session's, then the working tree's. A query takes only the second, until its snapshot
//     is open.
//
// No lock is held while a key on another machine signs a queued block: the block is built twice instead (remote_key.go).
//
// If two batches move the same head or name, the second one fails, because each batch compares the old value.
//
// # Files
//
// A repository's folder .aergo holds:
//
//	db/         Pebble: objects, refs and the index. db/PLACE detects a restored backup (package folderstamp).
//	files/      the chunks of stored files (package files)
//	work/       this package's working trees: a few folders for all branches, one SQLite file per contract. A cache.
//	            work/waiting has the provisional blocks of waiting work, and work/conflicts the conflicts of open merges (package repo).
//	git/        Git commits that a server has derived from the ledger. A cache.
//	git-remotes/  A copy of the data of each Git remote. A cache.
//	votes/      binds a validator's saved votes to this folder (package folderstamp)
//	machine     the server key; registrar is the key that enrolls users
//	store       the address of the ledger's bucket
//	failures    errors of background work (package gc)
//	before/     the store that repo.Renew replaced last
//	format      written only by later versions, to keep this one out
package commit
