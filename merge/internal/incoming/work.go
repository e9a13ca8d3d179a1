package incoming

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Work is the source of a merge as the stages see it: all steps, by id and in order. This file builds it, and finds the steps that have
// written a row. It also makes the few steps that stand for something else than a transaction of the source.

// A Work has the transactions that the source of a merge brings.
type Work struct {
	Steps   map[objectstore.Hash]*Step // empty if the source has no edit
	InOrder []*Step
	Units   []*Unit // of the edits, in their order

	HasClass    [Deployment + 1]bool // of the steps
	HasRestated bool                 // an earlier merge has restated one of the steps

	terms  model.Terms
	past   *history.Past
	blocks *history.Blocks
	facts  *facts.Reader

	generated ImportedTables
	texts     Texts
	writers   map[string][]*Step // cache of WritersOf
	lastRead  history.LineBlock  // cache of entryAt
}

// addSteps appends the steps of some transactions, and updates the summaries of the Work.
func (w *Work) addSteps(picks []model.Pick, positions []int) error {
	steps, err := w.stepsOf(picks, positions)
	if err != nil {
		return err
	}
	w.InOrder = append(w.InOrder, steps...)
	for _, step := range steps {
		w.Steps[step.ID] = step
		w.HasClass[step.Class] = true
		if step.Class != Action && step == step.Unit.Steps[0] {
			w.Units = append(w.Units, step.Unit)
		}
		_, restates := step.Header.Restates()
		w.HasRestated = w.HasRestated || restates
	}
	return nil
}

// stepsOf returns the steps of the source, with their classes and units. positions may be nil.
func (w *Work) stepsOf(picks []model.Pick, positions []int) ([]*Step, error) {
	steps := make([]*Step, len(picks))
	for i, pick := range picks {
		t := pick.Transaction
		steps[i] = &Step{
			work: w, texts: w.texts, Pick: pick, ID: t.ID(), Header: t.Header(), Args: t.Arguments(),
			Claims: claims.Of(t.Header().Extensions), Index: i, Position: UnknownPosition,
		}
		if positions != nil {
			steps[i].Position = positions[i]
		}
		if err := w.classify(steps[i]); err != nil {
			return nil, err
		}
	}

	if err := w.assignUnits(steps); err != nil {
		return nil, err
	}
	return steps, nil
}

// Join puts some steps into one new unit, so that a choice about one applies to all. That unit has no Classes, and is not added to Units.
func (w *Work) Join(steps []*Step) {
	whole := &Unit{Steps: steps}
	whole.IsJoined = slices.ContainsFunc(steps, func(step *Step) bool { return step.Unit.IsJoined || step.Unit != steps[0].Unit })
	for _, step := range steps {
		step.Unit = whole
	}
}

// StoredStep returns a step for a transaction of a block, which need not be among the steps. Its class is only that of its header.
func (w *Work) StoredStep(at facts.Location, id objectstore.Hash, h sqlcontract.Header) *Step {
	step := &Step{work: w, texts: w.texts, Pick: model.Pick{Block: at.Block}, ID: id, Header: h, Position: at.Position, Unit: &Unit{}}
	switch {
	case h.HasRowChanges(), verdict.MayBeImport(h), verdict.ChangesStoredFile(h):
		step.Class = SignedRows
	case sqlcontract.IsTyped(h.Action):
		step.Class = AdHoc
	}
	return step
}

// RestoringStep returns a step that is no transaction of the source. It stands for the rows that the merge writes after its last pick, to
// repeat the choices that somebody has made on the source for the transaction chosenFor.
func (w *Work) RestoringStep(after model.Pick, chosenFor objectstore.Hash, contract string, now int64) *Step {
	step := &Step{work: w, texts: w.texts, Pick: after, ID: chosenFor, Class: SignedRows, Position: UnknownPosition, Restores: true}
	step.Header.Contract, step.Header.Created = contract, now
	return step
}

// WritersOf returns the steps that change a row on the source, in their order.
func (w *Work) WritersOf(key []byte) ([]*Step, error) {
	if w.writers != nil {
		return w.writers[string(key)], nil
	}
	w.writers = map[string][]*Step{}
	for _, step := range w.InOrder {
		changes, err := step.Changes()
		if err != nil {
			return nil, err
		}
		for _, c := range changes {
			w.writers[string(c.Key)] = append(w.writers[string(c.Key)], step)
		}
	}
	return w.writers[string(key)], nil
}

// HasInserted tells whether the source has created the row under a key: the key was free before the first step that wrote it, and has a row
// after the given step.
func (w *Work) HasInserted(step *Step, key []byte) (bool, error) {
	writers, err := w.WritersOf(key)
	if err != nil {
		return false, err
	}

	has := false
	for i, writer := range writers {
		if writer.Index > step.Index {
			break
		}
		changes, err := writer.Changes()
		if err != nil {
			return false, err
		}
		change := tablerow.ChangeOf(changes, key)
		if i == 0 && len(change.Old) > 0 {
			break
		}
		has = len(change.New) > 0
	}
	return has, nil
}

// entryAt returns a transaction of a block with its result.
func (w *Work) entryAt(block branch.Block, position int) (history.Entry, error) {
	if w.lastRead.ID != block.ID {
		entries, err := history.ReadBlock(w.past.History, block)
		if err != nil {
			return history.Entry{}, err
		}
		w.lastRead = history.LineBlock{Block: block, Entries: entries}
	}
	return w.lastRead.Entries[position], nil
}
