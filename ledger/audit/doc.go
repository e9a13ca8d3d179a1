// Package audit checks a ledger and trusts only the ledger id, not the store, its index or an earlier result.
//
// It is for auditors, and for jobs that check a replica or a backup. Programs that read and write rows start with package aergo,
// at github.com/aergo-git/aergo-git.
//
//	report, err := audit.Verify(ctx, r.Ledger(), audit.Options{Full: true})
//
// It checks the directory's chain, then every block that a branch or a tag reaches, parents first: signatures, rights, links,
// lists, and that the change list of a block leads from the parent's state to the block's own. With Full it also runs every
// transaction again. The ledger may be stored locally or may be arriving from a peer.
//
// WhatIf runs past transactions again with another contract, or without some of them, and reports how the results would differ.
//
// A local failure (a full disk, a cancelled context) is an error, never a verdict about the ledger.
package audit
