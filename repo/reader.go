package repo

import "github.com/aergo-git/aergo-git/objectstore"

// As returns a view of the repository for an account that reads it over a network (empty: a reader
// without an account). Ledger, Query, CallReadOnly and Watch then show what the account may read, as
// [ledger.Ledger.For] does. The view is for reading only.
func (r *Repository) As(account objectstore.Account) *Repository {
	v := r.view()
	v.ledger, v.reader = r.ledger.For(account), &account
	return v
}
