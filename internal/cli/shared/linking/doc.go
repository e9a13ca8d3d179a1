// Package linking opens the other ledger of a link, and words its coins and transfers.
package linking
