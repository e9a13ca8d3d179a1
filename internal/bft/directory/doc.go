// Package directory runs this server's part when a BFT validator set makes the blocks of the ledger's directory.
//
// Start with [Registry.Join], which returns the event loop of one validator. [Registry.Submit] has the validators agree on a
// change, and [Registry.Receive] takes their messages.
//
// Each block is one epoch of package simplex, among the validators of its parent. So every block has a certificate of its own,
// and a validator set finalizes the block that appoints its successor. A validator that has a change makes a draft of the block
// and offers it to the others. The leader of a round proposes its own draft, or else one that it was offered. Once a draft is
// notarized, leaders can only repeat it.
//
// The protocol is in the type machine, which has no clock, goroutine or socket, so that the simulator in worlds_test.go runs the
// same code as a server. Two invariants hold. A ballot, and the draft that it first notarizes, are on disk before the ballot is
// sent. Only certified blocks enter the directory.
package directory
