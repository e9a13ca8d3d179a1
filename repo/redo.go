package repo

import (
	"bytes"
	"context"
	"crypto"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CallToRedo returns the call that makes the change of a request again: a call, SQL, an import or a deploy. [Repository.Call] signs it anew, and
// all transactions of a unit take effect or none. The caller must make sure that the request itself cannot run any more.
// The call generates the same keys as the request, because later requests may refer to its rows.
//
// If the request has not failed, a producer may have run it and the response may have been lost. So the new transactions then name
// the old ones, and a merge skips them where those have run.
func CallToRedo(old request.Status) (Call, error) {
	q := old.Request
	if !q.HasTransactions() {
		return Call{}, fault.New(fault.InvalidChoice, "Run the command again that has made it.", "request %s changes no rows and no contract", q.ID().Short())
	}

	var calls []Call
	for _, t := range q.Transactions() {
		call, err := memberToRedo(t, q.ID())
		if err != nil {
			return Call{}, err
		}
		if old.Problem == nil {
			call.restates = &sqlcontract.Original{Transaction: t.ID(), Account: call.redoes.Account, Created: call.redoes.Created}
		}
		if old.Problem == nil && call.redoes.Keyed { // after a failure, the key would only give that result again
			call.keySalt = call.redoes.Salt
		}
		calls = append(calls, call)
	}
	if len(calls) == 0 {
		return Call{}, fault.New(fault.InvalidRequest, "Make a new request.", "the unit is damaged")
	}

	last := calls[len(calls)-1]
	if q.Kind == request.Transaction && last.kind == sqlcontract.KindCall {
		last.replaces = q.Transactions()
		return last, nil
	}

	emitAll := func(emit func(Call) error) error {
		for _, call := range calls {
			if err := emit(call); err != nil {
				return err
			}
		}
		return nil
	}
	unit := commitOf{members: emitAll, unchanged: func(objectstore.Hash) error { return nil }}
	return Call{Contract: last.Contract, Action: sqlcontract.RowChanges, commitOf: unit, replaces: q.Transactions()}, nil
}

// A Redone is a stored request whose change has been made again on another branch.
type Redone struct {
	request.Status
	call Call
	by   objectstore.Hash // the new transaction, or the last one
}

// Redo makes the changes of stored requests again on a branch, in order. The requests stay as they are, so after an error the caller can
// delete the branch, and nothing has changed. Unless that is a scratch branch, the caller then calls [Repository.NoteRedone] for each
// request, and drops it.
func (r *Repository) Redo(ctx context.Context, key crypto.Signer, name string, list []request.Status) ([]Redone, error) {
	if err := r.live().admitWrite(ctx, &name); err != nil {
		return nil, err
	}

	var all []Redone
	for _, st := range list {
		call, err := CallToRedo(st)
		if err != nil {
			return nil, err
		}
		call.Branch = name

		copied := call
		copied.replaces = nil
		res, err := r.Call(ctx, key, copied)
		if err != nil {
			return nil, fmt.Errorf("request %s fails there: %w", st.ID.Short(), err)
		}
		all = append(all, Redone{Status: st, call: call, by: res.Transaction})
	}
	return all, nil
}

// NoteRedone records that a change of [Repository.Redo] takes the place of its request.
func (r *Repository) NoteRedone(done Redone) error {
	if err := r.admitWrite(context.Background()); err != nil {
		return err
	}
	return r.noteRedone(done.call, done.by)
}

// memberToRedo returns the call that does what a transaction of a request has asked for.
func memberToRedo(t sqlcontract.Transaction, of objectstore.Hash) (call Call, err error) {
	h, args, err := t.Read()
	if err != nil {
		return call, err
	}
	if h.Kind == sqlcontract.KindPatch {
		return call, fault.New(fault.InvalidChoice, "Run aergo revert or aergo restore again. Then: aergo request drop "+of.Short(),
			"request %s is a revert, which must be planned on the present rows", of.Short())
	}

	call = Call{Contract: h.Contract, Action: h.Action, Args: args, GasLimit: h.GasLimit, Preconditions: h.Preconditions, Message: h.Message()}
	call.kind = h.Kind
	call.redoes = &h
	call.claims = claims.Of(h.Extensions)
	if h.Kind == sqlcontract.KindDeploy {
		call.checkActive = func(active *sqlcontract.Replaced) error { return checkSameSource(h, active, of) }
	}
	if h.HasReservation() {
		call.reservation, err = h.Reservation()
	}
	return call, err
}

// keepKeys lets a call that redoes a transaction generate the same keys, also those that came from the salt of that, such as UUIDs.
func keepKeys(c *Call) (err error) {
	if c.redoes == nil {
		return nil
	}
	c.reservation, err = c.redoes.Reservation()
	return err
}

// noteRedone tells the working copies which transaction has taken the place of their commits. Otherwise these would count as uncommitted.
// It also notes from which branch the work has moved, for workToMove.
func (r *Repository) noteRedone(c Call, by objectstore.Hash) error {
	old, err := sqlcontract.DecodeHeader(c.replaces[0].Data)
	if err != nil {
		return err
	}
	to, err := r.ledger.Record(c.Branch)
	if err != nil {
		return err
	}
	note, err := wire.Marshal([]objectstore.Hash{by})
	if err != nil {
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		for _, t := range c.replaces {
			if err := b.SetIndex(successorsKey(t.ID()), note); err != nil {
				return err
			}
		}
		return b.SetIndex(movedFromKey(to.ID), old.Branch)
	})
}

func movedFromKey(to branch.ID) []byte { return append([]byte("moved-from/"), to[:]...) }

// workToMove returns the transactions that still wait for another branch, whose earlier ones were redone on this one. They may follow
// after a rebase, which therefore must leave their numbers free.
func workToMove(l *ledger.Ledger, to branch.ID) ([]sqlcontract.Transaction, error) {
	from, err := l.Store().Index(movedFromKey(to))
	if errors.Is(err, objectstore.ErrNotFound) || bytes.Equal(from, to[:]) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	kept, err := request.Kept(l)
	if err != nil {
		return nil, err
	}

	var work []sqlcontract.Transaction
	for _, st := range kept {
		if on := st.Request.BranchID(); bytes.Equal(on[:], from) && !st.Ran() {
			work = append(work, st.Request.Transactions()...)
		}
	}
	return work, nil
}

// checkSameSource fails unless the active version of a contract has the source that a deploy of a request was made to replace.
func checkSameSource(deploy sqlcontract.Header, active *sqlcontract.Replaced, of objectstore.Hash) error {
	isFirst := deploy.Replaces == nil && active == nil
	isSame := deploy.Replaces != nil && active != nil && deploy.Replaces.Code == active.Code
	if isFirst || isSame {
		return nil
	}
	next := fmt.Sprintf("Run the deploy, the SQL or the import again on the present version. To see the request: aergo request show %s. Then: aergo request drop %[1]s", of.Short())
	return fault.New(fault.DeployOutdated, next, "nothing was written, because request %s was made for another version of contract %s", of.Short(), deploy.Contract)
}
