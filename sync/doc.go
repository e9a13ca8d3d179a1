// Package sync carries ledgers between machines that do not trust each other.
//
// It is for programs that choose the transport, or serve the protocol themselves. To clone and synchronize, most programs use
// package aergo, at github.com/aergo-git/aergo-git.
//
// A [Client] asks a server ([Handler]) for what it lacks of a ledger. The answer is a stream of
// messages, the same over HTTPS, from a folder on the same machine ([Local]) and in a file:
//
//	for each directory: genesis, blocks, blocks of a second chain
//	for each branch:    Head, then its blocks, parents first, each with its lists
//	end
//
// States are not sent: the changes of each block lead from its parent's state to its own. The
// directories of a ledger's origins follow its own.
//
// # Trust
//
// A [Reader] limits and decodes what arrives, and verifies nothing. Package repo judges each message
// and stores only what is proven. The server asks for permission once for each request and finds
// blocks only by walking down from the heads that the client may read, so no request tells whether a
// block exists. A ledger that does not exist and one that may not be read get the same answer.
//
// # Sessions
//
// A client proves that it holds a key by signing a greeting, which names the server and is valid once.
// It gets a token in return. The directory of each ledger decides for which account the key signs.
package sync
