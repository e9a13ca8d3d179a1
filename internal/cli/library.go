package cli

import (
	"crypto"

	"github.com/aergo-git/aergo-git/repo"
)

// commandDB is the DB that a command gives to the packages tables and workcopy.
type commandDB struct {
	a      *app
	r      *repo.Repository
	branch string
	key    crypto.Signer // nil until it is needed, because loading it may ask for a passphrase
}

// onCurrentBranch returns the DB for the current branch of a repository.
func (a *app) onCurrentBranch(r *repo.Repository) commandDB {
	return commandDB{a: a, r: r, branch: r.Ledger().Current()}
}

func (db commandDB) Repository() *repo.Repository { return db.r }

func (db commandDB) Key() crypto.Signer { return db.key }

func (db commandDB) BranchName() string { return db.branch }
