package aergo

import (
	"context"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/internal/tool/upgrade"
)

// Upgraded says what [DB.Upgrade] has done to the contracts of dialect 1.
type Upgraded struct {
	Moved   []string          // they have dialect 2 now
	Staying map[string]string // they keep dialect 1 and go on working; the value is the reason
}

// Upgrade brings a ledger of an earlier release up to date, as aergo migrate does. It activates the newest engine, makes the ledger
// the team's, and moves the contracts of main to dialect 2 where that keeps their meaning. A ledger of engine 1 takes no write
// before. All rows, waiting writes and open merges stay. The upgrade cannot be undone.
//
// Only an [Admin] can change the engine. The key of anybody else moves only its own contracts, after that. Call Upgrade at every start if
// you like: it continues after an interruption, and writes nothing if there is nothing to do. In a clone it needs the network.
func (db *DB) Upgrade(ctx context.Context) (Upgraded, error) {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return Upgraded{}, err
	}
	defer end()

	account, err := db.repo.Ledger().AccountFor(db.Key())
	if err != nil {
		return Upgraded{}, err
	}
	present, err := db.repo.Present(ctx, string(branch.Main))
	if err != nil {
		return Upgraded{}, err
	}
	team, err := roles.PlanTeam(present.Ledger(), account, nil)
	if err != nil {
		return Upgraded{}, err
	}
	if err := db.changeDirectory(ctx, team.Changes); err != nil {
		return Upgraded{}, err
	}

	done, err := upgrade.Run(ctx, db.sending(), db.Key(), team)
	result := Upgraded{Moved: done.Moved, Staying: map[string]string{}}
	for _, s := range done.Staying {
		result.Staying[s.Contract] = s.Reason
	}
	return result, err
}
