// Package apply turns the merged change of a transaction into statements by key.
//
// Triggers and foreign-key actions run again with these statements, so only direct writes may be among them. [Statements] follows the
// transaction's own writes in their order, with the merged values. A row to which something else happens than the author did, as when a
// choice brings it back, gets one statement for its net change. [Edit.Correction] then restores the chosen cells that a trigger has overwritten.
//
// The package reads no ledger, and decides no conflict.
package apply
