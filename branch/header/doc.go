// Package header has the encoding, the rules and the seal of a block header, and the descriptor of a branch. Package branch
// stores them, and has the same names. Code that only verifies bytes imports this package instead, so that it does not link Pebble.
//
// It is for authors of verifiers. An application never handles a header, and starts with package aergo, at
// github.com/aergo-git/aergo-git.
package header
