// Package short verifies short proofs, which ledgers of engine 2 make. It links neither Pebble nor SQLite, and needs only the file
// and the ledger id:
//
//	report, err := short.Verify(file, short.Options{Ledger: &id, Now: time.Now()})
//
// It is for verifiers that must stay small. A program that holds the ledger starts with package aergo, at
// github.com/aergo-git/aergo-git.
//
// A valid proof may be about anything. So compare Report.Branch, and Row or Call, with what you have asked for, and read Notices.
//
// Package proof also verifies full proofs and rows of engine 1, which need the SQL compiler. docs/formats/proof.md describes the
// bytes, and docs/explanation/guarantees.md what a short proof trusts.
package short

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Options are what a verifier knows beside the file.
type Options struct {
	Ledger    *object.Hash // the expected ledger id; if nil, the caller must check Report.Ledger
	Directory []byte       // a newer directory from aergo dd export, or nil
	Now       time.Time    // zero skips the check for expiry
	Extends   object.Hash  // a block that the proof must show in the history of its head, or zero
	Witnesses stamp.Trust  // whose stamps count
	Accept    Gaps         // the gaps with which a proof is still valid
}

// Gaps are the reasons for which a proof with valid signatures may show what the ledger does not have.
type Gaps struct {
	// Branch is the name of an unregistered branch, or * for any. Any writer can make such a branch, and give it any name.
	Branch string
	// Unpublished is a head that its producer has not published, and can still undo.
	Unpublished bool
	// Unconfirmed is a head that the branch may have dropped, because the directory has since named other signers or an anchor.
	Unconfirmed bool
}

// Report has the facts that a proof shows. A consistency proof has neither Row nor Call: it shows only that Head extends Block.
type Report struct {
	Basis
	Row    *Row
	Call   *Call
	Stamps []stamp.Finding // by when the row or call existed; in other proofs, Block
}

type (
	// Basis has what every proof shows: the Ledger and Branch, the proven Block, the signed Head with its Signers, the Directory block
	// that gave them the right with its DirectoryTime, and Notices.
	Basis = check.Report
	// Signers has the Producer, or the Quorum of validators. Unpublished is set if the producer may still undo the head.
	Signers = check.Signers
	// Notice has the Text of an unusual finding, or of a check that was not possible.
	Notice = check.Notice
	// Row has a Contract, Table, Key, Columns and Cells. Cells is nil if the table has no row with the key. Hidden names the
	// columns that a proof for a restricted reader leaves out.
	Row = rowproof.Row
	// Call has the ID, Header, Args and Receipt of a transaction.
	Call = check.Call
)

// Verify verifies a proof of a row, of its absence, of a file's row, of a call, or of consistency. It fails with AG0604 if the file
// proves nothing, or has a gap that the options do not accept. It fails with AG0502, AG0509, AG0511 or AG0513 if the directory has
// ended the right of its signer, revoked a key, or chosen another history. It is safe for concurrent use.
func Verify(data []byte, o Options) (Report, error) {
	s, err := open(data, o)
	if err != nil {
		return Report{}, err
	}
	if err := s.CheckGaps(check.Gaps(o.Accept)); err != nil {
		return Report{}, err
	}
	return Report{s.Report, s.Row, s.Call, s.Stamps(o.Witnesses, openWitness)}, nil
}

func open(data []byte, o Options) (*check.Short, error) {
	s, err := check.Open(data, o.Ledger)
	if err != nil && !check.IsShort(data) {
		return nil, fault.New(fault.InvalidProof, "Package proof also verifies full proofs.", "the file is not a short proof: %w", err)
	} else if err != nil {
		return nil, check.Invalid(err)
	}
	if s.File.Rows != nil {
		return nil, fault.New(fault.NeedsEngine2, "Verify it with package proof, or ask for a proof at a newer block that is not made for a link.", "the row is in a block of engine 1, or was proven for a link, so reading it needs the SQL compiler")
	}
	if err := s.Extends(o.Extends); err != nil {
		return nil, err
	}
	return s, s.JudgeByFile(o.Directory, o.Now)
}

func openWitness(data []byte, witness object.Hash) (stamp.Record, error) {
	s, err := open(data, Options{Ledger: &witness})
	if err != nil || s.Row == nil || !s.Registered {
		return stamp.Record{}, err
	}
	return stamp.Record{Branch: s.Branch, Time: time.UnixMilli(s.Block.Time).UTC(), Contract: s.Row.Contract, Table: s.Row.Table, Key: s.Row.Key, Present: s.Row.Cells != nil && !s.FromOrigin}, nil
}
