package repo

import (
	"crypto"
	"fmt"
	"io"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/keyrange"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A call gets its generated keys before it is signed. This file finds out how many it needs, and takes them from the cursors of
// package keyrange. If the number depends on the stored rows, the call runs once without a signature to count them.

// nodeKeys has the public keys with which the Nodes of a repository make blocks.
type nodeKeys struct{ byBytes opaque.Map }

func (n *nodeKeys) add(key crypto.Signer) {
	if public, err := keys.PublicKey(key); err == nil { // a key that cannot sign makes no blocks
		opaque.MapOf(&n.byBytes).LoadOrStore(string(public), keys.Public(public))
	}
}

// producesHere reports whether this replica makes the blocks of the signer's branch, with the signer's key or with another one.
func (s signer) producesHere(state dd.State) (here bool, err error) {
	try := func(account objectstore.Account) {
		if err = s.r.mayProduce(state, account, s.record); fault.Of(err) != nil && !fault.IsLocalFailure(err) {
			err = nil
		} else {
			here = err == nil
		}
	}
	tryKey := func(_, key any) bool {
		var by identity
		if by, err = identityOf(state, key.(crypto.Signer)); err == nil {
			try(by.account)
		} else if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // the key is revoked or replaced
			err = nil
		}
		return !here && err == nil
	}
	if try(s.account); !here && err == nil && (s.r.sealer == nil || tryKey(nil, s.r.sealer)) {
		opaque.MapOf(&s.r.nodeKeys.byBytes).Range(tryKey)
	}
	return here, err
}

// keyWriter returns the writer whose cursors serve a completed call. ok is false if the call must reserve nothing, because this
// replica could not remember it, or because the account would use up keys although it has no role that allows calls.
func (s signer) keyWriter(q sqlcontract.Request) (w keyrange.Writer, ok bool, err error) {
	state, err := s.r.ledger.DD().Head()
	if err != nil || s.r.ledger.Store().Writable() != nil {
		return w, false, err
	}
	if err := dd.Decide(state, ledger.Question(dd.RightCall, q.Account, s.record)); fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return w, false, nil
	} else if err != nil {
		return w, false, err
	}
	w = keyrange.Writer{Branch: s.record.ID, State: s.state, Signer: keyrange.Signer{Account: q.Account, Created: q.Created.UnixMilli()}}
	if w.Main, err = s.mainBranch(); err != nil {
		return w, false, err
	}
	if w.Epoch, err = epochOf(state, w.Branch); err == nil {
		w.Produces, err = s.producesHere(state)
	}
	return w, err == nil, err
}

// mainBranch returns the id of main, or zero if this replica lacks that branch.
func (s signer) mainBranch() (none objectstore.Hash, err error) {
	if s.record.Name == branch.Main {
		return s.record.ID, nil
	}
	main, err := s.r.ledger.Record(string(branch.Main))
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return none, nil
	}
	return main.ID, err
}

// validatesHere reports whether this replica runs one of the BFT validators of a branch.
func (r *Repository) validatesHere(id branch.ID) (bool, error) {
	validators, err := validatorset.Producers(r.ledger, id)
	if err != nil || len(validators) == 0 {
		return false, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	for _, key := range opaque.MapOf(&r.nodeKeys.byBytes).Range {
		node, err := identityOf(state, key.(crypto.Signer))
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // the key is revoked or replaced
			continue
		}
		if err != nil {
			return false, err
		}
		if slices.Contains(validators, node.account) {
			return true, nil
		}
	}
	return false, nil
}

// epochOf returns how often a branch has got another producer.
func epochOf(state dd.State, branch objectstore.Hash) (uint64, error) {
	registered, _, err := state.Branch(branch)
	return registered.Epoch, err
}

// contractCalledBy returns the contract that a request calls. It is nil if the request is no call, or if the contract is missing, which
// running the call reports.
func (s signer) contractCalledBy(q sqlcontract.Request) (*sqlcontract.Contract, error) {
	if q.Kind != sqlcontract.KindCall {
		return nil, nil
	}
	c, err := s.r.ledger.Engine().ContractAt(s.state, q.Contract)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return nil, nil
	}
	return c, err
}

