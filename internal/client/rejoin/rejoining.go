package rejoin

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A Clone is a replica of one of the host's ledgers, with its connection.
type Clone struct {
	Repository *repo.Repository
	Remote     repo.Target
	Options    repo.FetchOptions
	Address    string // of the ledger
	Place      string // the present OWNER/NAME of the ledger
}

// A rejoining is the state of one run.
type rejoining struct {
	ctx      context.Context
	host     *hosting.Client // its key signs
	progress Progress
	result   Report

	// The following fields are zero without a clone.
	clone   *Clone
	repo    *repo.Repository
	account objectstore.Account // of the key, in the directory of the last fetch
}

func (j *rejoining) fetchOrigin(followsHost bool) (repo.Fetched, error) {
	o := j.clone.Options
	o.GiveBack, o.FollowHost = !followsHost, followsHost
	did, failure := j.repo.Fetch(j.ctx, j.clone.Remote, o)

	account, err := j.repo.Ledger().AccountFor(j.host.Key) // also after a failure, which may have changed the directory
	if err != nil {
		return repo.Fetched{}, errors.Join(failure, err)
	}
	j.account = account
	return did, failure
}

// push sends requests to the host.
func (j *rejoining) push(list ...request.Request) ([]repo.Answer, error) {
	did, err := j.repo.PushRequests(j.ctx, j.host.Key, j.clone.Remote, nil, j.clone.Options, list...)
	if err == nil && len(did.Answers) == 0 { // the source of a merge was refused
		err = did.Err()
	}
	return did.Answers, err
}
