package ledger

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Message returns the message of a block: that of its merge or cherry-pick, or else the one that all its transactions have. It is
// "" if there is none, or if only the block's header is here. A restricted reader gets only the messages of visible transactions.
func (r *Ledger) Message(b branch.Block) (string, error) {
	if shallow, err := r.history.Shallow(b.ID); shallow || err != nil {
		return "", err
	}
	filter, err := r.Filter()
	if err != nil {
		return "", err
	}
	if !b.MergeRecord.IsZero() {
		if filter != nil {
			return "", nil
		}
		rec, err := branch.ReadMergeRecord(r.db, b.MergeRecord)
		return rec.Message(), err
	}
	leaves, err := r.history.Leaves(b, objectstore.KindTransactionList)
	if err != nil {
		return "", err
	}
	positions, err := filter.Positions(b)
	if err != nil {
		return "", err
	}
	var shared string
	for i, position := range positions {
		h, err := sqlcontract.DecodeHeader(leaves[position].Data)
		if err != nil {
			return "", err
		}
		text := h.Message()
		if text == "" || i > 0 && text != shared {
			return "", nil
		}
		shared = text
	}
	return shared, nil
}
