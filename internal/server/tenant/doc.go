// Package tenant keeps many ledgers in one folder and answers other machines for them. The repository
// at the place OWNER/NAME is the folder of that name below the host's.
//
// A small store, the index, knows which keys may read which ledger. So a denial opens no repository, and costs
// the same reads for a ledger that is hidden as for one that does not exist. Some repositories are open at a
// time; the others need no memory and no files.
//
// With a store, several hosts answer for the same ledgers, and their folders are caches. A host reads the log of a ledger before
// each answer, and takes the turn when a client writes.
//
// The host has no key of any ledger: it can withhold blocks, and cannot make any. Only a node has a key of its own, which a ledger
// can name as its stand-by.
package tenant
