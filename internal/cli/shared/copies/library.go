package copies

import (
	"crypto"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/repo"
)

// CommandDB is the DB that a command gives to the packages tables and workcopy.
type CommandDB struct {
	A      *command.Context
	R      *repo.Repository
	Branch string
	Signer crypto.Signer // nil until it is needed, because loading it may ask for a passphrase
}

// OnCurrentBranch returns the DB for the current branch of a repository.
func OnCurrentBranch(a *command.Context, r *repo.Repository) CommandDB {
	return CommandDB{A: a, R: r, Branch: r.Ledger().Current()}
}

func (db CommandDB) Repository() *repo.Repository { return db.R }

func (db CommandDB) Key() crypto.Signer { return db.Signer }

func (db CommandDB) BranchName() string { return db.Branch }
