package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A plan protects edits: ad-hoc SQL, imports, row changes and deploys. This file lets a caller recognise them before it has a plan. For
// example, a large source with edits must be planned as a whole before it is merged in parts.

// FilesContract and FilesTable name the table of stored files, whose actions a merge treats as edits.
const (
	FilesContract = verdict.FilesContract
	FilesTable    = verdict.FilesTable
)

// MayBeEdit tells from a header alone whether a transaction may be an edit.
func MayBeEdit(h sqlcontract.Header) bool { return verdict.MayBeEdit(h) }

// MayBeImport tells from a header alone whether an import may have made a call.
func MayBeImport(h sqlcontract.Header) bool { return verdict.MayBeImport(h) }

// HasEdits tells whether a block that the source has and the target lacks may have a deploy, ad-hoc SQL, row changes or the call of an
// import. A plan has findings only about these.
func HasEdits(graph *branch.History, source, target objectstore.Hash) (bool, error) {
	ids, err := graph.Only(source, target)
	if err != nil {
		return false, err
	}
	for _, id := range ids {
		b, err := graph.Read(id)
		if err != nil {
			return false, err
		}
		entries, err := history.ReadBlock(graph, b)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(entries, func(c history.Entry) bool { return c.Edits }) {
			return true, nil
		}
	}
	return false, nil
}