// keysNeeded tells which keys a completed call of a contract generates. c may be nil.
func (s signer) keysNeeded(c *sqlcontract.Contract, q sqlcontract.Request) (sqlcontract.KeyNeeds, error) {
	hasKeys := !q.Reservation.Seed.IsZero()
	if c == nil || hasKeys {
		return sqlcontract.KeyNeeds{}, nil
	}
	return s.r.ledger.Engine().KeysNeeded(s.state, c, q)
}

// reserve adds the keys that a completed call needs to its reservation. If that takes a trial, it runs in the draft d.
func (s signer) reserve(q *sqlcontract.Request, needs sqlcontract.KeyNeeds, d *draft) error {
	if len(needs.Sequences) == 0 && !needs.Trial {
		return nil
	}
	w, ok, err := s.keyWriter(*q)
	if !ok {
		return err
	}
	list := needs.Sequences
	if needs.Trial && d != nil {
		trial, stop := d.Session().CountKeys(func(of sqlcontract.Sequence) (int64, error) { return s.r.cursors.Next(w, of) })
		defer stop()
		d.Session().SetTimeout(d.timeoutFor(q.Account))
		defer d.Session().SetTimeout(0)
		if _, err := d.Session().Written(*q); err != nil {
			return err
		}
		list = slices.Concat(trial.Needs(), list)
	}
	for _, need := range list {
		span, err := s.r.cursors.Reserve(w, need)
		if err != nil {
			return err
		}
		q.Reservation, _ = q.Reservation.With(span) // without room, the keys come from the seed
	}
	return nil
}

// seedIf gives a request a seed, so that its keys are known before its salt. A call that waits needs this if its basis has to name its
// own rows.
func (r *Repository) seedIf(needed bool, q *sqlcontract.Request) error {
	if !needed || !q.Reservation.Seed.IsZero() {
		return nil
	}
	if _, err := io.ReadFull(r.random, q.Reservation.Seed[:]); err != nil {
		return fmt.Errorf("reading randomness: %w", err)
	}
	return nil
}

// saveCursorsFor stores the cursors at once if a transaction with reserved keys leaves this replica. Otherwise its block stores them.
func (s signer) saveCursorsFor(q sqlcontract.Request) error {
	if len(q.Reservation.Spans) == 0 {
		return nil
	}
	if w, ok, err := s.keyWriter(q); !ok || w.Produces {
		return err
	}
	return s.r.saveCursors()
}

func (r *Repository) saveCursors() error {
	if !r.cursors.Unsaved() || r.ledger.Store().Writable() != nil {
		return nil
	}
	return r.ledger.Store().Update(r.cursors.Save)
}

// updateCursors is called for each transaction of an ordinary block. void tells that the transaction can never take effect.
func (d *draft) updateCursors(h sqlcontract.Header, void bool) error {
	cursors := d.r.cursors
	switch {
	case void && h.HasReservation():
		reserved, err := h.Reservation()
		if err != nil {
			return err
		}
		cursors.Release(d.record.ID, keyrange.Signer{Account: h.Account, Created: h.Created}, reserved.Spans)
	case !void && h.Kind == sqlcontract.KindDeploy && !d.preview:
		c, _, _, err := d.Session().Contract(h.Contract)
		if err == nil {
			err = cursors.Deployed(d.record.ID, c)
		}
		if err != nil {
			return err
		}
	}
	if !d.preview && cursors.Unsaved() {
		d.AlsoWrite(cursors.Save)
	}
	return nil
}

// reserveOne returns a function that reserves the next key of a sequence for the statements of an open transaction.
func (s signer) reserveOne(q sqlcontract.Request) func(sqlcontract.KeyNeed) (sqlcontract.KeySpan, error) {
	var w keyrange.Writer
	var asked, may bool
	return func(need sqlcontract.KeyNeed) (none sqlcontract.KeySpan, err error) {
		if !asked {
			if s.state, err = s.r.ledger.HeadState(s.record.ID); err == nil {
				w, may, err = s.keyWriter(q)
			}
		}
		if asked = err == nil; !may {
			return none, err
		}
		return s.r.cursors.Reserve(w, need)
	}
}
