package client

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// MakesAllBlocks reports whether a user or the server key of the folder produces every registered branch, so that no other replica has
// newer blocks. That is true of a validator only while its daemon runs.
func MakesAllBlocks(r *repo.Repository, user objectstore.Account, isServed bool) (bool, error) {
	own, others, err := registeredBranches(r, user)
	if err != nil {
		return false, err
	}
	isOutdated := func(b dd.Branch) bool { return b.Together() && !isServed }
	return len(others) == 0 && !slices.ContainsFunc(own, isOutdated), nil
}

// Validates reports whether a user or the server key of the folder is a validator of the branch that a revision names.
func Validates(r *repo.Repository, user objectstore.Account, rev string) (bool, error) {
	if rev == "" || ledger.CountsFromHead(rev) {
		rev = r.Ledger().Current()
	}
	own, _, err := registeredBranches(r, user)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(own, func(b dd.Branch) bool { return b.Together() && string(b.Name) == rev }), nil
}

// registeredBranches returns the branches whose blocks a user or the server key of the folder makes, and the others.
func registeredBranches(r *repo.Repository, user objectstore.Account) (own, others []dd.Branch, err error) {
	accounts := []objectstore.Account{user}
	_, err = os.Stat(metadir.Path(r.Dir(), "machine"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	if err == nil {
		machine, err := repo.MachineKey(r.Dir())
		if err != nil {
			return nil, nil, err
		}
		accounts = append(accounts, keys.Account(machine))
	}

	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, nil, err
	}
	registered, err := state.Branches()
	if err != nil {
		return nil, nil, err
	}
	for _, b := range registered {
		if b.MadeBy(accounts...) {
			own = append(own, b)
		} else {
			others = append(others, b)
		}
	}
	return own, others, nil
}
