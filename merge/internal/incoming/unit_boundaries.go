package incoming

import (
	"bytes"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/objectstore"
)

// This file decides whether a step continues the unit of an earlier one. If both claim a unit id, the ids decide. Otherwise, as in the
// history of an older release, the answer is inferred from how the tools sign: an import has a fixed order of calls, and the parts of a SQL
// transaction share their signer and time.

// canShareUnit tells whether a step is an edit of a contract's tables. A call runs again by itself, each stored file arrives by itself,
// and a plain database merges by its versions.
func (step *Step) canShareUnit() bool {
	return step.Class != Action && step.Class != StoredFile && step.Class != Tracked
}

// ContinuesUnit tells whether a step belongs to the unit of an earlier one, which may be nil. In doubt it says yes, because joining two
// units causes at worst a needless stop, whereas splitting one could let half of it arrive.
func (w *Work) ContinuesUnit(last, step *Step) (bool, error) {
	if last == nil || !last.canShareUnit() || !step.canShareUnit() {
		return false, nil
	}
	lastAccount, lastCreated := last.Origin()
	account, created := step.Origin()
	followsMigration := step.AsWritten().Class == Imported && last.Class == Deployment && last.Unit != nil && len(last.Unit.Steps) > 1
	switch {
	case account != lastAccount && !haveSameTeamSigner(last, step):
		return false, nil
	case last.Claims.Unit.IsKnown() && step.Claims.Unit.IsKnown():
		return last.Claims.Unit == step.Claims.Unit, nil
	case followsMigration:
		return false, nil
	case step.AsWritten().Class == Imported || last.AsWritten().Class == Imported:
		return continuesImport(last.AsWritten(), step.AsWritten()), nil
	case created != lastCreated:
		return false, nil
	}
	return w.continuesTransaction(last, step)
}

// haveSameTeamSigner tells whether one key has signed two steps, and at least one of them for the team's account. The steps then have one
// author, although their accounts differ.
func haveSameTeamSigner(a, b *Step) bool {
	first, isFirstForTeam := sign.SoleSigner(a.Transaction.Raw().Seal)
	second, isSecondForTeam := sign.SoleSigner(b.Transaction.Raw().Seal)
	return (isFirstForTeam || isSecondForTeam) && bytes.Equal(first, second)
}

// continuesImport tells whether a step can follow another one within one import. An import has a deploy, then the loads of each table, and
// then its removals. It divides the rows of a table only if they do not fit one call, so two small loads are two imports.
func continuesImport(last, step *Step) bool {
	switch {
	case step.Class != Imported || step.Contract() != last.Contract():
		return false
	case last.Class != Imported:
		return last.Class == Deployment
	case !bytes.Equal(step.Header.Branch, last.Header.Branch): // one of them was picked or merged
		return false
	case step.Removes() || last.Removes():
		return step.Removes()
	case step.Header.Action != last.Header.Action:
		return true
	}
	return last.loadedBytes()+step.loadedBytes() > importactions.UsualCall
}

// loadedBytes returns the size of the rows of a call of load_T.
func (step *Step) loadedBytes() int {
	rows, _ := step.Args["rows"].(string)
	return len(rows)
}

// Two transactions of one account can have the same millisecond. These limits tell them from the parts of one transaction, which is
// divided only where it is large.
const (
	longText   = 1000 // statements or values in one part
	largeBlock = 10   // leaves of the change list, beyond one for each transaction
)

// continuesTransaction tells whether two steps with the same signer and time can be parts of one SQL transaction.
func (w *Work) continuesTransaction(last, step *Step) (bool, error) {
	_, lastRestates := last.Header.Restates()
	_, restates := step.Header.Restates()
	if lastRestates || restates {
		return true, nil
	}
	if last.Class == AdHoc && step.Class == AdHoc && last.Contract() == step.Contract() {
		return strings.Count(last.Header.Action, ";") >= longText || len(last.Args) >= longText, nil
	}
	if last.Block == step.Block {
		return true, nil
	}

	for _, id := range []objectstore.Hash{last.Block, step.Block} {
		b, err := w.past.History.Read(id)
		if err != nil {
			return false, err
		}
		if b.Changes.Count > b.Transactions.Count+largeBlock {
			return true, nil
		}
	}
	return false, nil
}
