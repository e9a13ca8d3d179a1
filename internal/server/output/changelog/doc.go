// Package changelog says who changed what in a history, in the words of its users.
//
// A [Reader] turns each block into a few [Change] values. [Reader.Page] joins the blocks of one command into one [Line], as
// ledger.Ledger.Continues tells, and leaves out bookkeeping. A [Stream] makes the lines for the terminal. [Words] puts a line into sentences.
//
// # Invariants
//
//   - A block is left out only if it changes neither the rows of a user's table, nor a schema, nor a role.
//   - A reader whom read rules restrict learns only of the transactions that the ledger's filter shows. No change list is read for them.
//   - The work for a page is bounded by limits.go and by the size of its changes, whatever the length of the history.
package changelog
