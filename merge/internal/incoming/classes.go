package incoming

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The later stages treat a statement, an import and the call of an action differently, but a header does not always tell them apart. A call
// of load_item is an import only if an import has generated that action. This file gives each step its class when the step is made, from
// its header and from the contract that it ran on.

// Class says what a transaction is to the plan. All classes but Action are edits.
type Class uint8

const (
	Action     Class = iota // a call of a hand-written action, a revert, or a transaction whose arguments were erased
	AdHoc                   // SQL statements
	Imported                // a call that an import has made
	SignedRows              // row changes of a contract
	StoredFile              // a call that stores or removes a file
	Tracked                 // a commit of a plain database
	Deployment
)

// classify sets the class of a step, and its Table or Original where it has one. A step that matches no case keeps the zero class, Action.
func (w *Work) classify(step *Step) error {
	h := step.Header
	if step.Args != nil && w.IsRevert(h) && !sqlcontract.IsSystem(h.Contract) {
		return w.classifyRevert(step)
	}
	if step.Args == nil || !verdict.MayBeEdit(h) {
		return nil
	}
	if sqlcontract.IsTyped(h.Action) && !h.HasRowChanges() {
		step.Class = AdHoc
		return nil
	}

	c, err := step.ContractAfter(h.Contract)
	switch {
	case c == nil:
		return err
	case c.Plain() != nil:
		step.Class = Tracked
	case h.Kind == sqlcontract.KindDeploy:
		step.Class = Deployment
	case verdict.ChangesStoredFile(h):
		step.Class = StoredFile
	case h.HasRowChanges():
		step.Class = SignedRows
		step.Original, err = w.restatedImport(h)
		return err
	default:
		if step.Table = w.generated.Of(c, h.Action); step.Table != "" {
			step.Class = Imported
		}
	}
	return nil
}

// classifyRevert treats a revert in a plain database like any other commit of it.
func (w *Work) classifyRevert(step *Step) error {
	c, err := step.ContractAfter(step.Contract())
	if c != nil && c.Plain() != nil {
		step.Class = Tracked
	}
	return err
}

// restatedImport returns the call of an import that a transaction restates, so that the restated part stays in the unit of its import. The
// result is nil if the original is no such call, or if this replica lacks it.
func (w *Work) restatedImport(h sqlcontract.Header) (*Step, error) {
	original, restates := h.Restates()
	if !restates {
		return nil, nil
	}
	places, err := w.past.Places(original.Transaction)
	if err != nil || len(places) == 0 {
		return nil, err
	}
	found, err := w.past.Find(places[0], original.Transaction)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	block, err := w.past.History.Read(places[0])
	if err != nil {
		return nil, err
	}
	entry, err := w.entryAt(block, found.Position)
	if err != nil {
		return nil, err
	}

	call := &Step{work: w, texts: w.texts, ID: original.Transaction, Class: Imported}
	if call.Header, call.Args, err = entry.Transaction.Read(); err != nil {
		return nil, err
	}
	if call.Header.HasRowChanges() {
		return w.restatedImport(call.Header)
	}
	if !verdict.HasImportName(call.Header) {
		return nil, nil
	}
	return call, nil
}

// ImportedTables is a cache of the tables that generated actions write.
type ImportedTables map[generatedAction]string

// Of returns the table that an action writes if an import has generated it, or "".
func (tables ImportedTables) Of(c *sqlcontract.Contract, action string) string {
	name := generatedAction{c.Code, action}
	table, known := tables[name]
	if !known {
		table, _ = importactions.In(c.Source).Generated(action)
		tables[name] = table
	}
	return table
}

type generatedAction struct {
	code objectstore.Hash
	name string
}

// IsEdit tells from a header whether a plan must watch a transaction: it may be an edit, or is a revert.
func (w *Work) IsEdit(h sqlcontract.Header) bool { return verdict.MayBeEdit(h) || w.IsRevert(h) }

// IsRevert tells whether a transaction is a patch that reverts, or a waiting revert that an editor has signed as row changes.
func (w *Work) IsRevert(h sqlcontract.Header) bool {
	return h.IsRevert() || w.terms.IsWaiting && h.Undoes() != nil
}
