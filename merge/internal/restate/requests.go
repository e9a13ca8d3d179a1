package restate

import (
	"cmp"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file builds the transactions that the signer will sign in the place of a step, and runs them in the session without a signature. runAll
// keeps their changes, and tryUnsigned only shows what they would be.

// request returns a transaction of the signer that restates a step.
func (r *Restater) request(step *incoming.Step, kind sqlcontract.TransactionKind, action string, args map[string]any) (sqlcontract.Request, error) {
	account, created := step.Header.Account, step.Header.Created
	_, owner, _, err := r.session.Contract(step.Contract())
	if fault.Is(err, fault.NotDeployed) && r.adoptions[step.ID] != nil { // the step deploys it, or fails
		err = nil
	}
	if err != nil {
		return sqlcontract.Request{}, err
	}

	q := sqlcontract.Request{
		Kind: kind, Ledger: r.input.Ledger, Branch: r.input.Branch, Contract: step.Contract(), Action: action, Args: args,
		Account: r.input.Signer, GasLimit: sqlcontract.MaxGas, Message: step.Header.Message(), Claims: step.RestatedClaims(),
		Created: time.UnixMilli(created), // now() keeps its value
		Expiry:  time.UnixMilli(r.session.Time()).Add(sqlcontract.DefaultLife),
	}
	if !step.ID.IsZero() {
		q.Restates = &sqlcontract.Original{Transaction: step.ID, Account: account, Created: created}
	}

	if q.Account == "" { // a preview has no signer
		q.Account = cmp.Or(owner, account)
		if err := r.session.AssumeOwner(&q); err != nil {
			return q, err
		}
	}
	if kind == sqlcontract.KindDeploy {
		q.Owners = step.Header.Owners
	} else if owner != q.Account {
		q.Owners = append(q.Owners, owner)
	}
	if r.input.Complete != nil {
		err = r.input.Complete(&q)
	}
	return q, err
}

// rowRequests returns changes as signed row changes.
func (r *Restater) rowRequests(step *incoming.Step, changes []sqlcontract.RowChange) ([]sqlcontract.Request, error) {
	c, _, _, err := r.session.Contract(step.Contract())
	if err != nil {
		return nil, err
	}
	var requests []sqlcontract.Request
	parts := rowset.Parts{Whole: true, Emit: func(rows []rowset.Change) error {
		data, err := sqlcontract.EncodeRowChanges(c, rows)
		if err != nil {
			return err
		}
		request, err := r.request(step, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: data})
		requests = append(requests, request)
		return err
	}}
	for _, change := range changes {
		if err := parts.Add(rowset.Change{Key: change.Key, Old: change.Old, New: change.New}); err != nil {
			return nil, err
		}
	}
	err = parts.Flush()
	return requests, err
}

// emptyRequest returns row changes without a row. Trying it shows whether its account may write the contract of a step.
func (r *Restater) emptyRequest(step *incoming.Step) (sqlcontract.Request, error) {
	return r.request(step, sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{sqlcontract.RowsArg: []byte{}})
}

// runAll runs requests until one fails. It returns the changes of those that have succeeded, and the receipt of the failure.
func (r *Restater) runAll(requests []sqlcontract.Request) (made []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	for _, request := range requests {
		receipt, err := r.runUnsigned(request, nil)
		if err != nil || receipt.Status != sqlcontract.StatusOK {
			return made, receipt, err
		}
		_, changes := r.session.Last()
		made = append(made, changes...)
	}
	if len(requests) > 1 {
		made = tablerow.Net(made)
	}
	return made, failure, nil
}

// tryUnsigned runs a request and undoes it. It returns its changes, or the receipt of its failure.
func (r *Restater) tryUnsigned(request sqlcontract.Request) (changes []sqlcontract.RowChange, failure sqlcontract.Receipt, err error) {
	failure, err = r.runUnsigned(request, func(written []sqlcontract.RowChange) string {
		changes = tablerow.OnlyChanged(written)
		return sqlcontract.Decline
	})
	if errors.Is(err, sqlcontract.ErrDeclined) {
		return changes, sqlcontract.Receipt{}, nil
	}
	return nil, failure, err
}

// runUnsigned is Session.RunUnsigned, but also gives a receipt for a transaction that the session refuses.
func (r *Restater) runUnsigned(request sqlcontract.Request, accept func([]sqlcontract.RowChange) string) (sqlcontract.Receipt, error) {
	receipt, err := r.session.RunUnsigned(request, accept)
	if f := fault.Of(err); f != nil && !fault.IsLocalFailure(err) && !errors.Is(err, sqlcontract.ErrDeclined) {
		receipt = sqlcontract.Receipt{Status: sqlcontract.StatusExcluded, Code: f.ID}
		receipt.Said.Text = f.What
		return receipt, nil
	}
	return receipt, err
}
