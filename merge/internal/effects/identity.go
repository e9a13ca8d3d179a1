package effects

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main deletes customer 7 and gives that number to a new customer, while the branch edits the old customer 7. The keys are equal, but the
// edit must not reach the new row. This file tells such rows apart by their histories. It concerns only keys with a number, because a name
// that is used again is taken to mean the same thing.

// isReusedNumber tells whether a key contains a number, and means another row on the target than the author of a step has meant.
func (comp *Comparer) isReusedNumber(e *incoming.Step, r RowStates) (bool, error) {
	_, cells, err := tablerow.SplitKey(r.Key)
	if err != nil || r.isMoved || r.isPlaced || !slices.ContainsFunc(cells, tablerow.IsNumber) {
		return false, err
	}
	keyAtHead, err := comp.Target.KeyAtHead(r.Row())
	if err != nil {
		return false, err
	}
	if reused, err := comp.Target.IsReused(e.Block, keyAtHead); err != nil || reused {
		return reused, err
	}
	if replaced, err := comp.Target.IsReplaced(e.ID, e.Block, keyAtHead); err != nil || replaced {
		return replaced, err
	}
	if replaces, err := comp.Target.ReplacesRow(e.Header, r.Key); err != nil || replaces {
		return replaces, err
	}
	return comp.meansOtherRow(e, r.Key)
}

// meansOtherRow tells whether the target's row under a key has another origin than the one that the author of a step knew. That needs a
// cherry-pick, or an earlier merge that has declined something: either the insertion of the author's row never arrives, or a choice has
// taken another row in its place.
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
	if choice == nil || choice.Inserts() { // the row has come by an ordinary insertion
		return false, err
	}
	if comp.Source.Steps[choice.Id] != nil || comp.Source.Steps[choice.OriginalID()] != nil { // the choice arrives with this merge
		return false, nil
	}
	own, err := comp.Target.Arrival(comp.Past.Target, key)
	if own == nil {
		return false, err
	}
	return own.OriginalID() != choice.OriginalID(), nil
}

// staysBehind tells whether the target neither has the insertion of a step's row nor gets it now, so that its own row under that key is
// another one. The answer is no if the target's row may be a copy of the inserted one.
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

// skipsReplacedRow tells whether the statement no longer finds a row that it has updated, because another row has got its number.
func (c *statementComparer) skipsReplacedRow(r RowStates) (bool, error) {
	if r.replayed || r.Theirs == nil || !r.differsInUntouchedCell() || c.sql.Sweeps() {
		return false, nil
	}
	return c.isReusedNumber(c.step, r)
}

// noteStranger sets Effect.Stranger if the replay reaches a row only because it has the number of a deleted row, or of one that has never arrived.
func (c *statementComparer) noteStranger(r RowStates) error {
	if c.Stranger != nil || r.isMoved || r.isPlaced || r.Ours == nil || !r.replayed || tablerow.Same(r.Base, r.Ours) || c.sql.Sweeps() {
		return nil
	}
	_, key, err := tablerow.SplitKey(r.Key)
	if err != nil || !slices.ContainsFunc(key, tablerow.IsNumber) {
		return err
	}

	var isOther bool
	switch {
	case !r.onSource:
		isOther, err = c.meantDeletedRow(r.Key)
	case r.differsInUntouchedCell(), c.signsAgain[c.step] && r.Base != nil: // the guard finds most reused keys, but not in a rebuilt table
		isOther, err = c.isReusedNumber(c.step, r)
	default:
		isOther, err = c.meansOtherRow(c.step, r.Key)
	}
	if isOther {
		c.Stranger = []tablerow.Row{tablerow.InConflict(r.Row(), model.KindKey)}
	}
	return err
}

// meantDeletedRow tells whether a statement that finds no row under a key in its own block was written for a row that has had that key.
func (c *statementComparer) meantDeletedRow(key []byte) (bool, error) {
	wasReused, err := c.Target.WasReused(c.step.ID, c.step.Block, key)
	if err != nil || wasReused || !c.Terms.IsWaiting {
		return wasReused, err
	}
	return c.Target.HasReusedFreeKey(c.step.Block, key) // a clone keeps no block in which its waiting work has run before a fetch
}
