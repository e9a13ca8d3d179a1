// Package tenant is the multi-ledger host: it keeps many ledgers in one folder and serves them to other machines. A place
// is a path OWNER/NAME, and its repository is the folder of that name below the host's.
//
// A small store, the index, records which keys may read which ledger. So a denial opens no repository, and costs the same
// reads for a ledger that is hidden as for one that does not exist. Only some repositories are open at a time; the others
// need no memory and no file descriptors.
//
// With a shared object store, several hosts serve the same ledgers, and their folders are caches. A host reads the log of a
// ledger before each response, and acquires the ledger's write lease when a client writes.
//
// A host knows which of its ledgers cannot take writes, open or not; see [Host.Problems]. One such ledger stops no other.
//
// A host without a store can keep deleted ledgers for some days, so that their admins can restore them.
//
// The host has no key of any person. It makes the blocks of the ledgers that have appointed its key, and only stores and relays the others.
package tenant
