package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/objectstore"
)

// takesSourceRef is a ref that exists while [Repository.TakesSource] is true.
const takesSourceRef = "setting/take-source"

// TakesSource tells whether the person who uses this replica wants their commands to answer each conflict with the source's side. The
// repository only keeps that choice. Its own merges stop at every conflict, because they also run for programs and for other people.
func (r *Repository) TakesSource() (bool, error) {
	return objectstore.Exists(r.ledger.Store().Ref(takesSourceRef))
}

// SetTakesSource changes [Repository.TakesSource]. The setting is not replicated.
func (r *Repository) SetTakesSource(takesSource bool) error {
	if err := r.admitWrite(context.Background()); err != nil {
		return err
	}
	if !takesSource {
		return r.replaceRef(takesSourceRef, nil)
	}
	return r.replaceRef(takesSourceRef, []byte{1})
}
