package repo

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The engine admits some calls of people who are no editors, see ledger.Ledger.LacksEditorRole. So the producer of a registered branch asks
// the directory, and refuses them: new calls, and calls that a merge brings without adopting them. It cannot exclude the latter, because
// verifiers would reach another verdict. Unregistered branches keep that work, so that somebody can adopt it.

const formerEditorReason = "the account is no longer an editor"

// refusesFormerEditors reports whether the draft's work lands on a registered branch.
func (d *draft) refusesFormerEditors() (bool, error) {
	_, isRegistered, err := d.r.ledger.DD().Branch(d.finalTarget().ID)
	return isRegistered, err
}

// lacksEditorRole is ledger.Ledger.LacksEditorRole for the draft. source is a block, or zero.
func (d *draft) lacksEditorRole(h sqlcontract.Header, source objectstore.Hash) (bool, error) {
	l := d.r.ledger
	directory, err := l.DD().At(d.Directory())
	if err != nil {
		return false, err
	}
	var from branch.Block
	if !source.IsZero() {
		if from, err = l.History().Read(source); err != nil {
			return false, err
		}
	}
	return l.LacksEditorRole(directory, h, d.Parent().State, from.State)
}

// checkStillEditor fails if a new transaction needs the role editor, which its account lacks. A proposal needs an approval instead.
func (d *draft) checkStillEditor(h sqlcontract.Header) error {
	if h.ProposedTo() != "" {
		return nil
	}
	isFormer, err := d.lacksEditorRole(h, objectstore.Hash{})
	if err != nil || !isFormer {
		return err
	}
	refuses, err := d.refusesFormerEditors()
	if err != nil || !refuses {
		return err
	}
	who := d.r.ledger.Called(h.Account)
	next := "An admin can grant the role: aergo grant editor --to " + who + "\nA writer can also propose the change on a branch: aergo switch -c NAME"
	return fault.New(fault.CallerNotAllowed, next, "%s is not an editor, and may not write %s", who, h.Contract)
}

// needsEditorsAdoption reports whether a transaction of a source is a former editor's, so that the draft can bring it only by adopting it.
// A proposal needs an approval instead, and what main has accepted may go on to other branches.
func (d *draft) needsEditorsAdoption(t sqlcontract.Transaction, source objectstore.Hash) (bool, error) {
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil || h.ProposedTo() != "" {
		return false, err
	}
	isFormer, err := d.lacksEditorRole(h, source)
	if err != nil || !isFormer || d.finalTarget().Name == branch.Main {
		return isFormer, err
	}

	main, err := d.r.ledger.Resolve(string(branch.Main))
	if err != nil {
		return false, err
	}
	isOnMain, err := d.r.ledger.PastOf(main).Counts(t.ID())
	return !isOnMain, err
}

// guardsEditors reports whether a merge has to look for the work of former editors, to refuse it or to adopt it.
func (d *draft) guardsEditors(adopts bool) (bool, error) {
	if adopts {
		return true, nil
	}
	return d.refusesFormerEditors()
}

// hasFormerEditorsWork reports whether a fast-forward to a source would bring work that the merge must refuse or adopt.
func (d *draft) hasFormerEditorsWork(source objectstore.Hash, adopts bool) (bool, error) {
	guards, err := d.guardsEditors(adopts)
	if err != nil || !guards {
		return false, err
	}
	offered, err := d.offeredBy(source)
	if err != nil {
		return false, err
	}
	err = d.checkEditorsOf(offered, source)
	if fault.Is(err, fault.CallerNotAllowed) {
		return true, nil
	}
	return false, err
}

// checkMergedEditors fails if the block of a merge or cherry-pick includes the work of a former editor.
func (d *draft) checkMergedEditors(record branch.MergeRecord) error {
	guards, err := d.guardsEditors(false)
	if err != nil || !guards {
		return err
	}
	if record.Kind == branch.Consistent { // it takes the rows of the source, whatever its verdicts are
		offered, err := d.offeredBy(record.Source)
		if err != nil {
			return err
		}
		return d.checkEditorsOf(offered, record.Source)
	}

	var brought []chosenTx
	for i, v := range record.Verdicts {
		if v.Code != branch.Excluded {
			brought = append(brought, chosenTx{d.Session().Transaction(i), v.Block})
		}
	}
	return d.checkEditorsOf(brought, record.AskedFor())
}

// checkRestatedEditors fails if a script would sign the work of a former editor again, although nobody has asked to adopt it.
func (d *draft) checkRestatedEditors(script merge.Script, source objectstore.Hash, o runningMerge) error {
	if o.Adopt || d.onlyShows(o) {
		return nil
	}
	guards, err := d.guardsEditors(false)
	if err != nil || !guards {
		return err
	}

	var brought []chosenTx
	for _, out := range script.Outcomes {
		isAdmitted, err := d.admitsSigner(out.Transaction) // otherwise orphanCheck has decided
		if err != nil {
			return err
		}
		if isAdmitted && out.Code != branch.Excluded {
			brought = append(brought, chosenTx{out.Transaction.Raw(), out.Block})
		}
	}
	return d.checkEditorsOf(brought, source)
}

// checkEditorsOf fails if one of the transactions that the draft brings is a former editor's. source is zero for a cherry-pick.
func (d *draft) checkEditorsOf(brought []chosenTx, source objectstore.Hash) error {
	rolesAt := source
	for _, c := range brought {
		h, err := sqlcontract.DecodeHeader(c.raw.Data)
		if err != nil {
			return err
		}
		if source.IsZero() && h.Contract == ledger.RoleContract { // the cherry-pick may bring the role along
			rolesAt = c.block
		}
		isFormer, err := d.needsEditorsAdoption(c.raw, rolesAt)
		if err != nil {
			return err
		}
		if isFormer {
			return d.formerEditorError(h, source)
		}
	}
	return nil
}

func (d *draft) formerEditorError(h sqlcontract.Header, source objectstore.Hash) error {
	next := "An editor can review that work, and bring it under their own signature"
	if source.IsZero() {
		next += " with the flag --adopt."
	} else {
		next += fmt.Sprintf(": aergo merge %s --into %s --automatic --adopt", source.Short(), d.finalTarget().Name)
	}
	return fault.New(fault.CallerNotAllowed, next, "the source has changes of %s by %s, who is not an editor",
		h.Contract, d.r.ledger.Called(h.Account))
}

// stillAcceptable leaves out the proposals that an approver could accept only as the editor that they no longer are.
func (d *draft) stillAcceptable(proposals []ledger.Body, approver objectstore.Account) ([]ledger.Body, error) {
	var rest []ledger.Body
	for _, t := range proposals {
		asApprover := t.Header
		asApprover.Account = approver
		isFormer, err := d.lacksEditorRole(asApprover, objectstore.Hash{})
		if err != nil {
			return nil, err
		}
		if !isFormer {
			rest = append(rest, t)
		}
	}
	return rest, nil
}
