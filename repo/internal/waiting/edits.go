package waiting

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// HasEdit reports whether a transaction of a request may be an edit. Unlike IsEditRequest, it is false for a unit of calls.
func HasEdit(q request.Request) bool {
	return slices.ContainsFunc(q.Transactions(), func(t sqlcontract.Transaction) bool { return MayBeEdit(t.Data) })
}

// IsEditHeader reports whether a header may be that of a deploy, of SQL, of an import or of a revert.
func IsEditHeader(h sqlcontract.Header) bool {
	return merge.MayBeEdit(h) || h.IsRevert() || h.Undoes() != nil
}

// IsEditRequest reports whether a request is a unit, or a transaction that may be an edit.
func IsEditRequest(q request.Request) bool {
	return q.Kind == request.Unit || q.Kind == request.Transaction && MayBeEdit(q.Data)
}

// MayBeEdit is IsEditHeader for an encoded header.
func MayBeEdit(header []byte) bool {
	h, err := sqlcontract.DecodeHeader(header)
	return err == nil && IsEditHeader(h)
}

// IsEditStep reports whether a step is a unit, or a transaction that may be an edit.
func IsEditStep(s request.Step) bool { return s.IsUnit || MayBeEdit(s.Transactions[0].Data) }

// HasSignedRows reports whether some steps have row changes. These are the same on any base, although a number in them may mean another row.
func HasSignedRows(steps []request.Step) (bool, error) {
	for _, step := range steps {
		for _, t := range step.Transactions {
			_, args, err := t.Read()
			if err != nil {
				return false, err
			}
			if args[sqlcontract.RowsArg] != nil {
				return true, nil
			}
		}
	}
	return false, nil
}

// IsOfSystem reports whether a row belongs to a system contract.
func IsOfSystem(c sqlcontract.RowChange) bool {
	contract, _, _, err := sqlcontract.RowKey(c.Key)
	return err == nil && sqlcontract.IsSystem(contract)
}

// AreSameChanges reports whether two lists make the same changes in the same order.
func AreSameChanges(first, second []sqlcontract.RowChange) bool {
	return slices.EqualFunc(first, second, func(a, b sqlcontract.RowChange) bool {
		return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Old, b.Old) && bytes.Equal(a.New, b.New)
	})
}

// MayBeCommit reports whether a header may belong to the commit of a plain database.
func MayBeCommit(h sqlcontract.Header) bool {
	return h.HasRowChanges() || h.Kind == sqlcontract.KindDeploy
}
