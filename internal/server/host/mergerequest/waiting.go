package mergerequest

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// checkNothingWaits fails if a merge into a registered branch would leave behind changes that colleagues have sent to the branch of its source.
func checkNothingWaits(l *ledger.Ledger, source objectstore.Hash, into string) error {
	waiting, err := waitingFor(l, source)
	if err != nil || len(waiting) == 0 {
		return err
	}
	target, err := l.Branch(into)
	if err != nil || !target.Registered {
		return err
	}

	first := waiting[0]
	creator := l.Called(first.Draft.Creator)
	more := ""
	if len(waiting) > 1 {
		more = ", and " + human.Plural(len(waiting)-1, "other change")
	}
	next := fmt.Sprintf("Ask %s to run: aergo pull, then aergo push. To merge without the change: aergo request reject %s", creator, first.ID.Short())
	return fault.New(fault.StateConflict, next, "a change of %s waits until %s pulls and pushes branch %s: %s%s",
		l.Called(first.Account), creator, first.Draft.Name, human.Clean(first.Text(l.Called)), more)
}

// waitingFor returns the contributions that can still run on the published draft that has made a block.
func waitingFor(l *ledger.Ledger, source objectstore.Hash) ([]request.Contribution, error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	list, err := request.Contributions(l, state)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	block, err := l.History().Read(source)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(list, func(c request.Contribution) bool { return c.Draft.ID != block.Branch })
	if len(list) == 0 {
		return nil, nil
	}

	_, _, err = l.DD().LatestStatement(block.Branch)
	if errors.Is(err, objectstore.ErrNotFound) { // the branch has never left this replica
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	why, err := request.Stranded(l, state, list[0].Draft)
	if err != nil || why != nil {
		return nil, err
	}
	return list, nil
}

// checkComplete fails if the merge of a request would leave behind changes of colleagues: they wait for its branch, or they have arrived
// there and the request still names an earlier block.
func (b *Book) checkComplete(q Request) error {
	if err := checkNothingWaits(b.l, hashOf(q.Source), q.Into); err != nil {
		return err
	}
	return b.checkHasArrived(q)
}

// checkHasArrived fails if a colleague's change is on the unregistered branch of a request, but after the request's block.
func (b *Book) checkHasArrived(q Request) error {
	draft := b.l.SignedFor(q.branch[:])
	if draft.Name == "" {
		return nil
	}
	from, err := b.l.Branch(string(draft.Name))
	if err != nil || from.Registered {
		return err
	}
	later, err := b.l.History().Only(from.Head, hashOf(q.Source))
	if err != nil {
		return err
	}

	for _, id := range later {
		colleague, err := colleagueIn(b.l, id, draft)
		if err != nil {
			return err
		}
		if colleague != "" {
			next := fmt.Sprintf("Ask %s to update the request: aergo request open %s --into %s", b.l.Called(q.Author), draft.Name, q.Into)
			return fault.New(fault.StateConflict, next, "branch %s has a change of %s that merge request %d does not have yet", draft.Name, b.l.Called(colleague), q.Number)
		}
	}
	return nil
}

// colleagueIn returns the signer of a successful contribution in an ordinary block of a draft, or "".
func colleagueIn(l *ledger.Ledger, id objectstore.Hash, draft branch.Record) (objectstore.Account, error) {
	block, err := l.History().Read(id)
	if err != nil || block.Branch != draft.ID || len(block.Parents) != 1 {
		return "", err
	}
	bodies, receipts, err := l.Bodies(block)
	if err != nil {
		return "", err
	}
	for i, t := range bodies {
		isContribution := t.Header.Account != draft.Creator && bytes.Equal(t.Header.Branch, draft.ID[:])
		hasFailed := receipts[i].Code != ""
		if isContribution && !hasFailed {
			return t.Header.Account, nil
		}
	}
	return "", nil
}
