// Package apply turns the merged change of a transaction into SQL statements that each name one row by its key.
//
// Package restate knows which rows a transaction should leave on the target. But it cannot simply write them all. If the transaction inserts a sale
// and a trigger counts it, the trigger runs again with the INSERT, and writing the count as well would count the sale twice. So the statements may
// only have the direct writes, those of the transaction's own SQL. They leave out the indirect writes of triggers and foreign-key actions.
//
// Read [Statements] first:
//
//  1. It gets the wanted result as one [Edit] for each state key, which names a row by its contract, table and primary key. It also gets a [Log] of
//     the writes for each known run of the transaction, on the source or on the target.
//  2. A row of a log explains an edit if both insert, update, move or delete alike. To move a row is to change its key. The direct writes of that
//     row are repeated in their order, with the merged values (retrace.go).
//  3. An edit that no log explains, as when a choice brings a deleted row back, gets one statement for its net change. Foreign keys decide the
//     order of these statements (order.go).
//  4. [Calls] writes the statements as SQL (call.go). After they have run, [Edit.Correction] restores the chosen cells that a trigger has
//     overwritten.
//
// The package reads no ledger, and decides no conflict.
package apply
