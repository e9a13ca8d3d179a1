package repo

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/bft/directory"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
)

// startDirectoryValidator starts a validator of the directory, if the account needs one and has none.
func (r *Repository) startDirectoryValidator(ctx context.Context, running *sync.WaitGroup, head dd.State, by validator.Config) error {
	run, err := r.ddValidators.Join(head, directory.Config{
		Account: by.Account, Send: by.Send, Log: by.Log, Now: r.ledger.Now, RoundTime: validator.RoundTime,
		Directory: r.ledger.DD(), Store: r.ledger.Store(), Accept: r.replica().AcceptDirectory, Changed: r.reconfigured.Next,
		Place: r.placeOfVote, OwnsVotes: r.ownsVotes,
		Sign: func(ballot objectstore.Hash) ([]byte, error) { return signDirectoryBallot(r.ledger, by, ballot) },
	})
	if run == nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	running.Go(func() {
		run(ctx)
		stop()
		r.reconfigured.Send() // validators may have been appointed again
	})
	running.Go(func() {
		for ctx.Err() == nil {
			changed := r.changed.Next()
			if err := r.submitStoredChanges(ctx); err != nil && ctx.Err() == nil {
				by.Log(err)
			}
			notify.Sleep(ctx, validator.RoundTime) // on a busy branch, the stored requests change all the time
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	})
	return nil
}

// signDirectoryBallot signs with the present keys of a validator.
func signDirectoryBallot(l *ledger.Ledger, by validator.Config, ballot objectstore.Hash) ([]byte, error) {
	head, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	voter, err := identityOf(head, by.Key)
	if err != nil {
		return nil, err
	}
	seal, err := voter.seal(sign.PurposeVote, l.ID(), ballot)
	if err != nil {
		return nil, err
	}
	return seal, head.CheckVote(by.Account, seal, ballot) // the key may have been replaced or revoked
}

// submitStoredChanges submits the stored changes of the directory that have all signatures. It deletes those that are
// decided, so that a refused one cannot take effect later.
func (r *Repository) submitStoredChanges(ctx context.Context) error {
	stored, err := request.Changes(r.ledger)
	for _, q := range stored {
		if failed := r.submitStoredChange(ctx, q); failed != nil {
			err = errors.Join(err, fmt.Errorf("request %s: %w", q.ID().Short(), failed))
		}
	}
	return err
}

func (r *Repository) submitStoredChange(ctx context.Context, p dd.Proposal) error {
	head, err1 := r.ledger.DD().Head()
	what, change, err2 := dd.DecodeOperation(p.Operation)
	kept, refused, err3 := request.Has(r.ledger, p.ID()) // an earlier change may have waited for long
	if err := errors.Join(err1, err2, err3); err != nil || !kept || refused || !r.ddValidators.Validates(head) || dropsBlocks(change) {
		return err
	}
	op, err := p.Complete(head)
	if fault.Of(err) != nil { // it waits for signatures
		return nil
	} else if err != nil {
		return err
	}
	if within, err := withinChangeLimit(r.ledger, head, what.Account); !within {
		return err
	}

	err = r.admitCurrent(head, r.ledger.Now().UnixMilli(), op)
	if err == nil {
		err = r.ddValidators.Submit(ctx, head, []dd.SignedOperation{op})
	}
	switch {
	case err == nil, fault.Is(err, fault.RequestDone):
		return r.Drop(p.ID())
	case fault.Is(err, fault.OutcomeUnknown), fault.Is(err, fault.NotDirectoryProducer), fault.IsLocalFailure(err), request.RefusalOf(err) == nil:
		return err
	default:
		return errors.Join(err, r.Drop(p.ID()))
	}
}

// dropsBlocks reports whether a change names the block after which a new producer continues. Only that producer can make its block.
func dropsBlocks(change dd.Change) bool {
	c, ok := change.(dd.SetProducer)
	return ok && !c.After.IsZero()
}

// submitOperations has the validators of the directory agree on a block. The caller must not hold Exclusive.
func (r *Repository) submitOperations(ctx context.Context, head dd.State, ops ...dd.SignedOperation) error {
	ctx, cancel := context.WithTimeout(ctx, finalityTimeout)
	defer cancel()
	return r.ddValidators.Submit(ctx, head, ops)
}

// commitByValidators is makeDirectoryBlock for a change that the validators must agree on.
func (r *Repository) commitByValidators(ctx context.Context, head dd.State, op dd.SignedOperation, also func(objectstore.Batch) error) (dd.Entry, error) {
	if err := r.submitOperations(ctx, head, op); err != nil {
		return dd.Entry{}, err
	}
	entry, err := findOperation(r.ledger, request.Status{ID: op.ID()})
	if err != nil {
		return entry, err
	}
	return entry, r.pipeline.Update(func(b objectstore.Batch) error {
		if c, ok := entry.Change.(dd.BeginEpoch); ok {
			if err := marks.SetUpToDate(b, r.ledger.Store(), c.Branch); err != nil {
				return err
			}
		}
		return also(b)
	})
}
