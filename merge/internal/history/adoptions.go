package history

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/model"
)

// AdoptionsExtension is the key of these texts in MergeRecord.Extensions, by the position of their verdict. It is odd, so programs that do not
// know it ignore it.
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
