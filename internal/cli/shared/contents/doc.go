// Package contents opens the files of a ledger for a command, and fetches contents that this replica lacks.
package contents
