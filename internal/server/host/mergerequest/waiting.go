package mergerequest

import (
	"errors"
	"fmt"
	"slices"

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
