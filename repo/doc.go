// Package repo embeds a ledger in a Go program: signed blocks, SQL contracts, branches, merges and proofs, in one folder.
//
// Most programs start with package aergo, at github.com/aergo-git/aergo-git, which is a small front for this one. Use repo for
// what that lacks, such as several keys on one ledger, bulk loads, reverts and administration.
//
//	key, err := keys.Load("owner.key", nil) // the same key at each start; see keys.New and keys.Save
//	r, err := repo.OpenOrInit("books", key, repo.Options{})
//	defer r.Close()
//	_, err = r.Deploy(ctx, key, "", "shop", source)
//	res, err := r.Call(ctx, key, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": 2}})
//	rows, err := r.Query(ctx, "", "SELECT * FROM shop.item")
//
// # The calls that matter
//
// Each has an example. An empty branch or revision means the current branch, which is main at first.
//
//   - [OpenOrInit] opens the ledger in a folder, or creates it. [InMemory] makes one for tests.
//   - [Repository.Deploy] installs a contract, or a new version of it.
//   - [Repository.Call] runs an action of a contract as a signed transaction.
//   - [Repository.Exec] runs an INSERT, UPDATE or DELETE in the same way.
//   - [Repository.Begin] starts a transaction of several statements.
//   - [Repository.NewWriter] loads many calls in few blocks.
//   - [Repository.Query] reads with SQL, at the head or at any earlier block.
//   - [Repository.Watch] delivers each new block with its rows and events.
//   - [Repository.Merge] merges a branch that [Repository.CreateBranch] has made.
//   - [Repository.Revert] undoes a block with a new one, and [Repository.RestoreRows] brings back the rows of an earlier time.
//   - [Clone] makes a replica. [Repository.Fetch] and [Repository.Push] keep it current, and [Repository.Ahead] writes in it.
//   - [Repository.Verify] checks the whole ledger, and [Repository.ProveRow] proves one row to somebody who does not have it.
//
// [Repository.Ledger] reads history, diffs and rights. Package server serves a repository to other machines, browsers and SQL
// clients. Package sqldriver is a driver for database/sql, package keys loads and saves keys, and package aergofs stores files.
//
// # Rules for all methods
//
//   - Values are copied, so you can reuse a slice or a map as soon as the method has returned.
//   - A closed Repository or Writer fails with [ErrClosed], and an ended Transaction with [ErrTxDone].
//   - A write lands on the branch that was named or current when it began.
//   - A cancelled context and a view of [Repository.As] write nothing.
//
// # Durability
//
// A method that writes returns after its block is synced to disk, so a crash loses no write that has returned. If it returns
// an error of the class [ErrLocal], the write may still have happened. Give a call an IdempotencyKey to repeat it safely.
//
// # Errors
//
// Test for a kind of error with [errors.Is] and [ErrNotFound], [ErrDenied], [ErrRefused], [ErrConflict] or one of their
// siblings. [errors.As] with an [Error] gives the stable code and a hint. If a contract refuses a call, the error matches
// ErrRefused, and the Result still names the block that records the attempt. No block has a refused edit, such as an SQL statement.
//
// # Concurrency
//
// Many goroutines may use one Repository. The transactions of a branch run one after another, so they are serializable, and
// concurrent calls share blocks and disk syncs. Different branches are written in parallel. A query reads one block, and never
// waits for a writer.
//
// One process at a time can open a folder. Another one waits for Options.Wait, and then gets [ErrLocked]. To use the aergo
// command beside your program, serve the repository with package server.
package repo
