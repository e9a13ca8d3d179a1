package vcs

import (
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/internal/tool/upgrade"
)

// migratedJSON is the document of migrate without arguments.
type migratedJSON struct {
	Engine  uint64        `json:"engine"`
	Shared  []string      `json:"shared"` // contracts that the team has got
	Moved   []string      `json:"moved"`  // to dialect 2
	Staying []stayingJSON `json:"staying"`
	Waiting bool          `json:"waiting"` // for a push
}

// stayingJSON is a contract that keeps dialect 1.
type stayingJSON struct {
	Contract string `json:"contract"`
	Reason   string `json:"reason"`
}

// migrateInPlace upgrades the ledger of the current folder.
func migrateInPlace(a *command.Context) error {
	r, err := sending.OpenCurrent(a)
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	team, err := roles.PlanTeam(sending.Ahead(a, r, string(branch.Main)).Ledger(), a.Account(), nil)
	if err != nil {
		return err
	}

	rights.SayTeamPlan(a, team)
	if len(team.Changes) > 0 {
		if err := a.Confirm("Upgrade the ledger?", "aergo migrate --yes"); err != nil {
			return err
		}
		if err := changeDirectoryAtOnce(a, team.Changes); err != nil {
			return err
		}
	}

	done, err := upgrade.Run(a.Ctx, sending.Sending(a, r), key, team)
	sayContractMoves(a, done) // also after an error, because these deploys stay
	if err != nil {
		return err
	}
	engine, err := r.Ledger().CurrentEngine()
	if err != nil {
		return err
	}

	if team.IsEmpty() && len(done.Moved) == 0 {
		a.Done("Nothing to do: the ledger has engine %d, and is the team's.", engine)
	} else {
		a.Done("The ledger has engine %d, and is the team's.", engine)
	}
	if done.Queued {
		a.Note("This takes effect with your next push.")
	}
	return a.Document(migratedRecord(engine, done))
}

// changeDirectoryAtOnce lets no change wait for a push, because each one needs the engine that the one before it activates.
func changeDirectoryAtOnce(a *command.Context, changes []dd.Change) error {
	a.AtOnce = true
	defer func() { a.AtOnce = false }()
	return rights.ChangeAll(a, changes)
}

func sayContractMoves(a *command.Context, done upgrade.Result) {
	if len(done.Moved) > 0 {
		a.Say("Moved to dialect 2: %s. Write DIALECT 2 in your own files of these contracts too.", strings.Join(done.Moved, ", "))
	}
	for _, s := range done.Staying {
		lines := strings.Split(s.Reason, "\n")
		a.Say("%s stays in dialect 1, because %s", s.Contract, human.Clean(lines[0]))
		for _, line := range lines[1:] {
			a.Say("  %s", human.Clean(line))
		}
	}
}

func migratedRecord(engine uint64, done upgrade.Result) migratedJSON {
	j := migratedJSON{
		Engine:  engine,
		Shared:  append([]string{}, done.Team.Shared...),
		Moved:   append([]string{}, done.Moved...),
		Staying: []stayingJSON{},
		Waiting: done.Queued,
	}
	for _, s := range done.Staying {
		j.Staying = append(j.Staying, stayingJSON{Contract: s.Contract, Reason: s.Reason})
	}
	return j
}
