package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If a replay would lose something, the planner looks for another way to merge. A merge by cell is not always safe: if each side has sold
// one of ten jars, it sees a stock of nine on both sides and keeps nine. So the checks of this package record in the traits whatever such a
// merge would get wrong. This file has the traits, and the checks that do nothing else.

// traits has what a replay has shown about the other ways to bring its steps.
type traits struct {
	NeedsReplay  bool // a merge by cell would skip a check, a refusal, or a computation on the target's rows
	ReusesKey    bool // a merge by cell would take two rows with one key for the same row
	recomputes   bool // a statement computes from values of the target
	Backfills    bool // a migration reaches rows of the target
	HasMigrated  bool // a deploy has run a MIGRATION block
	RestatesFile bool // only restating gives the right version of a file
}

// Traits returns what the steps that were judged have shown about the other ways to merge.
func (j *Judge) Traits() traits {
	callsAction := func(e *incoming.Step) bool { return e.Class == incoming.Action && !sqlcontract.IsSystem(e.Contract()) }
	sourceCallsAction := j.Source.HasClass[incoming.Action] && slices.ContainsFunc(j.Source.InOrder, callsAction)
	hazards := j.comparer.Hazards()

	t := j.traits
	t.NeedsReplay = t.NeedsReplay || hazards.NeedsReplay || sourceCallsAction || j.Source.HasClass[incoming.StoredFile]
	t.ReusesKey = t.ReusesKey || hazards.ReusesKey
	return t
}

// SuitsMergeByCell tells whether a merge by cell would give all that a replay gives, apart from the cells in conflict.
func (j *Judge) SuitsMergeByCell() bool {
	t := j.Traits()
	hasRowChanges := j.Source.HasClass[incoming.SignedRows] || j.Source.HasClass[incoming.Tracked] // their equal values may have been computed
	return !t.NeedsReplay && !t.ReusesKey && !hasRowChanges
}

// noteTriggersAndRules rules out a merge by cell if the contract of an edit has triggers, which would not fire, or merge rules, which a replay
// does not apply.
func (j *Judge) noteTriggersAndRules(s *sqlcontract.Session, e *incoming.Step) error {
	if j.traits.NeedsReplay {
		return nil
	}
	c, err := tablerow.ContractIn(s, e.Contract())
	if c != nil {
		j.traits.NeedsReplay = len(c.Rules) > 0 || slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" })
	}
	return err
}

// noteReusedKeys sets ReusesKey if restated row changes do not fit because a key means another row here.
func (j *Judge) noteReusedKeys(s *sqlcontract.Session, e *incoming.Step) error {
	if j.traits.ReusesKey || j.comparer.Hazards().ReusesKey || !e.IsGenerated() {
		return nil
	}
	_, err := j.comparer.MergeRows(s, e, nil)
	return err
}

// noteRecordedWrites rules out a merge by cell if signed row changes that do not fit have moved a row, or have updated one by a cascade or
// a trigger. That merge goes key by key, and would follow neither.
func (j *Judge) noteRecordedWrites(e *incoming.Step) error {
	if e.Class != incoming.SignedRows {
		return nil
	}
	change, err := e.Facts()
	if change == nil {
		return err
	}
	isCascaded := func(row *facts.Row) bool { return facts.OnlyFollows(change, row.Key()) }
	j.traits.NeedsReplay = j.traits.NeedsReplay || len(change.Moved()) > 0 || slices.ContainsFunc(change.Rows, isCascaded)
	return nil
}

// noteSwappedKeys sets ReusesKey if the statements of a step give rows one another's keys.
func (j *Judge) noteSwappedKeys(e *incoming.Step) error {
	if e.Class != incoming.AdHoc || !j.SuitsMergeByCell() {
		return nil
	}
	change, err := e.Facts()
	if err != nil {
		return err
	}
	j.traits.ReusesKey = slices.ContainsFunc(change.Moved(), change.SharesKeys)
	return nil
}

// noteNewChildren rules out a merge by cell if a step has a deletion in conflict, and its cascade deletes a row that the step has edited,
// or that an earlier one has given to its parent. That merge sees only the source's last rows, so it would keep the parent without this child.
func (j *Judge) noteNewChildren(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	isDisputedDeletion := func(row tablerow.Row) bool { return row.Theirs == nil && len(row.Conflicts) > 0 }
	if j.traits.NeedsReplay || !slices.ContainsFunc(x.Troubled, isDisputedDeletion) {
		return nil
	}
	change, err := e.Facts()
	if change == nil {
		return err
	}

	for _, row := range change.Rows {
		if !row.IsCascaded() {
			continue
		}
		isNewChild, err := j.hasGotParentBefore(s, e, row.From)
		if err != nil {
			return err
		}
		j.traits.NeedsReplay = j.traits.NeedsReplay || isNewChild || !row.IsIndirect()
	}
	return nil
}

// hasGotParentBefore tells whether an earlier step than e has given a parent to the row under a state key.
func (j *Judge) hasGotParentBefore(s *sqlcontract.Session, e *incoming.Step, key []byte) (bool, error) {
	writers, err := j.Source.WritersOf(key)
	if err != nil {
		return false, err
	}
	for _, writer := range writers {
		if writer.Index >= e.Index {
			continue
		}
		changes, err := writer.Changes()
		if err != nil {
			return false, err
		}
		_, parents, err := tablerow.NewParentsOf(s, *tablerow.ChangeOf(changes, key))
		if err != nil || len(parents) > 0 {
			return len(parents) > 0, err
		}
	}
	return false, nil
}
