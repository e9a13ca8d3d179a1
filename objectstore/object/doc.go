// Package object has the ids and kinds of a ledger's objects, the Merkle trees of its lists, and the interfaces of a store.
// Package objectstore implements the store, and has the same names. Code that only verifies bytes imports this package
// instead, so that it does not link Pebble.
//
// It is for verifiers that compute ids or check Merkle paths. An application starts with package aergo, at
// github.com/aergo-git/aergo-git.
package object
