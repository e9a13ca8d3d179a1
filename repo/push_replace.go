package repo

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file replaces waiting work by what its plan has decided. The producer runs the result in an ordinary block, which merges no deploy and
// knows no choice. So a transaction that only a merge would include is signed again for the state that it will find.

// replaceWork stores the transactions of a script as one unit, in place of the steps for which it was made. The steps that the script excludes
// without a choice stay as they are. It returns the number of steps that wait now instead of the work.
func (r *Repository) replaceWork(ctx context.Context, by signer, work draftedWork, script merge.Script) (int, error) {
	members, settled, err := r.signScript(ctx, by, script, work.onto)
	if err != nil {
		return 0, err
	}
	judged := judgedWork{Head: work.onto}
	var unit []request.Request
	if len(members) > 0 {
		q, err := request.OfUnit(members)
		if err != nil {
			return 0, err
		}
		unit, judged.Restated = append(unit, q), q.ID()
	}

	var replaced []sqlcontract.Transaction
	for _, step := range work.steps {
		stays := false
		for _, t := range step.Transactions {
			if settled[t.ID()] {
				replaced = append(replaced, t)
			} else {
				stays = true
			}
		}
		if stays && !settled[step.ID] {
			judged.Excluded = append(judged.Excluded, step.ID)
		}
	}

	note, err := wire.Marshal(judged)
	if err != nil {
		return 0, err
	}
	err = r.pipeline.Update(func(b objectstore.Batch) error {
		if err := noteSuccessors(b, replaced, members); err != nil {
			return err
		}
		return request.Replace(r.ledger, b, slicesx.Map(replaced, sqlcontract.Transaction.ID), unit)
	})
	if err != nil {
		return 0, err
	}
	return len(unit) + len(judged.Excluded), r.replaceRef(judgedWorkRef(by.record.ID), note)
}

// signScript returns the transactions that do on a block what a script does, and the ids of those that it includes, restates or leaves out by choice.
func (r *Repository) signScript(ctx context.Context, by signer, script merge.Script, onto objectstore.Hash) (list []sqlcontract.Transaction, settled map[objectstore.Hash]bool, err error) {
	d, err := r.beginTrial(by.record, onto)
	if err != nil {
		return nil, nil, err
	}
	defer d.Abort()
	by.state = d.state
	unit := &group{draft: &draft{signer: by, Builder: d.Builder}, isTrial: true, queues: true}

	settled = map[objectstore.Hash]bool{}
	for i, step := range script.Steps {
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
		settled[step.Transaction.ID()] = step.Included || step.IsSettled()
		if err := unit.addScriptStep(step, script.Outcomes[i]); err != nil {
			return nil, nil, err
		}
	}
	return unit.signed, settled, nil
}

// addScriptStep runs the transactions of a step in a trial, and keeps them.
func (g *group) addScriptStep(step merge.ScriptStep, planned merge.Outcome) error {
	if step.Included {
		if err := g.addIncluded(planned); err != nil {
			return err
		}
	}
	original := step.Transaction.Header()
	for _, q := range step.Requests {
		q.Restates = nil // no block will have the original
		// Waiting work runs in the order of its times, and later work may depend on this.
		q.Created, q.Expiry = time.UnixMilli(original.Created), time.UnixMilli(original.Expiry)
		if err := g.addSigned(q); err != nil {
			return err
		}
	}
	return nil
}

// addSigned signs a request for the state of the trial, runs it, and keeps it.
func (g *group) addSigned(q sqlcontract.Request) error {
	p, err := g.prepareCall(q, preparation{})
	if err != nil {
		return err
	}
	if err := g.fitToSession(&p, Call{}); err != nil {
		return err
	}
	t, err := p.sign(nil)
	if err != nil {
		return err
	}
	return g.addPlanned(t)
}

// addPlanned runs a transaction that the plan expects to succeed.
func (g *group) addPlanned(t sqlcontract.VerifiedTransaction) error {
	receipt, err := g.runSigned(t)
	if err != nil {
		return err
	}
	if receipt.Status != sqlcontract.StatusOK {
		return unplannedError(g.summary(t, receipt))
	}
	g.signed = append(g.signed, t.Raw())
	return nil
}

