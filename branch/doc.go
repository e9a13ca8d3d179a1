// Package branch is history: blocks, their graph, and the heads of branches. No other
// package moves a head.
//
// It is for tools that inspect or check the blocks themselves. An application creates and merges branches with package aergo, at
// github.com/aergo-git/aergo-git.
//
// A block is a signed Header. Its id is Sum(KindBlock, canonical CBOR of the header), so
// the id covers neither the signatures (the seal) nor, except by their hashes, the
// bodies. The bodies are three lists of opaque leaves: transactions, receipts, changes. A
// block with transactions from another branch also has a MergeRecord. Package branch sees
// bytes and hashes only: other packages decide what a transaction means and who may do
// what.
//
// # Which function first
//
// NewHistory opens the graph of a store. To add a block, call PutList for the bodies,
// Child for number and generation, NewBlock, SignBlock, History.Put, and Advance in the
// same batch. The block and the new head appear together when the batch commits.
//
//	number, generation := branch.Child(parent.Header)
//	b, err := branch.NewBlock(branch.Header{Version: 1, Parents: []objectstore.Hash{parent.ID},
//		Number: number, Generation: generation, …})
//	seal, err := branch.SignBlock(b, nil, key)
//	err = history.Put(batch, b, seal)
//	err = branch.Advance(batch, b.Branch, parent.ID, b.ID)
//	err = batch.Commit() // *objectstore.ConflictError: somebody else moved the head
//
// Check a foreign block with DecodeBlock, VerifySeal and Header.CheckParents before Put.
// If it has a merge record, also use MergeRecord.CheckHeader and History.MergeBases.
//
// # The graph
//
//	G -> A -> B -> M        M has parents B (first) and D (second)
//	      \-> C -> D -/
//
// Users see a first-parent chain as a branch: numbers rise by one, times never fall. A
// generation is higher than that of every parent; only ancestry uses it. A merge base is
// a common ancestor that is not an ancestor of another one: A above. A merge of D into B
// brings the blocks Only(D, B) = C, D.
//
// # Names
//
// The ID of a branch is the hash of its Descriptor. Names are local refs until the
// directory registers them:
//
//	head/<id in hex>  => 32 bytes, the head block
//	branch/<name>     => canonical CBOR of Record
//	HEAD              => the current branch's name
//
// # Invariants
//
//   - Every header in the index or in a Block has passed Header.Check. Every block that Put
//     stored follows from its parents in number, generation and time.
//   - If a block is in the index, so are all its ancestors.
//   - This package reads no clock and never depends on the order of a map.
//
// Formats with vectors: docs/formats/block.md, testdata/vectors/block.json.
package branch
