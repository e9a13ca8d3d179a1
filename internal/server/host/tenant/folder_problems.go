package tenant

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// FolderProblem says why a ledger cannot take writes.
type FolderProblem struct {
	Place string
	Err   error
}

// Problems returns the ledgers that cannot take writes. If the host is stopped, it opens each one with the options.
func (f Folder) Problems(ctx context.Context, o repo.Options) (list []FolderProblem, err error) {
	places, err := f.Places()
	if err != nil {
		return nil, err
	}
	producer, err := f.records().Get(producerRecord)
	if err != nil {
		return nil, err
	}
	for _, place := range places {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		err := f.Use(place, o, func(r *repo.Repository) error {
			return errors.Join(r.Node(nil).CannotSign(objectstore.Account(producer)))
		})
		if err != nil {
			list = append(list, FolderProblem{place, err})
		}
	}
	return list, nil
}
