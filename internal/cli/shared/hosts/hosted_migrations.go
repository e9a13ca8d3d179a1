package hosts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// warnOfMigrations names the tables whose values were converted in the blocks that a command has fetched by itself. Its user has only seen
// the old units.
func warnOfMigrations(a *command.Context, did repo.Fetched) {
	written := cmp.Or(a.Flags.String("branch"), a.Repo.Ledger().Current())
	for _, b := range did.Branches {
		if b.Name != written || b.New || b.Head == b.Before {
			continue
		}
		tables, err := migratedTables(a.Repo.Ledger(), b)
		if err != nil {
			a.LeftUndone("The new blocks of %s could not be checked for migrations: %v", human.Clean(b.Name), err)
		}
		if len(tables) > 0 {
			a.Warn("Warning: since your last pull, a migration has converted values of %s on %s. Check the units and references of what you write there.",
				human.Clean(strings.Join(tables, ", ")), human.Clean(b.Name))
		}
	}
}

func migratedTables(l *ledger.Ledger, b repo.FetchedBranch) (tables []string, err error) {
	before, err := l.History().Read(b.Before)
	if err != nil {
		return nil, err
	}
	after, err := l.History().Read(b.Head)
	if err != nil {
		return nil, err
	}
	known, err := l.Engine().Contracts(before.State)
	if err != nil {
		return nil, err
	}
	present, err := l.Engine().Contracts(after.State)
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(present)) {
		if was, isKnown := known[name]; !isKnown || was.Version == present[name].Version {
			continue
		}
		contract, err := l.Engine().ContractAt(after.State, name)
		if err != nil {
			return nil, err
		}
		earlier, err := l.Engine().ContractAt(before.State, name)
		if err != nil {
			return nil, err
		}
		for _, t := range contract.Tables {
			isRewritten, err := rowmigration.Rewrites(l.Engine(), before.State, after.State, name, t.StoredAs())
			if err != nil {
				return nil, err
			}
			was := earlier.TableStoredAs(t.StoredAs())
			isRedirected := was != nil && len(sqlcontract.RedirectedColumns(earlier, contract, was)) > 0
			if isRewritten || isRedirected {
				tables = append(tables, name+"."+t.Name)
			}
		}
	}
	return tables, nil
}
