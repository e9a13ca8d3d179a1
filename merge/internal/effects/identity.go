package effects

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// meansOtherRow tells whether the row that the author of a step knew under a key is not the one here: its insertion stays behind, or
// somebody has chosen the target's row in an earlier merge.
func (comp *Comparer) meansOtherRow(e *incoming.Step, key []byte) (bool, error) {
	hasDeclined, err := comp.Target.HasDeclined()
	if err != nil || !hasDeclined && !comp.Terms.IsPick() {
		return false, err
	}
	if replaced, err := comp.Target.HasReplaced(e.Block, key); err != nil || replaced {
		return replaced, err
	}
	if isOther, err := comp.choiceStaysBehind(e, key); err != nil || isOther {
		return isOther, err
	}
	insert, err := comp.Target.LastWrite(e.Block, key, lineage.Write.Inserts)
	if insert == nil {
		return false, err
	}
	if isOther, err := comp.staysBehind(e, *insert); err != nil || isOther {
		return isOther, err
	}
	return comp.Target.HasRejected(*insert, key)
}

// choiceStaysBehind tells whether a choice on the source has put the row of a step in the place of the target's, and the target
// neither has that row nor gets it now.
func (comp *Comparer) choiceStaysBehind(e *incoming.Step, key []byte) (bool, error) {
	choice, err := comp.Target.Arrival(e.Block, key)
	if choice == nil || choice.Inserts() {
		return false, err
	}
	if comp.Source.Steps[choice.Id] != nil || comp.Source.Steps[choice.OriginalID()] != nil {
		return false, nil
	}
	own, err := comp.Target.Arrival(comp.Past.Target, key)
	if own == nil {
		return false, err
	}
	return own.OriginalID() != choice.OriginalID(), nil
}

// staysBehind tells whether the target lacks the insertion of a step's row and does not get it now, so that its row has another origin.
func (comp *Comparer) staysBehind(e *incoming.Step, insert lineage.Write) (bool, error) {
	if comp.Source.Steps[insert.Id] != nil || insert.Header.Kind == sqlcontract.KindDeploy {
		return false, nil
	}
	if has, err := comp.Past.HasRun(insert.Id); err != nil || has {
		return false, err
	}
	if comp.Terms.IsPick() && insert.Statements().Sweeps() { // each side may have rebuilt the table
		return comp.Target.HaveOtherOrigins(e.Block, comp.Past.Target, insert.Key)
	}
	if comp.Terms.IsPick() && !insert.Restores() {
		return true, nil
	}

	own, err := comp.Target.LastWrite(comp.Past.Target, insert.Key, lineage.Write.Inserts)
	if own == nil {
		return false, err
	}
	isCopy := own.Restores() || own.Header.Kind == sqlcontract.KindDeploy || own.Statements().Sweeps()
	if isCopy || own.Id == insert.OriginalID() || bytes.Equal(own.New, insert.New) {
		return false, nil
	}
	if !insert.Restores() {
		return true, nil
	}
	unseen, err := comp.Target.UnseenWrites(e.Block, insert.Key) // a choice may have brought back the very row that the target has
	return slices.ContainsFunc(unseen, func(write lineage.Write) bool { return write.Id == own.Id }), err
}
