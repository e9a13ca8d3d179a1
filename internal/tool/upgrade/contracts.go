package upgrade

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Other branches get the moved contracts with their next merge of main.
const mainBranch = string(branch.Main)

// A move is the deploy that gives a contract dialect 2.
type move struct {
	contract *sqlcontract.Contract // the active version
	owner    objectstore.Account
	version  int64
	source   string // of the next version
}

// moveContracts deploys each contract of dialect 1 that has no obstacle.
func moveContracts(ctx context.Context, r *repo.Repository, key crypto.Signer, done *Result) error {
	account, err := r.Ledger().AccountFor(key)
	if err != nil {
		return err
	}
	present, err := r.Present(ctx, mainBranch)
	if err != nil {
		return err
	}
	moves, pinnedBy, err := findMoves(present.Ledger())
	if err != nil {
		return err
	}

	for _, m := range moves {
		name := m.contract.Name
		reason, err := m.obstacle(ctx, r, account, pinnedBy[name])
		if err != nil {
			return fmt.Errorf("checking contract %s: %w", name, err)
		}
		if reason != "" {
			done.Staying = append(done.Staying, Staying{Contract: name, Reason: reason})
			continue
		}

		res, err := r.Deploy(ctx, key, mainBranch, name, m.source, repo.DeployOptions{Replaces: &m.version, Brief: true})
		if err != nil {
			return fmt.Errorf("moving contract %s to dialect 2: %w", name, err)
		}
		done.Moved = append(done.Moved, name)
		done.Queued = done.Queued || res.Block.IsZero()
	}
	return nil
}

// findMoves returns a move for each contract of dialect 1. pinnedBy names, for a contract, one that uses only its active version.
func findMoves(l *ledger.Ledger) (moves []move, pinnedBy map[string]string, err error) {
	deployed, err := l.Contracts(mainBranch)
	if err != nil {
		return nil, nil, err
	}

	pinnedBy = map[string]string{}
	for _, info := range deployed {
		c, _, err := l.Contract(mainBranch, info.Name)
		if err != nil {
			return nil, nil, err
		}
		for _, use := range c.Uses {
			if use.Version != 0 {
				pinnedBy[use.Contract] = c.Name
			}
		}
		if c.Dialect != 1 || sqlcontract.IsSystem(c.Name) {
			continue
		}

		// A MIGRATION from the active version was written for another change, and would run in this deploy.
		version := int64(info.Version)
		source := sqltext.WithoutMigrationsFrom(sqltext.InDialect2(c.Source), version)
		moves = append(moves, move{contract: c, owner: info.Owner, version: version, source: source})
	}
	return moves, pinnedBy, nil
}

// obstacle says why an account cannot make the move, or returns "".
func (m move) obstacle(ctx context.Context, r *repo.Repository, account objectstore.Account, pinnedBy string) (string, error) {
	if pinnedBy != "" {
		return fmt.Sprintf("contract %s uses exactly version %d of it", pinnedBy, m.version), nil
	}
	if m.hasScripts() {
		return "its scripts would count characters instead of bytes, which can change their results", nil
	}

	present, err := r.Present(ctx, mainBranch)
	if err != nil {
		return "", err
	}
	reason, err := m.missingRight(present.Ledger(), account)
	if err != nil || reason != "" {
		return reason, err
	}

	_, err = r.Deploy(ctx, nil, mainBranch, m.contract.Name, m.source, repo.DeployOptions{DryRun: true})
	if isAboutContract(err) {
		return "its deploy would be refused: " + err.Error(), nil
	}
	return "", err
}

func (m move) hasScripts() bool {
	return slices.ContainsFunc(m.contract.Functions, func(f *sqlcontract.Function) bool { return f.Script != "" })
}

// missingRight says why an account cannot deploy the contract on main, or returns "".
func (m move) missingRight(l *ledger.Ledger, account objectstore.Account) (string, error) {
	main, err := l.Branch(mainBranch)
	if err != nil {
		return "", err
	}
	if main.RequiresReview {
		return "main requires a review of each deploy", nil
	}

	state, err := l.StateOf(mainBranch)
	if err != nil {
		return "", err
	}
	rights, err := l.RightsIn(state, m.contract.Name, account)
	if err != nil || rights.IsOwner {
		return "", err
	}
	signsForOwner, err := l.SignsFor(account, m.owner)
	if err != nil || signsForOwner && !rights.IsTeams {
		return "", err
	}
	if rights.IsTeams {
		return "only an admin can deploy it", nil
	}
	return fmt.Sprintf("only its owner (%s) can deploy it", l.Called(m.owner)), nil
}

// isAboutContract reports whether the source, the rows or the rules of a contract have refused a deploy. Any other error may be gone
// at the next attempt, so it must end the upgrade.
func isAboutContract(err error) bool {
	return errors.Is(err, repo.ErrSource) || errors.Is(err, repo.ErrRefused) || errors.Is(err, repo.ErrDenied)
}
