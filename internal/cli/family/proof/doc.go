// Package proof has the commands that check a ledger or prove a part of it: verify, proof, stamp and licence.
package proof
