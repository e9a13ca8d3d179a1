// Package txformat has the encoding of transactions and receipts. Package sqlcontract makes and executes them, and has the same
// names. Code that only verifies bytes imports this package instead, so that it does not link SQLite.
//
// It is for signers and verifiers that handle these bytes themselves. An application starts with package aergo, at
// github.com/aergo-git/aergo-git, which signs for it.
//
// docs/formats/transaction.md describes the bytes.
package txformat
