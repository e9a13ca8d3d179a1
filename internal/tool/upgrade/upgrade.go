// Package upgrade brings a ledger of an earlier release to the form of a new one, for aergo migrate and for package aergo.
//
// An upgrade has three steps: the directory activates the newest engine, the ledger and its tables become the team's, and the contracts
// of main move to dialect 2. Each step finds its work in the ledger, so the next run continues one that was interrupted.
//
// No step changes a stored block, a waiting request or an open merge. A move keeps the rows and the meaning of the calls, so these go on
// as after any other deploy.
package upgrade

import (
	"context"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

// A Result says what an upgrade has done.
type Result struct {
	Team    repo.TeamUpdate
	Moved   []string // to dialect 2
	Staying []Staying
	Queued  bool // some of this waits for a push
}

// Staying is a contract that keeps dialect 1.
type Staying struct {
	Contract string
	Reason   string // completes "it stays, because …"
}

// Run upgrades a ledger as far as the key can sign for it. team is the plan of the key's account. If other admins must sign its changes
// of the directory, the caller collects their signatures and makes those changes first.
func Run(ctx context.Context, r *repo.Repository, key crypto.Signer, team roles.TeamPlan) (done Result, err error) {
	if !team.IsEmpty() {
		if done.Team, err = team.MoveTables(ctx, r, key); err != nil {
			return done, fmt.Errorf("giving the ledger to the team: %w", err)
		}
		done.Queued = done.Team.Queued
	}

	// The team comes first, because an admin may then deploy its contracts, whoever has made them.
	err = moveContracts(ctx, r, key, &done)
	return done, err
}
