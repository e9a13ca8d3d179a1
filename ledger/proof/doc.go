// Package proof makes and judges proof files. A proof shows that a row or a transaction is in a block that its producer has signed, or
// that a head extends an earlier one. Checking it needs only the ledger id:
//
//	report, err := proof.Verify(file, &id)
//
// It is for the receiver of a proof, who has no replica. A program that holds the ledger makes proofs with package aergo, at
// github.com/aergo-git/aergo-git.
//
// A full proof (version 1) has the whole directory. A short proof (version 2) has a few of its records, and needs engine 2. A program
// that verifies only short proofs can import package short, which links no database.
//
// docs/formats/proof.md describes the formats, and docs/explanation/guarantees.md the limits of a proof.
package proof