// addIncluded runs a transaction that the plan includes, and keeps it. It signs it again if an ordinary block would refuse it.
func (g *group) addIncluded(planned merge.Outcome) error {
	t := planned.Transaction
	if t.Header().Kind == sqlcontract.KindDeploy {
		return g.addIncludedDeploy(planned)
	}
	if err := g.addPlanned(t); !MeaningChanged(err) && !lacksNeeded(err) {
		return err
	}

	q, err := requestOf(t)
	if err != nil {
		return err
	}
	return g.addSigned(q)
}

// addIncludedDeploy is addIncluded for a deploy. An outdated one is replaced by a deploy of the merged source.
func (g *group) addIncludedDeploy(planned merge.Outcome) error {
	t := planned.Transaction
	versions, err := g.Session().Versions(t.Header().Contract)
	if err != nil {
		return err
	}
	if replacesActive(t.Header(), versions) {
		if err := g.addPlanned(t); !lacksNeeded(err) {
			return err
		}
	}
	if len(planned.Changes) == 0 { // the active version has its changes already
		return nil
	}

	q, err := requestOf(t)
	if err != nil {
		return err
	}
	if q.Args["source"], err = g.deployedSource(planned); err != nil {
		return err
	}
	return g.addSigned(q)
}

// needsSigningAgain reports whether an ordinary block on a parent would refuse an edit as outdated that a replay has included.
func (r *Repository) needsSigningAgain(ctx context.Context, rec branch.Record, parent objectstore.Hash, replay merge.Script) (bool, error) {
	if !slices.ContainsFunc(replay.Steps, merge.ScriptStep.MayBeEdit) {
		return false, nil
	}
	d, err := r.beginTrial(rec, parent)
	if err != nil {
		return false, err
	}
	defer d.Abort()
	d.ignoresNeeds, d.findsOutdated = true, true

	for _, step := range replay.Steps {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		if !step.Included {
			continue
		}
		receipt, err := d.runSigned(step.Transaction)
		if err != nil && !isNotAdmitted(err) {
			return false, err
		}
		isOutdated := MeaningChanged(err) || receipt.Code == fault.DeployOutdated
		if isOutdated && step.MayBeEdit() {
			return true, nil
		}
	}
	return false, nil
}

// beginTrial starts an ordinary block of any size that is never stored.
func (r *Repository) beginTrial(rec branch.Record, parent objectstore.Hash) (*draft, error) {
	d, err := r.beginOnto(r.provisionalSigner(rec), r.ledger.Now(), commit.Ordinary, parent)
	if err != nil {
		return nil, err
	}
	d.Session().LiftLimits()
	d.Session().Observe(nil)
	return d, nil
}

// replacesActive reports whether a deploy was signed for the first of some versions, or for no version if there is none.
func replacesActive(deploy sqlcontract.Header, versions []sqlcontract.ContractVersion) bool {
	if deploy.Replaces == nil || len(versions) == 0 {
		return deploy.Replaces == nil && len(versions) == 0
	}
	return deploy.Replaces.Version == versions[0].Number && deploy.Replaces.Code == versions[0].Code
}

// deployedSource returns the source that a deploy has activated in a plan.
func (g *group) deployedSource(planned merge.Outcome) (string, error) {
	afterDeploy := func(key []byte) ([]byte, bool, error) {
		for _, c := range planned.Changes {
			if bytes.Equal(c.Key, key) {
				return c.New, len(c.New) > 0, nil
			}
		}
		row, err := g.Session().Row(key)
		return row, len(row) > 0, err
	}
	contract, err := g.r.ledger.Engine().ContractIn(afterDeploy, planned.Transaction.Header().Contract)
	if err != nil {
		return "", err
	}
	return contract.Source, nil
}

// requestOf returns what the signer of a call or a deploy has asked for. It keeps the salt, so that only one of the two can ever run.
func requestOf(t sqlcontract.VerifiedTransaction) (q sqlcontract.Request, err error) {
	h := t.Header()
	q = sqlcontract.Request{
		Kind: h.Kind, Contract: h.Contract, Action: h.Action, Args: maps.Clone(t.Arguments()), Preconditions: h.Preconditions,
		Salt: h.Salt, Keyed: h.Keyed, Created: time.UnixMilli(h.Created), Expiry: time.UnixMilli(h.Expiry),
		GasLimit: h.GasLimit, Message: h.Message(),
	}
	if h.Kind == sqlcontract.KindDeploy { // the merged source may be longer, and its migration may meet more rows
		q.GasLimit = sqlcontract.MaxGas
	}
	if h.HasReservation() {
		q.Reservation, err = h.Reservation()
	}
	return q, err
}
