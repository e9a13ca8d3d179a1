package incoming

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// To merge a deploy, the later stages compare three versions of its contract: those before and after the deploy on the source, and the
// present one on the target. This file reads them, and finds the MIGRATION blocks that the deploy has added.

// DeployVersions has the versions of a contract that the merge of a deploy compares.
type DeployVersions struct {
	Ours          sqlcontract.ContractVersion // on the target
	Before, After sqlcontract.ContractVersion // on the source; Before is zero for a first deploy
}

// VersionsOfDeploy returns nil if the target lacks the contract.
func (w *Work) VersionsOfDeploy(s *sqlcontract.Session, step *Step) (*DeployVersions, error) {
	ours, err := s.Versions(step.Contract())
	if err != nil || len(ours) == 0 {
		return nil, err
	}
	after, state, err := w.blocks.VersionsIn(step.Block, step.Position, step.Contract())
	if err != nil {
		return nil, err
	}
	v := &DeployVersions{Ours: ours[0], After: after[0]}
	if v.After.Number == 1 {
		return v, nil
	}

	before, err := w.past.Engine.VersionsAt(state, step.Contract(), map[string]int{step.Contract(): int(v.After.Number) - 1})
	if err != nil {
		return nil, err
	}
	v.Before = before[0]
	return v, nil
}

// MayRepeat tells whether the deploy can safely be made again on the target's rows: it replaces an earlier version, and none of its new
// migrations changes a value.
func (v *DeployVersions) MayRepeat() bool {
	changesValues := func(m *sqltype.Migration) bool { return !m.KeepsValues() }
	return v.Before.Number > 0 && !slices.ContainsFunc(NewMigrations(v.Before.Contract(), v.After.Contract()), changesValues)
}

// NewMigrations returns the MIGRATION blocks that only the later of two versions has.
func NewMigrations(earlier, later *sqlcontract.Contract) []*sqltype.Migration {
	known := sqltype.Migrations(earlier.Source)
	return slices.DeleteFunc(sqltype.Migrations(later.Source), func(m *sqltype.Migration) bool {
		return slices.ContainsFunc(known, func(k *sqltype.Migration) bool { return k.From == m.From && k.SQL == m.SQL })
	})
}

// NewMigration returns the statements of all blocks of NewMigrations, analysed as one text.
func NewMigration(earlier, later *sqlcontract.Contract) *sqltype.Usage {
	sql := ""
	for _, m := range NewMigrations(earlier, later) {
		sql += m.SQL
	}
	return sqltype.UsageOf(sql)
}
