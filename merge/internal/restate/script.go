package restate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Script has the steps that bring the source, as far as they are decided.
type Script struct {
	Steps    []Step
	Outcomes []model.Outcome // one for each step
	// Renumbered has the tables of plain databases in which rows of the source get other numbers.
	Renumbered []string
	// Adopted has the signer of each adopted transaction.
	Adopted []model.Orphan
}

// A Step is a transaction of a picked block. After its block, the signer signs and runs Requests.
type Step struct {
	model.Pick
	Included bool // the verdict that it must get
	Requests []sqlcontract.Request

	choices   stepChoices
	isAdopted bool
	isGivenUp bool // it is a deploy that fails, and somebody has accepted that
}

// IsSettled tells whether the transaction is restated, or given up by choice.
func (s Step) IsSettled() bool {
	return s.isGivenUp || s.Exclusion() == verdict.LeftOutText || verdict.IsRestatedText(s.Exclusion())
}

// RecordAdoptions notes in the record of a picked block what has become of its adopted transactions. steps has one step for each verdict.
func RecordAdoptions(record *branch.MergeRecord, steps []Step) (err error) {
	texts := map[uint64]string{}
	for i, step := range steps {
		if step.isAdopted && step.IsSettled() {
			texts[uint64(i)] = step.Exclusion()
		}
	}
	if len(texts) > 0 {
		record.Extensions, err = wire.Extensions(record.Extensions).With(history.AdoptionsExtension, texts)
	}
	return err
}
