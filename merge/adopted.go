package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The receipt of an adopted transaction can only say that its signer is not admitted. So the record of its picked block has the text that the
// receipt of a restated edit would have.

// adoptionsExtension is the key of these texts in MergeRecord.Extensions, by the position of their verdict. It is odd, so programs that do not
// know it ignore it.
const adoptionsExtension = 7

// RecordAdoptions notes in the record of a picked block what has become of its adopted transactions. steps has one step for each verdict.
func RecordAdoptions(record *branch.MergeRecord, steps []ScriptStep) (err error) {
	texts := map[uint64]string{}
	for i, step := range steps {
		if step.isAdopted && step.IsSettled() {
			texts[uint64(i)] = step.exclusion
		}
	}
	if len(texts) > 0 {
		record.Extensions, err = wire.Extensions(record.Extensions).With(adoptionsExtension, texts)
	}
	return err
}

// Adoptions has the texts that RecordAdoptions has noted, by transaction.
type Adoptions map[objectstore.Hash]string

// AdoptionsIn reads the adoptions of a block.
func AdoptionsIn(store objectstore.Source, b branch.Block) (Adoptions, error) {
	if b.MergeRecord.IsZero() || len(b.Parents) != 1 {
		return nil, nil
	}
	record, err := branch.ReadMergeRecord(store, b.MergeRecord)
	return adoptionsOf(record), err
}

// adoptionsOf reads the adoptions of a record. They are a claim of its producer and decide no result, so a malformed claim counts as none.
func adoptionsOf(record branch.MergeRecord) Adoptions {
	var texts map[uint64]string
	data := record.Extensions[adoptionsExtension]
	if data == nil || record.Kind != branch.Picked || wire.Unmarshal(data, &texts) != nil {
		return nil
	}
	adoptions := Adoptions{}
	for i, v := range record.Verdicts {
		if text, ok := texts[uint64(i)]; ok && v.Code == branch.Excluded {
			adoptions[v.Transaction] = text
		}
	}
	return adoptions
}

// Explain returns the receipt of an adopted transaction as that of a restated edit. It returns any other receipt as it is.
func (a Adoptions) Explain(receipt sqlcontract.Receipt) sqlcontract.Receipt {
	if text, ok := a[receipt.Transaction]; ok {
		receipt.Code, receipt.Said.Text = sqlcontract.CodeMeaningChanged, text
	}
	return receipt
}
