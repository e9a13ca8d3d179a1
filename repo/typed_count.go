package repo

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RowsAffected returns the number of rows that the last statement of a call of Typed has matched, as
// [sqlcontract.Receipt.RowsAffected] defines it. No block stores this number. If another machine has made the block,
// RowsAffected replays the block up to the call. An error (AG0135) does not mean that the call has failed.
func (r *Repository) RowsAffected(ctx context.Context, res Result) (int, error) {
	if n, ok := res.Receipt.RowsAffected(); ok {
		return n, nil
	}
	n, err := r.countFor(ctx, res)
	if err != nil {
		return 0, fault.New(fault.RowCountUnknown, "Do not repeat the statement. To see its rows: aergo show "+res.Transaction.Short(),
			"the statement is committed, but the number of its rows is unknown: %v", err)
	}
	return n, nil
}

// countFor is replayedCount for the reader. The block may have hidden transactions, so a restricted reader gets only the count of one that
// they can see, and no cause of a failure.
func (r *Repository) countFor(ctx context.Context, res Result) (int, error) {
	if access, err := r.ledger.Access(); err != nil {
		return 0, err
	} else if access == nil {
		return r.replayedCount(ctx, res)
	}
	if _, err := r.ledger.Find(res.Transaction); err != nil {
		return 0, err
	}
	whole := r.view()
	whole.ledger, whole.reader = r.pipeline.Ledger(), nil
	n, err := whole.replayedCount(ctx, res)
	if err != nil {
		return 0, cmp.Or(ctx.Err(), errors.New("its block cannot be replayed here"))
	}
	return n, nil
}

// replayedCount runs the transactions of a result's block on the block's parent, up to the result's own, and discards the effect.
func (r *Repository) replayedCount(ctx context.Context, res Result) (int, error) {
	block, err := r.ledger.History().Read(res.Block)
	if err != nil {
		return 0, err
	}
	bodies, receipts, err := r.ledger.Bodies(block)
	if err != nil {
		return 0, err
	}
	at := slices.IndexFunc(bodies, func(b ledger.Body) bool { return b.Id == res.Transaction })
	if at < 0 || len(block.Parents) != 1 {
		return 0, errors.New("a merge has brought its transaction")
	}
	by, err := r.previewSigner(res.Branch)
	if err != nil {
		return 0, err
	}
	if block.Round > 0 { // with stake elections, the validators decide who gets the fees
		set, err := validatorset.ForBlock(r.ledger, block)
		if err != nil {
			return 0, err
		}
		seats := &audit.Seats{Leader: block.Producer, Named: set.Appointed(), Liars: set.Equivocators}
		by.round = &validator.BlockContext{Parent: block.Parents[0], Seats: seats}
	}
	d, err := r.beginOnto(by, time.UnixMilli(block.Time), commit.Ordinary, block.Parents[0])
	if err != nil {
		return 0, err
	}
	defer d.Abort()
	var got sqlcontract.Receipt
	for i, body := range bodies[:at+1] {
		tx, err := r.ledger.Verifier().Verify(body.Raw)
		if err = errors.Join(err, ctx.Err()); err != nil {
			return 0, err
		}
		if got, err = d.Session().Run(tx); err != nil {
			return 0, err
		}
		if want := receipts[i]; got.Status != want.Status || got.Gas != want.Gas || got.Changed != want.Changed || !bytes.Equal(got.SaidHash, want.SaidHash) {
			return 0, errors.New("its block has another result when it is replayed here")
		}
	}
	n, _ := got.RowsAffected() // a call of an action has no count
	return n, nil
}
