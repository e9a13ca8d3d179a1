package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The receipt of an adopted transaction can only say that its signer is not admitted. So the record of its picked block has the text that the
// receipt of a restated edit would have.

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
