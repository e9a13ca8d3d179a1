package tenant

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Problems is Host.Problems. For a stopped host, it returns what the host would find when it starts, and changes nothing.
func (f Folder) Problems(ctx context.Context) (list []LedgerProblem, err error) {
	if f.Host != nil {
		return f.Host.Problems(), nil
	}

	places, err := f.Places()
	if err != nil {
		return nil, err
	}
	stopped := &Host{root: f.Root, Records: f.records()} // checkWrites needs no index
	stopped.producer, err = readProducer(f.Root, stopped.Records)
	if err != nil {
		return nil, err
	}

	diskErr := objectstore.CheckRoom(f.Root)
	for _, place := range places {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		obstacle := f.openHere(place, repo.Options{ReadOnly: true}, func(r *repo.Repository) error {
			return stopped.checkWrites(place, r, false).err
		})
		if obstacle != nil || diskErr != nil {
			list = append(list, LedgerProblem{place, cmp.Or(obstacle, diskErr)})
		}
	}
	return list, nil
}
