package history

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/model"
)

// A merge adopts a transaction whose signer the target does not admit: it excludes it, and signs its change again with another account. The
// receipt can only say that the signer is not admitted, which looks like lost work. So the merge record has the text that the receipt of a
// restated edit would have, such as "restated". This file reads these texts.

// AdoptionsExtension is the key in MergeRecord.Extensions of a map from the position of a verdict to its text. The key is odd, so programs
// that do not know it ignore it.
const AdoptionsExtension = 7

// AdoptionsOf reads the adoptions of a record. They are a claim of its producer and decide no result, so a malformed claim counts as none.
func AdoptionsOf(record branch.MergeRecord) model.Adoptions {
	var texts map[uint64]string
	data := record.Extensions[AdoptionsExtension]
	if data == nil || record.Kind != branch.Picked || wire.Unmarshal(data, &texts) != nil {
		return nil
	}
	adoptions := model.Adoptions{}
	for i, v := range record.Verdicts {
		if text, ok := texts[uint64(i)]; ok && v.Code == branch.Excluded {
			adoptions[v.Transaction] = text
		}
	}
	return adoptions
}
