// Package proof makes and judges proof files. A proof shows that a row or a transaction is in a block that its producer
// published. Checking it needs only the ledger id. An auditor's program needs nothing else of this module:
//
//	report, err := proof.Verify(file, proof.Options{Ledger: &id})
//
// docs/formats/proof.md describes the format, and docs/explanation/trust.md the limits of a proof.
package proof
