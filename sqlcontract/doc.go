// Package sqlcontract compiles contracts in AERGOSQL and executes transactions on them. From a
// state and transactions it computes row changes, receipts and the next state.
//
// It is for tools that compile or inspect contracts, and it defines receipts and rows. To deploy and call a contract, most
// programs use package aergo, at github.com/aergo-git/aergo-git.
//
// # Use
//
//	engine := sqlcontract.NewEngine(store)                 // one per repository
//	tree, err := sqlcontract.OpenTree(sqlcontract.Options{Engine: engine, Dir: dir, Root: state, …})
//	s, err := tree.Begin(sqlcontract.Block{Branch: id, Number: 7, Time: ms, May: RightWrite})
//	receipt, err := s.Run(tx)                              // tx comes from Verify
//	sealed, err := s.Seal()                                // has the roots for the block's header
//	err = sealed.WriteTo(batch)                            // add the header and refs to the same batch
//	err = batch.Commit()
//	err = s.Commit()                                       // updates the SQLite files
//
// The state is one ordered Merkle map (package prolly). Other packages see its root as an
// objectstore.Hash. A [Tree] is the working copy of one state: a SQLite database for each contract.
// The databases are a cache: they can be deleted at any time, and moving to another state changes
// only the rows that differ. [Session] makes one block on a tree. [Engine.Rebuild] computes the
// roots of a block from its change list without executing anything, as a second way to verify it.
// A [Workspace] runs the statements of a transaction that is not signed yet. [Session.RunAll] and [LongCall] execute calls to unrelated
// contracts in parallel, with the results of serial execution.
//
// # Structure
//
// This package has the transaction format and the executor: sessions (session*.go), statements (exec*.go), deploys (deploy*.go),
// working trees (tree*.go), their forks for other states (fork*.go), queries (query*.go) and traces (trace*.go).
// What needs no working tree is in the packages below
// internal, each of which imports only those listed before it:
//
//	sqltext     operations on the tokens of SQL text
//	ir          the types of a compiled contract, such as [Contract] and [Table], which are aliases here
//	statetable  the state map as SQL tables
//	treefile    the files of a working tree and their checksums
//	compiler    parser, compiler and authorizer
//	deployplan  comparison of two versions of a contract
//	adhoc       conversion of single SQL statements to calls and deploys
//	query       queries on a working tree or a past state
//	analysis    what a call depends on, and the rows to which it refers
//	probe       queries that show why a statement has failed
//
// # Rows in the state map
//
//	key    wire key tuple (contract, table, primary key…), at most 1 KiB
//	value  wire row of the columns that are neither key nor generated, in source
//	       order, without trailing cells that equal their column's DEFAULT
//
// The row ('tea', 400, 10) of shop.item is
//
//	("shop", "item", "tea") => [400, 10]
//
// A deploy changes no rows unless its source has a MIGRATION block for the active version. Then
// the deploy's net changes are the difference between the two states. So the layout of a table may
// differ along a history; the state says which version's layout its rows have ([Tree.Deployed]).
//
// # Results of a transaction
//
// An admitted transaction leaves a [Receipt], its net row changes in key order ([RowChange]; none
// if it failed), and a row in aergo_seen. That row is in the state but not in the change list,
// since it follows from the transaction list. A transaction that is not admitted ([NotAdmitted])
// leaves nothing. Codes in receipts:
//
//	AG0401 no such contract or action        AG0416 datatype, REAL, bad text
//	AG0402 not permitted (who may: text)     AG0417 integer overflow, REAL result
//	AG0403 argument (text: its name)         AG0420 out of gas
//	AG0404 contract entered twice            AG0421 too big: key, row, value, receipt, FOR
//	AG0405 CALLs too deep                    AG0424 not valid JSON; AG0429 other error of the engine
//	AG0406 version of a USE not active       AG0430 precondition (text: which, from 1)
//	AG0410 REQUIRE or RAISE (text: theirs)   AG0440 source does not compile (text: code)
//	AG0411 CHECK                             AG0441 deploy plan forbidden
//	AG0412 PRIMARY KEY or UNIQUE             AG0442 stored rows break a new constraint
//	AG0413 NOT NULL                          AG0443 USE or CALL does not fit (text: which)
//	AG0414 FOREIGN KEY                       AG0444 ad-hoc statements return other rows (in a merge)
//	AG0415 INVARIANT (text: its name)        AG0554 drops an INVARIANT that the branch keeps
//	                                         AG0555 no INVARIANT where the branch requires one
//
// link.go has the codes AG0470 to AG0476, for rows of other ledgers, and exec_function.go has AG0425 and AG0426.
//
// Codes of transactions that are not admitted: AG0431 expired or from the future, AG0432 seen
// before, AG0433 bound to another branch, AG0434 salt used by another transaction, AG0435 arguments
// erased, AG0436 patch, AG0444 ad-hoc statements return other rows, AG0446 this machine lacks an EVM
// module, AG0449 needs engine 2, and the errors of Block.May. On engine 2 a failure that depends on
// SQLite's query plan, such as AG0420, is never in a receipt of a block: see [ErrUndecided].
//
// # Invariants
//
//   - The same transactions on the same state give the same receipts, gas, rows and roots on every
//     machine, whatever the history of its working tree.
//   - A failed transaction changes no row. An error of this machine (disk, memory, damage) never
//     becomes a receipt: it ends the session.
//   - The state map and the SQLite databases have the same rows.
//   - Every statement that runs has passed the authorizer.
//
// In an SQL expression an integer that overflows becomes a REAL. A REAL cannot be returned, emitted
// or passed as a parameter (AG0417). It cannot be stored either (AG0416), unless it has an exact
// INTEGER form: then SQLite stores that INTEGER. A text made of the REAL is a normal text. So guard
// sums that may overflow with a CHECK on their operands.
package sqlcontract
