// Package replicate moves blocks, directories, files and requests between the replicas of a ledger. Package sync has the wire
// protocol; this package decides what is asked for, what is offered, and what is accepted.
//
// [Replica] is the local side. Its three transfers are [Replica.Fetch] (fetch*.go), [Replica.PushBlocks] (push*.go) and the
// continuous link of [Replica.Pair] (follow.go). A [Server] (serve.go) is the other side of each: it offers what a client may read,
// and receives a push as a fetch from the client's stream. A clone (clone.go), a bundle (bundle.go) and a validator's proposal
// (proposal.go) are fetches from other sources. The bytes of files travel separately (files_*.go). A clone takes the names
// of unregistered branches from its remote (names.go), and a peer from signed namings (namings_*.go, peer_names.go).
//
// # Invariants
//
//   - Every source is untrusted. All received blocks go through a receiver (receive.go), which keeps them in an in-memory overlay
//     of the store and saves them only after their verification. The nodes of a received state are checked against its root.
//   - A working tree commits only blocks whose execution has given their roots (receive_trees.go).
//   - A head moves only forward, and only under commit.Pipeline.Exclusive. The exceptions are a change of the producer, and a user who
//     follows a restored host (host_history.go). The branch then drops blocks and stores their calls as requests (dropped_blocks.go).
//   - An interrupted transfer keeps what it has verified, and the next one continues there.
//   - A branch that is refused does not stop the others.
//   - A client gets only the branches and files that its account may read. Knowing a hash gives no access.
//
// The package executes no request and signs no head statement. For these it calls [Hooks] and [Requests].
//
// Package repo exports several types of this package under the same names. Their names and exported members are released API.
package replicate
