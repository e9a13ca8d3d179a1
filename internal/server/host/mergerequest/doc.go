// Package mergerequest keeps the merge requests of a ledger: their titles, comments, approvals and states.
//
// They are rows of the contract merge_request on the registered branch merge-requests. So each step is a signed call, which replicas verify,
// which travels with every clone and bundle, which can wait for its producer, and which emits an event for hooks.
//
// A contract cannot read the directory. It only appends entries, and [Book] decides which of them count, by the rights that each signer had in
// the entry's block. A merge request itself permits nothing: the merge has its own signed request and approvals.
package mergerequest
