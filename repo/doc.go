// Package repo is a ledger repository. It alone decides when blocks are made and heads move; the other
// packages of this module compute or store.
//
//	key, err := keys.New(nil)
//	r, err := repo.Init("books", key, repo.Options{})
//	defer r.Close()
//	_, err = r.Deploy(ctx, key, "", "shop", source)
//	res, err := r.Call(ctx, key, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": int64(2)}})
//	rows, err := r.Query(ctx, "", "SELECT * FROM shop.item")
//
// # What to use for what
//
//	begin        OpenOrInit, Close
//	write        Deploy, Call, Exec; for many calls NewWriter
//	read         Query, Watch; history, diffs and rights are on Ledger()
//	branch       CreateBranch, Merge, Revert
//	prove        Verify, ProveRow
//	copy         Clone, Fetch, Push; to serve a ledger, Node
//	sign apart   Ask, Run
//
// The first three lines are all that most programs need. Package aergofs has files.
//
// # The way of a value
//
// A call is signed in the caller's process, then verified and authorised here. A session of sqlcontract executes it and returns
// the changed rows and a receipt. One synced Pebble batch stores the new block, its lists and the moved head together. Only then
// does SQLite, the working tree, commit, and only then does the caller get its answer. With many concurrent calls, the next
// block runs while earlier blocks are synced: see stretch.go. commit.go explains what happens if the process dies in between.
//
// # Invariants
//
//   - A head moves in one place, with a compare-and-swap in the same batch that
//     stores the block it moves to.
//   - Directory permission is asked on every path: for the producer of a block
//     and for the signer of each transaction, of ours and of others.
//   - The working tree below .aergo/work can be deleted at any time.
//
// # Goroutines
//
// Several goroutines may use a Repository. Blocks of one branch are made one after another, blocks
// of different branches side by side. Queries never wait for a block: while a block is made, they
// read rows and history of the head before it. Previews of merges wait only for one another. A
// goroutine takes the locks in this order, see locks.go:
//
//  1. steady: every block is made under a read lock. A change of the directory, an undo and a rebase
//     take the write lock, because they depend on the heads of all branches.
//  2. openBranch.making: held while a block of the branch is made.
//  3. places: a few blocks are made at the same time, each in a working tree of its own.
//  4. names: held while a local name changes, such as a branch, the current branch or an open merge.
//  5. mu: guards the list of branches and working trees. It is held for a moment only: states are read
//     without it.
//  6. The locks of sqlcontract: first that of the session, then that of the working tree. A query
//     takes only the second one, until its snapshot is open.
//
// If two batches move the same head or name, the second one fails, because each batch compares the
// old value.
//
// One process at a time can open a repository. Open waits a short while for another process.
//
// # Files
//
//	.aergo/db/     Pebble: objects, refs, index. The truth.
//	.aergo/work/   SQLite: a few folders for all branches, one file per contract. A cache.
package repo
