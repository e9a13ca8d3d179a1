package aergo

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/ledger"
)

// One file serves many ledgers, so it has migrations that a certain ledger never needs: a new ledger needs none, and an
// older one only that of its version. The engine would run such a migration when a later deploy reaches its number.

// findStale sets f.stale to the numbers of the migrations that the contract had by the version which they name.
func (f *contractFile) findStale(l *ledger.Ledger, branch string) error {
	written := sqltext.MigrationBlocks(f.source)
	highest := 0
	for _, m := range written {
		highest = max(highest, m.From)
	}

	for version := 1; version <= min(highest, int(f.replaces)); version++ {
		earlier, _, err := l.Contract(branch, fmt.Sprintf("%s@%d", f.name, version))
		if err != nil {
			return err
		}
		for _, known := range sqltext.MigrationBlocks(earlier.Source) {
			isSame := func(m sqltext.MigrationBlock) bool { return m.From == known.From && m.HasStatementsOf(known) }
			if known.From >= version && slices.ContainsFunc(written, isSame) {
				f.stale = append(f.stale, int64(known.From))
			}
		}
	}
	return nil
}

// withoutStale returns a version of the file's contract without these migrations.
func (f *contractFile) withoutStale(source string) string {
	return sqltext.WithoutMigrationsFrom(source, f.stale...)
}

// checkEditsNoMigration fails if the file has new statements under the number of a migration that is past. Its author may have forgotten to
// raise that number.
func (f *contractFile) checkEditsNoMigration(l *ledger.Ledger, branch string) error {
	deployed, _, err := l.Contract(branch, f.name)
	if err != nil {
		return err
	}
	known := sqltext.MigrationBlocks(deployed.Source)
	for _, m := range sqltext.MigrationBlocks(f.source) {
		if !slices.ContainsFunc(known, m.HasStatementsOf) {
			next := fmt.Sprintf("Write the new statements as MIGRATION FROM %d. If only older ledgers need them, give that one the statement REQUIRE true.", f.replaces)
			return fault.New(fault.InvalidValue, next, "MIGRATION FROM %d has new statements, but does not run, because this deploy replaces version %d", m.From, f.replaces)
		}
	}
	return nil
}
