package audit

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
)

// An imported block was made by the migration of a ledger of format 0. Its rights and results were decided by rules that this program
// lacks, so the owner's signature vouches for them. All else is checked as usual. The directory lists these blocks and then closes the
// list, so nobody can add one later, and a ledger whose genesis has no migration has none.

// imported reports whether a block is imported. state is that of the directory block that it names.
func (v *run) imported(b branch.Block, state dd.State) (bool, error) {
	if importing, err := state.Importing(); err != nil {
		return false, err
	} else if !importing && !b.ImportedFrom().IsZero() {
		return false, errors.New("it claims to be imported, but names no directory block of a migration")
	} else if !importing {
		return false, nil
	}
	listed, err := v.verified[b.Ledger].Imported(b.ImportedFrom())
	if err == nil && (listed != b.ID || b.Producer != state.Owner() || b.Round > 0) {
		err = errors.New("it names a directory block of the ledger's migration, but the migration did not import it")
	}
	return err == nil, err
}

// allImported checks that an imported block has no transaction that would be shown as an ordinary one.
func allImported(txs []ledger.Body) error {
	for _, t := range txs {
		if !t.Imported() {
			return fmt.Errorf("the block is imported, but its transaction %s is not", t.Id.Short())
		}
	}
	return nil
}

// importedOn reports whether a block was in the first-parent history of a branch at the migration. Any other imported block needs the
// usual rights to get there.
func (v *run) importedOn(part *ledger.Part, b branch.Block, rec branch.Record) (bool, error) {
	if b.ImportedFrom().IsZero() {
		return false, nil
	}
	head, err := v.verified[part.Ledger].Imported(rec.ID)
	if err != nil || head.IsZero() {
		return false, err
	}
	return ledger.OnLine(v.history, b.ID, head)
}

// signedFor returns the branch that the transactions of a verified block name.
func signedFor(h branch.Header) branch.ID {
	if h.ImportedFrom().IsZero() {
		return h.Branch
	}
	return h.Ledger
}
