package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/restate"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge adopts a transaction whose signer the target does not admit: it excludes it, and signs its change again with the merging account.
// The receipt can only say that the signer is not admitted. So the record of the picked block has the text that the receipt of a restated
// edit would have. This file writes and reads these texts.

// Adoptions has the texts that RecordAdoptions has noted, by transaction.
type Adoptions = model.Adoptions

// AdoptionsIn reads the adoptions of a block.
func AdoptionsIn(store objectstore.Source, b branch.Block) (Adoptions, error) {
	if b.MergeRecord.IsZero() || len(b.Parents) != 1 {
		return nil, nil
	}
	record, err := branch.ReadMergeRecord(store, b.MergeRecord)
	return history.AdoptionsOf(record), err
}

// RecordAdoptions notes in the record of a picked block what has become of its adopted transactions. steps has one step for each verdict.
func RecordAdoptions(record *branch.MergeRecord, steps []ScriptStep) (err error) {
	return restate.RecordAdoptions(record, slicesx.Map(steps, ScriptStep.internal))
}
