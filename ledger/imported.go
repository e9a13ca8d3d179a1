package ledger

import (
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Imported reports whether a migration has signed the transaction in place of its account.
func (b Body) Imported() bool { return sign.ParseImported(b.Header.By).ID != "" }

// FirstID returns the transaction's @txid: its id, or the one before the migration if it is imported.
func (b Body) FirstID() objectstore.Hash { return sign.FirstID(b.Header.By, b.Id) }

// currentID returns the id of the imported block if name is the whole id of a block before the migration, and otherwise name.
func (r *Ledger) currentID(name string) (string, error) {
	old, notID := objectstore.ParseHash(name)
	if notID != nil {
		return name, nil
	}
	if here, err := r.db.Has(old); here || err != nil {
		return name, err
	}
	state, err := r.directory.Head()
	if err != nil {
		return name, err
	}
	id, err := state.Imported(old)
	if id.IsZero() {
		return name, err
	}
	return id.String(), err
}
