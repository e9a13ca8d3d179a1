package repo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Every call that runs on other rows or contracts than it was made for goes through a merge.Guard: in a merge, a cherry-pick
// or a rebase, and after it has waited for its producer. This file connects the guard to drafts, and words its errors.

// AllowChanged returns a view of the same open repository that runs calls even if their meaning has changed since they were
// made. Other views refuse such calls with AG0750 or AG0751. Use it only for calls that a person has checked.
func (r *Repository) AllowChanged() *Repository {
	v := r.view()
	opaque.Store(&v.observer, opaque.Load(&r.observer))
	v.allowChanged = true
	return v
}

// MeaningChanged reports whether a call was refused because it would have had another meaning than when it was made.
func MeaningChanged(err error) bool {
	return fault.Is(err, sqlcontract.CodeMeaningChanged) || fault.Is(err, sqlcontract.CodeKeyChanged)
}

// past returns the history for a merge or a cherry-pick in the draft.
func (d *draft) past() (*merge.Past, error) {
	directory, err := d.r.ledger.DD().At(d.Directory())
	if err != nil {
		return nil, err
	}
	past := d.r.ledger.PastFor(directory, d.Parent().ID)
	past.Guard = d.Guard()
	past.Guard.Allow = d.r.allowChanged
	return past, nil
}

// stopped returns the calls that the guard has kept out of the draft.
func (d *draft) stopped() (list []ledger.CallSummary) {
	for _, stop := range d.Guard().Stopped {
		list = append(list, d.stopSummary(stop))
	}
	return list
}

// hasStoppedOnlyEdits tells whether the guard has stopped no call of an action, whose checks a merge by cell would skip.
func (d *draft) hasStoppedOnlyEdits() bool {
	isCall := func(stop merge.Stop) bool { return !merge.MayBeEdit(stop.Transaction.Header()) }
	return !slices.ContainsFunc(d.Guard().Stopped, isCall)
}

func (d *draft) stopSummary(stop merge.Stop) ledger.CallSummary {
	t := stop.Transaction
	text := ledger.Body{Id: t.ID(), Header: t.Header(), Args: t.Arguments()}.Text(d.Session())
	return ledger.CallSummary{Transaction: t.ID(), Text: text, Account: t.Header().Account, Code: stop.Code, Reason: stop.Cause}
}

// listedStops is the number of calls that the error of a merge, a cherry-pick or a rebase names.
const listedStops = 5

// refuseStopped fails if the guard has stopped calls. next is the advice.
func (d *draft) refuseStopped(next string) error {
	list := d.stopped()
	if len(list) == 0 {
		return nil
	}
	var text strings.Builder
	if len(list) == 1 {
		fmt.Fprintf(&text, "1 call would have another meaning on %s than when it was made:", d.record.Name)
	} else {
		fmt.Fprintf(&text, "%d calls would have another meaning on %s than when they were made:", len(list), d.record.Name)
	}
	for _, c := range list[:min(len(list), listedStops)] {
		fmt.Fprintf(&text, "\n  %s %s: %s", c.Transaction.Short(), c.Text, c.Reason)
	}
	if more := len(list) - listedStops; more > 0 {
		fmt.Fprintf(&text, "\n  and %d more", more)
	}
	return fault.New(list[0].Code, next, "%s", text.String())
}

const allowAdvice = "If you have checked that these calls are still right, use --allow-changed instead of --skip-changed."

// pickAdvice is the advice for a cherry-pick with stopped calls.
const pickAdvice = "Add --skip-changed to pick the other calls. Then make the skipped calls again.\n" + allowAdvice

// branchAdvice is the advice for a merge or a rebase with stopped calls. It goes through a new branch, because this also
// works for a target that is protected or that others produce.
func (d *draft) branchAdvice(source objectstore.Hash, then string) string {
	name := "redo-" + source.Short()
	return fmt.Sprintf("Copy the other calls to a new branch: aergo branch %[1]s %[2]s && aergo cherry-pick ..%[3]s --into %[1]s --skip-changed\n"+
		"Make the skipped calls again on %[1]s, and %[4]s.\n%[5]s", name, d.Parent().ID.Short(), source.Short(), then, allowAdvice)
}

const outdatedImportAdvice = "Only its author can merge it with the new rows. They run aergo push, or without a server aergo fetch and aergo request -o FILE.\n" +
	"If it does not wait in their clone, they fetch and import again."

