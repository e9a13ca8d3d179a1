package repo

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RecordDecision makes a picked block that excludes a transaction with AG0750 and a text, whether or not a merge would decide so.
func (r *Repository) RecordDecision(ctx context.Context, key crypto.Signer, into string, tx Result, text string) error {
	by, err := r.signer(key, into)
	if err != nil {
		return err
	}
	found, err := r.ledger.FindOn(tx.Block, tx.Transaction, sqlcontract.StatusOK)
	if err != nil {
		return err
	}
	verified, err := r.ledger.Verifier().Verify(found.Raw)
	if err != nil {
		return err
	}
	d, err := r.begin(by, r.ledger.Now(), commit.Pick)
	if err != nil {
		return err
	}
	defer d.Abort()
	if _, err := d.Session().ExcludeChanged(verified, text); err != nil {
		return err
	}
	verdict := branch.Verdict{Transaction: tx.Transaction, Code: branch.Excluded, Reason: 750, Block: tx.Block}
	_, err = d.finish(ctx, &branch.MergeRecord{Version: 1, Kind: branch.Picked, Verdicts: []branch.Verdict{verdict}})
	return err
}

// CallClaiming makes a call whose header claims, truly or not, to restate a transaction of an account.
func (r *Repository) CallClaiming(ctx context.Context, key crypto.Signer, c Call, tx Result, account objectstore.Account) (Result, error) {
	by, err := r.signer(key, c.Branch)
	if err != nil {
		return Result{}, err
	}
	d, err := r.begin(by, r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return Result{}, err
	}
	defer d.Abort()
	original := &sqlcontract.Original{Transaction: tx.Transaction, Account: account}
	signed, err := d.sign(sqlcontract.Request{Kind: sqlcontract.KindCall, Contract: c.Contract, Action: c.Action, Args: c.Args, Restates: original})
	if err != nil {
		return Result{}, err
	}
	if _, err := d.Session().Run(signed); err != nil {
		return Result{}, err
	}
	block, err := d.finish(ctx, nil)
	return Result{Transaction: signed.ID(), Block: block.ID}, err
}
