package incoming

import (
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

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

func (w *Work) addSteps(picks []model.Pick, positions []int) error {
	steps, err := w.stepsOf(picks, positions)
	if err != nil {
		return err
	}
	w.InOrder = append(w.InOrder, steps...)
	for _, e := range steps {
		w.Steps[e.ID] = e
		w.HasClass[e.Class] = true
		if e.Class != Action && e == e.Unit.Steps[0] {
			w.Units = append(w.Units, e.Unit)
		}
		_, restates := e.Header.Restates()
		w.HasRestated = w.HasRestated || restates
	}
	return nil
}

// Join makes one unit of some steps.
func (w *Work) Join(steps []*Step) {
	whole := &Unit{Steps: steps}
	for _, e := range steps {
		e.Unit = whole
	}
}

// StoredStep returns a step for a transaction of a block, which need not be among the steps. Its class is only that of its header.
func (w *Work) StoredStep(at facts.Location, id objectstore.Hash, h sqlcontract.Header) *Step {
	e := &Step{work: w, texts: w.texts, Pick: model.Pick{Block: at.Block}, ID: id, Header: h, Position: at.Position, Unit: &Unit{}}
	switch {
	case h.HasRowChanges(), verdict.MayBeImport(h):
		e.Class = SignedRows
	case sqlcontract.IsTyped(h.Action):
		e.Class = AdHoc
	}
	return e
}

// RestoringStep returns a step that follows a pick, and gives rows of a contract the values that somebody has chosen for a transaction.
func (w *Work) RestoringStep(after model.Pick, chosenFor objectstore.Hash, contract string, now int64) *Step {
	e := &Step{work: w, texts: w.texts, Pick: after, ID: chosenFor, Class: SignedRows, Position: UnknownPosition, Restores: true}
	e.Header.Contract, e.Header.Created = contract, now
	return e
}

// WritersOf returns the steps that change a row on the source, in their order.
func (w *Work) WritersOf(key []byte) ([]*Step, error) {
	if w.writers != nil {
		return w.writers[string(key)], nil
	}
	w.writers = map[string][]*Step{}
	for _, e := range w.InOrder {
		changes, err := e.Changes()
		if err != nil {
			return nil, err
		}
		for _, c := range changes {
			w.writers[string(c.Key)] = append(w.writers[string(c.Key)], e)
		}
	}
	return w.writers[string(key)], nil
}

// HasInserted tells whether a key was free on the source, and has a row after a step.
func (w *Work) HasInserted(e *Step, key []byte) (bool, error) {
	writers, err := w.WritersOf(key)
	if err != nil {
		return false, err
	}

	has := false
	for i, writer := range writers {
		if writer.Index > e.Index {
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
