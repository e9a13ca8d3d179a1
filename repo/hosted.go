package repo

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// Apply makes one directory block with all of the operations, which people have signed, or with none. They may only change names, keys,
// roles and the threshold. The node's key must belong to the producer of the directory, or one of its validators must run here.
func (s Node) Apply(ops ...dd.SignedOperation) error {
	if err := s.admitWrite(context.Background()); err != nil {
		return err
	}

	if len(ops) == 0 {
		return nil
	}
	return s.commitOperations(func(head dd.State) ([]dd.SignedOperation, error) { return ops, s.mayApply(head, ops) })
}

func (s Node) mayApply(head dd.State, ops []dd.SignedOperation) error {
	for _, signed := range ops {
		op, _, err := dd.DecodeOperation(signed.Data)
		if err != nil {
			return fault.New(fault.InvalidRequest, "", "%w", err)
		}
		if !slices.Contains([]dd.OperationKind{dd.KindIdentity, dd.KindKeys, dd.KindGrant, dd.KindRevoke, dd.KindThreshold}, op.Kind) {
			return fault.New(fault.InvalidRequest, "Send it as a request.", "the operation %s cannot be applied together with others", op.Kind)
		}
		if within, err := withinChangeLimit(s.ledger, head, op.Account); !within {
			return cmp.Or[error](err, fault.New(fault.TooManyRequests, "Try again tomorrow.", "%s has changed the directory %d times within a day", s.ledger.Called(op.Account), maxDailyChanges))
		}
	}
	return nil
}

// BeginProducing declares that no other replica has newer blocks of the directory and of the branches that name the node's key as their producer.
// A replica that has received these blocks makes none before.
func (s Node) BeginProducing(ctx context.Context) error {
	if err := s.admitWrite(ctx); err != nil {
		return err
	}

	state, own, err := s.produced()
	if err != nil {
		return err
	}
	if err := s.beforeSigning(); err != nil {
		return err
	}
	by, err := identityOf(state, s.key)
	if err != nil {
		return err
	}
	if err := dd.Decide(state, dd.Question{Account: by.account, Right: dd.RightDirect}); err != nil {
		return err
	}
	err = s.pipeline.Update(func(b objectstore.Batch) error {
		err := marks.SetUpToDate(b, s.ledger.Store(), s.ledger.ID())
		for _, known := range own {
			err = errors.Join(err, marks.SetUpToDate(b, s.ledger.Store(), known.ID))
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.runStored(ctx, s.key)
}

// TakeBackDirectory verifies and stores the blocks of a chain that continue the directory, as a host does that has lost them. It
// reports false if there are none, or if one may refer to blocks of a branch. Such a directory must come with the branches, in a push.
func (s Node) TakeBackDirectory(ctx context.Context, chain []dd.SealedBlock) (isTaken bool, err error) {
	if err := s.admitWrite(ctx); err != nil {
		return false, err
	}

	return s.replica().TakeBackDirectory(chain)
}

// MustPublish reports whether the node would have to sign a head statement, and so to write, before it answers a fetch.
func (s Node) MustPublish() (bool, error) {
	_, own, err := s.produced()
	for _, known := range own {
		head, err1 := branch.Head(s.ledger.Store(), known.ID)
		st, _, err2 := s.ledger.DD().LatestStatement(known.ID)
		if errors.Is(err2, objectstore.ErrNotFound) {
			err2 = nil
		}
		if err := cmp.Or(err1, err2); err != nil || !head.IsZero() && (st.Block != head || st.Epoch != known.Epoch || st.Due(s.ledger.Now().UnixMilli())) {
			return err == nil, err
		}
	}
	return false, err
}

// produced returns the registered branches that name the node's key as their producer.
func (s Node) produced() (dd.State, []dd.Branch, error) {
	state, err := s.ledger.DD().Head()
	if err != nil || s.key == nil {
		return state, nil, err
	}
	all, err := state.Branches()
	account := keys.Account(s.key)
	return state, slices.DeleteFunc(all, func(b dd.Branch) bool { return b.Producer != account }), err
}
