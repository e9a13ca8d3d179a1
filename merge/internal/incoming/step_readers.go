package incoming

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The later stages compare what a step does on the target with what it did on the source. This file reads the latter from the step's block,
// and parses its SQL. Both happen on demand, because a merge can have very many steps, and most need neither.

// Locate finds the position of a step in its block.
func (step *Step) Locate() error {
	if step.Position != UnknownPosition {
		return nil
	}
	found, err := step.work.past.Find(step.Block, step.ID)
	step.Position = found.Position
	return err
}

// Changes returns the rows that a step changed on the source, in key order.
func (step *Step) Changes() ([]sqlcontract.RowChange, error) {
	if err := step.Locate(); err != nil {
		return nil, err
	}
	return step.work.blocks.Changes(step.Block, step.Position)
}

// HasChangedNothing tells whether a step has left all rows of the source as they were.
func (step *Step) HasChangedNothing() (bool, error) {
	changes, err := step.Changes()
	return tablerow.CountChanged(changes) == 0, err
}

// Facts returns which rows a step has written on the source, with their old and new keys. It is nil if Changes tells all there is to know.
func (step *Step) Facts() (*facts.Change, error) {
	if step.Restores {
		return nil, nil
	}
	if err := step.Locate(); err != nil {
		return nil, err
	}
	return step.work.facts.Of(facts.Location{Block: step.Block, Position: step.Position}, step.Transaction.Raw())
}

// FactsOfMoves is Facts, but is nil if the step moves no row. It runs no step again whose statements cannot change a key.
func (step *Step) FactsOfMoves() (*facts.Change, error) {
	if err := step.Locate(); err != nil {
		return nil, err
	}
	mayMove, err := step.work.facts.MayMoveRows(facts.Location{Block: step.Block, Position: step.Position}, step.Header)
	if err != nil || !mayMove {
		return nil, err
	}
	change, err := step.Facts()
	if len(change.Moved()) == 0 {
		return nil, err
	}
	return change, nil
}

// ContractAfter returns a contract as the source had it after a step, or nil.
func (step *Step) ContractAfter(name string) (*sqlcontract.Contract, error) {
	if err := step.Locate(); err != nil {
		return nil, err
	}
	versions, _, err := step.work.blocks.VersionsIn(step.Block, step.Position, name)
	if err != nil || len(versions) == 0 {
		return nil, err
	}
	return versions[0].Contract(), nil
}

// BringsRow tells whether a step inserts a row under a key, or moves one there.
func (step *Step) BringsRow(key []byte) (bool, error) {
	change, err := step.Facts()
	if err != nil {
		return false, err
	}
	if row := change.After(key); row != nil {
		return !bytes.Equal(row.From, key), nil
	}

	changes, err := step.Changes()
	written := tablerow.ChangeOf(changes, key)
	return written != nil && len(written.Old) == 0, err
}

// SQL returns the statements of an AdHoc step. Any other step has none. Steps with the same SQL share the result.
func (step *Step) SQL() *sqltype.Usage {
	if step.text == nil {
		step.text = step.texts.parse(verdict.SQLOf(step.Header))
	}
	return step.text
}

// Sweeps tells whether a step has statements that treat all rows of their tables alike, as a backfill does.
func (step *Step) Sweeps() bool { return step.Class == AdHoc && step.SQL().Sweeps() }

// Texts is a cache of parsed statements, by their SQL.
type Texts map[string]*sqltype.Usage

func (t Texts) parse(sql string) *sqltype.Usage {
	if t[sql] == nil {
		t[sql] = sqltype.UsageOf(sql)
	}
	return t[sql]
}

// StepOf returns the step of a transaction that is in no block yet. It has a header, a class and its SQL, and cannot read anything else.
func (t Texts) StepOf(h sqlcontract.Header) *Step {
	step := &Step{Header: h, texts: t}
	switch {
	case h.Kind == sqlcontract.KindDeploy:
		step.Class = Deployment
	case h.HasRowChanges():
		step.Class = SignedRows
	case sqlcontract.IsTyped(h.Action):
		step.Class = AdHoc
	}
	return step
}
