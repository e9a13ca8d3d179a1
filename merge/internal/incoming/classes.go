package incoming

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (w *Work) classify(e *Step) error {
	h := e.Header
	if e.Args != nil && w.IsRevert(h) && !sqlcontract.IsSystem(h.Contract) {
		return w.classifyRevert(e)
	}
	if e.Args == nil || !verdict.MayBeEdit(h) {
		return nil
	}
	if sqlcontract.IsTyped(h.Action) && !h.HasRowChanges() {
		e.Class = AdHoc
		return nil
	}

	c, err := e.ContractAfter(h.Contract)
	switch {
	case c == nil:
		return err
	case c.Plain() != nil:
		e.Class = Tracked
	case h.Kind == sqlcontract.KindDeploy:
		e.Class = Deployment
	case h.HasRowChanges():
		e.Class = SignedRows
		e.Original, err = w.restatedImport(h)
		return err
	default:
		if e.Table = w.generated.Of(c, h.Action); e.Table != "" {
			e.Class = Imported
		}
	}
	return nil
}

// classifyRevert treats a revert in a plain database like any other commit of it.
func (w *Work) classifyRevert(e *Step) error {
	c, err := e.ContractAfter(e.Contract())
	if c != nil && c.Plain() != nil {
		e.Class = Tracked
	}
	return err
}

// restatedImport returns the call of an import that a transaction restates. It is nil if there is none, or if this replica lacks it.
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

// IsEdit tells whether the loss of a transaction would be that of a person's work on rows.
func (w *Work) IsEdit(h sqlcontract.Header) bool { return verdict.MayBeEdit(h) || w.IsRevert(h) }

// IsRevert tells whether a transaction is a patch that reverts, or a waiting revert that an editor has signed as row changes.
func (w *Work) IsRevert(h sqlcontract.Header) bool {
	return h.IsRevert() || w.terms.IsWaiting && h.Undoes() != nil
}
