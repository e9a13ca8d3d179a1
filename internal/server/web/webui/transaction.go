package webui

import (
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// transactionRecord lets TransactionPage embed a transaction without hiding its field Transaction.
type transactionRecord = jsonview.Transaction

// TransactionPage is the page of a transaction.
type TransactionPage struct {
	transactionRecord

	Change Change `json:"-"`
	IsEdit bool   `json:"-"` // it is no call of an action that somebody has written, so its text says little
	IsPart bool   `json:"-"` // of an import or a merge, which the page of its block shows
	Revert string `json:"-"` // the address of its revert, if the visitor can sign one
}

// transactionPage shows a call with its answer and the rows that it changed.
func transactionPage(v *visit) (page, error) {
	t, err := v.Transaction(v.r.PathValue("transaction"))
	if err != nil {
		return page{}, err
	}
	data := TransactionPage{transactionRecord: jsonview.TransactionOf(t, nil)}
	p := page{name: "transaction", Title: "Transaction " + t.ID.Short(), Data: &data, list: data.Changes}
	p.proof = func(by crypto.Signer) ([]byte, error) { return v.repo.ProveTransaction(v, by, data.Transaction) }
	if v.format != "" {
		return p, nil
	}
	if err := v.addChangeOf(&data, t); err != nil {
		return page{}, err
	}
	return p, nil
}

func (v *visit) addChangeOf(data *TransactionPage, t ledger.TransactionInfo) error {
	header, err := v.headerOfCall(t.ID)
	if err != nil {
		return err
	}
	data.IsEdit = merge.MayBeEdit(header) || header.Kind == sqlcontract.KindPatch || header.HasRowChanges()

	b, err := v.Block(t.Block.String())
	if err != nil {
		return err
	}
	data.Change.Revisions = []string{b.ID.String(), b.Parents[0].String()}
	if header.Kind == sqlcontract.KindDeploy && t.Receipt.Status == sqlcontract.StatusOK {
		isOfOther := func(s jsonview.SchemaChange) bool { return s.Contract != t.Contract }
		data.Change.Schema = slices.DeleteFunc(jsonview.SchemaChanges(b.Schema), isOfOther)
	}
	v.addRows(&data.Change, t.Changes, len(t.Changes))
	data.Change.ListAll = "aergo show " + t.ID.Short() + " --json"

	span, on, err := v.spanOf(b)
	if err != nil {
		return err
	}
	data.IsPart = len(span.Blocks) > 1 || b.Merge != nil
	switch {
	case len(t.Changes) == 0 || header.Kind == sqlcontract.KindDeploy:
	case merge.MayBeImport(header) && span.IsImport():
		data.Revert, err = v.revertAddress(on, span.Block)
	default:
		data.Revert, err = v.transactionRevertAddress(on, t)
	}
	return err
}
