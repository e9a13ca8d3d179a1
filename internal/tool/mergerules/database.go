// Package mergerules reads and changes the merge rules of a plain database on a branch, for the command and for package aergo. Package
// plainrules says what the rules mean, and how they are stored.
package mergerules

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A Database is a plain database at the head of a branch, after the work that waits for a push.
type Database struct {
	Schema   *plaindb.Schema
	Accepted plainrules.Rules

	repo   *repo.Repository
	branch string
	state  objectstore.Hash
}

// Read returns the plain database with a name. An empty branch is the current one.
func Read(ctx context.Context, r *repo.Repository, branch, name string) (Database, error) {
	state, err := presentState(ctx, r, branch, name)
	if err != nil {
		return Database{}, err
	}
	engine := r.Ledger().Engine()
	version, err := engine.Plain(state, name)
	if err != nil {
		return Database{}, err
	}
	if version.Source == "" {
		return Database{}, fault.New(fault.NotDeployed, "To list what the branch has: aergo contract list", "there is no plain database %s on this branch", name)
	}

	accepted, err := plainrules.Load(engine, name, state)
	return Database{Schema: version.Schema, Accepted: accepted, repo: r, branch: branch, state: state}, err
}

func presentState(ctx context.Context, r *repo.Repository, branch, name string) (objectstore.Hash, error) {
	plain, err := r.Plain(branch, name)
	if err != nil {
		return objectstore.Hash{}, err
	}
	present, err := plain.Present(ctx)
	if err != nil {
		return objectstore.Hash{}, err
	}
	head, err := present.Head()
	return head.State, err
}

// Proposed returns the rules that the schema suggests for the columns without one.
func (d Database) Proposed() plainrules.Rules { return plainrules.Propose(d.Schema, d.Accepted) }

// CallToStore returns the call by which a key gives the database exactly some rules. some is false if it has them already.
func (d Database) CallToStore(key crypto.Signer, rules plainrules.Rules) (call repo.Call, some bool, err error) {
	name, engine := plainrules.StoreOf(d.Schema.Name), d.repo.Ledger().Engine()
	stored, err := engine.Plain(d.state, name)
	if err != nil {
		return call, false, err
	}
	if stored.Source == "" && len(rules) == 0 {
		return call, false, nil
	}
	if err := d.checkOwner(key); err != nil {
		return call, false, err
	}

	change, err := plainrules.Change(stored, rules, engine.CompilePlain)
	if err != nil {
		return call, false, err
	}
	store, err := d.repo.Plain(d.branch, name)
	if err != nil {
		return call, false, err
	}
	return store.Call(change, nil, nil)
}

// checkOwner fails unless the store of the rules would belong to the owner of the database, because merges ignore any other.
func (d Database) checkOwner(key crypto.Signer) error {
	l, name := d.repo.Ledger(), d.Schema.Name
	contracts, err := l.Engine().Contracts(d.state)
	if err != nil {
		return err
	}
	account, err := l.AccountFor(key)
	if err != nil {
		return err
	}
	signsForOwner, err := l.ActsAsOwner(d.state, name, account)
	if err != nil {
		return err
	}

	isValid, err := plainrules.IsValidStore(l.Engine(), d.state, name)
	if err != nil {
		return err
	}

	store, exists := contracts[plainrules.StoreOf(name)]
	switch {
	case !exists && !signsForOwner:
		return fault.New(fault.ContractOwnerChanged, "Ask its owner to run: aergo rules "+name+" --accept-all", "only the owner of %s can give it merge rules", name)
	case exists && !isValid:
		return fault.New(fault.ContractOwnerChanged, "", "the merge rules of %s need the name %s, which another account has taken", name, store.Name)
	}
	return nil
}
