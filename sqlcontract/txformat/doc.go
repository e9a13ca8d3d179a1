// Package txformat has the encoding of transactions and receipts. Package sqlcontract makes and executes them, and has the same
// names. Code that only verifies bytes imports this package instead, so that it does not link SQLite.
//
// docs/formats/transaction.md describes the bytes.
package txformat
