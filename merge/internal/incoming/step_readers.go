package incoming

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A step reads what it has done on the source when it is asked.

// SQL returns the statements of an AdHoc step. Steps with the same SQL share the result.
func (e *Step) SQL() *sqltype.Usage {
	if e.text == nil {
		e.text = e.texts.parse(e.Header.Action)
	}
	return e.text
}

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
	e := &Step{Header: h, texts: t}
	switch {
	case h.Kind == sqlcontract.KindDeploy:
		e.Class = Deployment
	case h.HasRowChanges():
		e.Class = SignedRows
	case sqlcontract.IsTyped(h.Action):
		e.Class = AdHoc
	}
	return e
}

// Sweeps tells whether a step has statements for all rows of their tables.
func (e *Step) Sweeps() bool { return e.Class == AdHoc && e.SQL().Sweeps() }

// Locate finds the position of a step in its block.
func (e *Step) Locate() error {
	if e.Position != UnknownPosition {
		return nil
	}
	found, err := e.work.past.Find(e.Block, e.ID)
	e.Position = found.Position
	return err
}

// Changes returns the rows that a step changed on the source, in key order.
func (e *Step) Changes() ([]sqlcontract.RowChange, error) {
	if err := e.Locate(); err != nil {
		return nil, err
	}
	return e.work.blocks.Changes(e.Block, e.Position)
}

// HasChangedNothing tells whether a step has left all rows of the source as they were.
func (e *Step) HasChangedNothing() (bool, error) {
	changes, err := e.Changes()
	return tablerow.CountChanged(changes) == 0, err
}

// Facts returns the writes of a step on the source. It is nil if there is nothing to know beyond its changes.
func (e *Step) Facts() (*facts.Change, error) {
	if e.Restores {
		return nil, nil
	}
	if err := e.Locate(); err != nil {
		return nil, err
	}
	return e.work.facts.Of(facts.Location{Block: e.Block, Position: e.Position}, e.Transaction.Raw())
}

// ContractAfter returns a contract as the source had it after a step, or nil.
func (e *Step) ContractAfter(name string) (*sqlcontract.Contract, error) {
	if err := e.Locate(); err != nil {
		return nil, err
	}
	versions, _, err := e.work.blocks.VersionsIn(e.Block, e.Position, name)
	if err != nil || len(versions) == 0 {
		return nil, err
	}
	return versions[0].Contract(), nil
}

// BringsRow tells whether a step inserts a row under a key, or moves one there.
func (e *Step) BringsRow(key []byte) (bool, error) {
	change, err := e.Facts()
	if err != nil {
		return false, err
	}
	if row := change.After(key); row != nil {
		return !bytes.Equal(row.From, key), nil
	}

	changes, err := e.Changes()
	written := tablerow.ChangeOf(changes, key)
	return written != nil && len(written.Old) == 0, err
}
