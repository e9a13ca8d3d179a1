package incoming

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// DeployVersions has the versions of a contract that the merge of a deploy compares.
type DeployVersions struct {
	Ours          sqlcontract.ContractVersion // on the target
	Before, After sqlcontract.ContractVersion // on the source; before is zero for a first deploy
}

// NewMigrations returns the MIGRATION blocks that only the later of two versions has.
func NewMigrations(earlier, later *sqlcontract.Contract) []statement.Migration {
	known := statement.Migrations(earlier.Source)
	return slices.DeleteFunc(statement.Migrations(later.Source), func(m statement.Migration) bool {
		return slices.ContainsFunc(known, func(k statement.Migration) bool { return k.From == m.From && k.SQL == m.SQL })
	})
}

// NewMigration returns the statements of all these blocks.
func NewMigration(earlier, later *sqlcontract.Contract) *sqltype.Usage {
	sql := ""
	for _, m := range NewMigrations(earlier, later) {
		sql += m.SQL
	}
	return sqltype.UsageOf(sql)
}

// VersionsOfDeploy returns nil if the target lacks the contract.
func (w *Work) VersionsOfDeploy(s *sqlcontract.Session, e *Step) (*DeployVersions, error) {
	ours, err := s.Versions(e.Contract())
	if err != nil || len(ours) == 0 {
		return nil, err
	}
	after, state, err := w.blocks.VersionsIn(e.Block, e.Position, e.Contract())
	if err != nil {
		return nil, err
	}
	v := &DeployVersions{Ours: ours[0], After: after[0]}
	if v.After.Number == 1 {
		return v, nil
	}

	before, err := w.past.Engine.VersionsAt(state, e.Contract(), map[string]int{e.Contract(): int(v.After.Number) - 1})
	if err != nil {
		return nil, err
	}
	v.Before = before[0]
	return v, nil
}

// MayRepeat tells whether the deploy has changed an earlier version, and its migrations only copy the rows.
func (v *DeployVersions) MayRepeat() bool {
	changesValues := func(m statement.Migration) bool { return !m.KeepsValues() }
	return v.Before.Number > 0 && !slices.ContainsFunc(NewMigrations(v.Before.Contract(), v.After.Contract()), changesValues)
}
