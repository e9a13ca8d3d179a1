// Package adhoc converts single SQL statements, as a shell or a SQL client sends them, to transactions of a ledger.
//
//	INSERT, UPDATE, DELETE, SELECT, CALL   [Rewrite]    the action and arguments of a call
//	CREATE, DROP, ALTER                    [ApplyDDL]   the new source for a deploy
//	CALL with expressions as arguments     [ParseCall]  a SELECT that computes the arguments
//
// Rewritten statements run as an anonymous action, whose name is their text. They are signed, metered, checked and merged like any
// other call. Their values become arguments of the transaction, so the values can be erased while the text stays.
//
// The package sees the state only through a [Catalog].
//
// # Invariants
//
//   - The package runs before a transaction is signed, and never in a block. So changing it changes no existing hash.
//   - A rewritten statement names each column that it inserts or returns. So it means the same in a later version of the contract,
//     or it does not compile there.
//   - Package sqlcontract releases [Typed], [Draft] and [CallStatement] through aliases, so their names and exported members are public API.
package adhoc
