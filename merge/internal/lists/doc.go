// Package lists merges what the steps of an import cannot express, by comparing the heads of both sides with their merge base. It writes nothing.
//
// An import knows rows only by their keys, and columns only by their names. That misleads a merge in two ways:
//
//   - A list without a key is numbered, and --replace deletes a corrected line and inserts it under a new number. If both sides do so, the steps
//     leave both versions. A merge therefore matches the lines by their values (numbered.go, successors.go).
//   - A renamed header becomes a new column, and the old one stays. The other side's edits then reach only the old column. The contract
//     records which column the new one replaces, and any merge reads the two as one (renamed.go).
//
// Read [Find] first. Package restate applies its [Line]s after the last step, in a transaction of their own. So the history has every step as it
// was signed, and a later merge needs no record of which lines were matched.
package lists
