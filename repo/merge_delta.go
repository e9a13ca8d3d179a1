package repo

import (
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// In a column with MERGE RULE DELTA both sides add to a number: goods sold, money paid. Sometimes
// DELTA cannot add up both sides, for example because one call ran on both. Then taking one side
// loses what the other side did: goods or money appear from nowhere.

// Sum reports whether the conflict is in a column with MERGE RULE DELTA.
func (c Conflict) Sum() bool {
	return c.Open() && c.Column != "" && strings.Contains(c.Rule, "BY DELTA")
}

// GivenUp returns the conflicts in columns with MERGE RULE DELTA where the choices take one side.
// What the other side added there is lost. Settle refuses such a choice (AG0732) without
// Choice.GiveUp.
func (m MergeResult) GivenUp(choices ...request.Choice) ([]Conflict, error) {
	_, forCells, err := m.matchUnits(choices)
	if err != nil {
		return nil, err
	}
	_, lost, err := m.matchChoices(forCells)
	return lost, err
}

func refuseGivenUp(lost []Conflict, source objectstore.Hash) error {
	if len(lost) == 0 {
		return nil
	}
	return fault.New(fault.DeltaDiscarded, "With this rule both branches add to the same number. To keep both changes run the calls again: aergo merge --abort, then aergo merge "+source.Short()+" --automatic. Or set the correct value: aergo resolve --set",
		"%s has MERGE RULE DELTA, so taking one side discards what the other side added (%d such conflicts)", choiceAt(lost[0]), len(lost))
}

// discardsCallsError refuses a merge by cell that would discard calls of the target, see
// MergeOptions.Keep.
func discardsCallsError(lost []ledger.Verdict, source objectstore.Hash, into branch.Record) error {
	return fault.New(fault.ExcludedCallsLost, "To keep these calls, merge by running the source's calls again: aergo merge "+source.Short()+" --automatic",
		"the consistent merge would undo calls that took effect on %s, because the source has excluded them; the first of %d is %s in block %s", into.Name, len(lost), lost[0].Text, lost[0].From.Short())
}
