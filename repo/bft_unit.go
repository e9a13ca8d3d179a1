package repo

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RunUnit implements [validator.Repository].
func (s bftAdapter) RunUnit(ctx context.Context, round *validator.BlockContext, members []sqlcontract.Transaction, limit time.Duration) (ran validator.UnitResult, err error) {
	began := time.Now()
	verified, invalid := verifyMembers(s.r.ledger, members)
	if invalid != nil {
		return validator.UnitResult{OnHead: true, Refused: invalid}, nil //nolint:nilerr // it is a verdict, on whichever block
	}
	left := limit - time.Since(began) // the wait for the working tree does not count

	d, err := s.begin(round)
	if err != nil {
		return ran, err
	}
	defer d.Abort()
	ran.OnHead = d.Parent().ID == d.Head()

	// RunAll runs nothing if the block has to stay empty.
	count, err := d.RunAll(0, 1, func(int) (err error) {
		ran.Refused, err = d.runInOneBlock(ctx, verified, time.Now().Add(left))
		return err
	})
	if err != nil || count == 0 || ran.Refused != nil || round == nil {
		return ran, err
	}
	block, err := d.finish(ctx, nil)
	ran.Block = block.ID
	return ran, err
}

// runInOneBlock runs the members of a unit until one is refused. It fails with validator.ErrUnitLate after the deadline.
func (d *draft) runInOneBlock(ctx context.Context, members []sqlcontract.VerifiedTransaction, deadline time.Time) (refused, err error) {
	defer d.Session().SetTimeout(0)
	for _, t := range members {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		left := time.Until(deadline)
		if left <= 0 {
			return nil, validator.ErrUnitLate
		}

		d.Session().SetTimeout(left)
		receipt, err := d.runSigned(t)
		switch {
		case fault.Is(err, fault.ExecutionTimeout):
			return nil, validator.ErrUnitLate
		case errors.Is(err, sqlcontract.ErrFull):
			return validator.UnitTooLarge("it does not fit one block"), nil
		case isNotAdmitted(err):
			return unitRefusal(t.ID(), err), nil
		case err != nil:
			return nil, err
		case receipt.Status != sqlcontract.StatusOK:
			return unitRefusal(t.ID(), receiptError(receipt)), nil
		}
	}
	return nil, nil
}
