package gateway

import (
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
)

// CheckedProof is the content of a valid proof file.
type CheckedProof struct {
	proof.Report
	Part *files.Part // bytes of a file that the proven row names; nil if the proof has none
}

// CheckProof verifies a proof file of any kind. judge verifies what it says about the ledger. If the proof has a part of a file, that
// part must belong to the proven row.
func CheckProof(data []byte, judge func(data []byte) (proof.Report, error)) (CheckedProof, error) {
	withPart, hasPart := proof.ReadFilePart(data)
	if !hasPart {
		report, err := judge(data)
		return CheckedProof{Report: report}, err
	}

	report, err := judge(withPart.Row)
	if err != nil {
		return CheckedProof{}, err
	}
	if err := checkPart(report, withPart.Part); err != nil {
		return CheckedProof{}, err
	}
	return CheckedProof{Report: report, Part: &withPart.Part}, nil
}

// CheckProofHere is [CheckProof] for a proof of a ledger, with the newest rights that this replica knows.
func CheckProofHere(l *ledger.Ledger, data []byte) (CheckedProof, error) {
	return CheckProof(data, func(data []byte) (proof.Report, error) { return proof.JudgeHere(l, data) })
}

// checkPart fails unless a part belongs to one of the files in a proven row.
func checkPart(row proof.Report, part files.Part) error {
	names, err := row.Files()
	if err != nil {
		return err
	}
	for _, name := range names {
		err = part.Verify(name)
		if err == nil {
			return nil
		}
	}
	return fault.New(fault.InvalidProof, "Ask for a new proof. This one proves nothing.", "the proof is not valid: %w", err)
}