// runSigned runs a transaction in an ordinary block, if checkWriteRules admits it. It refuses a call whose recorded basis does not hold
// any more, and an edit whose needs are not met. isNotAdmitted tells its refusals from other errors.
func (d *draft) runSigned(t sqlcontract.VerifiedTransaction) (sqlcontract.Receipt, error) {
	if err := d.CheckRulesStored(t.Header().Account); err != nil {
		return sqlcontract.Receipt{}, err
	}
	if err := d.applyWriteRules(t); err != nil {
		return sqlcontract.Receipt{}, err
	}
	if err := d.checkNeeds(t); err != nil {
		return sqlcontract.Receipt{}, err
	}

	hasNewBasis := d.gate != nil && d.gate.isTrial // it was recorded on the state of this trial
	if !t.Header().HasBasis() || t.Header().Kind != sqlcontract.KindCall || d.r.allowChanged || hasNewBasis {
		return d.gate.run(d, t)
	}
	g := d.Guard()
	g.ChecksImports = !d.ignoresNeeds || d.findsOutdated
	receipt, err := g.Run(d.Session(), t)
	if !errors.Is(err, sqlcontract.ErrDeclined) {
		return receipt, err
	}
	stop := g.Stopped[len(g.Stopped)-1]
	c := d.stopSummary(stop)
	if stop.Overwrites {
		return receipt, fault.New(c.Code, outdatedImportAdvice, "%s would lose work: %s", c.Text, c.Reason)
	}
	next := fmt.Sprintf("Its sender should fetch, drop it with aergo request drop %s, and make the call again.\n"+
		"If it is still right and the producer is a person, not a host, the sender can run aergo request -o FILE, "+
		"and the producer aergo submit FILE --allow-changed.", t.ID().Short())
	if merge.MayBeEdit(t.Header()) && d.Session().MergesSchemas() {
		next = "Its sender can first try to adapt it: aergo push. If that fails:\n" + next
	}
	return receipt, fault.New(c.Code, next, "%s would have another meaning than when it was made: %s", c.Text, c.Reason)
}

// addBasis records in a requested call what it relies on, unless this replica runs it at once. In a view of Ahead, a call or a deploy follows
// the transactions that wait here.
func (r *Repository) addBasis(ctx context.Context, s dd.State, by signer, q *sqlcontract.Request) (err error) {
	switch {
	case q.Kind == sqlcontract.KindDeploy && r.includePending:
		if err := by.addSeenHead(q); err != nil {
			return err
		}
		_, err = r.prepareBehindWaiting(ctx, by, q)
		return err
	case q.Kind != sqlcontract.KindCall:
		return nil
	case r.includePending:
		if isPrepared, err := r.prepareBehindWaiting(ctx, by, q); isPrepared || err != nil {
			return err
		}
	default:
		if here, err := r.producesFor(s, by); here || err != nil {
			q.Basis = nil
			return err
		}
	}
	q.Basis, err = by.basisAtHead(q.Contract)
	return err
}

// prepareBehindWaiting calls merge.Guard.Prepare after the transactions that wait here, unless that could find nothing.
func (r *Repository) prepareBehindWaiting(ctx context.Context, by signer, q *sqlcontract.Request) (isPrepared bool, err error) {
	waiting, err := r.queued(by.record.ID)
	if err != nil {
		return false, err
	}
	mayNumberRows := q.Kind == sqlcontract.KindCall && (sqlcontract.IsTyped(q.Action) || !q.Reservation.Seed.IsZero())
	if len(waiting.Steps) == 0 && !mayNumberRows {
		return false, nil
	}

	err = r.afterPending(ctx, string(by.record.Name), func(d *draft) error {
		return d.Guard().Prepare(d.Session(), q, d.Session().Len())
	})
	if fault.Is(err, branch.ShallowCode) { // without the rows, the sender has not seen any results either
		return false, nil
	}
	return err == nil, err
}

// addDeployBasis lets a deploy carry the source that it replaces, so that a merge can combine it with another deploy.
func (s signer) addDeployBasis(q *sqlcontract.Request) (err error) {
	q.Basis, err = s.r.ledger.Engine().DeployBasis(s.state, *q)
	return err
}

// addSeenHead is addSeenBlock for the head of the signer's branch.
func (s signer) addSeenHead(q *sqlcontract.Request) error {
	head, err := s.r.ledger.History().ReadHead(s.r.ledger.Store(), s.record.ID)
	if err != nil {
		return err
	}
	addSeenBlock(q, uint64(head.Number))
	return nil
}

// addSeenBlock adds to a deploy that may wait the last block that its signer has, from which a push plans. The deploy may have no basis
// yet, as that of a plain database. There is nothing to plan for the first version of a contract.
func addSeenBlock(q *sqlcontract.Request, number uint64) {
	if q.Replaces == nil {
		return
	}
	basis := sqlcontract.Basis{Seen: number}
	if q.Basis != nil {
		basis.Replaced = q.Basis.Replaced
	}
	q.Basis = &basis
}

// basisAtHead returns the basis of a call that relies on no waiting call.
func (s signer) basisAtHead(contract string) (*sqlcontract.Basis, error) {
	head, err := s.r.ledger.History().ReadHead(s.r.ledger.Store(), s.record.ID)
	if err != nil {
		return nil, err
	}
	versions, err := s.r.ledger.Engine().VersionsAt(s.state, contract, nil)
	return &sqlcontract.Basis{Versions: versions, Seen: uint64(head.Number)}, err
}

// producesFor reports whether the signer, or Options.Sealer, makes the blocks of the signer's branch.
func (r *Repository) producesFor(s dd.State, by signer) (bool, error) {
	known, registered, err := s.Branch(by.record.ID)
	if err != nil {
		return false, err
	}
	if !registered {
		known.Producer = by.record.Creator
	}
	maker, err := r.sealerFor(s, known.Producer, by.identity)
	return maker.account == known.Producer, err
}
